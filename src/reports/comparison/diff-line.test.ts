import { expect, it } from 'vitest';
import type { JunitCase } from '../shared/page.js';
import { atChangedLine } from './diff-line.js';

const failure: JunitCase = { name: 'cost.commands', group: 'cost', outcome: 'failure', message: 'more commands' };
const at = (file: string, line: number): JunitCase => ({ ...failure, place: { file, line } });
const changedLines = { 'lock.ts': [5, 20, 40], 'retry.ts': [70] };

it.each([
  [3, 5],
  [12, 5],
  [13, 20],
  [31, 40],
  [90, 40],
])('moves a failure at line %i to the changed line %i', (line, nearest) => {
  expect(atChangedLine(at('lock.ts', line), changedLines)).toEqual({
    ...at('lock.ts', nearest),
    message: `more commands\nLine ${nearest} is the changed line nearest to line ${line}.`,
  });
});

it.each<[string, JunitCase]>([
  ['a failure at a changed line', at('lock.ts', 20)],
  ['a failure in an unchanged file', at('pool.ts', 12)],
  ['a case that has passed', { ...at('lock.ts', 12), outcome: 'passed' }],
  ['a threshold', { ...failure, group: 'threshold' }],
])('does not move %s', (_, one) => {
  expect(atChangedLine(one, changedLines)).toEqual(one);
});
