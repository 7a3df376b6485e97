/** Writes the report as a web page. The page is a single file and loads nothing from the network. */
import { plural } from '../base/words.js';
import { warningCodeLines } from './shared/assessment.js';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import { browserScript, policyFor } from './html/browser-script.js';
import { breakdownSections, isFindingTable, leadingIncident, orderedCharts, thresholdCharts } from './html/charts.js';
import { exitCodes } from '../contract/index.js';
import { diagnosticCard, labelledList, traceMarkup } from './html/diagnostic.js';
import { headerOf } from './html/header.js';
import { drawOperations } from './html/lanes.js';
import { html, Markup, nothing, prose, type Markup as Part } from './html/markup.js';
import { playerStyle } from './html/player-style.js';
import { script } from './html/script.js';
import { foldable, folded, foldedList, listOf, section } from './html/sections.js';
import { style } from './html/style.js';
import { everyFigure, filterOf, isLong, matrixOf, mostColumns, tableOf } from './html/tables.js';
import { noted, notesAfterOverview, withLoadOnce } from './shared/first-screen.js';
import type { Block, Finding, Note, Page, Reporter, ReportStyle, Table } from './shared/page.js';

export default {
  name: 'html',
  help: 'an HTML report with charts',
  render(given, { linkTo }: Partial<ReportStyle> = {}) {
    const page = withLinks(withLoadOnce(given), linkTo);
    const { title, blocks, repeat, folder, suites, csvTable } = page;
    const labels = suites.map(({ name }) => name);
    const hasAnimations = blocks.some(hasScene);
    const scripts = [
      script,
      ...(hasAnimations ? [browserScript(new URL('./player/stories.js', import.meta.url))] : []),
    ];
    const { text } = html`<!doctype html>
      <html lang="en">
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta http-equiv="Content-Security-Policy" content="${policyFor(scripts)}" />
        <title>${labels.length === 0 ? title : `${labels.slice(0, 4).join(', ')} - lockbench`}</title>
        <style>
          ${new Markup(hasAnimations ? style + playerStyle : style)}
        </style>
        <main class="${page.verdict.kind === 'load-test' ? 'overview' : ''}">
          ${headerOf(page)} ${bodyOf(page, labels)} ${everyFigure(page, labels)} ${introOf(page)}
          ${warningCodeLines(page).map((text) => html`<p class="hint">${text}</p>`)}
          ${
            repeat === null
              ? nothing
              : html`<h2>Repeat this run</h2>
                  <p class="hint">${repeat.text}</p>
                  <div class="card"><code class="command">${repeat.command}</code></div>`
          }
          ${
            folder === null
              ? nothing
              : html`<footer>
                  <p>All records of this run are in <code>${folder}</code>.</p>
                  ${csvTable.rows.length > mostColumns ? html`<p>To get all metrics as CSV: <code>${commandLine(`report ${shellQuoted(folder)} --format csv`)}</code></p>` : nothing}
                </footer>`
          }
        </main>
        ${scripts.map((one) => new Markup(`<script>${one}</script>`))}
      </html>`;
    return `${text}\n`;
  },
} satisfies Reporter;

/** Replaces the folder in the link of each row by the address of its report. */
function withLinks(page: Page, linkTo: ReportStyle['linkTo']): Page {
  const linked = ({ rows }: Table) =>
    rows.map((row) => (row.link ? { ...row, link: linkTo?.(row.link) ?? null } : row));
  return {
    ...page,
    blocks: page.blocks.map((block) => (block.kind === 'table' ? { ...block, rows: linked(block) } : block)),
  };
}

function hasScene(block: Block): boolean {
  const trace = block.kind === 'diagnostic' ? block.trace : block;
  return trace?.kind === 'trace' && trace.scene !== undefined;
}

function isFolded(block: Block): boolean {
  if (block.kind === 'trace') return block.isDetail === true;
  if (block.kind === 'facts') return block.isDetail !== false;
  return block.kind === 'table' && block.isDetail === true && block.isUnfolded !== true && !isFindingTable(block);
}

