import { hash } from 'node:crypto';
import { formatInvalidOption } from '../validation.js';
import { isObject, safeGet } from '../values.js';
import { isHeaderKey } from './header-key.js';
import { parseKey } from './key-validation.js';

/**
 * The maximum size of a record ID, which must fit into a DynamoDB sort key.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Constraints.html
 */
const MAX_ID_BYTES = 1024;

/** Leaves room in the record ID for a tenant and a hashed key. */
const MAX_NAMESPACE_BYTES = 512;

/** How a hash, an array, and a `header()` key start. */
const RESERVED_PREFIX = /^(?:sha256:|\[|\{")/;

/**
 * The key takes one of three forms, which cannot collide because each starts differently:
 *
 * - A string or number is written as is, unless it starts like one of the other forms.
 * - An array of scalars or a `header()` key is written as canonical JSON.
 * - Everything else, and any key that is too long, is the hash of its canonical JSON.
 */
export function buildRecordId(namespace: string, key: unknown): string {
  const { json, data } = parseKey(key, 'key');
  const text = typeof data === 'string' ? data : json;
  const isReadable =
    typeof data === 'string' ? !RESERVED_PREFIX.test(data) : canAppearInId(key, data);
  const id = joinId(namespace, text);
  return isReadable && Buffer.byteLength(id) <= MAX_ID_BYTES ? id : buildHashedId(namespace, json);
}

export function buildHashedId(namespace: string, json: string): string {
  return joinId(namespace, `sha256:${hash('sha256', json)}`);
}

function joinId(namespace: string, key: string): string {
  return namespace === '' ? key : `${namespace}#${key}`;
}

/**
 * Objects are hashed because they often hold a whole payload, which a `header()` key does not.
 *
 * @param data `key` as plain JSON data.
 */
function canAppearInId(key: unknown, data: unknown): boolean {
  if (Array.isArray(data)) {
    return data.every((item, index) => canAppearInId(safeGet(key, index), item));
  }
  return !isObject(data) || isHeaderKey(key);
}

export function assertNamespace(namespace: unknown, where: string): void {
  const expected = (what: string, value = namespace): string =>
    formatInvalidOption('namespace', what, value, where);
  if (typeof namespace !== 'string') throw new TypeError(expected('a string'));
  if (/[#@]/.test(namespace)) {
    throw new RangeError(expected('a string without # or @, which are separators in record IDs'));
  }
  if (!namespace.isWellFormed()) throw new RangeError(expected('well-formed UTF-16'));
  const bytes = Buffer.byteLength(namespace);
  if (bytes > MAX_NAMESPACE_BYTES) {
    throw new RangeError(expected(`at most ${String(MAX_NAMESPACE_BYTES)} bytes of UTF-8`, bytes));
  }
}

/** Escapes the ID's separators in the name of a class, method or tenant. */
export function escapeName(name: string): string {
  return name.replace(/[%#@]/g, encodeURIComponent);
}
