import { firstFew, plural } from '../base/words.js';
import { warningCodeLines } from './shared/assessment.js';
import { allPrintable, painter, type TextStyle, type Paint } from '../base/terminal-text.js';
import type { Trace } from './shared/diagnostic-blocks.js';
import { linesOf } from './shared/diagram.js';
import { withoutDetails, withWrappedColumn } from './shared/fit-table.js';
import { inks, layOut } from './shared/grid.js';
import {
  levels,
  type Block,
  type Column,
  type Fact,
  type Finding,
  type Level,
  type Matrix,
  type MatrixCell,
  type Note,
  type Page,
  type Reporter,
  type ReportStyle,
  type Table,
} from './shared/page.js';
import { wrap } from './shared/text.js';
import { diagnosticLines, indented, labelledLines, traceLines } from './shared/diagnostic-text.js';
import { drawTimeline } from './shared/timeline.js';
import { firstScreenOf } from './shared/first-screen.js';
import { shownOutcomeOf, type Outcome } from './shared/verdict.js';

const leastColumns = 60;
/** Maximum width of text in characters. Longer lines are hard to read, even on a wide terminal. */
const mostTextColumns = 100;
/** Maximum number of lines that explain a finding. */
const evidenceLimit = 20;
/** A short report with more lines than this repeats its first sentence at the end. */
const screenLines = 24;
/** Names that are longer than this get their own line. */
const labelLimit = 24;
const markWidth = 13;

const answerInks: Readonly<Record<Outcome, TextStyle>> = {
  passed: 'green',
  failed: 'red',
  'not valid': 'yellow',
  undecided: 'yellow',
};
const levelNames: Readonly<Record<Level, string>> = {
  violation: 'VIOLATION',
  protected: 'protected',
  warning: 'warning',
  note: 'note',
};

export default {
  name: 'table',
  help: 'plain text with tables, for a terminal',
  render(given, style) {
    const page = { ...given, ...allPrintable(shownIn(given)) };
    const columns = Number.isFinite(style.columns)
      ? Math.max(leastColumns, Math.floor(style.columns))
      : mostTextColumns;
    const width = Math.min(columns, mostTextColumns);
    const paint = painter(style.colour);
    const { verdict, repeat, folder, htmlFile } = page;
    const { top, tables, notes, rest } = firstScreenOf(page);
    // Colours only the first statement. Later ones may contain good news, which should not be red.
    const answer = top.map((text, at) => {
      if (at > 0) return wrap(text, width);
      // The PASS or FAIL line is never wrapped, so that `head` and `grep` show all of it.
      const lines = verdict.kind === 'status' ? [text] : wrap(text, width);
      return lines.map((line) => paint(answerInks[shownOutcomeOf(verdict)], line));
    });
    const draw = (block: Block): readonly string[] => blockLines(block, width, { ...style, columns });
    if (style.brief) return briefly(page, answer, draw, width, paint);
    return joined([
      answer.flat(),
      ...tables.map(draw),
      noteLines(notes, width),
      page.intro.flatMap((text) => wrap(text, width, '', 2)),
      ...rest.map(draw),
      [
        ...(repeat === null || verdict.outcome !== 'failed' ? [] : [repeat.text, `  ${repeat.command}`]),
        ...warningCodeLines(page).flatMap((text) => wrap(text, width, '', 2)),
        ...serversLine(page),
        ...(folder === null ? [] : [`Results: ${folder}`]),
        ...(htmlFile === undefined ? [] : [`HTML report: ${htmlFile}`]),
      ],
      exitLines(page, width, paint),
    ]);
  },
} satisfies Reporter;

/** Picks the fields of a report that the terminal output shows. */
function shownIn({ verdict, answer, notes, intro, blocks, repeat, folder, servers, htmlFile }: Page): Partial<Page> {
  return {
    answer,
    intro,
    blocks,
    repeat,
    folder,
    verdict,
    ...(notes === undefined ? {} : { notes }),
    ...(servers === undefined ? {} : { servers }),
    ...(htmlFile === undefined ? {} : { htmlFile }),
  };
}

function serversLine({ servers = [] }: Page): readonly string[] {
  return servers.length === 0 ? [] : [`Measured on ${servers.join(', ')}`];
}

function exitLines({ verdict }: Page, width: number, paint: Paint): readonly string[] {
  if (verdict.kind !== 'load-test' || verdict.ending === null) return [];
  const { conclusions, exitLine } = verdict.ending;
  return [
    ...conclusions.flatMap((text) => wrap(text, width, '', 2)),
    ...wrap(exitLine, width).map((line) => paint(answerInks[shownOutcomeOf(verdict)], line)),
  ];
}

function joined(parts: readonly (readonly string[])[]): string {
  const text = parts.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  return `${text.join('\n\n')}\n`;
}

function noteLines(notes: readonly Note[], width: number): readonly string[] {
  return notes.flatMap(({ text }) => wrap(text, width, '', 2));
}

