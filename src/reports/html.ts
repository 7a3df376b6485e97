/** Writes the report as a web page. The page is a single file and loads nothing from the network. */
import { timeOfDay } from '../base/clock.js';
import { shellQuoted } from '../base/shell-text.js';
import { commandLine } from '../base/command-line.js';
import type { Block, Finding, Note, Page, Reporter, Table, Timeline, Trend, ZoneMap } from './shared/page.js';
import { groupBy, plural } from './shared/text.js';
import { sharesChart } from './html/clients.js';
import { percentileChart, trendChart } from './html/curves.js';
import { timelineChart } from './html/over-time.js';
import { aroundFaultChart, zonesChart } from './html/zones.js';
import { drawOperations } from './html/lanes.js';
import { html, Markup, nothing, prose, type Markup as Part } from './html/markup.js';
import { browserScript, policyFor } from './html/browser-script.js';
import { playerStyle } from './html/player-style.js';
import { script } from './html/script.js';
import { colourOf, style } from './html/style.js';
import { everyFigure, filterOf, isLong, matrixOf, mostColumns, tableOf } from './html/tables.js';
import { firstScreenOf, shownOutcomeOf } from './shared/first-screen.js';
import { failoverChart } from './html/failover-chart.js';
import { stackedBars } from './html/stacked-bars.js';
import { diagnosticCard, labelledList, traceMarkup } from './html/diagnostic.js';
import { lockSubject } from '../rules/subject.js';

