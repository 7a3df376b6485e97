import { expect, it } from 'vitest';
import { sum } from './sum.js';

it('adds up numbers and the values of items, with their fractions', () => {
  expect(sum([])).toBe(0);
  expect(sum([0.25, 0.5, -2])).toBe(-1.25);
  expect(sum([{ ms: 0.25 }, { ms: 1.5 }], ({ ms }) => ms)).toBe(1.75);
});
