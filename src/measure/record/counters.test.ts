import { expect, it } from 'vitest';
import type { NodeFailure } from '../../contract/index.js';
import { at, counterNames, isUnanswered, mergeNodeFailures, sentPerGrant, sumCounters, sumOfSent } from './counters.js';

it('adds up each counter of all workers', () => {
  const [first, second] = [1, 100].map((factor) => Float64Array.from(counterNames, (_, index) => factor * (index + 1)));
  second[at.grants] = 0;
  expect(sumCounters([first, second])).toEqual({
    attempts: 101,
    tries: 202,
    grants: 3,
    busy: 404,
    tooLate: 505,
    unreachable: 606,
    cancelled: 707,
    unknown: 808,
    errors: 909,
    released: 1010,
    releaseLost: 1111,
    releaseUnknown: 1212,
    releaseErrors: 1313,
    extended: 1414,
    extendFailed: 1515,
  });
});

it.each([
  [[7, 5], 4, 12, 3],
  [[7, null], 4, null, null],
  [[0, 0], 1, null, null],
  [[0, 0], 0, 0, null],
  [[7, 5], 0, 12, null],
])('the commands %j of %i grants are %s in all, and %s for each', (counts, grants, ...expected) => {
  expect([sumOfSent(counts, grants), sentPerGrant(counts, grants)]).toEqual(expected);
});

const failure = (node: number, code: NodeFailure['code'], count = 1): NodeFailure => ({ node, code, count });

it('adds up the failures of each server and code', () => {
  const parts = [
    [failure(0, 'DOWN', 1), failure(1, 'DOWN', 2)],
    [failure(0, 'OOM', 4), failure(0, 'DOWN', 8)],
  ];
  expect(mergeNodeFailures(parts)).toEqual([failure(0, 'DOWN', 9), failure(1, 'DOWN', 2), failure(0, 'OOM', 4)]);
});

it('takes an error reply for an answer', () => {
  const codes = ['TIMEOUT', 'DOWN', 'RESET', 'READONLY', 'ERR'] as const;
  expect(codes.filter((code) => isUnanswered(failure(0, code)))).toEqual(['TIMEOUT', 'DOWN', 'RESET']);
});