/** Returns the block that shows the finding better than a chart: a sweep's results, or the trace of a bug. */
function findingBlockOf(page: Page): Block | undefined {
  const results = page.blocks.find(isFindingTable);
  if (results !== undefined || leadingIncident(page) !== null) return results;
  return page.blocks.find(
    (block) =>
      block.kind === 'diagnostic' &&
      block.level === 'violation' &&
      block.trace !== undefined &&
      block.trace.kind !== 'evidence',
  );
}

/** The main chart follows an overview. Without one, it follows the first table and the trace of a failure. */
function bodyOf(page: Page, labels: readonly string[]): readonly Part[] {
  const { verdict } = page;
  const drawn = leadingIncident(page)?.diagnostic;
  const partsOf = (blocks: readonly Block[]): Part[] => blocks.map((block) => blockOf(block, labels, block === drawn));
  const explainsOutcome = ({ level }: Finding): boolean =>
    level === 'protected' || (verdict.outcome === 'failed' && (page.notes === undefined || level === 'violation'));
  const isUrgent = (block: Block): boolean =>
    block.kind === 'diagnostic'
      ? block.level === 'violation'
      : block.kind === 'findings' && block.findings.some(explainsOutcome);
  const open = page.blocks.filter((block) => !isFolded(block) && block.kind !== 'timeline');
  const afterDiagnostics = open.findIndex(({ kind }) => kind !== 'diagnostic');
  const first = open.filter(
    (block, at) =>
      verdict.kind === 'status' ||
      at < afterDiagnostics ||
      (at === 0 && !isLong(block)) ||
      ('isLeading' in block && block.isLeading),
  );
  const later = open.filter((block) => !first.includes(block));
  const urgent = later.filter(isUrgent);
  const figures =
    page.notes === undefined ? [] : later.filter(({ kind }) => kind !== 'findings' && kind !== 'diagnostic');
  const others = later.filter((block) => !urgent.includes(block) && !figures.includes(block));
  const [chart = nothing, ...charts] = orderedCharts(page, labels);
  const main = [chart, ...breakdownSections(page)];
  // The first screen has room for one doubt.
  const doubts = verdict.kind === 'load-test' ? noted('always', verdict.overview.caveats.slice(1)) : [];
  const notes = notesOf([...doubts, ...notesAfterOverview(page)]);
  const rest = partsOf([...others, ...page.blocks.filter(isFolded)]);
  if (verdict.kind === 'load-test') {
    const { overview } = verdict;
    const more = overview.more.length === 0 ? nothing : section('More results', listOf(overview.more));
    const blocks = [...first, ...urgent, ...figures];
    const finding = findingBlockOf(page);
    const tables = partsOf(blocks.filter((block) => block !== finding));
    const lead = finding === undefined ? [chart, more] : [...partsOf([finding]), more, chart];
    // A violation matters more than any threshold.
    lead.splice(overview.status.exitCode === exitCodes.violation ? 1 : 0, 0, ...thresholdCharts(page));
    return [...lead, ...tables, notes, ...breakdownSections(page), ...charts, ...rest];
  }
  return [
    ...partsOf(first),
    ...(urgent.length > 0 ? [notes, ...partsOf(urgent), ...main] : [...main, notes]),
    ...partsOf(figures),
    ...charts,
    ...rest,
  ];
}

function introOf(page: Page): Part {
  const title = 'How the test ran';
  if (page.intro.length === 0) return nothing;
  return page.verdict.kind === 'load-test' ? foldedList(title, page.intro) : section(title, listOf(page.intro));
}

function moreNotes(count: number, list: Part): Part {
  const summary = html`<summary>${count} more ${plural(count, 'note')}</summary>`;
  return count === 0 ? nothing : html`<details class="notes">${summary}${list}</details>`;
}

function notesOf(notes: readonly Note[]): Part {
  const isDetail = ({ shown, isMethod }: Note): boolean => isMethod === true || shown === 'in full report';
  const details = notes.filter(isDetail).map(({ text }) => text);
  const main = notes.filter((note) => !isDetail(note)).map(({ text }) => text);
  if (main.length === 0) return foldedList('Notes', details);
  return section('Notes', html`${listOf(main)} ${moreNotes(details.length, listOf(details))}`);
}

