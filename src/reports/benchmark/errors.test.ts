import { expect, it } from 'vitest';
import type { ErrorKind } from '../../contract/index.js';
import html from '../html.js';
import markdown from '../markdown.js';
import table from '../table.js';
import { errorTables } from './errors.js';
import { runPage } from './page.js';
import { result, run } from './testing.js';

const style = { columns: 60, colour: false, brief: true };
const thrown = (count: number, message: string): ErrorKind => ({ count, source: 'thrown', during: 'acquire', message });
const withErrors = (...kinds: ErrorKind[]) => run('ours', { errorTable: { kinds, otherCount: 0 } });

it('has no table without errors', () => expect(errorTables([withErrors()])).toEqual([]));

it('wraps long messages, and adds the three most repeated lines of stderr', () => {
  const kinds: ErrorKind[] = [
    { ...thrown(1863, 'LockError: Exceeded 10 attempts to lock "KEY"'), place: 'lock.ts:21' },
    { count: 12, source: 'reply', during: null, message: 'NOPERM', code: 'NOPERM' },
  ];
  const logged = { kinds: ['a', 'b', 'c', 'd'].map((line) => ({ ...thrown(17, line), during: null })), otherCount: 0 };
  const page = runPage(result([withErrors(...kinds)]), { logLines: new Map([['ours', logged]]) });
  expect(table.render(page, style)).toContain(`
Errors (ours)
count  during   error                   where
1,863  acquire  LockError: Exceeded 10  lock.ts:21
                attempts to lock "KEY"
`);
  expect(
    table
      .render(page, style)
      .match(/^ +\d+ {2}- .*$/gm)
      ?.map((line) => line.replace(/ +/g, ' ')),
  ).toEqual([' 12 - NOPERM server reply', ' 17 - a stderr', ' 17 - b stderr', ' 17 - c stderr']);
  expect(JSON.stringify(page.document)).not.toContain('stderr');
});

it('shows eight kinds in the short report, and all in the full one', () => {
  const page = runPage(result([withErrors(...'abcdefghij'.split('').map((name) => thrown(1, `kind-${name}`)))]));
  const shown = (brief: boolean): number | undefined => table.render(page, { ...style, brief }).match(/kind-/g)?.length;
  expect([shown(true), shown(false)]).toEqual([8, 10]);
  expect(table.render(page, style)).toContain('Add --verbose to see 2 more rows.');
});

it('keeps a message as text in every format', () => {
  const page = runPage(result([withErrors(thrown(1, '<img src=x> | \u001b[31m'))]));
  expect(html.render(page)).toContain('&lt;img src=x&gt;');
  expect(markdown.render(page)).toContain('\\<img src=x\\> \\|');
  expect(table.render(page, style)).not.toContain('\u001b');
});

it('shows the counts by code of an older result', () => {
  const older = run('ours', { errors: { HUNG: 1 }, nodeFailures: [{ node: 0, code: 'TIMEOUT', count: 9 }] });
  const [{ rows, columns }] = errorTables([older]);
  expect([rows.map(({ label }) => label), columns[1].cells.map(({ text }) => text)]).toEqual([
    ['9', '1'],
    ['a command timed out', 'HUNG'],
  ]);
});
