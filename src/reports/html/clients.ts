/** Draws SVG bar charts of each client's number of acquires and waiting time. */
import { formatUs } from '../../base/units.js';
import { plural, rangeText } from '../../base/words.js';
import type { ClientShares } from '../shared/page.js';
import { forBothLayouts, shortened } from './drawing.js';
import { html, nothing, type Markup } from './markup.js';
import { colourOf } from './style.js';

/** Maximum number of bars per chart. With more clients, the chart shows an evenly spaced sample. */
const clientLimit = 200;

/**
 * Draws two bar charts with one bar per client: the number of acquires, and the waiting time. Both charts are sorted by
 * the number of acquires, highest first.
 */
export function sharesChart(shares: readonly ClientShares[], labels: readonly string[]): Markup {
  const hasWaits = shares.some(({ waitUsOf }) => waitUsOf.length > 0);
  return forBothLayouts(`Acquires per client${hasWaits ? ', and its mean wait' : ''}`, (layout) => {
    const isWide = layout.name === 'wide';
    const start = isWide ? 220 : 4;
    const gap = 40;
    const width = hasWaits && isWide ? (layout.right - start - gap) / 2 : layout.right - start;
    // On a phone, the second chart stands below the first, so that its caption fits.
    const [right, down] = isWide ? [width + gap, 0] : [0, hasWaits ? 64 : 0];
    const rowHeight = (isWide ? 72 : 88) + down;
    return {
      height: shares.length * rowHeight,
      content: shares.map(({ label, grantsOf, waitUsOf }, row) => {
        const order = grantsOf.map((_, client) => client).sort((a, b) => grantsOf[b] - grantsOf[a]);
        const count = Math.min(clientLimit, order.length);
        const shown = Array.from({ length: count }, (_, at) =>
          order.length === 1 ? order[0] : order[Math.round((at * (order.length - 1)) / (count - 1))],
        );
        const top = row * rowHeight;
        const floor = top + rowHeight - down - 8;
        const colour = colourOf(labels.indexOf(label));
        const locks = shown.map((client) => grantsOf[client]);
        const waits = shown.map((client) => waitUsOf[client] ?? 0);
        return html`<text class="name" x="4" y="${isWide ? floor - 14 : top + 14}"
            >${shortened(label, isWide ? 22 : 38)}</text
          >${drawBars(locks, start, width, floor, colour, `${rangeText(grantsOf)} ${plural(grantsOf[order[0]], 'acquire')} each`)}${
            hasWaits
              ? drawBars(
                  waits,
                  start + right,
                  width,
                  floor + down,
                  colour,
                  `mean wait ${rangeText(waitUsOf, formatUs)}`,
                )
              : nothing
          }`;
      }),
    };
  });
}

/** Draws one bar for each value, with a caption above the bars. */
function drawBars(
  values: readonly number[],
  start: number,
  width: number,
  floor: number,
  colour: string,
  caption: string,
): Markup {
  const barHeight = 36;
  const highest = Math.max(...values, 1e-9);
  const step = width / values.length;
  const gap = step > 6 ? 3 : 0;
  const bars = values.map((value, at) => {
    const height = Math.max(1, (value / highest) * barHeight);
    return `M${(start + at * step).toFixed(1)},${floor}V${(floor - height).toFixed(1)}h${(step - gap).toFixed(1)}V${floor}Z`;
  });
  return html`<text class="soft" x="${start}" y="${floor - barHeight - 8}">${caption}</text
    ><path class="bars" fill="${colour}" d="${bars.join('')}" />`;
}
