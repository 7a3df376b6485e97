import { expect, it } from 'vitest';
import { noCall } from '../test-case.js';
import { Noise } from './noise.js';
import { isRefused } from './refusals.js';
import { runOf } from './written.testing.js';

it('never counts a lane without a call as refused, which would make its tick optional', () => {
  const idle = runOf({ answers: [null, null] });
  const outcomes = [idle, { ...idle, calls: [noCall, noCall] }].map((run) => new Noise([]).outcomeOf(run));
  expect(outcomes.map((one) => isRefused(one, 1, [one, one]))).toEqual([true, false]);
});
