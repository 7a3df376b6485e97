/** Draws locks per second, waiting times and errors over time as SVG, with faults, outages and violations. */
import { formatMs, formatRate, formatSettingMs } from '../../base/units.js';
import type { SeriesPoint } from '../../contract/index.js';
import { longestFirst } from '../../rules/outages.js';
import { lockSubject } from '../../rules/subject.js';
import type { Timeline } from '../shared/page.js';
import { capitalised } from '../shared/text.js';
import { isCutOff, rateHzAt, startMs } from '../shared/timeline.js';
import {
  capacityText,
  forBothLayouts,
  labelHeight,
  letterWidth,
  pathOf,
  shortened,
  type ChartSize,
  type Layout,
  type Point,
} from './drawing.js';
import { html, type Markup } from './markup.js';

type LockUnderTest = Timeline['locks'][number];

interface Line {
  /** The line's name in the legend. Empty if the chart's title already describes the line. */
  readonly name: string;
  /** The CSS class of the line. */
  readonly look: 'curve' | 'thin' | 'dotted' | 'wanted' | 'errors';
  readonly values: readonly (number | null)[];
}

interface Panel {
  readonly title: string;
  readonly height: number;
  readonly lines: readonly Line[];
  readonly ticks: readonly number[];
  /** Converts a value to its vertical position: 0 at the bottom of the chart, and 1 at the top. */
  shareOf(value: number): number;
  format(value: number): string;
}

/** A period that is shaded in the timeline charts: an injected fault or an outage. */
interface Band {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly look: 'fault' | 'both';
  /** The label of the shaded period. Null for no label. */
  readonly text: string | null;
}

const panelGap = 40;
const labelledOutages = 2;
const stepsMs = [
  0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200,
].map((seconds) => 1000 * seconds);

export function timelineChart(lockUnderTest: LockUnderTest, colour: string, size: ChartSize): Markup {
  return forBothLayouts(
    `${capitalised(wordsOf(lockUnderTest).operation)}s per second and latency of ${lockUnderTest.label} over time`,
    (layout) => drawTimeline(lockUnderTest, colour, layout),
    size,
  );
}

const wordsOf = ({ subject = lockSubject }: LockUnderTest) => subject.words;

function bandsOf({ faults, outages = [], windowMs, subject = lockSubject }: LockUnderTest): readonly Band[] {
  const longest = longestFirst(outages).slice(0, labelledOutages);
  return [
    ...faults.flatMap(({ startedMs, healedMs, name, servers }): Band[] =>
      startedMs === null
        ? []
        : [
            {
              fromMs: startedMs,
              untilMs: healedMs ?? windowMs,
              look: 'fault',
              text: `${name} ${servers.join(', ')}`.trim(),
            },
          ],
    ),
    ...outages.map((outage): Band => {
      const text = `no ${outage.silentServers.length > 0 ? 'reply' : subject.words.operation} for ${formatMs(outage.untilMs - outage.fromMs)}`;
      return { ...outage, look: 'both', text: longest.includes(outage) ? text : null };
    }),
  ];
}

