/** Tests small decisions of the steps of a run, without a server. */
import { expect, it } from 'vitest';
import { silent } from '../../base/observer.js';
import type { AppTest, RunResult } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import { resolvePlan } from '../../plan/resolve.js';
import { roundPlanOf, warmupPlanOf, workerPlanOf } from '../../rules/round-plan.js';
import hold from '../workloads/hold.js';
import { withAppTest } from '../../apps/load/app-tests.js';
import { checkRecords } from './check-records.js';
import type { Run } from './open-run.js';
import { measuredRoundOf } from './records.testing.js';
import { noServers, type LockUnderTest, type ServersInUse } from './servers-in-use.js';
import { roundBasisOf, type WorkerSet } from './worker-set.js';

const catalogue = await openCatalogue();
const plan = resolvePlan({ strategy: 'single', keys: 1, workers: 1 }, catalogue, 1);

it('numbers the sets of workers across repetitions', () => {
  const setOf = (repeat: number, index: number): number => {
    const set = { plan: { ...plan, generations: 3 }, repeat, index, store: {}, locks: [{}], workers: [[]] };
    return roundBasisOf(set as unknown as WorkerSet, 0).workerSet;
  };
  expect([setOf(1, 0), setOf(1, 2), setOf(2, 0), setOf(3, 1)]).toEqual([0, 2, 3, 7]);
});

it('injects no fault into a warm-up, which would leave the servers changed for the measured round', () => {
  const faulty = resolvePlan({ strategy: 'failover', fault: 'failover@0ms,how=planned' }, catalogue, 1);
  const [lock] = faulty.strategies;
  const rounds = [warmupPlanOf(faulty, lock, 50), roundPlanOf(faulty, 'chosen', lock)];
  expect(rounds.map(({ faults }) => faults.length)).toEqual([0, 1]);
});

it('gives a round and a worker only their part of the plan', () => {
  const ramp = resolvePlan(
    { strategy: 'single', rate: '10..20', hold: '1ms..3ms', threshold: 'errors==0' },
    catalogue,
    1,
  );
  const round = roundPlanOf(ramp, 'chosen', ramp.strategies[0]);
  expect(round).toMatchObject({ rampToHz: 20, thresholds: ramp.thresholds });
  expect(round).not.toHaveProperty('strategies');
  expect(workerPlanOf(round)).not.toHaveProperty('thresholds');
  const warmup = warmupPlanOf(ramp, ramp.strategies[0], 50);
  expect(warmup).toMatchObject({
    load: 'closed',
    rateHz: null,
    holdMs: 0,
    keyChoice: 'own',
    warmupMs: 0,
    durationMs: 50,
  });
  expect([warmup.rampToHz, warmup.holdSpread]).toEqual([undefined, undefined]);
});

it('counts the keys that a lock has left only with its last round', async () => {
  const written = { ms: 1000, requests: [{ worker: 0, at: 10, wait: 1 }] };
  const rounds = [await measuredRoundOf(plan, written), await measuredRoundOf(plan, written)];
  const servers = {
    ...noServers,
    keysLeft: () => Promise.resolve(['lockbench:0a1b2c3d:0', 'lockbench:0a1b2c3d:0:ann@example.com']),
  };
  const lock = { strategy: plan.strategies[0], servers, keyPrefix: '' } as unknown as LockUnderTest;
  const context = { plan, observer: silent, workload: hold, store: { write() {}, writeJson() {} } };
  const run = { context, subject: {} } as unknown as Run;
  const left = [];
  for await (const checked of checkRecords(run, { all: [] } as unknown as ServersInUse, [lock], rounds, new Map()))
    if (checked.kind === 'round') left.push(checked.evaluated?.round.history.keysLeft);
  expect(left).toEqual([null, ['lockbench:0a1b2c3d:0', 'lockbench:0a1b2c3d:0:<1>']]);
});

it.each([
  [null, [], 'pass'],
  ['it starts a program', [], 'undecided'],
  ['it starts a program', [{ isMistake: true }], 'fail'],
])('an application test that is untested because %s, with the findings %j, is %s', (whyUntested, findings, verdict) => {
  const run = withAppTest({ verdicts: [] } as unknown as RunResult, { whyUntested, findings } as unknown as AppTest);
  expect(run.verdicts).toMatchObject([{ check: 'real-jobs', verdict }]);
});
