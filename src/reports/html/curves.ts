/** Draws SVG line charts with a logarithmic y-axis, such as latency by percentile or latency by load. */
import type { LatencyName, StoredHistograms } from '../../contract/index.js';
import { formatCount, formatFigure, formatSettingMs } from '../../base/units.js';
import { percentileCurve } from '../../measure/record/hdr-text.js';
import { pointsPerNine } from '../../rules/percentile-curve.js';
import type { Page, Trend } from '../shared/page.js';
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
import { html, nothing, type Markup } from './markup.js';
import { colourOf } from './style.js';

/** Width reserved for the labels to the right of the curves. In a smaller chart, the labels are below it. */
const nameWidth = 216;
/** The labels go below the chart if one of them has more characters than this. */
const sideLetters = 26;

interface Curve {
  readonly label: string;
  /** A second line below the label. */
  readonly detail?: string;
  readonly colour: string;
  readonly points: readonly Point[];
  /** Points that get a dot. Default: all */
  readonly dots?: readonly Point[];
  /** Points of an additional thin line without a label, such as the median. */
  readonly thin?: readonly Point[];
  /** Vertical bars, such as confidence intervals. */
  readonly bars?: readonly (readonly [share: number, low: number, high: number])[];
  /** Points that get a red cross. */
  readonly failed?: readonly Point[];
  /** Points that get a warning triangle. */
  readonly warned?: readonly Point[];
  /** Points that get the sign ≥. */
  readonly bounded?: readonly Point[];
  /** A point that gets a ring around it. */
  readonly marked?: Point;
  /** The position and the label of a vertical line. */
  readonly limit?: readonly [share: number, text: string];
}

/** Describes the axes of a chart. The y-axis is logarithmic. */
interface Axes {
  /** Labels of the x-axis. `x` is 0 at the left end and 1 at the right end, as in the points of the curves. */
  readonly labels: readonly { readonly x: number; readonly text: string }[];
  /** The unit of the x-axis. */
  readonly unit?: string;
  readonly format: (y: number) => string;
}

/** Draws the latency of each lock by percentile, with logarithmic axes. Returns null if no latency was recorded. */
export function percentileChart(
  stored: readonly StoredHistograms[],
  latency: LatencyName | 'freeKey',
  labels: readonly string[],
  { flaws, exactWaitsUpTo, recordedWaitsMs = [] }: Pick<Page, 'flaws' | 'exactWaitsUpTo' | 'recordedWaitsMs'>,
): { readonly draw: (size: ChartSize) => Markup; readonly hint: string } | null {
  const all = [...Map.groupBy(stored, ({ strategy }) => strategy)].map(([label, of]) => {
    const recorded = percentileCurve(
      of.flatMap(({ histograms, freeKey }) => (latency === 'freeKey' ? (freeKey ?? []) : histograms[latency])),
    );
    const exactUpTo = (latency === 'wait' ? exactWaitsUpTo?.get(label) : undefined) ?? 100;
    const points = recorded.filter(({ nines }) => nines <= ninesOf(exactUpTo / 100) + 0.01);
    return { label, points, isCut: points.length < recorded.length };
  });
  // A logarithmic axis cannot show a wait of 0.
  const logged = recordedWaitsMs.flatMap((ms, at) => (ms > 0 ? { nines: at / pointsPerNine, us: 1000 * ms } : []));
  const recording = latency === 'wait' && all.length > 0 ? [{ label: 'recorded', points: logged }] : [];
  const found = [...all, ...recording].filter(({ points }) => points.length > 1);
  const cut = all.filter(({ isCut }) => isCut).map(({ label }) => label);
  const omission = cut.length === 0 ? '' : ` Waits that are only lower bounds are not drawn (${cut.join(', ')}).`;
  if (found.length === 0) return null;
  const mostNines = Math.max(...found.flatMap(({ points }) => points.map(({ nines }) => nines)));
  const curves = found.map(({ label, points }) => ({
    label: flaws?.has(label) ? `${label} (${flaws.get(label)})` : label,
    colour: points === logged ? 'var(--soft)' : colourOf(labels.indexOf(label)),
    points: points.map(({ nines, us }): Point => [nines / mostNines, us]),
    dots: points.filter(({ nines }) => nines === 2).map(({ us }): Point => [2 / mostNines, us]),
  }));
  const example = [100, 10].find((count) => Math.log10(count) <= mostNines + 0.01);
  const meaning =
    example === undefined
      ? ''
      : ` At ${100 - 100 / example} %, 1 in ${example} requests took longer than the curve shows.`;
  const drawIn = (layout: Layout): ReturnType<typeof drawCurves> => {
    const percentiles = [
      ...(layout.name === 'wide' && mostNines < 2.5 ? [0] : []),
      0.5,
      0.9,
      0.99,
      0.999,
      0.9999,
      0.99999,
    ];
    return drawCurves(curves, layout, {
      labels: percentiles
        .filter((share) => ninesOf(share) <= mostNines + 0.01)
        .map((share) => ({
          x: ninesOf(share) / mostNines,
          text: share === 0 ? 'fastest' : `${Number((share * 100).toFixed(3))} %`,
        })),
      format: (us) => formatSettingMs(us / 1000),
    });
  };
  return {
    draw: (size) => forBothLayouts('Latency by percentile', drawIn, size),
    hint: `Lower is better.${mostNines >= 2 ? ' A dot marks the p99.' : ''}${meaning} Both axes are logarithmic.${omission}`,
  };
}

