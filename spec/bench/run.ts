/*
 * Usage: npm run bench -- [--smoke] [SECTION...]
 *
 * Measures the built package against AWS Powertools, steadykey and hand-written code. Without arguments, it
 * runs every section. `--smoke` uses tiny sizes and only checks that the benchmark works.
 *
 * Each ratio is the median of interleaved rounds, followed by the 10th and 90th percentiles. A wide
 * range means that the machine was busy. Timing ratios never affect the exit code, but other missed
 * targets do.
 *
 * To profile a section or to use another version of Node.js, build first and run this file:
 *
 *   node --cpu-prof -r ts-node/register/transpile-only spec/bench/run.ts cpu
 */
import '../support/clear-environment.js';
import { availableParallelism } from 'node:os';
import { selectedSections } from './arguments.js';
import { countWriteUnits } from './sections/cost.js';
import { compareLibraryCpu, compareWholeClient } from './sections/cpu.js';
import { compareLambda } from './sections/lambda.js';
import { compareLatency } from './sections/latency.js';
import { comparePostgres } from './sections/postgres.js';
import { compareThroughput } from './sections/throughput.js';
import { stopServers } from './servers.js';

const sections = {
  cpu: compareLibraryCpu,
  client: compareWholeClient,
  latency: compareLatency,
  throughput: compareThroughput,
  postgres: comparePostgres,
  lambda: compareLambda,
  units: countWriteUnits,
};

async function main(): Promise<void> {
  const names = Object.keys(sections);
  const unknown = selectedSections.find((name) => !names.includes(name));
  if (unknown) throw new Error(`Unknown section "${unknown}". Choose from: ${names.join(', ')}`);
  console.log(`Node.js ${process.version}, ${availableParallelism()} cores`);
  try {
    for (const [name, run] of Object.entries(sections)) {
      if (selectedSections.length > 0 && !selectedSections.includes(name)) continue;
      console.log(`\n${name} (started at ${process.uptime().toFixed(0)} s)`);
      await run();
    }
  } finally {
    await stopServers();
  }
}

main().catch((error: unknown) => {
  console.error(error);
  // Exiting also kills a server that failed to start.
  process.exit(1);
});
