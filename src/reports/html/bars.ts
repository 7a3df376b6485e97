/** Draws a row of bars for each lock or setting, with a column for each metric. */
import type { Bars, Cell } from '../shared/page.js';
import { forBothLayouts, labelHeight, letterWidth, shortened, type Layout } from './drawing.js';
import { html, nothing, type Markup } from './markup.js';
import { colourOf } from './style.js';

const barHeight = 18;
const headHeight = 28;
/** The names of settings are mostly capitals, which are wider than the average letter. */
const capitalWidth = 9;
/** If the names need more than this share of the width, each one stands above its bars. */
const mostNameShare = 0.4;

export function barChart(bars: Bars, locks: readonly string[]): Markup {
  return forBothLayouts(bars.title, (layout) => drawRows(bars, locks, layout));
}

function lookOf({ level }: Cell, hasLimit: boolean, lock: number): readonly [mark: string, colour: string] {
  if (level === 'violation') return ['✗', 'var(--red)'];
  if (!hasLimit) return ['', colourOf(lock)];
  return level === 'warning' ? ['?', 'var(--amber)'] : ['✓', 'var(--green)'];
}

function drawRows(
  { labels, columns }: Bars,
  locks: readonly string[],
  layout: Layout,
): { height: number; content: readonly Markup[] } {
  const nameWidth = capitalWidth * (2 + Math.max(...labels.map(({ length }) => length)));
  const isStacked = layout.name === 'narrow' || nameWidth > mostNameShare * layout.width;
  const [left, barOffset] = isStacked ? [0, labelHeight + 2] : [nameWidth, 0];
  const topOf = (row: number): number => headHeight + row * (barOffset + barHeight + 10);
  const bottom = topOf(labels.length);
  const columnWidth = (layout.width - left) / columns.length;
  const longestText = Math.max(...columns.flatMap(({ cells }) => cells.map(({ text }) => text.length)));
  const fullWidth = columnWidth - letterWidth * (longestText + 4);
  const names = labels.map((label, row) => {
    const name = shortened(label, Math.floor(layout.width / capitalWidth));
    return html`<text class="name" x="0" y="${topOf(row) + 14}">${name}</text>`;
  });
  const drawn = columns.map(({ title, cells, full, limit }, column) => {
    const start = left + column * columnWidth;
    // With a limit, the values stand before the bars. A value beyond the line would look like a failure.
    const x = limit ? start + letterWidth * (longestText + 3) : start;
    const widthOf = (value = 0): number => (value > 0 ? (fullWidth * value) / full : 0);
    const limitX = x + widthOf(limit?.value);
    const bars = cells.map((cell, row) => {
      const [y, width] = [topOf(row) + barOffset, widthOf(cell.value)];
      const textX = limit ? start : x + width + 6;
      if (cell.value === undefined && cell.level === undefined)
        return html`<text class="soft" x="${textX}" y="${y + 14}">${cell.text}</text>`;
      const [mark, colour] = lookOf(cell, limit !== undefined, locks.indexOf(labels[row]));
      const bar = html`<rect x="${x}" y="${y}" width="${width}" height="${barHeight}" rx="3" fill="${colour}" />`;
      return html`${width > 0 ? bar : nothing}<text x="${textX}" y="${y + 14}">${mark} ${cell.text}</text>`;
    });
    const anchor = limitX - x > fullWidth / 2 ? 'end' : 'start';
    // The line leaves out the names, which can stand above the bars.
    const pieces = cells.map(
      (_, row) => `M${limitX},${topOf(row) + barOffset - 2}v${barHeight + (isStacked ? 4 : 10)}`,
    );
    const line = html`<path class="wanted" d="${pieces.join('')}" />
      <text x="${limitX}" y="${bottom + 14}" text-anchor="${anchor}">limit ${limit?.text ?? ''}</text>`;
    return html`<text class="soft" x="${start}" y="${labelHeight}">${title}</text>${bars}${limit ? line : nothing}`;
  });
  return { height: bottom + (columns.some(({ limit }) => limit) ? labelHeight + 4 : 0), content: [...names, ...drawn] };
}