/** Draws how a measured value depends on an option or on the load. */
export function trendChart({ title, unit, xAxis, curves }: Trend, size: ChartSize, labels: readonly string[]): Markup {
  const isLoad = typeof xAxis === 'string';
  const { ticks, shareOf } = isLoad
    ? logAxis(curves.flatMap(({ points }) => points.map(({ x }) => x)))
    : { ticks: xAxis.map((_, at) => at), shareOf: (at: number) => (at + 0.5) / xAxis.length };
  // A lock keeps its colour even if another one has no curve.
  const areLocks = curves.every(({ label }) => labels.includes(label));
  const drawn = curves.map((curve, index): Curve => {
    const { label, detail, points, bend, capacityHz, failed = [], warned = [], bounded = [] } = curve;
    const values = points.map(({ x, value }): Point => [shareOf(x), value]);
    const valuesAt = (xs: readonly number[]): Point[] =>
      values.filter(([, value], at) => value > 0 && xs.includes(points[at].x));
    return {
      label,
      detail,
      colour: colourOf(areLocks ? labels.indexOf(label) : index),
      // Drops zero values, because a logarithmic axis cannot show them.
      points: values.filter(([, value]) => value > 0),
      bars: points.flatMap(({ x, interval }) => (interval === undefined ? [] : [[shareOf(x), ...interval] as const])),
      failed: valuesAt(failed),
      warned: valuesAt(warned),
      bounded: valuesAt(bounded),
      thin: points.flatMap(({ x, median = 0 }): Point[] => (median > 0 ? [[shareOf(x), median]] : [])),
      ...(bend === undefined ? {} : { marked: values[bend] }),
      ...(capacityHz !== undefined && { limit: [Math.max(0, shareOf(capacityHz)), capacityText(capacityHz)] }),
    };
  });
  const drawIn = (layout: Layout): ReturnType<typeof drawCurves> =>
    drawCurves(
      drawn.filter(({ points }) => points.length > 0),
      layout,
      {
        labels: ticks.flatMap((tick, at) => {
          const letters = { wide: 80, half: 60, narrow: 40 }[layout.name];
          const longest = isLoad ? 0 : Math.max(...xAxis.map(({ length }) => length));
          // With many labels, every second or third one stays readable.
          const every = isLoad ? 1 : Math.ceil((Math.min(9, longest + 1) * xAxis.length) / letters);
          const text = isLoad ? formatCount(tick) : shortened(xAxis[at], (every * letters) / xAxis.length);
          return at % every === 0 ? { x: shareOf(tick), text } : [];
        }),
        format: (value) => (unit === 'us' ? formatSettingMs(value / 1000) : formatFigure(value, unit)),
        ...(isLoad && { unit: xAxis }),
      },
    );
  return forBothLayouts(title, drawIn, size);
}

/** Numbers such as 1, 2, 5, 10 and 20, which look good on a logarithmic axis. */
const steps = Array.from({ length: 14 }, (_, at) => [1, 2, 5].map((factor) => factor * 10 ** (at - 3))).flat();