/** Returns the last lines of the short report. They say where to find the notes that it omits. */
function closingLines(page: Page, notes: number): readonly string[] {
  const { folder, htmlFile } = page;
  const lines = [...serversLine(page), ...(folder === null ? [] : [`Results: ${folder}`])];
  if (htmlFile !== undefined) return [...lines, `HTML report: ${htmlFile}`];
  return notes === 0 ? lines : [...lines, `${notes} more ${plural(notes, 'note')}: add --verbose`];
}

/** Lists the names of the findings that the short report omits, because its first line still counts them. */
function hiddenDiagnostics({ blocks }: Page, width: number): readonly string[] {
  const names = blocks.flatMap((block) =>
    block.kind === 'diagnostic' && block.isDetail ? `${block.label} ${block.name}` : [],
  );
  return names.length === 0 ? [] : wrap(`Add --verbose to see: ${[...new Set(names)].join(', ')}`, width, '', 2);
}

function briefly(
  page: Page,
  answer: readonly (readonly string[])[],
  draw: (block: Block) => readonly string[],
  width: number,
  paint: Paint,
): string {
  const { tables, notes, rest } = firstScreenOf(page);
  const printed = notes.filter(({ shown }) => shown === 'always');
  const blocks = [...tables, ...rest].filter(({ isDetail }) => isDetail !== true);
  const findings = blocks.flatMap((block) => (block.kind === 'findings' ? block.findings : []));
  const parts = [
    answer.flat(),
    ...blocks.filter(({ kind }) => kind !== 'findings').map(draw),
    [...noteLines(printed, width), ...findings.flatMap((finding) => briefLines(finding, width, paint))],
    hiddenDiagnostics(page, width),
    [
      ...warningCodeLines(page).flatMap((text) => wrap(text, width, '', 2)),
      ...closingLines(page, notes.length - printed.length),
    ],
  ];
  // The report of a passed application test begins with a description of the run. That is not worth repeating at the
  // end.
  const isVerdict = page.subject?.hasOwnCheck !== true || page.verdict.outcome !== 'passed';
  const isLong = joined(parts).split('\n').length > screenLines;
  const { verdict } = page;
  const hasOwnEnding = verdict.kind === 'load-test' && Boolean(verdict.ending?.conclusions.length);
  const hasScrolledAway =
    (page.notes !== undefined || verdict.kind === 'status') && isVerdict && isLong && !hasOwnEnding;
  return joined([...parts, [...(hasScrolledAway ? (answer[0] ?? []) : []), ...exitLines(page, width, paint)]]);
}

/** A warning names at most this many locks, and gives the number of the others. */
const mostLabels = 6;

/** Formats a finding without its evidence. Returns nothing for a mere note, or if the summary already states it. */
function briefLines({ level, labels, text, isInAnswer }: Finding, width: number, paint: Paint): readonly string[] {
  if (level === 'note' || isInAnswer === true) return [];
  const names = firstFew(labels, mostLabels);
  const title = levelNames[level];
  const [first, ...others] = wrap(`${title}${names.length > 0 ? ` (${names.join(', ')})` : ''}: ${text}`, width, '', 2);
  return [paint(inks[level] ?? 'dim', title) + first.slice(title.length), ...others];
}

function blockLines(block: Block, width: number, style: ReportStyle): readonly string[] {
  const paint = painter(style.colour);
  switch (block.kind) {
    case 'table':
      return tableLines(withWrappedColumn(style.brief ? withoutDetails(block) : block, width), style.columns, paint);
    case 'matrix':
      return matrixLines(block, width, paint);
    case 'timeline':
      return [
        paint('bold', block.title),
        ...drawTimeline(block, width).map(({ text, ink }) => (ink === undefined ? text : paint(ink, text))),
      ];
    case 'facts':
      return [paint('bold', block.title), ...factLines(block.facts, width)];
    case 'lanes':
    case 'trace':
      if (block.kind === 'trace' && block.isLeading === true) return excerptLines(block, width, style);
      return [paint('bold', block.title), ...indented(traceLines(block, width - 2))];
    case 'diagnostic':
      return diagnosticLines(block, width, style);
    case 'lines':
      if (block.title === undefined) return labelledLines(block.lines, width);
      return [...titleLines(block.title, width, paint), ...indented(labelledLines(block.lines, width - 2))];
    case 'findings':
      return [paint('bold', block.title), ...block.findings.flatMap((one) => findingLines(one, width, paint))];
  }
}

const mostExcerptLines = 15;

