import { describe, expect, it } from 'vitest';
import type { FailoverResult } from '../../../contract/failover.js';
import type { MeasuredOutage, Topology } from '../../../contract/index.js';
import { fault, quorum, replicated, run, sentinel } from '../../../reports/benchmark/testing.js';
import type { GrantGap } from '../../../rules/outages.js';
import {
  evaluateFailover,
  worstFailover,
  type FailoverFacts,
  type FailoverRecords,
  type ProcessRecord,
} from './recovery-verdict.js';

const steps = [1000, 2000, 4000].map((atMs) => ({ atMs, what: '', server: null }));
const failoverFault = fault({ name: 'failover', startedMs: 1000, healedMs: null, steps });
const on = ({ topology }: { topology: Topology }) => ({ strategy: { ...run('a'), topology } });
const planned = { run: { lock: 'a', how: 'planned' } } as const;

function gap(fromMs: number, untilMs: number, isLast = false): GrantGap {
  return { fromMs, untilMs, isLast, demands: [{ fromMs, untilMs, heldUntilMs: -Infinity, hasFailed: false }] };
}
const processWith = (more: Partial<ProcessRecord> = {}): ProcessRecord => ({
  gaps: [],
  lastError: null,
  unansweredMs: 0,
  ...more,
});
const outage = (fromMs: number, untilMs: number, hasEnded = true): MeasuredOutage => ({
  round: 1,
  fromMs,
  untilMs,
  hasEnded,
});

/** The failover begins at 1 s, and the servers are ready at 4 s. With a TTL of 2 s, a lock has 12 s to recover. */
function evaluate(records: Partial<FailoverRecords>, facts: Partial<FailoverFacts> = {}) {
  const round = { round: 1, faults: [fault({ startedMs: 30_000 }), failoverFault], silences: [], quickMs: 1 };
  return evaluateFailover(
    { processes: [processWith()], closeMs: 16_000, newProcessMs: 4200, ...records },
    { ...round, ...on(replicated), run: { lock: 'a', how: 'crash' }, ttlMs: 2000, sharedOutages: [], ...facts },
  );
}

it('counts the times of a recovery from the start of the failover', () => {
  const processes = [processWith({ gaps: [gap(1000, 4500)], lastError: 'READONLY', unansweredMs: 70 })];
  expect(evaluate({ processes }).failover).toEqual({
    lock: 'a',
    how: 'crash',
    recovery: 'recovered',
    serversReadyMs: 3000,
    worksMs: 3500,
    watchedMs: 15_000,
    newProcessMs: 3200,
    stuckProcesses: 0,
    lastError: null,
    unansweredMs: 0,
  });
});

it('takes the first error and the longest wait from the stuck processes', () => {
  const gaps = [gap(1000, 4500), gap(5000, 17_000, true)];
  const processes = [
    processWith({ lastError: 'RESET', unansweredMs: 900 }),
    processWith({ gaps, unansweredMs: 300 }),
    processWith({ gaps, lastError: 'READONLY', unansweredMs: 500 }),
    processWith({ gaps, lastError: 'DOWN' }),
  ];
  expect(evaluate({ processes, closeMs: 17_000, newProcessMs: null }).failover).toMatchObject({
    recovery: 'no recovery',
    newProcessMs: null,
    stuckProcesses: 3,
    lastError: 'READONLY',
    unansweredMs: 500,
  });
});

it('decides nothing without a process from before the failover', () => {
  expect(evaluate({ processes: [] }).failover).toMatchObject({ recovery: 'not decided', worksMs: null });
});

