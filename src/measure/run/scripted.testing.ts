/** Runs a whole benchmark with `test-data/scripted-lock.mjs`, which needs no server. */
import { fileURLToPath } from 'node:url';
import { makeTempFolder } from '../../cli/testing.js';
import { rowFlags, type Plan } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { readRounds } from '../../stored/round.js';
import { allRows } from '../record/testing.js';
import { runBenchmark } from './benchmark.js';

const file = fileURLToPath(new URL('../../../../test-data/scripted-lock.mjs', import.meta.url));
const scripts = ['grants', 'slow', 'silent', 'times-out', 'busy-on-odd', 'down-on-odd', 'throws-on-odd'];
const catalogue = await openCatalogue({ strategy: scripts.map((script) => `${file}@script=${script}`).join() });

export function scriptedPlan(options: RawOptions): Plan {
  return resolvePlan({ ...options, strategy: `${file}@script=grants` }, catalogue, 7);
}

/**
 * Also returns the stored grants of the measurement. Their times are in ms since its start.
 * @param script Default: the lock `none`. It replies like the script `grants`, but its workers start faster
 */
export async function runScripted(options: RawOptions, script?: string, seed = 7) {
  // The lock sends no command. With the default client, each worker would still load ioredis, which is slow.
  const usual = { client: 'pipelined', workers: 2, keys: 1000, hold: '0', warmup: '0', duration: '400ms' };
  const strategy = script === undefined ? 'none' : `${file}@script=${script}`;
  const plan = resolvePlan({ ...usual, ...options, strategy }, catalogue, seed);
  const { runs, folder, exitCode } = await runBenchmark(plan, { out: makeTempFolder(), control: false });
  const history = readRounds(folder ?? '')[0].history(() => {});
  const rows = allRows(history.rows);
  const msOf = (ns: number): number => (ns - history.windowNs[0]) / 1e6;
  const grants = [...rows.flags.keys()]
    .filter((at) => (rows.flags[at] & rowFlags.measured) !== 0)
    .map((at) => ({
      key: rows.key[at],
      client: rows.contender[at],
      dueMs: msOf(rows.enterNs[at]) - (rows.acquireUs[at] + rows.sendDelayUs[at]) / 1000,
      enterMs: msOf(rows.enterNs[at]),
      leaveMs: msOf(rows.leaveNs[at]),
    }));
  return { run: runs[0], exitCode, grants };
}
