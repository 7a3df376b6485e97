import { expect, it } from 'vitest';
import { faultOf, historyOf } from '../../judge/checks/testing.js';
import type { FaultRecord } from '../../contract/index.js';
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
  { says: 'counts if another client got the lock during it', enter: 3300, ms: 1300 },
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
    says: 'had an effect if another contender got the lock in the meantime',
    contender: 2,
    enter: 2500,
    effective: true,
  },
  { says: 'had no effect if nobody else got the lock', contender: 1, enter: 2500, effective: false },
  {
    says: 'had no effect if another contender got the lock only afterwards',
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
