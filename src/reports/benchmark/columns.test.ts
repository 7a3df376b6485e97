import { expect, it } from 'vitest';
import type { RunResult, ThresholdResult } from '../../contract/index.js';
import { csvTableOf } from './columns.js';
import {
  calm,
  failed,
  fault,
  freeKey,
  passed,
  result,
  round,
  run,
  sentinel,
  undecided,
  type RunChanges,
} from './testing.js';

function fieldsOf(one: RunResult): [name: string, value: unknown][] {
  const { columns, rows } = csvTableOf(result([one]));
  return columns.map((name, at) => [name, rows[0][at]]);
}

const threshold = { metric: 'grants', operator: '>', limit: 1, unit: 'count', why: '' } as const;
const thresholds: ThresholdResult[] = [
  { ...threshold, text: 'x>1', observed: 8, ok: true },
  { ...threshold, text: 'y>1', observed: 0, ok: false },
  { ...threshold, text: 'z>1', observed: null, ok: false },
];
const full = run('a', {
  ...sentinel,
  options: { mode: 'fast', drift: 0.5 },
  keys: 7,
  holdMs: 9,
  load: { shape: 'rate', targetHz: 3300, achievedHz: 3290 },
  repeats: [round(1, 3100), round(2, 3200), round(3, 2900), round(4, 3150)],
  refused: { busy: 11, tooLate: 12, unreachable: 13 },
  unknown: 14,
  errors: { DOWN: 15, OOM: 17 },
  roundTripsPerGrant: 2.5,
  fairness: { jain: 0.9, starved: 5 },
  backlog: { peak: 18, dropped: 19 },
  resources: { ...calm, pacerCpuRatio: 0.3 },
  verdicts: [passed('accounting'), passed('mutual-exclusion', 600), failed('keys-left', 21), undecided('overstay', '')],
  latencyMs: [22, 23],
  trials: { count: 24, violated: 8 },
  harm: { words: 'jobs run twice', count: 25, costOnly: true },
  orphans: { count: 26, longestMs: 27 },
  faults: [
    fault({ servers: [], healedMs: null, firstGrantMs: 28, recoveredMs: 31, longestGap: { ms: 33, untilMs: 40 } }),
    fault({ servers: ['b', 'c'], startedMs: 7.4, healedMs: 8.6, firstGrantMs: 29, recoveredMs: 30 }),
  ],
  thresholds,
});

const first = {
  schemaVersion: 2,
  startedAt: '2026-03-02T10:15:30.000Z',
  seed: 3_735_928_559,
  partial: false,
  strategy: 'a',
  options: 'mode=fast;drift=0.5',
  client: 'ioredis',
  topology: 'sentinel',
  nodes: 3,
  replicas: 2,
  persistence: 'none',
  isolate: 'thread',
  holder: 'guarded',
  workers: 4,
  contenders: 16,
  keys: 7,
  keyChoice: 'uniform',
  load: 'rate',
  targetHz: 3300,
  achievedHz: 3290,
  workload: 'counter',
  ttlMs: 2000,
  holdMs: 9,
  thinkMs: 10,
  waitMs: 5000,
  durationMs: 10_000,
  rounds: 4,
  attempts: 31_210,
  tries: 62_410,
  grants: 31_204,
  refusedBusy: 11,
  refusedTooLate: 12,
  refusedUnreachable: 13,
  cancelled: 6,
  unknown: 14,
  errors: 'DOWN=15;OOM=17',
  throughputHz: 3120.4,
  throughputMinHz: 2900,
  throughputMaxHz: 3200,
  handoffHz: 2950.2,
  commandsPerGrant: 3,
  roundTripsPerGrant: 2.5,
  jain: 0.9,
  starved: 5,
  acquireCount: 31_204,
  acquireMeanUs: 412,
  acquireP50Us: 412,
  acquireP90Us: 1171,
  acquireP99Us: 1930,
  acquireP999Us: null,
  acquireMaxUs: 9200,
};