function drawTimeline(
  lockUnderTest: LockUnderTest,
  colour: string,
  layout: Layout,
): { height: number; content: readonly Markup[] } {
  const { windowMs, series, limits = [], capacityHz } = lockUnderTest;
  const { left, right, width } = layout;
  const x = (ms: number): number => left + (Math.min(Math.max(0, ms), windowMs) / windowMs) * (right - left);
  const [rate, wait] = [`${wordsOf(lockUnderTest).operation}s per second`, wordsOf(lockUnderTest).latency];
  const panels = [ratePanel(series, rate), ...waitPanel(series, wait), ...errorPanel(series)];
  const bands = bandsOf(lockUnderTest);
  const violations = series.flatMap(({ violationMs }) => violationMs ?? []);
  const labels = [
    ...bands.flatMap(({ fromMs, text }) => (text === null ? [] : { ms: fromMs, text, line: 'start', ink: 'name' })),
    ...limits.map(({ atMs, threshold }) => ({ ms: atMs, text: `${threshold} fails`, line: 'start', ink: 'name' })),
    ...(capacityHz === undefined ? [] : [capacityLabel(series, capacityHz)]),
    ...violations.slice(0, 1).map((ms) => ({ ms, text: 'two clients held the lock', line: 'crossed', ink: 'red' })),
  ];
  const roof = 6 + labelHeight * labels.length;
  const topOf = (panel: number): number =>
    panels.slice(0, panel).reduce((y, { height }) => y + height + panelGap, roof + 24);
  const floor = topOf(panels.length) - panelGap;
  const stepMs = stepsMs.find((ms) => windowMs / ms <= width / 90) ?? windowMs;
  const times = Array.from({ length: Math.floor(windowMs / stepMs + 0.01) + 1 }, (_, at) => at * stepMs);
  return {
    height: floor + 30,
    content: [
      // Draws the shaded periods in reverse order, so that a fault is painted over the outage that it causes.
      ...bands
        .toReversed()
        .map(
          ({ fromMs, untilMs, look }) =>
            html`<rect
              class="${look}"
              x="${x(fromMs)}"
              y="${roof}"
              width="${Math.max(3, x(untilMs) - x(fromMs))}"
              height="${floor - roof}"
            />`,
        ),
      ...labels.map(({ ms, text, line, ink }, at) => {
        const isLeft = x(ms) > (left + right) / 2 && x(ms) + text.length * letterWidth > right;
        const room = isLeft ? x(ms) : width - x(ms);
        return html`<line class="${line}" x1="${x(ms)}" x2="${x(ms)}" y1="${2 + labelHeight * at}" y2="${floor}" /><text
            class="${ink}"
            x="${x(ms) + (isLeft ? -7 : 7)}"
            y="${13 + labelHeight * at}"
            text-anchor="${isLeft ? 'end' : 'start'}"
            >${shortened(text, Math.floor(room / (letterWidth - 1.5)))}</text
          >`;
      }),
      ...panels.map((panel, at) => drawPanel(panel, series, x, topOf(at), colour, layout)),
      ...violations.map(
        (ms) =>
          html`<path
            class="crossed violation-mark"
            d="${`M${(x(ms) - 5).toFixed(1)},${topOf(0) + panels[0]!.height - 5}l10,10m0,-10l-10,10`}"
          />`,
      ),
      ...times.map((ms) => {
        const isLast = x(ms) > width - 30;
        return html`<text
          class="soft"
          x="${isLast ? width - 1 : x(ms)}"
          y="${floor + 22}"
          text-anchor="${isLast ? 'end' : 'middle'}"
          >${ms === 0 ? '0' : durationText(ms)}</text
        >`;
      }),
    ],
  };
}

function capacityLabel(series: readonly SeriesPoint[], hz: number) {
  const { tMs } = series.findLast(({ wantedHz = 0 }) => wantedHz <= hz) ?? { tMs: 0 };
  return { ms: tMs, text: capacityText(hz), line: 'wanted', ink: 'name' };
}

/**
 * Returns the latency to draw for a point. Neighbouring points share a percentile if they have few samples. So it can be
 * above the maximum of this point, or stand for a time in which no request succeeded.
 */
function drawnUs(point: SeriesPoint, us: number | null | undefined): number | null {
  const { planned } = point;
  if (us == null || planned?.succeeded === 0 || isCutOff(point)) return null;
  return Math.min(us, planned?.maxUs ?? Infinity);
}

function durationText(ms: number): string {
  return ms % 3_600_000 === 0 ? `${ms / 3_600_000}h` : ms % 60_000 === 0 ? `${ms / 60_000}min` : formatSettingMs(ms);
}

function linearPanel(title: string, height: number, lines: readonly Line[]): Panel {
  const highest = Math.max(...lines.flatMap(({ values }) => values.map((value) => value ?? 0)), 1e-9);
  return {
    title,
    height,
    lines,
    ticks: [0, highest],
    shareOf: (value) => value / highest,
    format: (hz) => (hz === 0 ? '0' : formatRate(hz)),
  };
}

function ratePanel(series: readonly SeriesPoint[], title: string): Panel {
  const reached: Line = { name: '', look: 'curve', values: series.map((_, at) => rateHzAt(series, at)) };
  const wanted: Line = { name: 'wanted', look: 'wanted', values: series.map(({ wantedHz }) => wantedHz ?? null) };
  return linearPanel(title, 104, series[0]?.wantedHz === undefined ? [reached] : [reached, wanted]);
}

