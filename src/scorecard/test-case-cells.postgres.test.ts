/** Each expected cell follows from the timers in the code of its lock. */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { runsPostgres } from '../backends/postgres/postgres.testing.js';
import type { LockTest, Plan } from '../contract/index.js';
import { parseTestCase } from '../verify/test-cases/test-case.js';
import { simulate } from '../verify/virtual-time/simulate.js';
import { openCatalogue } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { runEvents } from './test-case-cells.js';

const { signal } = new AbortController();

async function planOf(name: string, env = 'REDIS_URL'): Promise<Plan> {
  const strategy = fileURLToPath(new URL(`../../../test-data/events/${name}.mjs`, import.meta.url));
  return resolvePlan({ strategy, env }, await openCatalogue({ strategy, env }), 1);
}

async function wordsOf(plan: Plan, lockTest?: LockTest): Promise<string> {
  return (await runEvents(plan, lockTest, signal)).map(({ words, outcome }) => words ?? outcome).join('; ');
}

async function findingsAfterPause(name: string): Promise<readonly string[]> {
  const story = parseTestCase('p1@0+5000,p2@rival,pause-holder@p1.2+1250', ['pause-holder']);
  const { simulation } = await simulate({ strategy: (await planOf(name)).strategies[0], story, signal });
  return simulation.findings?.map((finding) => finding.name) ?? [];
}

it('shows a long sleep, a missing signal, and a lock that a timeout leaves', async () => {
  expect(await wordsOf(await planOf('long-sleep'))).toMatch(/^after 9\d\dms; no signal; locked until TTL$/);
});

it('notes a refused renewal without a signal', async () => {
  expect(await findingsAfterPause('silent-renewal')).toContain('no-signal');
});

it('sees the signal of the repaired lock', { tags: ['long'] }, async () => {
  expect(await findingsAfterPause('signalling-renewal')).not.toContain('no-signal');
  expect(await wordsOf(await planOf('signalling-renewal'))).toMatch(/^does not wait; told after 0.9s;/);
});

it('leaves Redlock one holder if its lock is on all servers', { tags: ['long'] }, async () => {
  expect(await wordsOf(resolvePlan({ strategy: 'redlock' }, await openCatalogue(), 1))).toBe('held; held');
});

it('runs the same events on PostgreSQL', { tags: ['long'], skip: !runsPostgres }, async () => {
  const inRealTime = { coverage: { time: 'real' } } as LockTest;
  expect(await wordsOf(await planOf('unwarned-job', 'DATABASE_URL'), inRealTime)).toMatch(
    /; no signal; no timeout in 12s$/,
  );
});
