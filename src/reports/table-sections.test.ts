import { describe, expect, it } from 'vitest';
import { series } from './benchmark/testing.js';
import type { Block, Column, Fact, MatrixCell } from './shared/page.js';
import { finding, findings, speedLines, speeds, terminalLines, words } from './table.testing.js';
import type { Outcome } from './shared/verdict.js';

const plain = (block: Block, columns = 60): string[] => terminalLines({ blocks: [block] }, { columns });
const coloured = (block: Block): string[] => terminalLines({ blocks: [block] }, { colour: true });
const repeat = { text: 'To repeat:', command: '--seed 4' };

describe('the full report', () => {
  it('has the answer, the tables, the notes, the plan, the details and the files, in this order', () => {
    expect(
      terminalLines({
        verdict: { kind: 'plain', outcome: 'failed' },
        answer: ['It broke.'],
        notes: [{ text: words(7), shown: 'in full report' }],
        intro: [words(8)],
        blocks: [{ kind: 'facts', title: 'Checks', facts: [{ labels: [], text: 'fine' }], isDetail: true }, speeds],
        repeat,
        servers: ['Redis 8'],
        folder: 'out',
        htmlFile: 'out/report.html',
      }),
    ).toEqual([
      'It broke.',
      '',
      ...speedLines,
      '',
      words(6),
      `  ${words(1)}`,
      '',
      words(6),
      `  ${words(2)}`,
      '',
      'Checks',
      '  fine',
      '',
      'To repeat:',
      '  --seed 4',
      'Measured on Redis 8',
      'Results: out',
      'HTML report: out/report.html',
    ]);
  });

  it.each<[Outcome, string, ...string[]]>([
    ['passed', 'green'],
    ['failed', 'red', '', 'To repeat:', '  --seed 4'],
    ['not valid', 'yellow'],
    ['undecided', 'yellow'],
  ])('paints only the first answer of the outcome "%s" %s', (outcome, ink, ...closing) => {
    expect(
      terminalLines(
        { verdict: { kind: 'plain', outcome }, answer: [words(7), 'Good news.'], repeat },
        { colour: true },
      ),
    ).toEqual([`<${ink}>${words(6)}</>`, `<${ink}>${words(1)}</>`, 'Good news.', ...closing]);
  });

  it('prints no command for a failure that has none', () => {
    expect(terminalLines({ verdict: { kind: 'plain', outcome: 'failed' }, answer: ['It broke.'] })).toEqual([
      'It broke.',
    ]);
  });

  it.each([
    [20, 6],
    [68.9, 6],
    [69, 7],
    [200, 10],
    [Infinity, 10],
  ])('fills %d columns with %i words of text', (columns, count) => {
    expect(terminalLines({ answer: [words(11)] }, { columns })).toEqual([words(count), words(11 - count)]);
  });

  it('shows control characters in the names of servers and files', () => {
    expect(terminalLines({ servers: ['a\u0007'], folder: 'b\u0007', htmlFile: 'c\u0007' })).toEqual([
      'Measured on a\\u0007',
      'Results: b\\u0007',
      'HTML report: c\\u0007',
    ]);
  });
});

describe('a table', () => {
  const column = (title: string, width: number, more: Partial<Column> = {}): Column => ({
    title,
    cells: [{ text: 'x'.repeat(width) }],
    ...more,
  });

  it('has dim remarks', () => {
    expect(coloured({ ...speeds, remarks: [words(7)] })).toEqual([
      '<bold>lock  speed</>',
      'a         7',
      `<dim>${words(6)}</>`,
      `<dim>${words(1)}</>`,
    ]);
  });

  it('names columns that are left out together by their group, or else by the first of them', () => {
    const columns = [
      column('p50', 9, { rank: 1, group: 'wait' }),
      column('p99', 9, { rank: 1, group: 'wait' }),
      column('max', 9, { rank: 2, group: 'release' }),
      column('low', 9, { rank: 3 }),
      column('high', 9, { rank: 3 }),
      column('kept', 130),
    ];
    expect(plain({ ...speeds, columns, remarks: ['A remark.'] }, 140).slice(2)).toEqual([
      'A remark.',
      'The terminal is too narrow to show these columns: wait, max, low. Use --format markdown to see them.',
    ]);
  });

  it('may be wider than the text', () => {
    const columns = [column('wide', 120, { rank: 1 })];
    expect(plain({ ...speeds, columns }, 126).slice(1)).toEqual([`a     ${'x'.repeat(120)}`]);
  });
});

