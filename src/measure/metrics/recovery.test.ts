import { describe, expect, it } from 'vitest';
import { faultOf, historyOf, type Step } from '../../verify/checks/testing.js';
import { rowFlags, type FaultRecord } from '../../contract/index.js';
import type { CompletedFault } from '../../faults/shared/completed-fault.js';
import { Recovery } from './recovery.js';

const originNs = 5_000e6;

/** Simulates a grant every 10 ms in the given periods, and a fault from 2 s to 4 s. */
function recordOf(periods: readonly (readonly [fromMs: number, toMs: number])[]): FaultRecord {
  const enters = periods.flatMap(([from, to]) => Array.from({ length: (to - from) / 10 }, (_, n) => from + 10 * n));
  const steps = enters.map((enter) => ({ contender: 1, enter, leave: enter + 5, validUntil: enter + 1000 }));
  const struck = { record: faultOf('kill', ['master 1'], 2000, 4000), preparationStartMs: 2000 };
  const recovery = new Recovery(struck, [originNs, originNs + 8000e6]);
  for (const block of historyOf(steps).rows.blocks()) recovery.rows(block);
  return recovery.result();
}

it('reports no dip if throughput stays the same', () => {
  expect(recordOf([[0, 8000]])).toMatchObject({ dipped: false, recoveredMs: null, firstGrantMs: null });
});

it('reports the longest gap, the first grant after the fault, and the time until throughput recovers', () => {
  expect(
    recordOf([
      [0, 2100],
      [4200, 4250],
      [5000, 8000],
    ]),
  ).toMatchObject({
    longestGap: { ms: 2110, untilMs: 4200 },
    dipped: true,
    firstGrantMs: 200,
    recoveredMs: 1000,
  });
});

it('reports a gap until the end of the window if grants do not return', () => {
  expect(recordOf([[0, 2010]])).toMatchObject({
    longestGap: { ms: 6000, untilMs: null },
    dipped: true,
    recoveredMs: null,
  });
});

it.each([
  { says: 'counts if another client acquired the lock during it', enter: 3300, ms: 1300 },
  { says: 'does not count otherwise', enter: 3500, ms: 100 },
])('the time in which lockbench forces a holder to keep its lock $says', ({ enter, ms }) => {
  const kept = { key: 0, contender: 1, fromMs: 1900, untilMs: 3400 };
  const window = [originNs, originNs + 3600e6] as const;
  const recovery = new Recovery({ record: faultOf('kill', [], 2000, 2000), preparationStartMs: 2000, kept }, window);
  for (const block of historyOf([{ contender: 2, enter, leave: enter + 5, validUntil: 9000 }]).rows.blocks())
    recovery.rows(block);
  expect(recovery.result().longestGap!.ms).toBe(ms);
});

it.each([
  {
    says: 'had an effect if another contender acquired the lock in the meantime',
    contender: 2,
    enter: 2500,
    effective: true,
  },
  { says: 'had no effect if nobody else acquired the lock', contender: 1, enter: 2500, effective: false },
  {
    says: 'had no effect if another contender acquired the lock only afterwards',
    contender: 2,
    enter: 3100,
    effective: false,
  },
])('the pause of a holder $says', ({ contender, enter, effective }) => {
  const sleep = { key: 0, contender: 1, fromMs: 2000, untilMs: 3000 };
  const struck = { record: faultOf('pause-holder', [], 2000, 3000), preparationStartMs: 2000, sleep };
  const recovery = new Recovery(struck, [originNs, originNs + 8000e6]);
  for (const block of historyOf([{ contender, enter, leave: enter + 5, validUntil: 9000 }]).rows.blocks())
    recovery.rows(block);
  expect(recovery.result().effective).toBe(effective);
});

/** A grant to client 2: its time, or its time and other fields. */
type Grant = number | (Partial<Step> & Pick<Step, 'enter'>);
type Circumstances = Partial<Omit<CompletedFault, 'record'>> & { record?: Partial<FaultRecord>; closeMs?: number };

