import { expect, it } from 'vitest';
import { labelOf, type Action } from './model.js';

it.each([
  ['wait read guard set release', 'correct'],
  ['try read guard add release effect', 'correct'],
  ['read add', 'correct'],
  ['read set', 'broken'],
  ['read wait set release', 'broken'],
  ['take read set release', 'broken'],
  // From 7, it takes a third call to get below 0.
  ['read guard add', 'neither'],
])('"%s" is %s', (text, label) => {
  expect(
    labelOf({ first: 7, calls: [{ amount: -3, lock: 0, actions: text.split(' ') as Action[], tellsValue: false }] }),
  ).toBe(label);
});

it.each([
  ['try read sleep set release', false, 'correct'],
  ['try read sleep set release', true, 'broken'],
  ['try read set sleep release', true, 'correct'],
])('"%s", with a short lease: %s, is %s', (text, hasShortLease, label) => {
  expect(
    labelOf({
      first: 7,
      calls: [{ amount: -3, lock: 0, actions: text.split(' ') as Action[], tellsValue: false, hasShortLease }],
    }),
  ).toBe(label);
});
