/** Draws three bars for each lock: its mean wait, its worst wait, and the share of its requests that gave up. */
import type { WaitBars } from '../shared/page.js';
import { forBothLayouts, labelHeight, letterWidth, shortened, type Layout } from './drawing.js';
import { html, nothing, type Markup } from './markup.js';
import { colourOf } from './style.js';

const barHeight = 18;
const headHeight = 28;
/** Space for the names on the left of a wide chart. In a narrow one, each name is above its bars. */
const nameWidth = 170;
/** Space for a text such as "≥1.42s" behind the longest bar. */
const textWidth = 68;
/** The bars of the shares are scaled to at least this share, so that a few failures do not fill the column. */
const leastFullShare = 0.25;

export function waitBarsChart(bars: WaitBars, labels: readonly string[]): Markup {
  return forBothLayouts(`The mean wait, the worst wait and the requests that ${bars.failedTitle}`, (layout) =>
    drawRows(bars, labels, layout),
  );
}

function drawRows(
  { rows, failedTitle }: WaitBars,
  labels: readonly string[],
  layout: Layout,
): { height: number; content: readonly Markup[] } {
  const isNarrow = layout.name === 'narrow';
  const [left, barOffset] = isNarrow ? [0, labelHeight + 2] : [nameWidth, 0];
  const rowHeight = barOffset + barHeight + 12;
  const columnWidth = (layout.width - left) / 3;
  const drawn = rows.filter(({ whyNotDrawn }) => whyNotDrawn === null);
  const highestOf = (column: number): number => Math.max(0, ...drawn.map(({ cells }) => cells[column].value ?? 0));
  // Both waits have one scale, which shows how far the worst is above the mean.
  const longestUs = Math.max(1, highestOf(1));
  const fullValues = [longestUs, longestUs, Math.max(leastFullShare, highestOf(2))];
  const heads = ['mean wait', 'worst wait', failedTitle].map(
    (title, column) => html`<text class="soft" x="${left + column * columnWidth}" y="${labelHeight}">${title}</text>`,
  );
  const letters = Math.floor((isNarrow ? layout.width : nameWidth) / letterWidth);
  const lines = rows.map(({ label, cells, whyNotDrawn }, row) => {
    const top = headHeight + row * rowHeight;
    const y = top + barOffset;
    const colour = colourOf(labels.indexOf(label));
    const bars = cells.map(({ value = 0, text }, column) => {
      const x = left + column * columnWidth;
      if (whyNotDrawn !== null) return html`<text class="soft" x="${x}" y="${y + 14}">${text}</text>`;
      const width = ((columnWidth - textWidth) * value) / fullValues[column];
      const bar = html`<rect x="${x}" y="${y}" width="${width}" height="${barHeight}" rx="3" fill="${colour}" />`;
      return html`${value > 0 ? bar : nothing}<text x="${x + width + 6}" y="${y + 14}">${text}</text>`;
    });
    return html`<text class="name" x="0" y="${top + 14}">${shortened(label, letters)}</text>${bars}`;
  });
  return { height: headHeight + rows.length * rowHeight, content: [...heads, ...lines] };
}