/** By default, the fault lasts from 2 s to 4 s, and the measurement ends at 8 s. */
function resultOf(grants: readonly Grant[], { record, closeMs = 8000, ...more }: Circumstances = {}): FaultRecord {
  const fault = { record: { ...faultOf('kill', [], 2000, 4000), ...record }, preparationStartMs: 2000, ...more };
  const recovery = new Recovery(fault, [originNs, originNs + closeMs * 1e6]);
  const steps = grants
    .map((grant) => (typeof grant === 'number' ? { enter: grant } : grant))
    .map((grant) => ({ contender: 2, leave: grant.enter + 1, validUntil: 99_000, ...grant }));
  for (const block of historyOf(steps).rows.blocks()) recovery.rows(block);
  return recovery.result();
}

const every = (stepMs: number, fromMs: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => fromMs + at * stepMs);
/** 20 grants in the second before the fault. 95 % of this rate are 10 grants in 500 ms. */
const usual = every(50, 1000, 20);

describe('a dip of the throughput', () => {
  it.each<[string, Grant[], Circumstances, boolean]>([
    ['9 acquires in the first 500 ms', [...usual, ...every(50, 2000, 9), 2500], {}, true],
    ['10 acquires in the first 500 ms', [...usual, ...every(50, 2000, 10)], {}, false],
    ['19 acquires in the second before', [999, ...usual.slice(1), 2000], {}, false],
    ['a crashed client', [{ enter: 500, flags: rowFlags.open }, ...usual], {}, false],
    ['500 ms of the fault', usual, { closeMs: 2500 }, true],
    ['499 ms of the fault', usual, { closeMs: 2499 }, false],
    [
      '18 acquires after 20 in the first 500 ms',
      [...every(25, 0, 20), ...every(25, 2000, 18)],
      { preparationStartMs: 500 },
      true,
    ],
    [
      '19 acquires after 20 in the first 500 ms',
      [...every(25, 0, 20), ...every(25, 2000, 19)],
      { preparationStartMs: 500 },
      false,
    ],
  ])('with %s', (_, grants, more, dipped) => expect(resultOf(grants, more).dipped).toBe(dipped));

  it.each<[string, number[], number | null]>([
    ['at once', every(50, 4000, 10), 0],
    ['with the first of 10 acquires within 500 ms', [4100, 4300, ...every(10, 4720, 9), ...every(1, 7000, 10)], 300],
    ['not with 10 acquires in 501 ms', [4299, ...every(10, 4720, 9)], null],
    ['not with 9 acquires', every(10, 4100, 9), null],
  ])('ends %s', (_, after, recoveredMs) => expect(resultOf([...usual, ...after]).recoveredMs).toBe(recoveredMs));

  it('does not end if the fault never does', () => {
    const record = resultOf([...usual, ...every(10, 4000, 50)], { record: { healedMs: null } });
    expect(record).toMatchObject({ dipped: true, recoveredMs: null, firstGrantMs: null });
  });
});

it.each<[string, Grant[], number | null]>([
  ['the earliest one', [3900, 4030, 4070], 30],
  ['one at the very end of the fault', [4000], 0],
  ['unknown if grants went on in its last 100 ms', [3901, 4030], null],
  ['unknown without a grant', [3000], null],
  ['no request without an answer', [{ enter: 4010, flags: rowFlags.unknown }, 4030], 30],
  ['no grant after the measurement', [8000], null],
])('the first grant after a fault is %s', (_, grants, ms) => expect(resultOf(grants).firstGrantMs).toBe(ms));

it('measures the longest gap before the fault is prepared, without the warm-up', () => {
  const grants = [-900, 100, 400, 500, 1500, 1900];
  expect(resultOf(grants, { preparationStartMs: 1500 }).gapBeforeMs).toBe(300);
});

it('reports the first of two equal gaps, from the start of the fault', () => {
  expect(resultOf([500, 5000]).longestGap).toEqual({ ms: 3000, untilMs: 5000 });
});