/** Returns a logarithmic axis for these values. `shareOf` returns 0 for the lowest tick and 1 for the highest one. */
function logAxis(values: readonly number[]): {
  readonly ticks: readonly number[];
  readonly shareOf: (value: number) => number;
} {
  const low = steps.findLast((step) => step <= Math.min(...values)) ?? steps[0];
  const high = steps.find((step) => step >= Math.max(...values) && step > low) ?? steps.at(-1)!;
  const all = steps.filter((step) => step >= low && step <= high);
  return {
    ticks: all.length > 8 ? all.filter((step) => Number.isInteger(Math.log10(step))) : all,
    shareOf: (value) => Math.log(value / low) / Math.log(high / low),
  };
}

function drawCurves(
  curves: readonly Curve[],
  layout: Layout,
  { labels, unit, format }: Axes,
): { height: number; content: readonly Markup[] } {
  const hasShortNames = curves.every(
    ({ label, detail = '' }) => label.length <= sideLetters && detail.length <= sideLetters + 4,
  );
  const isWide = layout.name === 'wide' && hasShortNames;
  const right = isWide ? layout.right - nameWidth : layout.right;
  const detailHeight = curves.some(({ detail = '' }) => detail !== '') ? labelHeight : 0;
  const top = 14;
  const bottom = Math.max(
    layout.name === 'half' ? 200 : 250,
    isWide ? top + curves.length * (labelHeight + detailHeight) : 0,
  );
  const { ticks, shareOf } = logAxis(
    curves.flatMap(({ points, thin = [], bars = [] }) => [...points, ...thin, ...bars].flatMap(([, ...ys]) => ys)),
  );
  const left = Math.max(layout.left, ...ticks.map((step) => format(step).length * letterWidth + 8));
  const x = (share: number): number => left + share * (right - left);
  const y = (value: number): number => bottom - shareOf(value) * (bottom - top);
  const names = curves.map(({ label, detail = '' }) =>
    linesOfName(isWide || detail === '' ? label : `${label}, ${detail}`, layout),
  );
  const ends = curves.map(({ points }) => y(points.at(-1)![1]));
  const hasUnitBelow = !isWide && unit !== undefined;
  const places = isWide
    ? spread(ends, labelHeight + detailHeight, bottom - detailHeight).map((end): Point => [right + 16, end])
    : legendPlaces(names, layout.width, bottom + 46 + (hasUnitBelow ? labelHeight : 0));
  return {
    height: isWide
      ? bottom + 30
      : (places.at(-1)?.[1] ?? bottom + 20) + 10 + ((names.at(-1)?.length ?? 1) - 1) * labelHeight,
    content: [
      ...ticks.map(
        (step) =>
          html`<line class="grid" x1="${left}" x2="${right}" y1="${y(step)}" y2="${y(step)}" /><text
              class="soft y-label"
              x="${left - 8}"
              y="${y(step) + 4}"
              text-anchor="end"
              >${format(step)}</text
            >`,
      ),
      ...labels.map(
        (label) =>
          html`<line class="grid" x1="${x(label.x)}" x2="${x(label.x)}" y1="${top}" y2="${bottom + 6}" /><text
              class="soft x-label"
              x="${x(label.x)}"
              y="${bottom + 24}"
              text-anchor="${label.x === 0 ? 'start' : label.x > 0.95 && !isWide ? 'end' : 'middle'}"
              >${label.text}</text
            >`,
      ),
      hasUnitBelow
        ? html`<text class="soft" x="${right}" y="${bottom + 42}" text-anchor="end">${unit}</text>`
        : nothing,
      isWide && unit !== undefined
        ? html`<text class="soft" x="${right + 36}" y="${bottom + 24}">${unit}</text>`
        : nothing,
      ...curves.map(
        ({ colour, points }) =>
          html`<path
            class="curve"
            stroke="${colour}"
            d="${pathOf(points.map(([share, value]) => [x(share), y(value)]))}"
          />`,
      ),
      ...curves.flatMap(({ colour, thin }) =>
        thin === undefined
          ? []
          : html`<path
              class="thin"
              stroke="${colour}"
              d="${pathOf(thin.map(([share, value]) => [x(share), y(value)]))}"
            />`,
      ),
      ...curves.flatMap(({ colour, bars = [] }) =>
        bars.map(
          ([share, low, high]) =>
            html`<path
              class="thin interval"
              stroke="${colour}"
              d="M${x(share) - 4},${y(low)}h8m-4,0V${y(high)}m-4,0h8"
            />`,
        ),
      ),
      ...[...new Map(curves.flatMap(({ limit }) => (limit ? [limit] : [])))].map(
        ([share, text], at) =>
          html`<line class="wanted" x1="${x(share)}" x2="${x(share)}" y1="${top}" y2="${bottom}" /><text
              class="name"
              x="${x(share) + (share > 0.5 ? -6 : 6)}"
              y="${top + 16 + at * labelHeight}"
              text-anchor="${share > 0.5 ? 'end' : 'start'}"
              >${text}</text
            >`,
      ),
      ...curves.flatMap(({ colour, marked }) =>
        marked === undefined
          ? []
          : html`<circle class="ring" cx="${x(marked[0])}" cy="${y(marked[1])}" r="9" stroke="${colour}" />`,
      ),
      ...curves.flatMap(({ colour, points, dots = points }) =>
        dots.map(([share, value]) => html`<circle cx="${x(share)}" cy="${y(value)}" r="3.5" fill="${colour}" />`),
      ),
      ...curves.flatMap(({ failed = [] }) =>
        failed.map(
          ([share, value]) => html`<path class="crossed" d="M${x(share) - 7},${y(value) - 7}l14,14m0,-14l-14,14" />`,
        ),
      ),
      ...curves.flatMap(({ warned = [] }) =>
        warned.map(([share, value]) => html`<path class="warned" d="M${x(share)},${y(value) - 11}l10,18h-20z" />`),
      ),
      ...curves.flatMap(({ bounded = [] }) =>
        bounded.map(([share, value]) => html`<text class="name" x="${x(share) - 22}" y="${y(value)}">≥</text>`),
      ),
      ...curves.map(
        ({ detail = '', colour }, at) =>
          html`<rect
              x="${places[at][0]}"
              y="${places[at][1] - 5}"
              width="10"
              height="10"
              rx="3"
              fill="${colour}"
            />${names[at].map((line, row) => html`<text class="name" x="${places[at][0] + 16}" y="${places[at][1] + 4 + row * labelHeight}">${line}</text>`)}${
              isWide && detail !== ''
                ? html`<text class="soft" x="${places[at][0] + 16}" y="${places[at][1] + 20}">${detail}</text>`
                : nothing
            }`,
      ),
    ],
  };
}