function legendOf(legend: NonNullable<Table['legend']>): Part {
  const items = legend.map(({ cell: { text, level, isGood }, meaning }) => {
    const look = level ?? (isGood === true ? 'good' : null);
    return html`<dt><b class="${look === null ? '' : `pill ${look}`}">${text}</b></dt>
      <dd>${meaning}</dd>`;
  });
  return html`<dl class="legend" aria-label="Legend">${items}</dl>`;
}

function tableSection(table: Table, labels: readonly string[]): Part {
  const legend = table.legend === undefined ? nothing : legendOf(table.legend);
  if (isFolded(table)) {
    const { title = 'More metrics' } = table;
    return folded(title, [
      html`<div class="card" tabindex="0" role="group" aria-label="${title}">${tableOf(table, labels)}</div>`,
      legend,
    ]);
  }
  const hasDetails = table.columns.some(({ cells }) => cells.some(({ detail }) => detail !== undefined));
  return html`${table.title ? html`<h2>${prose(table.title)}</h2>` : nothing}
    ${hasDetails ? html`<p class="hint">Click a result to see what happened.</p>` : nothing}
    <div class="card ${isLong(table) ? 'long' : ''}" tabindex="0" role="group" aria-label="${table.title || 'Results'}">
      ${isLong(table) ? filterOf('Filter the results') : nothing} ${tableOf(table, labels)}
    </div>
    ${legend} ${table.remarks.map((remark) => html`<p class="hint">${remark}</p>`)}`;
}

function blockOf(block: Block, labels: readonly string[], isDrawnAbove: boolean): Part {
  switch (block.kind) {
    case 'table':
      return tableSection(block, labels);
    case 'matrix':
      return section('Verdicts', matrixOf(block));
    case 'timeline':
      // `orderedCharts` draws the timelines.
      return nothing;
    case 'lanes':
    case 'trace':
      return section(block.title, traceMarkup(block));
    case 'diagnostic':
      return diagnosticCard(block, isDrawnAbove);
    case 'lines':
      if (block.title === undefined) return html`<div class="card">${labelledList(block.lines)}</div>`;
      return section(block.title, labelledList(block.lines));
    case 'facts': {
      const facts = html`<ul>
        ${block.facts.map(
          ({ labels: of, text }) =>
            html`<li>${of.length === 0 ? nothing : html`<b>${of.join(', ')}</b> `}${prose(text)}</li>`,
        )}
      </ul>`;
      if (block.isDetail === false) return section(block.title, facts);
      return folded(block.title, [html`<div class="card">${facts}</div>`]);
    }
    case 'findings':
      return section(block.title, findingsOf(block.findings));
  }
}

/** Renders the list of findings. Plain notes are collapsed if there is a more important finding. */
function findingsOf(findings: readonly Finding[]): Part {
  const important = findings.filter(({ level }) => level !== 'note');
  const shown = important.length > 0 ? important : findings;
  const notes = findings.filter((finding) => !shown.includes(finding));
  const listWith = (some: readonly Finding[]): Part =>
    html`<ul>
      ${some.map((finding) => findingOf(finding, finding === shown[0]))}
    </ul>`;
  return html`${listWith(shown)} ${moreNotes(notes.length, listWith(notes))}`;
}

function findingOf({ level, labels, text, evidence }: Finding, isOpen: boolean): Part {
  const line = html`<b class="pill ${level}">${level}</b
    >${labels.length === 0 ? nothing : html`<b>${labels.join(', ')}</b>: `}${prose(text)}`;
  if (evidence.length === 0) return html`<li>${line}</li>`;
  const items = evidence.map((one) =>
    typeof one === 'string' ? html`<p class="evidence">${one}</p>` : drawOperations(one),
  );
  return html`<li>${foldable(line, items, isOpen)}</li>`;
}