it('measures nothing if the fault has never begun', () => {
  const record = { startedMs: null, healedMs: null, firstGrantMs: 1, recoveredMs: 2 };
  const nothing = { longestGap: null, firstGrantMs: null, dipped: false, recoveredMs: null };
  expect(resultOf(usual, { record })).toEqual({ ...faultOf('kill', [], 2000, 4000), ...record, ...nothing });
});

describe('a holder that lockbench holds up', () => {
  const holder = { key: 0, contender: 1, fromMs: 2000, untilMs: 4500 };
  const whyNoEffect = 'no other client acquired the lock while its holder was stalled';

  it.each<[string, Grant]>([
    ['another key', { enter: 3000, key: 1 }],
    ['a request without an answer', { enter: 3000, flags: rowFlags.unknown }],
    ['a grant at the start of its pause', 2000],
    ['a grant at the end of its pause', 4500],
  ])('is not replaced by %s', (_, grant) => {
    expect(resultOf([grant], { sleep: holder })).toMatchObject({ effective: false, whyNoEffect });
  });

  it('is replaced by one grant among others', () => {
    expect(resultOf([1000, 3000, 5000], { sleep: holder })).toMatchObject({ effective: true, whyNoEffect: null });
  });

  it('keeps an earlier reason why the fault had no effect', () => {
    const record = { effective: false, whyNoEffect: 'nobody held the lock' };
    expect(resultOf([], { sleep: holder, record })).toMatchObject(record);
  });

  it('delays the measurement until it may release the lock', () => {
    expect(resultOf([...usual, ...every(40, 4520, 10)], { kept: holder, closeMs: 4890 })).toMatchObject({
      longestGap: { ms: 40, untilMs: 4560 },
      firstGrantMs: 20,
    });
    expect(resultOf([...usual, ...every(40, 4520, 10)], { kept: holder }).dipped).toBe(false);
  });

  it('leaves no gap if it keeps the lock beyond the end', () => {
    expect(resultOf(usual, { kept: holder, closeMs: 4200 }).longestGap).toEqual({ ms: 0, untilMs: null });
  });
});

it.each([
  { says: 'has tested the lock if another client still got it', enter: 2900, why: undefined },
  { says: 'has not tested the lock if the next client came during the release', enter: 2970, why: 'too little time' },
  { says: 'has not tested the lock if the next client came after the holder', enter: 3100, why: 'too little time' },
])('a slow restart $says', ({ enter, why }) => {
  const kept = { key: 0, contender: 1, fromMs: 1900, untilMs: 3000 };
  const holder = { contender: 1, enter: 1890, leave: 2950, validUntil: 3050 };
  const record = faultOf('restart-empty', [], 2000, 2000);
  const fault = { record, preparationStartMs: 1800, kept, whyUntested: 'too little time' };
  const recovery = new Recovery(fault, [originNs, originNs + 8000e6]);
  for (const block of historyOf([holder, { contender: 2, enter, leave: enter + 5, validUntil: 9000 }]).rows.blocks())
    recovery.rows(block);
  const { effective, whyUntested } = recovery.result();
  expect([effective, whyUntested]).toEqual([true, why]);
});

it.each([
  { lastMs: 2490, why: 'no client acquired a lock on the new primary' },
  { lastMs: 2510, why: undefined },
])('a promotion at 2500 ms, with the last grant at $lastMs ms, is untested: $why', ({ lastMs, why }) => {
  const fault = { record: faultOf('sentinel-failover', [], 2000, 2500), preparationStartMs: 1800, promotedMs: 2500 };
  const recovery = new Recovery(fault, [originNs, originNs + 8000e6]);
  const grant = { contender: 1, enter: lastMs, leave: lastMs + 5, validUntil: 9000 };
  for (const block of historyOf([grant]).rows.blocks()) recovery.rows(block);
  expect(recovery.result().whyUntested).toBe(why);
});