const afterLatencies = {
  backlogPeak: 18,
  backlogDropped: 19,
  limitedBy: 'lock',
  generatorCpuPerGrantUs: 84.2,
  serverCpuPerGrantUs: 31.7,
  machineBusyRatio: 0.41,
  runQueueWaitRatio: 0.01,
  eventLoopDelayP99Us: 1200,
  pacerCpuRatio: 0.3,
  violations: 21,
  exclusionUpperBoundRatio: 3 / 600,
  checksFailed: 'keys-left',
  checksUndecided: 'overstay',
  checksPassed: 'accounting;mutual-exclusion',
  folder: 'results/20260302T101530Z-redlock-3735928559',
  resource: 'memory',
  fencing: 'off',
  addedLatencyMs: '22;23',
  trials: 24,
  trialsViolated: 8,
  harm: 'jobs run twice',
  harmCount: 25,
  harmIsCostOnly: true,
  orphans: 26,
  orphansLongestMs: 27,
  faults: 'cut 2001..;cut b+c 7..9',
  faultsWithoutEffect: 0,
  firstGrantAfterHealingMaxMs: 29,
  longestTimeWithoutGrantMaxMs: 33,
  rateRecoveredAfterMaxMs: 31,
  thresholds: 'x>1 met 8;y>1 crossed 0;z>1 crossed none',
  thresholdsCrossed: 2,
};

it('keeps each value at its position, because other programs rely on it', () => {
  const fields = fieldsOf(full);
  const [start, end] = [Object.entries(first), Object.entries(afterLatencies)];
  // Six further latencies follow `acquire`, with seven columns each.
  const from = start.length + 6 * 7;
  expect(fields.slice(0, start.length)).toEqual(start);
  expect(fields.slice(from, from + end.length)).toEqual(end);
  expect(fields.slice(from + end.length).map(([name]) => name)).toEqual(
    expect.arrayContaining(['waitP95Us', 'failedShare', 'outageUs']),
  );
});

it.each<[string, RunChanges, Record<string, unknown>]>([
  [
    'no rounds, trials, harm or faults',
    {},
    {
      rounds: 1,
      throughputMinHz: 3120.4,
      throughputMaxHz: 3120.4,
      trials: null,
      harm: null,
      harmCount: null,
      harmIsCostOnly: null,
      firstGrantAfterHealingMaxMs: null,
    },
  ],
  ['two holders', { verdicts: [failed('mutual-exclusion', 1)] }, { exclusionUpperBoundRatio: null }],
  [
    'a fault that never began',
    { faults: [fault({ servers: [] }), fault({ servers: [], startedMs: null, effective: false, longestGap: null })] },
    { faults: 'cut 2001..6004;cut never', faultsWithoutEffect: 1, longestTimeWithoutGrantMaxMs: null },
  ],
  [
    'an end before the load began',
    { freeKey: freeKey(), harm: full.harm },
    { tries: null, cancelled: null, throughputMinHz: null, throughputMaxHz: null, backlogPeak: null, harmCount: null },
  ],
])('leaves empty what a run with %s has not measured', (_, changes, fields) =>
  expect(Object.fromEntries(fieldsOf(run('a', changes)))).toMatchObject(fields),
);

it('leaves the settings and counts of locks empty for calls', () => {
  const calls = { calls: [], locks: [], hottestKeys: [], pool: null, servers: null, leftOut: [] };
  const ofCalls = Object.fromEntries(
    fieldsOf({ ...full, calls, verdicts: full.verdicts.filter(({ verdict }) => verdict === 'pass') }),
  );
  const emptied = Object.keys({ ...first, ...afterLatencies }).filter((name) => ofCalls[name] === null);
  expect(emptied.filter((name) => !name.startsWith('acquire')).join(' ')).toBe(
    'client holder workload ttlMs holdMs waitMs tries refusedBusy refusedTooLate refusedUnreachable unknown handoffHz ' +
      'jain starved backlogPeak backlogDropped violations resource fencing orphans orphansLongestMs',
  );
});
