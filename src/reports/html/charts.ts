/** Chooses the charts of the HTML report, and their order. */
import { timeOfDay } from '../../base/clock.js';
import { plural } from '../../base/words.js';
import { lockSubject } from '../../rules/subject.js';
import type { Diagnostic, DiagramItem } from '../shared/diagnostic-blocks.js';
import type { Bars, Block, Page, Timeline, Trend, ZoneMap } from '../shared/page.js';
import { barChart } from './bars.js';
import { sharesChart } from './clients.js';
import { percentileChart, trendChart } from './curves.js';
import type { ChartSize } from './drawing.js';
import { html, nothing, prose, type Markup } from './markup.js';
import { timelineChart } from './over-time.js';
import { folded, section } from './sections.js';
import { stackedBars } from './stacked-bars.js';
import { colourOf } from './style.js';
import { isLong } from './tables.js';
import { aroundFaultChart, zonesChart } from './zones.js';
import { drawOperations } from './lanes.js';
import { sum } from '../../base/sum.js';

/** Returns all charts. The first one shows the finding: a violation, a fault or an outage, or else the waits. */
export function orderedCharts(page: Page, labels: readonly string[]): readonly Markup[] {
  const { trends = [], zones, failovers } = page;
  const incident = incidentChart(page);
  const hasResults = page.blocks.some(isFindingTable);
  const isLeading =
    page.verdict.kind === 'load-test' && incident === nothing && failovers === undefined && zones === undefined;
  const eventful = page.blocks.flatMap((block) => (block.kind === 'timeline' ? block.locks : []));
  const showsTrouble =
    zones === undefined && eventful.some(({ faults, outages = [] }) => faults.length + outages.length > 0);
  const waits = barCharts(page.waitBars, labels);
  const isMainLeading = isLeading && !showsTrouble;
  const [main = nothing, ...others] =
    trends.length > 0
      ? trendSections(trends, labels, isMainLeading || hasResults)
      : [
          ...(isMainLeading ? withLeadingPair(waits) : waits.map(sectionOf)),
          ...latencySections(page, labels, isMainLeading && waits.length === 0),
        ];
  const timelines = timelineSections(eventful, labels, isLeading && showsTrouble);
  return [
    incident,
    ...withLeadingPair(barCharts(failovers, labels)),
    ...(zones === undefined ? [] : zoneSections(zones, labels)),
    ...(showsTrouble ? [...timelines, main] : [main]),
    ...(zones === undefined ? [] : [folded('Each lock over time', timelines)]),
    ...(zones === undefined && !showsTrouble ? timelines : []),
    ...calmCharts(page, labels),
    ...others,
    trends.length > 0 ? nothing : shareSection(page, labels),
  ].filter((part) => part !== nothing);
}

export const isFindingTable = (block: Block): boolean => block.kind === 'table' && block.isFinding === true;

/** Returns the first violation that has a diagram of its clients, and that diagram. Null if there is none. */
export function leadingIncident({
  verdict,
  blocks,
}: Page): { diagnostic: Diagnostic; item: DiagramItem; lock: string } | null {
  if (verdict.kind !== 'load-test') return null;
  for (const diagnostic of blocks) {
    if (diagnostic.kind !== 'diagnostic' || diagnostic.level !== 'violation' || diagnostic.trace?.kind !== 'evidence')
      continue;
    for (const { items, lock } of diagnostic.trace.parts) {
      const item = items.find((one) => typeof one !== 'string');
      if (item !== undefined) return { diagnostic, item, lock };
    }
  }
  return null;
}

function incidentChart(page: Page): Markup {
  const incident = leadingIncident(page);
  if (incident === null) return nothing;
  const chart = {
    title: `${incident.lock}: ${incident.diagnostic.summary}`,
    hint: 'Time runs downwards. A bar shows a client that holds the lock, dashed once its lease has expired.',
    draw: () => drawOperations(incident.item),
  };
  return withLeadingPair([chart])[0];
}

export function breakdownSections({ blocks }: Page): readonly Markup[] {
  return blocks.flatMap((block) => {
    if (block.kind !== 'table') return [];
    const parts = block.columns.filter(({ isStacked }) => isStacked);
    if (parts.length === 0) return [];
    const title = 'Where the mean wait went';
    const chart = section(title, stackedBars(title, block.rows, parts), 'Shorter is better.');
    return [isLong(block) ? folded(title, [chart]) : chart];
  });
}

function zoneSections(map: ZoneMap, labels: readonly string[]): readonly Markup[] {
  const hint =
    'Acquires per second. Each lock has its own scale. Red marks an outage, in which no client acquired the lock.';
  return [
    map.designs.some(({ course }) => course?.series.length)
      ? section(`Around ${map.faultTitle}`, aroundFaultChart(map, labels), hint)
      : nothing,
    section('Zones', zonesChart(map, labels), 'All times are round trips. They are simulated on one machine.'),
  ];
}

type LockTimeline = Timeline['locks'][number];

function overTimeChart(one: LockTimeline, labels: readonly string[]): Chart {
  const hints = [
    one.startedAt === undefined ? '' : `The time axis starts at ${timeOfDay(one.startedAt, 0)} UTC.`,
    !one.series[0]?.planned
      ? ''
      : 'Successes and failures are plotted when they happen, and latencies at the scheduled start of their request.',
    one.faults.length === 0 ? '' : 'Yellow marks the fault.',
    (one.outages ?? []).length === 0
      ? ''
      : `Red marks an outage, in which ${(one.subject ?? lockSubject).words.outage}.`,
    one.isJoined === true ? 'The rounds are shown back to back, without the gaps between them.' : '',
    one.rounds === undefined ? '' : `The chart shows only round ${one.rounds.shown} of ${one.rounds.all}.`,
  ];
  return {
    title: `${one.label} over time`,
    hint: hints.filter(Boolean).join(' '),
    draw: (size) => timelineChart(one, colourOf(labels.indexOf(one.label)), size),
  };
}

