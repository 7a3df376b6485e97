/** Draws two bars for each failover: the time until the servers were ready, and until the lock worked again. */
import type { FailoverBar, FailoverBars } from '../shared/page.js';
import { forBothLayouts, letterWidth, shortened, type Layout } from './drawing.js';
import { html, type Markup } from './markup.js';

const rowHeight = 78;
const barHeight = 16;
/** Space for a text such as "not within 15s" behind the longest bar. */
const textWidth = 112;

export function failoverChart(rows: readonly FailoverBars[]): Markup {
  return forBothLayouts('The time until the servers were ready, and until the lock worked again', (layout) => ({
    height: rows.length * rowHeight,
    content: drawRows(rows, layout),
  }));
}

function drawRows(rows: readonly FailoverBars[], { left, right }: Layout): readonly Markup[] {
  const longestMs = Math.max(1, ...rows.flatMap(({ servers, lock }) => [servers.ms, lock.ms]));
  const drawBar = (name: string, { ms, text, hasEnded }: FailoverBar, y: number, colour: string): Markup => {
    const width = Math.max(2, ((right - left - textWidth) * ms) / longestMs);
    return html`<text class="soft" x="0" y="${y + 13}">${name}</text>
      <rect class="${hasEnded ? colour : 'lost'}" x="${left}" y="${y}" width="${width}" height="${barHeight}" rx="3" />
      <text class="${hasEnded ? 'name' : 'red'}" x="${left + width + 6}" y="${y + 13}">${text}</text>`;
  };
  return rows.flatMap(({ label, servers, lock }, row) => {
    const top = row * rowHeight;
    return [
      html`<text class="name" x="0" y="${top + 16}">${shortened(label, Math.floor(right / letterWidth))}</text>`,
      drawBar('servers', servers, top + 25, 'soft'),
      drawBar('lock', lock, top + 46, 'hold'),
    ];
  });
}
