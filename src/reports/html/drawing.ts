/**
 * The parts that all charts of the HTML report share. Each chart is drawn twice, for wide screens and for phones. The
 * styles show one of them.
 */
import { formatCount } from '../../base/units.js';
import { html, type Markup } from './markup.js';

/** The width of a chart on a wide screen. `half` is for two charts side by side. */
export type ChartSize = 'wide' | 'half';

/** Horizontal dimensions of a chart, in SVG units. The data is drawn between `left` and `right`. */
export interface Layout {
  readonly name: ChartSize | 'narrow';
  readonly width: number;
  readonly left: number;
  readonly right: number;
}

const wide: Layout = { name: 'wide', width: 860, left: 64, right: 840 };
const half: Layout = { name: 'half', width: 500, left: 58, right: 490 };
const narrow: Layout = { name: 'narrow', width: 360, left: 58, right: 350 };
/** Height of a line of text. */
export const labelHeight = 18;
/** Average width of a bold letter, for estimating whether a label fits. */
export const letterWidth = 8;

export type Point = readonly [x: number, y: number];

export function forBothLayouts(
  label: string,
  draw: (layout: Layout) => { height: number; content: readonly Markup[] },
  size: ChartSize = 'wide',
): Markup {
  return html`${[size === 'half' ? half : wide, narrow].map((layout) => {
    const { height, content } = draw(layout);
    return html`<svg class="${layout.name}" viewBox="0 0 ${layout.width} ${height}" role="img" aria-label="${label}">
      ${content}
    </svg>`;
  })}`;
}

export function shortened(label: string, limit: number): string {
  if (label.length <= limit) return label;
  // The end stays, because it has the unit of a value, or the options of a lock.
  const endLength = Math.floor(limit / 3);
  return `${label.slice(0, limit - 1 - endLength)}…${label.slice(label.length - endLength)}`;
}

export function pathOf(points: readonly Point[]): string {
  return points.map(([x, y], at) => `${at === 0 ? 'M' : 'L'}${x.toFixed(1)},${y.toFixed(1)}`).join('');
}

/** Rounds like the sentence about a ramp. */
export const capacityText = (hz: number): string => `capacity: ${formatCount(Number(hz.toPrecision(3)))}/s`;
