import { describe, expect, it } from 'vitest';
import { leastOutageMs, longestFirst, outageIn, overlapOf, type Demand, type OutageRules } from './outages.js';

const span = (fromMs: number, untilMs: number) => ({ fromMs, untilMs });
const wait = (fromMs: number, untilMs: number, heldUntilMs = -Infinity): Demand => ({
  fromMs,
  untilMs,
  heldUntilMs,
  hasFailed: false,
});
const failure = (fromMs: number, untilMs: number): Demand => ({ ...wait(fromMs, untilMs), hasFailed: true });
const ended = (fromMs: number, untilMs: number) => ({ fromMs, untilMs, hasEnded: true });

/** Evaluates a time without a grant from 100 to 1,000 ms. */
function outageOf(demands: readonly Demand[], rules: Partial<OutageRules> = {}, isLast = false) {
  return outageIn({ ...span(100, 1000), demands, isLast }, { leastMs: 250, ...rules });
}

describe('a time without a grant', () => {
  it.each([
    ['is no outage if nobody asks', [], null],
    ['is no outage up to the least length', [wait(200, 450)], null],
    ['is an outage beyond the least length', [wait(200, 451)], ended(200, 451)],
    ['limits the outage', [wait(0, 2000)], ended(100, 1000)],
    ['counts only after the live holder', [wait(200, 900, 600)], ended(600, 900)],
    ['joins waits that touch, in any order', [wait(400, 600), wait(200, 400)], ended(200, 600)],
    ['does not join waits with a pause between them', [wait(200, 400), wait(401, 600)], null],
    ['is not shortened by a wait within another', [wait(200, 600), wait(300, 310)], ended(200, 600)],
    ['joins failures with a pause between them', [failure(200, 210), failure(600, 610)], ended(200, 610)],
    ['does not join a failure with a distant wait', [wait(110, 120), failure(500, 510), wait(900, 910)], null],
    [
      'joins a wait that ends in a failure with the next failure',
      [wait(200, 300), failure(290, 310), failure(600, 610)],
      ended(200, 610),
    ],
    ['ignores failures that a holder explains', [{ ...failure(200, 210), heldUntilMs: 210 }, failure(600, 610)], null],
    [
      'reaches from the first long wait to the last',
      [wait(110, 120), wait(200, 500), wait(600, 900), wait(950, 960)],
      ended(200, 900),
    ],
  ])('%s', (_, demands, expected) => {
    expect(outageOf(demands)).toEqual(expected);
  });

  it('is an outage despite a holder while too few servers run', () => {
    const behindHolder = [wait(200, 900, 900)];
    expect(outageOf(behindHolder, { serversDown: [span(300, 700)] })).toEqual(ended(300, 700));
    expect(outageOf(behindHolder, { serversDown: [span(300, 400), span(600, 700)] })).toBeNull();
  });
});

describe('at the end of a run', () => {
  const open = { ...span(200, 1000), hasEnded: false };

  it('an outage has not ended if a request still waits', () => {
    expect(outageOf([wait(200, 1000)], {}, true)).toEqual(open);
    expect(outageOf([wait(200, 999)], {}, true)).toEqual(ended(200, 999));
    expect(outageOf([], {}, true)).toBeNull();
  });

  it('the last failure lasts, unless the fault has ended since', () => {
    expect(outageOf([failure(200, 210)], {}, true)).toEqual(open);
    expect(outageOf([failure(200, 210)], { healedMs: 209 }, true)).toEqual(open);
    expect(outageOf([failure(200, 210)], { healedMs: 210 }, true)).toBeNull();
  });
});

it('the least outage is 250 ms at a fault, 1 s beyond a retry elsewhere, and twice the usual wait', () => {
  expect(leastOutageMs(true, 10, 200)).toBe(250);
  expect(leastOutageMs(false, 10, 200)).toBe(1200);
  expect(leastOutageMs(true, 700, 200)).toBe(1400);
});

it('spans have an overlap, and sort by their length', () => {
  expect(overlapOf(span(1, 5), span(3, 9))).toEqual(span(3, 5));
  expect(longestFirst([span(8, 9), span(1, 5), span(5, 7)])).toEqual([span(1, 5), span(5, 7), span(8, 9)]);
});
