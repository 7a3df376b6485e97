import { expect, it } from 'vitest';
import { layOut } from './grid.js';
import { wrap } from './text.js';

it('aligns names whose letters take two columns of a terminal, or none', () => {
  const rows = ['支払い', 'cafe\u0301', 'pay'].map((label) => ({ label }));
  const columns = [{ title: 'n', cells: ['1', '二', '3'].map((text) => ({ text })) }];
  const { lines } = layOut({ label: 'call', rows, columns }, 80, (_, text) => text);
  expect(lines).toEqual(['call     n', '支払い   1', 'cafe\u0301    二', 'pay      3']);
});

it('wraps by columns, and never inside a letter', () => {
  expect(wrap('支払い 支払い支払い', 10)).toEqual(['支払い', '支払い支払', 'い']);
});
