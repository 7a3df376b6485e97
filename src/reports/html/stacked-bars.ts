/** Draws the columns of a table that add up as one stacked bar for each row. */
import { formatUs } from '../../base/units.js';
import type { Column, Table } from '../shared/page.js';
import { forBothLayouts, letterWidth, shortened, type Layout } from './drawing.js';
import { html, type Markup } from './markup.js';

/** The parts are shades of grey, because colours stand for the locks. */
const opacities = [0.9, 0.5, 0.18, 0.7, 0];
const rowHeight = 50;
const barHeight = 20;
const legendHeight = 24;
const legendItemWidth = 150;
/** Space for the total behind the longest bar. */
const totalWidth = 64;

export function stackedBars(title: string, rows: Table['rows'], parts: readonly Column[]): Markup {
  return forBothLayouts(title, (layout) => {
    const perLine = Math.floor(layout.width / legendItemWidth);
    const top = legendHeight * Math.ceil(parts.length / perLine);
    const legend = parts.map((part, at) => {
      const [x, y] = [(at % perLine) * legendItemWidth, Math.floor(at / perLine) * legendHeight];
      return html`<rect
          x="${x}"
          y="${y + 2}"
          width="14"
          height="14"
          class="part"
          fill="var(--ink)"
          fill-opacity="${opacities[at]}"
        /><text x="${x + 20}" y="${y + 14}">${part.title}</text>`;
    });
    return { height: top + rows.length * rowHeight, content: [...legend, ...drawRows(rows, parts, top, layout)] };
  });
}

function drawRows(rows: Table['rows'], parts: readonly Column[], top: number, { width }: Layout): readonly Markup[] {
  const totals = rows.map((_, row) => parts.reduce((sum, { cells }) => sum + (cells[row].value ?? 0), 0));
  const isLowerBound = (row: number): boolean => parts.some(({ cells }) => cells[row].isLowerBound);
  const scale = (width - totalWidth) / Math.max(1, ...totals.filter((_, row) => !isLowerBound(row)));
  return rows.flatMap(({ label }, row) => {
    const y = top + row * rowHeight;
    const drawn = [
      html`<text class="name" x="0" y="${y + 18}">${shortened(label, Math.floor(width / letterWidth))}</text>`,
    ];
    if (isLowerBound(row))
      return [
        ...drawn,
        html`<text class="soft" x="0" y="${y + 40}">≥${formatUs(totals[row])}: only a lower bound</text>`,
      ];
    let x = 0;
    for (const [at, { title, cells }] of parts.entries()) {
      const { value = 0, text } = cells[row];
      drawn.push(
        html`<rect
          x="${x}"
          y="${y + 25}"
          width="${value * scale}"
          height="${barHeight}"
          class="part"
          fill="var(--ink)"
          fill-opacity="${opacities[at]}"
          ><title>${title}: ${text}</title></rect
        >`,
      );
      x += value * scale;
    }
    return [...drawn, html`<text x="${x + 6}" y="${y + 40}">${formatUs(totals[row] || null)}</text>`];
  });
}