/** The short report leaves out events of a long excerpt, from its end, but never a decisive one. */
function excerptLines(trace: Trace, width: number, style: ReportStyle): readonly string[] {
  const { title, events } = trace;
  const draw = (shown: Trace['events']): readonly string[] => [
    ...titleLines(title, width, painter(style.colour)),
    ...indented(traceLines({ ...trace, events: shown }, width - 2)),
  ];
  const gap = { time: '', text: '… some lines are left out. --verbose and the HTML report show more', place: '' };
  let lines = draw(events);
  for (let kept = events.length - 1; style.brief && lines.length > mostExcerptLines && kept >= 0; kept -= 1) {
    const shown = events.filter(({ isDecisive }, at) => at < kept || isDecisive === true);
    if (shown.length < events.length) lines = draw([...shown, gap]);
  }
  return lines;
}

function titleLines(title: string | undefined, width: number, paint: Paint): readonly string[] {
  return title === undefined ? [] : wrap(title, width).map((line) => paint('bold', line));
}

function tableLines(table: Table, width: number, paint: Paint): readonly string[] {
  const { lines, leftOut } = layOut(table, width, paint);
  const remarks = [
    ...table.remarks,
    ...(leftOut.length > 0
      ? [`The terminal is too narrow to show these columns: ${namesOf(leftOut)}. Use --format markdown to see them.`]
      : []),
  ];
  const legend = (table.legend ?? []).map(({ cell, meaning }) => ({ label: cell.text, text: meaning }));
  return [
    ...titleLines(table.title, width, paint),
    ...lines,
    ...(legend.length === 0 ? [] : ['', ...labelledLines(legend, Math.min(width, mostTextColumns))]),
    ...remarks.flatMap((remark) => wrap(remark, width)).map((line) => paint('dim', line)),
  ];
}

function namesOf(columns: readonly Column[]): string {
  return [...Map.groupBy(columns, ({ rank }) => rank)]
    .map(([, [{ group, title }, ...others]]) => (others.length > 0 ? (group ?? title) : title))
    .join(', ');
}

function matrixLines({ columns, rows }: Matrix, width: number, paint: Paint): readonly string[] {
  const hang = ' '.repeat(2 + markWidth);
  const mark = ({ text, level = 'note' }: MatrixCell): string =>
    `  ${paint(inks[level] ?? 'dim', text.padEnd(markWidth))}`;
  return columns.flatMap((column, at) => {
    const noted = rows.map((row) => ({ row, cell: row.cells[at] })).filter(({ cell }) => cell.note !== '');
    const others = noted.filter(({ cell }) => cell.level === undefined);
    return [
      ...(at === 0 ? [] : ['']),
      paint('bold', column.label),
      ...wrap(column.summary, width, '  '),
      ...levels.flatMap((level) =>
        noted
          .filter(({ cell }) => cell.level === level)
          .flatMap(({ row, cell }) => [
            `${mark(cell)}${paint('bold', row.label)}`,
            ...wrap(row.text, width, hang),
            ...wrap(cell.note, width, hang).map((line) => paint(inks[level] ?? 'dim', line)),
          ]),
      ),
      ...[...Map.groupBy(others, ({ cell }) => cell.note)].flatMap(([note, of]) => {
        const [first, ...more] = wrap(`${note}: ${of.map(({ row }) => row.label).join(', ')}`, width, hang);
        return [`${mark(of[0].cell)}${first.trimStart()}`, ...more];
      }),
    ];
  });
}

function findingLines(finding: Finding, width: number, paint: Paint): readonly string[] {
  const { level, labels, text, evidence } = finding;
  const title = levelNames[level];
  const [head, ...more] = wrap(
    `${labels.length > 0 ? `${labels.join(', ')}: ` : ''}${text}`,
    width,
    `  ${title.padEnd(9)}  `,
  );
  const lines = linesOf(evidence);
  const shown = lines.slice(0, evidenceLimit).flatMap((line) => {
    if (line.length + 4 <= width) return [`    ${line}`];
    const indent = 4 + line.length - line.trimStart().length;
    return wrap(line, width, ' '.repeat(indent), indent + 2);
  });
  const hidden = lines.length - evidenceLimit;
  const rest = hidden > 0 ? [`    ... and ${hidden} more lines. Use --format markdown to see them`] : [];
  return [
    `  ${paint(inks[level] ?? 'dim', title)}${head.slice(2 + title.length)}`,
    ...more,
    ...[...shown, ...rest].map((line) => paint('dim', line)),
  ];
}

function factLines(facts: readonly Fact[], width: number): readonly string[] {
  const labels = facts.map((fact) => fact.labels.join(', '));
  const shown = labels.map((label, at) => (at > 0 && labels[at - 1] === label ? '' : label));
  const labelWidth = Math.max(0, ...shown.map(({ length }) => length).filter((length) => length <= labelLimit));
  if (labels.every((label) => label === '')) return facts.flatMap(({ text }) => wrap(text, width, '  ', 4));
  const hang = ' '.repeat(labelWidth + 4);
  return facts.flatMap(({ text }, at) =>
    shown[at].length <= labelLimit
      ? wrap(text, width, `  ${shown[at]}`.padEnd(hang.length))
      : [...wrap(shown[at], width, '  ', 2), ...wrap(text, width, hang)],
  );
}