export default {
  name: 'html',
  help: 'an HTML report with charts',
  render(page) {
    const { title, intro, blocks, environment, startedAt, repeat, folder, partial, outcome, suites, csvTable } = page;
    const labels = suites.map(({ name }) => name);
    const [[headline = page.notes === undefined ? title : 'Benchmark results', ...reasons] = [], ...more] =
      firstScreenOf(page).top.map((line) => (page.status ? [line] : line.split(/(?<=\.) (?=[A-Z])/)));
    const details = [reasons, ...more].filter((sentences) => sentences.length > 0);
    const hasAnimations = blocks.some(hasScene);
    const scripts = [script, ...(hasAnimations ? [browserScript('stories')] : [])];
    const { text } = html`<!doctype html>
      <html lang="en">
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta http-equiv="Content-Security-Policy" content="${policyFor(scripts)}" />
        <title>${labels.length === 0 ? title : `${labels.slice(0, 4).join(', ')} - lockbench`}</title>
        <style>
          ${new Markup(hasAnimations ? style + playerStyle : style)}
        </style>
        <main>
          <header>
            <p class="top">
              ${[startedAt === null ? '' : `${startedAt.slice(0, 16).replace('T', ' ')} UTC`, environment].filter((part) => part !== '').join(' · ')}
            </p>
            <h1 class="${outcome === 'failed' ? 'failed' : ''}">${statusMarkup(page) ?? prose(headline)}</h1>
            ${details.map((sentences) => html`<p class="lead">${prose(sentences.join(' '))}</p>`)}
            ${partial === null ? nothing : html`<p><b class="pill warning">incomplete</b> ${partial}</p>`}
          </header>
          ${bodyOf(page, labels)} ${everyFigure(page, labels)}
          ${
            intro.length === 0
              ? nothing
              : section(
                  'What was measured',
                  html`<ul>
                    ${intro.map((line) => html`<li>${prose(line)}</li>`)}
                  </ul>`,
                )
          }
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

function statusMarkup(page: Page): Part | undefined {
  const { status } = page;
  const outcome = shownOutcomeOf(page);
  const look = { passed: 'good', failed: 'violation', 'not valid': 'warning', undecided: 'warning' }[outcome];
  return status && html`<b class="pill ${look}">${status.verdict}</b> ${prose(status.text)}`;
}

function hasScene(block: Block): boolean {
  const trace = block.kind === 'diagnostic' ? block.trace : block;
  return trace?.kind === 'trace' && trace.scene !== undefined;
}

function isFolded(block: Block): boolean {
  if (block.kind === 'trace') return block.isDetail === true;
  if (block.kind === 'facts') return block.isDetail !== false;
  return block.kind === 'table' && block.isDetail === true && block.isUnfolded !== true;
}

/** Returns all charts, the main one first. */
function orderedCharts(page: Page, labels: readonly string[]): readonly Part[] {
  const timelines = page.blocks
    .flatMap((block) => (block.kind === 'timeline' ? block.locks : []))
    .map((one) => overTimeSection(one, labels));
  const overTime = [
    ...(page.zones === undefined ? timelines : [folded('Each lock over time', timelines)]),
    ...calmCharts(page, labels),
  ];
  // The curve of a ramp against its rate, and a chart of several locks, say more than one lock over time.
  const hasSeveralLocks = labels.length > 1 && (page.overTime?.length ?? 0) > 1;
  const isTimeLast = timelines.length > 0 ? page.trends !== undefined : hasSeveralLocks;
  const others = chartsOf(page, labels);
  return [
    failoverSection(page),
    ...(page.zones === undefined ? [] : zoneSections(page.zones, labels)),
    ...(isTimeLast ? [...others, ...overTime] : [...overTime, ...others]),
  ].filter((part) => part !== nothing);
}

/** Returns the first table, the main chart and the notes, and then the rest. The trace of a failure precedes the chart. */
function bodyOf(page: Page, labels: readonly string[]): readonly Part[] {
  const partsOf = (blocks: readonly Block[]): Part[] => blocks.map((block) => blockOf(block, labels));
  const explainsOutcome = ({ level }: Finding): boolean =>
    level === 'protected' || (page.outcome === 'failed' && (page.notes === undefined || level === 'violation'));
  const isUrgent = (block: Block): boolean =>
    block.kind === 'diagnostic'
      ? block.level === 'violation'
      : block.kind === 'findings' && block.findings.some(explainsOutcome);
  const open = page.blocks.filter((block) => !isFolded(block) && block.kind !== 'timeline');
  const afterDiagnostics = open.findIndex(({ kind }) => kind !== 'diagnostic');
  const first = open.filter(
    (block, at) =>
      page.status !== undefined ||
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
  const notes = notesOf(firstScreenOf(page).notes);
  return [
    ...partsOf(first),
    ...(urgent.length > 0 ? [notes, ...partsOf(urgent), ...main] : [...main, notes]),
    ...partsOf(figures),
    ...charts,
    ...partsOf([...others, ...page.blocks.filter(isFolded)]),
  ];
}

function notesOf(notes: readonly Note[]): Part {
  if (notes.length === 0) return nothing;
  const listOf = (some: readonly Note[]): Part =>
    html`<ul>
      ${some.map(({ text }) => html`<li>${prose(text)}</li>`)}
    </ul>`;
  const details = notes.filter(({ shown }) => shown === 'in full report');
  const main = notes.filter((note) => !details.includes(note));
  if (main.length === 0 || details.length === 0) return section('Notes', listOf(notes));
  const summary = html`<summary>${details.length} more ${plural(details.length, 'note')}</summary>`;
  return section(
    'Notes',
    html`${listOf(main)}
      <details class="notes">${summary}${listOf(details)}</details>`,
  );
}

function section(title: string, content: Part, hint = ''): Part {
  return html`<h2>${prose(title)}</h2>
    ${hint === '' ? nothing : html`<p class="hint">${prose(hint)}</p>`}
    <div class="card" tabindex="0" role="group" aria-label="${title}">${content}</div>`;
}

function folded(title: string, parts: readonly Part[]): Part {
  return parts.length === 0
    ? nothing
    : html`<details>
        <summary><h2>${title}</h2></summary>
        ${parts}
      </details>`;
}

function breakdownSections({ blocks }: Page): readonly Part[] {
  return blocks.flatMap((block) => {
    if (block.kind !== 'table') return [];
    const parts = block.columns.filter(({ isStacked }) => isStacked);
    if (parts.length === 0) return [];
    const title = 'Where the mean wait went';
    const chart = section(title, stackedBars(title, block.rows, parts), 'Shorter is better.');
    return [isLong(block) ? folded(title, [chart]) : chart];
  });
}

function failoverSection({ failovers }: Page): Part {
  if (failovers === undefined) return nothing;
  const hint =
    'Time from the start of the failover until the servers were ready, and until every existing client process could acquire the lock again.';
  return section('Time to recover', failoverChart(failovers), hint);
}

function zoneSections(map: ZoneMap, labels: readonly string[]): readonly Part[] {
  const hint =
    'Acquires per second. Each lock has its own scale. Red marks an outage, in which no client acquired the lock.';
  return [
    map.designs.some(({ course }) => course?.series.length)
      ? section(`Around ${map.faultTitle}`, aroundFaultChart(map, labels), hint)
      : nothing,
    section('Zones', zonesChart(map, labels), 'All times are round trips. They are simulated on one machine.'),
  ];
}

function overTimeSection(one: Timeline['locks'][number], labels: readonly string[]): Part {
  const hints = [
    one.startedAt === undefined ? '' : `The time axis starts at ${timeOfDay(one.startedAt, 0)} UTC.`,
    one.series[0]?.planned === undefined
      ? ''
      : 'Successes and failures are plotted when they happen, and latencies at the scheduled start of their request.',
    one.faults.length === 0 ? '' : 'Yellow marks the fault.',
    (one.outages ?? []).length === 0
      ? ''
      : `Red marks an outage, in which ${(one.subject ?? lockSubject).words.outage}.`,
    one.isJoined === true ? 'The rounds are shown back to back, without the gaps between them.' : '',
  ];
  return section(
    `${one.label} over time`,
    timelineChart(one, colourOf(Math.max(0, labels.indexOf(one.label)))),
    hints.filter(Boolean).join(' '),
  );
}

/** Draws the timelines of runs that had no faults or outages. Only the first is expanded, because they look alike. */
function calmCharts({ overTime = [], subject = lockSubject }: Page, labels: readonly string[]): readonly Part[] {
  const [first, ...more] = overTime.map((one) => overTimeSection(one, labels));
  const title = `The other ${plural(more.length, subject.words.part)} over time`;
  return [first ?? nothing, folded(title, more)];
}

function chartsOf(
  { histograms, shares = [], trends = [], subject = lockSubject }: Page,
  labels: readonly string[],
): readonly Part[] {
  if (trends.length > 0) {
    const drawn = (of: readonly Trend[], suffix: (others: string) => string): readonly Part[] =>
      of.map((trend) => section(`${trend.title}${suffix(trend.others)}`, trendChart(trend), trend.hint));
    // If several charts have the same title, only the first one is expanded.
    const first = trends.filter(({ title }, at) => trends.findIndex((one) => one.title === title) === at);
    const more = trends.filter((trend) => !first.includes(trend));
    return [
      ...drawn(first, (others) => (others === '' ? '' : `, with ${others}`)),
      ...groupBy(more, ({ others }) => others).map(
        ([others, of]) =>
          html`<details>
            <summary><h2>With ${prose(others)}</h2></summary>
            ${drawn(of, () => '')}
          </details>`,
      ),
    ];
  }
  const stored = histograms?.() ?? [];
  const latencies = (
    [
      [subject.words.latencyChart, 'wait'],
      stored.some(({ freeKey }) => freeKey !== undefined)
        ? (['How long an uncontended acquire takes', 'freeKey'] as const)
        : (['How long the successful attempt takes', 'acquire'] as const),
    ] as const
  ).flatMap(([title, latency]) => {
    const drawn = percentileChart(stored, latency, labels);
    return drawn === null ? [] : [section(title, drawn.chart, drawn.hint)];
  });
  if (shares.length === 0) return latencies;
  const shareHint =
    'Each bar is one client in one round. Equal bars mean that all clients acquired the lock equally often.';
  const waitHint = shares.some(({ waitUsOf }) => waitUsOf.length > 0)
    ? ' The second chart shows the mean wait of the same clients.'
    : '';
  return [...latencies, section('Acquires per client', sharesChart(shares, labels), shareHint + waitHint)];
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
    const { title = 'All metrics' } = table;
    return folded(title, [
      html`<div class="card" tabindex="0" role="group" aria-label="${title}">${tableOf(table, labels)}</div>`,
      legend,
    ]);
  }
  return html`${table.title === undefined ? nothing : html`<h2>${prose(table.title)}</h2>`}
    <div class="card ${isLong(table) ? 'long' : ''}" tabindex="0" role="group" aria-label="${table.title ?? 'Results'}">
      ${isLong(table) ? filterOf('Filter the results') : nothing} ${tableOf(table, labels)}
    </div>
    ${legend} ${table.remarks.map((remark) => html`<p class="hint">${remark}</p>`)}`;
}

function blockOf(block: Block, labels: readonly string[]): Part {
  switch (block.kind) {
    case 'table':
      return tableSection(block, labels);
    case 'matrix':
      return section('Verdicts', matrixOf(block));
    case 'timeline':
      return html`${block.locks.map((one) => overTimeSection(one, labels))}`;
    case 'lanes':
    case 'trace':
      return section(block.title, traceMarkup(block));
    case 'diagnostic':
      return diagnosticCard(block);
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
      return block.isDetail === false
        ? section(block.title, facts)
        : html`<details>
            <summary><h2>${block.title}</h2></summary>
            <div class="card">${facts}</div>
          </details>`;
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
  return html`<ul>
      ${shown.map((finding, at) => findingOf(finding, at === 0))}
    </ul>
    ${
      notes.length === 0
        ? nothing
        : html`<details class="notes">
            <summary>${notes.length} more ${plural(notes.length, 'note')}</summary>
            <ul>
              ${notes.map((finding) => findingOf(finding, false))}
            </ul>
          </details>`
    }`;
}

function findingOf({ level, labels, text, evidence }: Finding, isOpen: boolean): Part {
  const title = { violation: 'violation', protected: 'protected', warning: 'warning', note: 'note' }[level];
  const line = html`<b class="pill ${level}">${title}</b
    >${labels.length === 0 ? nothing : html`<b>${labels.join(', ')}</b>: `}${prose(text)}`;
  if (evidence.length === 0) return html`<li>${line}</li>`;
  const items = evidence.map((one) =>
    typeof one === 'string' ? html`<p class="evidence">${one}</p>` : drawOperations(one),
  );
  return html`<li><details${isOpen ? html` open` : nothing}><summary>${line}</summary>${items}</details></li>`;
}