/** Returns the position of a percentile on the axis of the chart: 1 for 90 %, 2 for 99 %, 3 for 99.9 %. */
function ninesOf(share: number): number {
  return -Math.log10(1 - share);
}

/** Moves the labels of the curves apart if they would overlap. */
function spread(heights: readonly number[], distance: number, bottom: number): readonly number[] {
  const order = heights.map((_, at) => at).sort((a, b) => heights[a] - heights[b]);
  const moved = [...heights];
  order.forEach((at, place) => {
    if (place > 0) moved[at] = Math.max(moved[at], moved[order[place - 1]] + distance);
  });
  order.reverse().forEach((at, place) => {
    moved[at] = Math.min(moved[at], place === 0 ? bottom : moved[order[place - 1]] - distance);
  });
  return moved;
}

/** Breaks a name that is wider than the chart into lines. */
function linesOfName(name: string, { width }: Layout): readonly string[] {
  const letters = Math.floor((width - 24) / letterWidth);
  return Array.from({ length: Math.ceil(name.length / letters) }, (_, at) =>
    name.slice(at * letters, (at + 1) * letters),
  );
}

/** Places the names of a legend in rows, the first of which is at the height `top`. */
function legendPlaces(names: readonly (readonly string[])[], width: number, top: number): readonly Point[] {
  const [margin, swatchAndGap] = [4, 32];
  let [x, y] = [margin, top];
  return names.map(([first = '', ...more]) => {
    const needed = first.length * letterWidth + swatchAndGap;
    if (x > margin && x + needed > width) [x, y] = [margin, y + labelHeight];
    const place: Point = [x, y];
    x += needed;
    y += more.length * labelHeight;
    return place;
  });
}
