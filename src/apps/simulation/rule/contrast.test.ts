import { expect, it } from 'vitest';
import { contrastOf } from './contrast.js';
import { differenceOf } from './difference.js';
import { Noise } from './noise.js';
import { runOf, startMs } from './written.testing.js';

it('a row that mixes both orders is shown with a column of each, and without its time stamp', () => {
  const [testCase, ...orders] = [
    { sent: true, back: true, at: new Date(startMs).toISOString() },
    { sent: true },
    { back: true },
  ].map((wallet) => new Noise([]).outcomeOf(runOf({ wallet, answers: [] })).items);
  expect(contrastOf(differenceOf(testCase!, orders[0]!), testCase!, orders)).toMatchObject({
    atOnce: 'leave wallets (id 1) with back = true and sent = true',
    inTurn: 'leave back = null and sent = true or back = true and sent = null',
  });
});
