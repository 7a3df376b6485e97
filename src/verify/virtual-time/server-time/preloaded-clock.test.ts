import { expect, it } from 'vitest';
import { standsStillAt } from './preloaded-clock.js';

it.each([
  ['stands still', [5000], true],
  ['stands still within that millisecond', [5000.001], true],
  ['shows another time', [4000], false],
  ['moves within that millisecond, as an estimated time does', [5000.033, 5000.045], false],
  ['moves only after some right readings', [5000, 5000, 5000, 5000.02], false],
])('evaluates a clock that %s', (_, times, expected) => {
  let reads = 0;
  expect(standsStillAt(5000, () => times[reads++ % times.length])).toBe(expected);
});