describe('a matrix', () => {
  const hang = ' '.repeat(15);
  const quiet: MatrixCell = { text: 'ok', note: '' };
  const row = (label: string, ...cells: MatrixCell[]) => ({ label, text: `about ${label}`, cells });

  it('lists for each lock the worst results first, and joins the others by their note', () => {
    const skipped = { text: 'skipped', note: 'no server' };
    expect(
      coloured({
        kind: 'matrix',
        label: 'test',
        columns: [
          { label: 'first', summary: 'has bugs' },
          { label: 'second', summary: 'is fine' },
        ],
        rows: [
          row('one', { text: 'slow', level: 'note', note: 'took long' }, quiet),
          row('two', skipped, { ...quiet, level: 'warning' }),
          row('three', { text: 'BROKEN', level: 'violation', note: 'held twice' }, quiet),
          row('four', skipped, quiet),
          row('five', quiet, { text: 'ok', note: words(5) }),
        ],
      }),
    ).toEqual([
      '<bold>first</>',
      '  has bugs',
      '  <red>BROKEN       </><bold>three</>',
      `${hang}about three`,
      `<red>${hang}held twice</>`,
      '  <dim>slow         </><bold>one</>',
      `${hang}about one`,
      `<dim>${hang}took long</>`,
      '  <dim>skipped      </>no server: two, four',
      '',
      '<bold>second</>',
      '  is fine',
      `  <dim>ok           </>${words(4)}`,
      `${hang}${words(1)}: five`,
    ]);
  });
});

describe('a finding', () => {
  const evidenceLines = (...evidence: string[]): string[] => plain(findings(finding('x', { evidence }))).slice(2);

  it('begins with its level in its colour, and with the locks that it is about', () => {
    expect(
      coloured(
        findings(
          finding('held twice', { level: 'violation', labels: ['a', 'b'], evidence: ['at 2s'] }),
          finding('refused', { level: 'protected', labels: ['c'] }),
          finding(words(5)),
          finding('calm', { level: 'note' }),
        ),
      ),
    ).toEqual([
      '<bold>Found</>',
      '  <red>VIOLATION</>  a, b: held twice',
      '<dim>    at 2s</>',
      '  <green>protected</>  c: refused',
      `  <yellow>warning</>    ${words(4)}`,
      `${' '.repeat(13)}${words(1)}`,
      '  <dim>note</>       calm',
    ]);
  });

  it('keeps the spaces in evidence that fits, and wraps other evidence below its own indentation', () => {
    const fitting = `  ${words(5)}   yy`;
    expect(fitting).toHaveLength(56);
    expect(evidenceLines(fitting)).toEqual([`    ${fitting}`]);
    expect(evidenceLines(`${fitting}y`)).toEqual([`      ${words(5)} yyy`]);
    expect(evidenceLines(`  ${words(6)} `)).toEqual([`      ${words(5)}`, `        ${words(1)}`]);
  });

  it.each([
    [20, []],
    [22, ['    ... and 2 more lines. Use --format markdown to see them']],
  ])('shows 20 of %i lines of evidence', (length, rest) => {
    const steps = Array.from({ length }, (_, at) => `step ${at + 1}`);
    expect(evidenceLines(...steps).slice(19)).toEqual(['    step 20', ...rest]);
  });
});

describe('a list of facts', () => {
  const listed = (...facts: Fact[]): string[] => plain({ kind: 'facts', title: 'Facts', facts }).slice(1);
  const fact = (text: string, ...labels: string[]): Fact => ({ labels, text });

  it('has a bold title, and a hanging indentation without names', () => {
    expect(coloured({ kind: 'facts', title: 'Facts', facts: [fact(words(6))] })).toEqual([
      '<bold>Facts</>',
      `  ${words(5)}`,
      `    ${words(1)}`,
    ]);
  });

  it('aligns the texts, and does not repeat the names of the line above', () => {
    expect(listed(fact('one', 'a', 'b'), fact('two', 'a', 'b'), fact('three', 'c'), fact('four'))).toEqual([
      '  a, b  one',
      '        two',
      '  c     three',
      '        four',
    ]);
  });

  it('gives a name of more than 24 characters its own line', () => {
    const name = 'n'.repeat(24);
    expect(listed(fact('one', name), fact('two', 'a'))).toEqual([`  ${name}  one`, `  a${' '.repeat(25)}two`]);
    expect(listed(fact('one', `${name}n`), fact('two', 'a'))).toEqual([`  ${name}n`, '     one', '  a  two']);
  });
});

it('indents the lanes of a trace, and keeps them inside the terminal', () => {
  const step = (lane: number, text: string) => ({ lane, text, place: '', isTrouble: false });
  const lines = [step(0, words(5)), step(1, words(2))];
  // The second lane needs 19 of the 58 columns behind the indentation.
  expect(coloured({ kind: 'lanes', title: 'Story', heads: ['A', 'B'], lines })).toEqual([
    '<bold>Story</>',
    `  A${' '.repeat(38)}B`,
    `  ${words(5)}`,
    `${' '.repeat(41)}${words(2)}`,
  ]);
});

it('paints the axis and the violations of a timeline, and not its grants', () => {
  const locks = [{ label: 'a', windowMs: 1000, series: series([5, 6], { 1: 2 }), faults: [] }];
  expect(coloured({ kind: 'timeline', title: 'Timeline', locks })).toEqual([
    '<bold>Timeline</>',
    expect.stringMatching(/^<dim> .*<\/>$/),
    '  a',
    expect.stringMatching(/^ +acquires, peak 12\.0\/s [^<]*$/),
    expect.stringMatching(/^<red> +violations \(2\) .*<\/>$/),
  ]);
});