function errorPanel(series: readonly SeriesPoint[]): readonly Panel[] {
  const perSecond = (count: (point: SeriesPoint) => number | null | undefined): readonly number[] =>
    series.map((point, at) => (1000 * (count(point) ?? 0)) / Math.max(1, point.tMs - startMs(series, at)));
  const lines: readonly Line[] = [
    {
      name: '',
      look: 'errors',
      values: perSecond(({ planned, errors, ended }) =>
        series.some((one) => one.planned?.failed) ? (ended ?? planned)?.failed : errors,
      ),
    },
    {
      name: 'gave up',
      look: 'dotted',
      values: perSecond(({ planned, failed, ended }) => (ended ?? planned)?.gaveUp ?? failed),
    },
    { name: 'open', look: 'thin', values: perSecond(({ planned }) => planned?.open) },
  ];
  const shown = lines.filter(({ values }) => values.some((value) => value !== 0));
  return shown.length > 0 ? [linearPanel('errors per second', 44, shown)] : [];
}

/** Returns the chart of waiting times. Its axis is logarithmic, because an outage can multiply them by a thousand. */
function waitPanel(series: readonly SeriesPoint[], title: string): readonly Panel[] {
  // A p99 that must span most of the run would hide when something happened. The longest time is known for each point.
  const hasFewSamples =
    Boolean(series[0]?.planned) && new Set(series.map(({ p99Us }) => p99Us)).size < series.length / 3;
  const lines = (
    [
      [hasFewSamples ? 'max' : 'p99', 'curve'],
      ['p90', 'thin'],
      ['p50', 'dotted'],
    ] as const
  )
    .map(([name, look]): Line => ({
      name,
      look,
      values: series.map((point) => drawnUs(point, name === 'max' ? point.planned!.maxUs : point[`${name}Us`])),
    }))
    .filter(({ values }) => values.some((us) => us !== null));
  const powers = lines.flatMap(({ values }) =>
    values.flatMap((us) => (us === null ? [] : Math.log10(Math.max(1, us)))),
  );
  if (powers.length === 0) return [];
  const low = Math.floor(Math.min(...powers));
  const count = Math.floor(Math.max(...powers)) + 1 - low;
  return [
    {
      title,
      height: 120,
      lines,
      ticks: Array.from({ length: count + 1 }, (_, at) => 10 ** (low + at)),
      shareOf: (us) => (Math.log10(Math.max(1, us)) - low) / count,
      format: (us) => formatSettingMs(us / 1000),
    },
  ];
}

/** Draws one chart of the timeline. Its lines are steps, because each value covers a time interval. */
function drawPanel(
  panel: Panel,
  series: readonly SeriesPoint[],
  x: (ms: number) => number,
  top: number,
  colour: string,
  { left, right }: Layout,
): Markup {
  const { title, height, lines, ticks } = panel;
  const y = (value: number): number => top + height * (1 - panel.shareOf(value));
  const draw = ({ look, values }: Line): Markup => {
    const runs: Point[][] = [[]];
    for (const [at, value] of values.entries())
      if (value === null) runs.push([]);
      else if (value === values[at - 1]) runs.at(-1)!.splice(-1, 1, [x(series[at]!.tMs), y(value)]);
      else runs.at(-1)!.push([x(startMs(series, at)), y(value)], [x(series[at]!.tMs), y(value)]);
    return html`<path class="${look}" stroke="${colour}" d="${runs.map(pathOf).join('')}" />`;
  };
  const legend = lines
    .filter(({ name }) => name !== '')
    .map(({ name, look }, at) => {
      const end = right - 92 * at;
      const start = end - name.length * letterWidth - 4;
      return html`<path class="${look}" stroke="${colour}" d="${`M${start - 18},${top - 14}h17`}" /><text
          class="soft"
          x="${end}"
          y="${top - 10}"
          text-anchor="end"
          >${name}</text
        >`;
    });
  return html`<text class="soft" x="${left}" y="${top - 10}">${title}</text>${legend}${ticks.map(
      (tick) =>
        html`<line class="grid" x1="${left}" x2="${right}" y1="${y(tick)}" y2="${y(tick)}" /><text
            class="soft"
            x="${left - 6}"
            y="${y(tick) + 4}"
            text-anchor="end"
            >${panel.format(tick)}</text
          >`,
    )}${lines.map(draw)}`;
}