describe('a run that ends before the lock had to recover', () => {
  const second = (more: Partial<ProcessRecord>) => ({ processes: [processWith(), processWith(more)] });
  const idleEnd = { ...gap(15_000, 15_999, true), demands: [] };

  it.each<[string, Partial<FailoverRecords>, Partial<FailoverFacts>, FailoverResult['recovery']]>([
    ['all processes work', second({ gaps: [gap(1000, 4500)] }), {}, 'recovered'],
    ['one process has an error', second({ lastError: 'READONLY' }), {}, 'not decided'],
    ['one process has no grant at the end', second({ gaps: [gap(1000, 4500), idleEnd] }), {}, 'not decided'],
    ['no new process has acquired the lock', { newProcessMs: null }, {}, 'not decided'],
    ['independent servers need no new process', { newProcessMs: null }, on(quorum), 'recovered'],
    ['the old primary of Sentinel may still work', {}, { ...on(sentinel), ...planned }, 'not decided'],
    ['the old primary of Sentinel has crashed', {}, on(sentinel), 'recovered'],
    ['simulated managed endpoint has moved', {}, planned, 'recovered'],
  ])('if %s', (_, records, facts, recovery) => {
    expect(evaluate({ ...records, closeMs: 15_999 }, facts).failover.recovery).toBe(recovery);
  });
});

it.each<[string, Partial<FailoverRecords>, Partial<FailoverFacts>, number | null, number]>([
  ['at the very end', { closeMs: 4000 }, {}, 3000, 3000],
  ['after the end', { closeMs: 3999 }, {}, null, 2999],
  ['never, because there is only one', {}, on(run('a')), null, 15_000],
  ['never, because the failover has no steps', {}, { faults: [{ ...failoverFault, steps: [] }] }, null, 15_000],
  ['never, because the failover began after the end', { closeMs: 900 }, {}, null, 0],
  ['never, because there was no failover', {}, { faults: [] }, null, 0],
])('the servers are ready %s', (_, records, facts, serversReadyMs, watchedMs) => {
  expect(evaluate(records, facts).failover).toMatchObject({ serversReadyMs, watchedMs });
});

describe('the outages of the measured requests', () => {
  it.each<[string, MeasuredOutage[], MeasuredOutage[]]>([
    ['are sorted', [outage(3001, 5000), outage(1000, 3000)], [outage(1000, 3000), outage(3001, 5000)]],
    ['are joined if they touch', [outage(1000, 3000), outage(3000, 5000)], [outage(1000, 5000)]],
    ['can contain each other', [outage(1000, 5000), outage(2000, 3000)], [outage(1000, 5000)]],
    [
      'are joined with the latest one',
      [outage(0, 500), outage(600, 900), outage(1000, 5000), outage(4000, 16_000, false)],
      [outage(0, 500), outage(600, 900), outage(1000, 16_000, false)],
    ],
    ['count without an end from 12 s on', [outage(4000, 16_000, false)], [outage(4000, 16_000, false)]],
    ['do not count without an end below 12 s', [outage(4001, 16_000, false)], []],
  ])('%s', (_, sharedOutages, outages) => expect(evaluate({}, { sharedOutages }).outages).toEqual(outages));

  it('delay the recovery until the last of them has ended', () => {
    const all = [[], [outage(1000, 3000), outage(5000, 7000)]];
    expect(all.map((sharedOutages) => evaluate({}, { sharedOutages }).failover.worksMs)).toEqual([0, 6000]);
  });
});

describe('the round that stands for all repetitions', () => {
  const round = (recovery: FailoverResult['recovery'], worksMs: number | null = null) => ({
    failover: { ...evaluate({}).failover, recovery, worksMs },
  });
  const recovered = [round('recovered', 300), round('recovered', 900), {}, round('recovered', 500)];

  it.each([
    ['has not recovered', [...recovered, round('not decided'), round('no recovery')], round('no recovery')],
    ['is else not decided', [...recovered, round('not decided')], round('not decided')],
    ['is else the slowest', recovered, round('recovered', 900)],
    ['is missing without a failover', [{}], {}],
  ])('%s', (_, rounds, worst) => expect(worstFailover(rounds)).toStrictEqual(worst));
});
