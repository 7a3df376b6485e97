/** Draws the zones with their servers and round trips, and all designs on one time axis around the fault. */
import { formatRate, formatSettingMs } from '../../base/units.js';
import type { ZoneMap } from '../shared/page.js';
import { rateHzAt, startMs } from '../shared/timeline.js';
import { forBothLayouts, labelHeight, letterWidth, pathOf, shortened, type Layout, type Point } from './drawing.js';
import { html, nothing, type Markup } from './markup.js';
import { colourOf } from './style.js';

type Drawing = { height: number; content: readonly Markup[] };
type Design = ZoneMap['designs'][number];

const zoneTop = 96;
const headHeight = 34;
const boxGap = 12;
const arcHeight = 26;

export function zonesChart(map: ZoneMap, labels: readonly string[]): Markup {
  return forBothLayouts('The zones, their servers and the round trips', (layout) => drawZones(map, labels, layout));
}

function drawZones(map: ZoneMap, labels: readonly string[], { name, width }: Layout): Drawing {
  const { roundTripsMs, betweenMs, lostZone, designs } = map;
  // A phone has no room for names on the left, so each name gets a line above its servers.
  const [left, nameHeight] = name === 'wide' ? [280, 0] : [0, labelHeight];
  const step = (width - left + boxGap - 1) / roundTripsMs.length;
  const middle = (zone: number): number => left + zone * step + (step - boxGap) / 2;
  const centre = (left + width) / 2;
  const heights = designs.map(
    ({ servers }) => nameHeight + 12 + labelHeight * Math.max(...servers.map((all) => all.length)),
  );
  const topOf = (row: number): number => heights.slice(0, row).reduce((y, height) => y + height, zoneTop + headHeight);
  const floor = topOf(designs.length);
  // With many zones, only neighbours are connected.
  const pairs = roundTripsMs.flatMap((_, one) =>
    roundTripsMs.flatMap((__, other) =>
      other === one + 1 || (roundTripsMs.length === 3 && other === one + 2) ? [[one, other]] : [],
    ),
  );
  const zones = roundTripsMs.map(
    (ms, zone) =>
      html`<rect
          class="${zone === lostZone ? 'zone lost' : 'zone'}"
          x="${left + zone * step}"
          y="${zoneTop}"
          width="${step - boxGap}"
          height="${floor - zoneTop}"
          rx="10"
        />
        <path
          class="link"
          d="${pathOf([
            [centre, 32],
            [middle(zone), 56],
            [middle(zone), zoneTop],
          ])}"
        />
        <text class="name" x="${middle(zone) + 6}" y="${zoneTop - 14}">${formatSettingMs(ms)}</text>
        <text class="${zone === lostZone ? 'red' : 'name'}" x="${middle(zone)}" y="${zoneTop + 22}" text-anchor="middle"
          >zone ${zone + 1}${zone === lostZone && step > 90 ? ': lost' : ''}</text
        >`,
  );
  const rows = designs.map(({ label, servers }, row) => {
    const y = topOf(row);
    const names = servers.flatMap((all, zone) =>
      all.map(
        (server, at) =>
          html`<text x="${middle(zone)}" y="${y + nameHeight + 19 + at * labelHeight}" text-anchor="middle"
            >${shortened(server, Math.floor((step - boxGap) / 6.2))}</text
          >`,
      ),
    );
    return html`<line
        class="grid"
        x1="0"
        x2="${width}"
        y1="${y}"
        y2="${y}"
      />${nameOf(label, labels, name === 'wide' ? 0 : 6, y + 19, 32)}${names}`;
  });
  const arcs = pairs.map(([one, other]) => {
    const [inset, y] = other === one + 1 ? [14, floor + arcHeight] : [0, floor + 2 * arcHeight];
    const [from, to] = [middle(one) + inset, middle(other) - inset];
    return html`<path
        class="link"
        d="${pathOf([
          [from, floor],
          [from, y],
          [to, y],
          [to, floor],
        ])}"
      />
      <text class="soft" x="${(from + to) / 2}" y="${y - 6}" text-anchor="middle"
        >${formatSettingMs(betweenMs[one][other])}</text
      >`;
  });
  const clients = html`<rect class="zone" x="${centre - 50}" y="2" width="100" height="30" rx="10" />
    <text class="name" x="${centre}" y="22" text-anchor="middle">clients</text>`;
  return { height: floor + 2 * arcHeight + 6, content: [clients, ...zones, ...rows, ...arcs] };
}

