// @module-tag long
/** Tests real failovers. They need an idle machine, because CPU starvation makes a missing recovery inconclusive. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, it } from 'vitest';
import { exitCodes, type Result } from '../../../contract/index.js';
import { openCatalogue } from '../../../plan/catalogue.js';
import type { RawOptions } from '../../../plan/options.js';
import { resolvePlan } from '../../../plan/resolve.js';
import { runBenchmark } from '../benchmark.js';

const out = mkdtempSync(join(tmpdir(), 'lockbench-failover-'));
afterAll(() => rmSync(out, { recursive: true, force: true }));

async function run(lock: string, topology: string, how: string, more: RawOptions = {}): Promise<Result> {
  const strategy = fileURLToPath(new URL(`../../../../../test-data/failover/${lock}.mjs`, import.meta.url));
  const load = { workers: '1', contenders: '2', think: '40ms', ttl: '1s', warmup: '300ms', threshold: 'outage<60s' };
  const options = { strategy, topology, fault: `failover,how=${how}`, ...load, ...more };
  return runBenchmark(resolvePlan(options, await openCatalogue(options), 1), { out, control: false, searches: false });
}

const timeout = 120_000;

it.for([
  ['replicated', 'planned'],
  ['sentinel', 'silent'],
  ['redis-cluster', 'silent'],
])('tells a stuck client from its twin: %s, %s', { timeout }, async ([topology, how], { expect }) => {
  const [stuck, twin] = await Promise.all(
    ['stuck', 'recovers'].map((name) => run(`${topology}-${name}`, topology, how)),
  );
  expect(stuck.runs[0].failover?.wasStarved, 'the machine was too busy').toBeUndefined();
  expect(stuck.runs).toMatchObject([
    { failover: { recovery: 'no recovery', stuckProcesses: 1 }, thresholds: [{ ok: false }] },
  ]);
  expect(stuck.runs[0].failover?.newProcessMs).toBeTypeOf('number');
  expect(stuck.exitCode).toBe(exitCodes.threshold);
  expect(twin.runs).toMatchObject([{ failover: { recovery: 'recovered' }, thresholds: [{ ok: true }] }]);
});

it('lets the defaults of a client recover if the address closes old connections', { timeout }, async ({ expect }) => {
  const { runs } = await run('replicated-stuck', 'replicated', 'planned,connections=closed');
  expect(runs).toMatchObject([{ failover: { recovery: 'recovered', closesConnections: true } }]);
});

it('gives Redis its delay before a full resync', { timeout }, async ({ expect }) => {
  const { runs } = await run('reads-sync-delay', 'replicated', 'planned');
  expect(runs[0].failover?.lastError).toContain('the delay is 5');
});

it('finds two primaries after a planned Sentinel failover', { timeout }, async ({ expect }) => {
  // The old process is in a job nearly all the time, so the jobs of the new process cannot avoid it.
  const load = { contenders: '1', hold: '500ms', think: '0', ttl: '5s' };
  const { exitCode, runs } = await run('sentinel-stuck', 'sentinel', 'planned', load);
  expect(runs[0].verdicts).toContainEqual(expect.objectContaining({ check: 'mutual-exclusion', verdict: 'fail' }));
  expect(exitCode).toBe(exitCodes.violation);
});
