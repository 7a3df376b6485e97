import { expect, it, onTestFinished } from 'vitest';
import { generalized, marking, markOf, numbered } from './placeholders.js';

const [a, b, c] = ['ann', 'bob', 'cy'].map(markOf);

it('numbers values by their first appearance, and equal ones alike', () => {
  expect(numbered({ text: `${b}${a}`, lines: [`${c} ${markOf('bob')}`], count: 1 })).toEqual({
    text: '<1><2>',
    lines: ['<3> <1>'],
    count: 1,
  });
});

it('drops the rest of a mark that was cut', () => expect(numbered(`${a} ${b.slice(0, 2)}…`)).toBe('<1> …'));

it('keeps only the values that two texts share', () => {
  expect(generalized(`${a} ${b}`)).toBe('? ?');
  expect(generalized(`${a} ${b}`, `${a} ${c}`)).toBe(`${a} ?`);
  expect(generalized(`? ${b}`, `${a} ${b}`)).toBe(`? ${b}`);
});

it('gives another mark with another secret', () => {
  const { secret } = marking;
  onTestFinished(() => void (marking.secret = secret));
  marking.secret = 'other';
  expect(markOf('ann')).not.toBe(a);
});