function nameOf(label: string, labels: readonly string[], x: number, y: number, letters: number): Markup {
  return html`<rect x="${x}" y="${y - 10}" width="10" height="10" rx="3" fill="${colourOf(labels.indexOf(label))}" />
    <text class="name" x="${x + 16}" y="${y}">${shortened(label, letters)}</text>`;
}

const [plotHeight, rowHeight] = [54, 92];

export function aroundFaultChart({ designs }: ZoneMap, labels: readonly string[]): Markup {
  const struck = designs.flatMap(({ label, course }) => (course?.series.length ? { label, ...course } : []));
  return forBothLayouts('Acquires per second of each lock around the fault', (layout) =>
    drawCourses(struck, labels, layout),
  );
}

function drawCourses(
  courses: readonly (NonNullable<Design['course']> & Pick<Design, 'label'>)[],
  labels: readonly string[],
  { left, right, width, name }: Layout,
): Drawing {
  const fromMs = -Math.max(...courses.map(({ faultMs }) => faultMs[0]));
  const untilMs = Math.max(...courses.map(({ faultMs, series }) => series.at(-1)!.tMs - faultMs[0]));
  const place = (ms: number): number => left + ((Math.min(ms, untilMs) - fromMs) / (untilMs - fromMs)) * (right - left);
  const floor = courses.length * rowHeight;
  const rows = courses.map(({ label, series, faultMs, outageMs, text }, row) => {
    const x = (ms: number): number => place(ms - faultMs[0]);
    const bottom = (row + 1) * rowHeight - 8;
    const rates = series.map((_, at) => rateHzAt(series, at));
    const topHz = Math.max(1, ...rates);
    const steps = rates.flatMap((hz, at): Point[] =>
      [startMs(series, at), series[at].tMs].map((ms) => [x(ms), bottom - (plotHeight * hz) / topHz]),
    );
    const area = pathOf([[x(0), bottom], ...steps, [x(series.at(-1)!.tMs), bottom]]);
    const nameY = bottom - plotHeight - 9;
    return html`${outageMs === null ? nothing : html`<rect class="both" x="${x(outageMs[0])}" y="${bottom - plotHeight}" width="${x(outageMs[1]) - x(outageMs[0])}" height="${plotHeight}" />`}
      <line class="grid" x1="${left}" x2="${right}" y1="${bottom}" y2="${bottom}" />
      <path d="${area}" fill="${colourOf(labels.indexOf(label))}" />
      ${faultMs.map((ms) => (ms - faultMs[0] >= untilMs ? nothing : html`<line class="crossed" x1="${x(ms)}" x2="${x(ms)}" y1="${bottom - plotHeight - 3}" y2="${bottom + 3}" />`))}
      ${nameOf(label, labels, name === 'wide' ? left : 0, nameY, Math.floor((right - 130) / letterWidth))}
      <text class="${outageMs === null ? 'green' : 'red'}" x="${right}" y="${nameY}" text-anchor="end">${text}</text>
      <text class="soft" x="${left - 6}" y="${bottom - plotHeight + 9}" text-anchor="end">${formatRate(topHz)}</text>`;
  });
  const stepMs =
    1000 * ([1, 2, 5, 10, 30, 60, 300, 600].find((seconds) => (untilMs - fromMs) / seconds <= width * 14) ?? 3600);
  const first = Math.ceil(fromMs / stepMs);
  const ticks = Array.from({ length: Math.floor(untilMs / stepMs) - first + 1 }, (_, at) => (first + at) * stepMs).map(
    (ms) =>
      html`<text class="${ms === 0 ? 'red' : 'soft'}" x="${place(ms)}" y="${floor + 12}" text-anchor="middle"
        >${ms === 0 ? 'fault' : `${ms > 0 ? '+' : '−'}${Math.abs(ms) / 1000}s`}</text
      >`,
  );
  return { height: floor + 20, content: [...rows, ...ticks] };
}