const outageMsOf = ({ outages = [] }: LockTimeline): number => sum(outages, ({ fromMs, untilMs }) => untilMs - fromMs);

/** On the first screen, shows the lock with the most downtime beside the one with the least. */
function timelineSections(
  locks: readonly LockTimeline[],
  labels: readonly string[],
  isLeading: boolean,
): readonly Markup[] {
  if (!isLeading) return locks.map((one) => sectionOf(overTimeChart(one, labels)));
  const [worst, ...others] = locks.toSorted((one, other) => outageMsOf(other) - outageMsOf(one));
  const pair = locks.filter((one) => one === worst || one === others.at(-1));
  const ordered = [...pair, ...locks.filter((one) => !pair.includes(one))];
  return withLeadingPair(ordered.map((one) => overTimeChart(one, labels)));
}

/** Draws the timelines of runs that had no faults or outages. Only the first is expanded, because they look alike. */
function calmCharts({ overTime = [], subject = lockSubject }: Page, labels: readonly string[]): readonly Markup[] {
  const [first, ...more] = overTime.map((one) => sectionOf(overTimeChart(one, labels)));
  const title = `The other ${plural(more.length, subject.words.part)} over time`;
  return [first ?? nothing, folded(title, more)];
}

interface Chart {
  readonly title: string;
  readonly hint: string;
  draw(size: ChartSize): Markup;
}

const sectionOf = ({ title, hint, draw }: Chart): Markup => section(title, draw('wide'), hint);

/** Draws the first two charts side by side, with their titles and hints inside, so that they fit the first screen. */
function withLeadingPair(charts: readonly Chart[]): readonly Markup[] {
  const size = charts.length > 1 ? 'half' : 'wide';
  const figures = charts.slice(0, 2).map(
    ({ title, hint, draw }) =>
      html`<figure class="card">
        <h2>${prose(title)}</h2>
        ${draw(size)}
        <figcaption>${prose(hint)}</figcaption>
      </figure>`,
  );
  return charts.length === 0 ? [] : [html`<div class="charts">${figures}</div>`, ...charts.slice(2).map(sectionOf)];
}

function hintOf({ hint, curves }: Trend): string {
  const marks = [
    curves.some(({ failed }) => failed?.length) && 'A red cross marks a run that failed.',
    curves.some(({ warned }) => warned?.length) && 'A triangle marks a run that ended in WARN.',
    curves.some(({ bounded }) => bounded?.length) && '≥ marks a lower bound: requests were still waiting at the end.',
  ];
  return [hint, ...marks].filter(Boolean).join(' ');
}

function trendSections(trends: readonly Trend[], labels: readonly string[], isLeading: boolean): readonly Markup[] {
  const chartOf = (trend: Trend, others = ''): Chart => ({
    title: others === '' ? trend.title : `${trend.title}, with ${others}`,
    hint: hintOf(trend),
    draw: (size) => trendChart(trend, size, labels),
  });
  // If several charts have the same title, only the first one is expanded.
  const first = trends.filter(({ title }, at) => trends.findIndex((one) => one.title === title) === at);
  const more = trends.filter((trend) => !first.includes(trend));
  const charts = first.map((trend) => chartOf(trend, trend.others));
  return [
    ...(isLeading ? withLeadingPair(charts) : charts.map(sectionOf)),
    ...[...Map.groupBy(more, ({ others }) => others)].map(([others, of]) =>
      folded(
        `With ${others}`,
        of.map((trend) => sectionOf(chartOf(trend))),
      ),
    ),
  ];
}

function barCharts(bars: Bars | undefined, labels: readonly string[]): readonly Chart[] {
  return bars === undefined ? [] : [{ ...bars, draw: () => barChart(bars, labels) }];
}

export const thresholdCharts = (page: Page): readonly Markup[] => withLeadingPair(barCharts(page.thresholdBars, []));

function latencySections(page: Page, labels: readonly string[], isLeading: boolean): readonly Markup[] {
  const { histograms, subject = lockSubject } = page;
  const stored = histograms?.() ?? [];
  const chartOf = (title: string, latency: 'freeKey' | 'wait' | 'acquire'): readonly Chart[] => {
    const chart = percentileChart(stored, latency, labels, page);
    return chart === null ? [] : [{ title, ...chart }];
  };
  const uncontended = chartOf('Uncontended: time to acquire, by percentile', 'freeKey');
  const hasBoth = uncontended.length > 0;
  const waitTitle = hasBoth ? 'Contended: time to acquire, by percentile' : subject.words.latencyChart;
  const main = [...uncontended, ...chartOf(waitTitle, 'wait')];
  const attempt = hasBoth ? [] : chartOf('How long the successful attempt takes', 'acquire');
  return [...(isLeading ? withLeadingPair(main) : main.map(sectionOf)), ...attempt.map(sectionOf)];
}

function shareSection({ shares = [] }: Page, labels: readonly string[]): Markup {
  if (shares.length === 0) return nothing;
  const shareHint =
    'Each bar is one client in one round. Equal bars mean that all clients acquired the lock equally often.';
  const waitHint = shares.some(({ waitUsOf }) => waitUsOf.length > 0)
    ? ' The second chart shows the mean wait of the same clients.'
    : '';
  return section('Acquires per client', sharesChart(shares, labels), shareHint + waitHint);
}
