import { warningCodeLines } from './shared/assessment.js';
import { splitAtCommand } from '../base/command-line.js';
import { printable } from '../base/terminal-text.js';
import { linesOf } from './shared/diagram.js';
import {
  fullTitleOf,
  headingAt,
  type Block,
  type Fact,
  type Finding,
  type Matrix,
  type Reporter,
  type Table,
} from './shared/page.js';
import { verdictText } from './shared/status.js';
import { type Diagnostic, type LabelledLine } from './shared/diagnostic-blocks.js';
import { traceLines } from './shared/diagnostic-text.js';
import { drawTimeline } from './shared/timeline.js';
import { firstScreenOf, notesAfterOverview, withLoadOnce } from './shared/first-screen.js';
import type { Overview } from './shared/verdict.js';

/** Maximum width of the timeline in characters. GitHub shows this width without scrolling. */
const timelineWidth = 90;

export default {
  name: 'markdown',
  help: 'Markdown text, for a pull request or a document',
  render(given) {
    const page = withLoadOnce(given);
    const { title, verdict, intro, environment, repeat, folder } = page;
    const { top, tables, rest } = firstScreenOf(page);
    const isFolded = page.isForReview === true;
    // A reviewer must see why the check has failed without unfolding anything.
    const unfolded = isFolded ? tables.filter(explainsFailure) : [];
    const details = [
      ...tables.filter((block) => !unfolded.includes(block)).map(blockLines),
      notesAfterOverview(page).map(({ text }) => `- ${escaped(text)}`),
      intro.map((line) => `${escaped(line)}  `),
      ...rest.map(blockLines),
      warningCodeLines(page).map(escaped),
      [escaped(environment)],
      repeat === null ? [] : [`${escaped(repeat.text)} ${code(repeat.command)}`],
      folder === null ? [] : [`Results: ${code(folder)}`],
    ];
    const folded = [
      ...unfolded.map(blockLines),
      ...page.blocks.map(changedRowLines),
      ['<details><summary>Details</summary>'],
      ...details,
      ['</details>'],
    ];
    const isBold = (at: number): boolean => at === 0 || verdict.kind !== 'status';
    const opening = top.map((text, at) => (isBold(at) ? `**${escaped(text)}**  ` : `${escaped(text)}  `));
    const start = verdict.kind === 'load-test' ? overviewLines(verdict.overview) : [[`## ${escaped(title)}`], opening];
    const parts = [...start, ...(isFolded ? folded : details)];
    return `${parts
      .filter((lines) => lines.length > 0)
      .map((lines) => lines.join('\n'))
      .join('\n\n')}\n`;
  },
} satisfies Reporter;

function overviewLines(overview: Overview): readonly (readonly string[])[] {
  const { title, status, conclusions, more, risks, load, caveats } = overview;
  return [
    [`## ${escaped(title)}`],
    [`**${verdictText(status)}** ${escaped(status.text)}`],
    [...conclusions, ...more].map((text) => `- ${escaped(text)}`),
    risks.map((text) => `**Warning:** ${escaped(text)}  `),
    [...load, ...caveats].map((text) => `${escaped(text)}  `),
  ];
}

function explainsFailure(block: Block): boolean {
  return block.kind === 'diagnostic' && block.level === 'violation' && block.isDetail !== true;
}

function changedRowLines(block: Block): readonly string[] {
  if (block.kind !== 'table') return [];
  const hasChanged = (_: unknown, at: number): boolean => block.rows[at].hasChanged === true;
  const rows = block.rows.filter(hasChanged).map((row) => {
    const headingResult = block.rows.find(({ heading }) => heading === row.heading)?.headingResult;
    return { ...row, ...(headingResult && { headingResult }) };
  });
  const columns = block.columns.map((column) => ({ ...column, cells: column.cells.filter(hasChanged) }));
  return rows.length === 0 ? [] : tableLines({ ...block, rows, columns, remarks: [], legend: [] });
}

function blockLines(block: Block): readonly string[] {
  switch (block.kind) {
    case 'table':
      return tableLines(block);
    case 'matrix':
      return matrixLines(block);
    case 'timeline':
      return [...titleLines(block.title), ...codeBlock(drawTimeline(block, timelineWidth).map(({ text }) => text))];
    case 'facts':
      return [...titleLines(block.title), ...block.facts.map((fact) => `- ${factText(fact)}`)];
    case 'lanes':
    case 'trace':
      return [...titleLines(block.title), ...codeBlock(traceLines(block, timelineWidth))];
    case 'diagnostic':
      return diagnosticLines(block);
    case 'lines':
      return [...titleLines(block.title), ...labelledList(block.lines)];
    case 'findings':
      return [...titleLines(block.title), ...block.findings.flatMap(findingLines)];
  }
}

function titleLines(title: string | undefined): readonly string[] {
  return title ? [`### ${escaped(title)}`, ''] : [];
}

function labelledItem({ label, text, code: copied }: LabelledLine): string {
  const parts = [label && `**${escaped(label)}:**`, text && escaped(text), copied && code(copied)];
  return `- ${parts.filter(Boolean).join(' ')}`;
}

/** Repeats each label, because list items are not aligned in columns. */
function labelledList(lines: readonly LabelledLine[]): readonly string[] {
  return lines.flatMap((one, at) => {
    if (one.heading === undefined) return labelledItem(one);
    const heading = one.heading === lines[at - 1]?.heading ? [] : [`- ${escaped(one.heading)}`];
    return [...heading, `  ${labelledItem(one)}`];
  });
}

