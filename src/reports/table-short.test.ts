import { describe, expect, it } from 'vitest';
import type { Block, Note, Page } from './shared/page.js';
import { finding, findings, speedLines, speeds, terminalLines } from './table.testing.js';

const short = (changes: Partial<Page>, colour = false): string[] => terminalLines(changes, { brief: true, colour });
const note = (text: string, shown: Note['shown'] = 'if it fits'): Note => ({ text, shown });
const warnings = (...texts: string[]): Block => findings(...texts.map((text) => finding(text)));
const filler = (length: number): Note[] => Array.from({ length }, () => note('filler', 'always'));

describe('the short report', () => {
  it('leaves out the plan, the details, the evidence, and what the answer has said', () => {
    expect(
      short({
        answer: ['It works.'],
        notes: [note('optional'), note('hidden', 'in full report'), note('needed', 'always')],
        intro: ['the plan'],
        blocks: [
          speeds,
          { ...speeds, isDetail: true },
          findings(
            finding('said', { isInAnswer: true }),
            finding('calm', { level: 'note' }),
            finding('busy', { evidence: ['at 2s'] }),
          ),
          { ...warnings('folded'), isDetail: true },
          { kind: 'facts', title: 'Thresholds', facts: [{ labels: [], text: 'met' }] },
        ],
        servers: 'Redis 8',
        folder: 'out',
      }),
    ).toEqual([
      'It works.',
      '',
      ...speedLines,
      '',
      'optional',
      'needed',
      '',
      'Found',
      '  warning    busy',
      '',
      'Thresholds',
      '  met',
      '',
      'Measured on Redis 8',
      'Results: out',
      '1 more note: add --verbose',
    ]);
  });

  it.each<[Partial<Page>, ...string[]]>([
    [{}],
    [{ blocks: [findings(finding('calm', { level: 'note' }))] }],
    [{ folder: 'out' }, '', 'Results: out'],
    [{ folder: 'out', htmlFile: 'r.html' }, '', 'Results: out', 'Report with all figures and charts: r.html'],
    [
      { htmlFile: 'r.html', notes: [note('a', 'in full report'), note('b', 'in full report')] },
      '',
      '2 more notes: r.html',
    ],
  ])('says where the rest is: %j', (changes, ...closing) => {
    expect(short({ answer: ['It works.'], ...changes })).toEqual(['It works.', ...closing]);
  });

  it('shows three warnings, and counts the others in yellow', () => {
    expect(short({ notes: [note('x', 'in full report')], blocks: [warnings('a', 'b', 'c', 'd')] }, true)).toEqual([
      '<bold>Found</>',
      ...['a', 'b', 'c'].map((text) => `  <yellow>warning</>    ${text}`),
      '',
      '<yellow>1 warning</>, 1 more note: add --verbose',
    ]);
  });
});

describe('a screen of 24 rows', () => {
  // The answer and its empty line take two rows, and the prompt takes one.
  const belowFiller = (rows: number, notes: Note[], more: Partial<Page> = {}): string[] =>
    short({ answer: ['It works.'], notes: [...filler(rows), ...notes], ...more }).slice(2 + rows);
  const [first, second] = ['  warning    a', '  warning    b'];

  it.each<[number, ...string[]]>([
    [16, '', 'Found', first, second, '  warning    c'],
    [17, '', '3 warnings: add --verbose'],
  ])('has room for warnings below %i notes', (rows, ...rest) => {
    expect(belowFiller(rows, [], { blocks: [warnings('a', 'b', 'c')] })).toEqual(rest);
  });

  it('gives its last rows to warnings, and not to optional notes', () => {
    expect(belowFiller(15, [note('optional')], { blocks: [warnings('a', 'b', 'c', 'd')] })).toEqual([
      '',
      'Found',
      first,
      second,
      '',
      '2 warnings, 1 more note: add --verbose',
    ]);
  });

  it.each<[number, ...string[]]>([
    [18, 'one', '', '2 more notes: add --verbose'],
    [17, 'one', 'two', '', '1 more note: add --verbose'],
    [19, '', '3 more notes: add --verbose'],
  ])('has room for optional notes below %i others', (rows, ...rest) => {
    expect(belowFiller(rows, [note('one'), note('two'), note('three', 'in full report')])).toEqual(rest);
  });

  it('repeats the answer at the end if it has scrolled away', () => {
    expect([belowFiller(21, []), belowFiller(22, [])]).toEqual([[], ['', 'It works.']]);
  });

  it('does not repeat the answers of a page without notes', () => {
    const answer = filler(30).map(({ text }) => text);
    expect(short({ answer })).toEqual(answer);
  });

  it.each([
    [60, false],
    [61, true],
  ])('counts a line of %i characters in 60 columns as two rows: %s', (length, hasScrolled) => {
    const folder = 'f'.repeat(length - 'Results: '.length);
    expect(belowFiller(19, [], { folder }).includes('It works.')).toBe(hasScrolled);
  });

  it('does not count colours as characters', () => {
    expect(short({ answer: ['x'.repeat(60)], notes: filler(21) }, true).at(-1)).toBe('filler');
  });
});
