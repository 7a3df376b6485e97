import { describe, expect, it } from 'vitest';
import { rowFlags, type GrantRows } from '../../../contract/index.js';
import { OverlapSweep, releasedNs, type HoldingPeriod } from './overlaps.js';

function held(
  enterNs: number,
  leaveNs: number,
  validUntilNs: number,
  more: Partial<HoldingPeriod> = {},
): HoldingPeriod {
  return { key: 1, contender: 0, enterNs, leaveNs, validUntilNs, flags: 0, ...more };
}

function rowsOf(periods: readonly HoldingPeriod[]): GrantRows {
  return {
    count: periods.length,
    enterNs: Float64Array.from(periods, ({ enterNs }) => enterNs),
    leaveNs: Float64Array.from(periods, ({ leaveNs }) => leaveNs),
    validUntilNs: Float64Array.from(periods, ({ validUntilNs }) => validUntilNs),
    sendDelayUs: new Uint32Array(periods.length),
    acquireUs: new Uint32Array(periods.length),
    releaseUs: Uint32Array.from(periods, ({ releaseNs = 0 }) => releaseNs / 1000),
    key: Uint32Array.from(periods, ({ key }) => key),
    contender: Uint16Array.from(periods, ({ contender }) => contender),
    flags: Uint16Array.from(periods, ({ flags }) => flags),
  };
}

function sweepOf(...blocks: readonly GrantRows[]) {
  const foundNs: number[] = [];
  const sweep = new OverlapSweep(3, (atNs) => foundNs.push(atNs));
  for (const block of blocks) sweep.rows(block);
  return { sweep, foundNs };
}

const unknown = { flags: rowFlags.unknown | rowFlags.measured };

describe('two grants', () => {
  it.each([
    ['the second enters just before the first leaves', held(10, 51, 90), held(50, 60, 200), 1, 0],
    ['the second enters as the first leaves', held(10, 50, 90), held(50, 60, 200), 0, 0],
    ['both enter at once', held(10, 50, 90), held(10, 50, 90), 1, 0],
    ['the second enters just before the first lease ends', held(10, 90, 51), held(50, 60, 200), 1, 0],
    ['the second enters as the first lease ends', held(10, 90, 50), held(50, 60, 200), 0, 1],
    ['the first works too long, but leaves in time', held(10, 50, 20), held(50, 60, 200), 0, 0],
    ['the second lease has almost ended', held(10, 90, 90), held(50, 60, 51), 1, 0],
    ['the second lease has ended', held(10, 90, 90), held(50, 60, 50), 0, 0],
    ['no lease ever ends', held(10, 90, Infinity), held(50, 60, Infinity), 1, 0],
    ['the second has the next key', held(10, 90, 90), held(50, 60, 200, { key: 2 }), 0, 0],
    ['the second has the previous key', held(10, 90, 20), held(50, 60, 200, { key: 0 }), 0, 0],
    ['the first got no answer', held(10, 90, 90, unknown), held(50, 60, 200), 0, 0],
    ['the second got no answer', held(10, 90, 90), held(50, 60, 200, unknown), 0, 0],
    ['the first was not confirmed', held(10, 90, 80, { flags: rowFlags.leftLate }), held(50, 60, 200), 0, 0],
    ['the times are negative', held(-90, -80, -10), held(-50, -40, -10), 0, 0],
  ])('are evaluated if %s', (_, first, second, brokenLeases, overstays) => {
    expect(sweepOf(rowsOf([first, second])).sweep).toMatchObject({ brokenLeases, overstays });
    expect(sweepOf(rowsOf([first]), rowsOf([second])).sweep).toMatchObject({ brokenLeases, overstays });
  });

  it('do not overlap if the second is left over from an earlier use of the block', () => {
    const block = { ...rowsOf([held(10, 90, 90), held(50, 60, 200)]), count: 1 };
    expect(sweepOf(block).foundNs).toEqual([]);
  });
});

describe.each([0, 1, 2])('the example for key %i', (key) => {
  const overstayer = held(10, 900, 20, { key, contender: 7, flags: rowFlags.releasedLate });
  const holder = held(30, 80, 90, { key, contender: 65_535, flags: rowFlags.measured | rowFlags.releasedLate });

  it('of a broken lease names the valid holder, although another one stays longer', () => {
    const entering = held(50, 60, 200, { key, contender: 3, flags: rowFlags.extended, releaseNs: 4000 });
    const { sweep, foundNs } = sweepOf(rowsOf([overstayer, holder, entering]));
    expect(sweep.broken).toEqual([{ inside: holder, entering, entered: 1 }]);
    expect(foundNs).toEqual([30, 50]);
  });

  it('of an overstay names the holder that is still inside, although another one came later', () => {
    const entering = held(100, 110, 200, { key, contender: 3, releaseNs: 4000 });
    const { sweep } = sweepOf(rowsOf([overstayer, holder, entering]));
    expect(sweep.overstayed).toEqual([
      { inside: overstayer, entering: { ...holder, releaseNs: 0 } },
      { inside: overstayer, entering },
    ]);
  });
});

describe('three grants', () => {
  it.each([
    ['leaves before the first', held(20, 30, 200), [2]],
    ['leaves with the first', held(20, 90, 200), [2]],
    ['stays longer, but without a lease', held(20, 300, 60), [2]],
    ['stays longer, so that its own lease is broken too', held(20, 91, 200), [1, 1]],
    ['got no answer', held(20, 20, 20, unknown), [1]],
  ])('count each broken lease once if the second %s', (_, second, entered) => {
    const { sweep } = sweepOf(rowsOf([held(10, 90, 100), second, held(50, 60, 200)]));
    expect(sweep.broken.map((lease) => lease.entered)).toEqual(entered);
    expect(sweep.brokenLeases).toBe(entered.length);
  });

  it('name the earlier of two overstaying holders that leave together', () => {
    const { sweep } = sweepOf(rowsOf([held(10, 90, 15), held(20, 90, 25), held(50, 60, 200)]));
    expect(sweep.overstayed.map(({ inside }) => inside.enterNs)).toEqual([10, 10]);
  });
});

it('a broken lease counts once, although another key changes its holder in the meantime', () => {
  const rows = rowsOf([held(10, 90, 100), held(20, 30, 200), held(40, 45, 200, { key: 2 }), held(50, 60, 200)]);
  expect(sweepOf(rows).sweep).toMatchObject({ brokenLeases: 1, broken: [{ entered: 2 }] });
});

it('all violations are counted, and the first 16 of each kind are kept', () => {
  const startsNs = Array.from({ length: 20 }, (_, round) => 100 * round);
  const periods = startsNs.flatMap((ns) => [
    held(ns, ns + 90, ns + 50),
    ...[10, 20, 60].map((laterNs) => held(ns + laterNs, ns + laterNs + 1, Infinity)),
  ]);
  const { sweep, foundNs } = sweepOf(rowsOf(periods));
  expect(sweep).toMatchObject({ brokenLeases: 20, overstays: 20 });
  expect(foundNs).toEqual(startsNs.flatMap((ns) => [ns + 10, ns + 60]));
  expect(sweep.broken.map(({ inside }) => inside.enterNs)).toEqual(startsNs.slice(0, 16));
  expect(sweep.overstayed.map(({ inside }) => inside.enterNs)).toEqual(startsNs.slice(0, 16));
});

it('a release ends with its answer, or when it is sent if its duration is unknown', () => {
  expect([held(10, 50, 90, { releaseNs: 7 }), held(10, 50, 90)].map(releasedNs)).toEqual([57, 50]);
});