function titledTrace(trace: NonNullable<Diagnostic['trace']>): readonly string[] {
  const block = codeBlock(traceLines(trace, timelineWidth));
  if (trace.kind !== 'evidence') return [escaped(trace.title), '', ...block];
  // Evidence can take a screen for each run, and would push the tables out of sight.
  return [`<details><summary>${inHtml(trace.title)}</summary>`, '', ...block, '', '</details>'];
}

function diagnosticLines({ label, name, summary, place, explanation, trace, actions }: Diagnostic): readonly string[] {
  const parts = [
    place === undefined ? [] : [code(place)],
    labelledList(explanation),
    trace === undefined ? [] : titledTrace(trace),
    labelledList(actions),
  ];
  return [
    `### ${escaped(`${label} ${name}: ${summary}`)}`,
    ...parts.flatMap((part) => (part.length === 0 ? [] : ['', ...part])),
  ];
}

function tableLines({ title, label, rows, columns, remarks, legend = [] }: Table): readonly string[] {
  const hasRemarks = rows.some(({ remark }) => remark !== undefined);
  const titles = [label, ...columns.map(fullTitleOf), ...(hasRemarks ? ['remark'] : [])];
  const headingLines = (row: number): string[] => {
    const heading = headingAt(rows, row);
    if (heading === undefined) return [];
    const result = rows[row].headingResult;
    const text = result === undefined ? heading : `${heading}: ${result.text}`;
    return [line(titles.map((_, at) => (at === 0 ? `**${escaped(text)}**` : '')))];
  };
  return [
    ...titleLines(title),
    line(titles.map(escaped)),
    line(titles.map((_, at) => (at === 0 || columns[at - 1]?.isLeftAligned ? ':--' : '--:'))),
    ...rows.flatMap((row, at) => [
      ...headingLines(at),
      line([
        code(row.label),
        ...columns.map(({ cells }) => escaped(cells[at].text)),
        ...(hasRemarks ? [escaped(row.remark?.trim() ?? '')] : []),
      ]),
    ]),
    ...(legend.length === 0 ? [] : ['']),
    ...legend.map(({ cell, meaning }) => labelledItem({ label: cell.text, text: meaning })),
    ...remarks.flatMap((remark) => ['', escaped(remark)]),
  ];
}

/** Returns the table with footnotes. Cells with the same note share one footnote. */
function matrixLines({ label, columns, rows }: Matrix): readonly string[] {
  const notes = [...new Set(rows.flatMap(({ cells }) => cells.map(({ note }) => note)))].filter((note) => note !== '');
  const cell = ({ text, level, note }: Matrix['rows'][number]['cells'][number]): string =>
    `${level === 'violation' ? `**${escaped(text)}**` : escaped(text)}${note === '' ? '' : `[^${notes.indexOf(note) + 1}]`}`;
  return [
    ...columns.map((column) => `- ${escaped(column.label)}: ${escaped(column.summary)}`),
    '',
    line([label, ...columns.map((column) => column.label)].map(escaped)),
    line([label, ...columns].map(() => '---')),
    ...rows.map((row) => line([`${code(row.label)}<br>${escaped(row.text)}`, ...row.cells.map(cell)])),
    '',
    ...notes.map((note, at) => `[^${at + 1}]: ${escaped(note)}`),
  ];
}

function findingLines(finding: Finding): readonly string[] {
  const title = { violation: '**VIOLATION** ', protected: '**protected** ', warning: '**warning** ', note: '' }[
    finding.level
  ];
  const text = `- ${title}${factText(finding)}`;
  if (finding.evidence.length === 0) return [text];
  return [text, '', ...codeBlock(linesOf(finding.evidence)).map((one) => `  ${one}`), ''];
}

function factText({ labels, text }: Fact): string {
  return `${labels.length > 0 ? `${labels.map(code).join(', ')}: ` : ''}${escaped(text)}`;
}

/** Returns a table row. Escapes the `|` in code too, because it would end the cell, and so also the code. */
function line(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replace(/(?<!\\)(?:\\\\)*(?=\|)/g, '$&\\')).join(' | ')} |`;
}

function codeBlock(lines: readonly string[]): readonly string[] {
  return ['```text', ...lines.map((text) => printable(text).replaceAll('```', "'''")), '```'];
}

/** Escapes Markdown. Also changes mentions such as @name, so that GitHub does not notify these users. */
function escaped(text: string): string {
  const [prose, command] = splitAtCommand(printable(text));
  if (command !== null) return `${escaped(prose)} ${code(command)}`;
  return withoutMentions(prose.replace(/[\\`*_[\]<>|#~$&]/g, '\\$&'));
}

function withoutMentions(text: string): string {
  return text.replace(/(^|[^A-Za-z0-9])@/g, '$1@\u200b');
}

/** Escapes text inside an HTML element, where the backslashes of Markdown have no effect. */
function inHtml(text: string): string {
  return withoutMentions(printable(text)).replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** Returns text as code. If it contains backticks, more backticks must enclose it. */
function code(text: string): string {
  const longest = Math.max(0, ...(text.match(/`+/g) ?? []).map(({ length }) => length));
  const mark = '`'.repeat(longest + 1);
  const space = longest > 0 ? ' ' : '';
  return mark + space + printable(text) + space + mark;
}
