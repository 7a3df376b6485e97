/**
 * Draws an SVG sequence diagram of clients and servers. Time runs downwards.
 * - A bar shows that a client holds the lock.
 * - A red area shows that several clients hold it at once.
 * On phones, server replies appear as text instead of columns.
 */
import { inWords, plural } from '../../base/words.js';
import type { Diagram, Moment } from '../../contract/index.js';
import { commonPrefix, momentText, shortAnswer } from '../shared/diagram.js';
import type { DiagramItem } from '../shared/page.js';
import { wrap } from '../shared/text.js';
import { forBothLayouts, type Layout } from './drawing.js';
import { html, nothing, type Markup } from './markup.js';

const [firstLane, widestStep, lastLane, rowHeight, firstRow] = [130, 98, 500, 30, 52];
const serverLimit = 6;
/** Average width of a letter, for breaking long lines. */
const letterWidth = 8.2;
/** Minimum column width for full headings such as "client w0.1". Narrower columns get abbreviated headings. */
const leastStep = 92;
/** Dimensions of the diagram on phones, in SVG units. */
const phone = { firstLane: 18, step: 42, lineHeight: 17, gap: 10, letterWidth: 7, boldLetterWidth: 8 };

/** Keeps a number and its unit in the same line. */
const noBreak = '\u00a0';

interface Drawing {
  readonly height: number;
  readonly content: readonly Markup[];
}

export function drawOperations(item: DiagramItem): Markup {
  const { leftOut } = item.diagram;
  return html`${forBothLayouts(item.caption ?? 'What clients and servers did, in order', (layout) =>
    layout.name === 'wide' ? drawWide(item, layout) : drawForPhones(item, layout),
  )}${leftOut === 0 ? nothing : html`<p class="evidence">${`${leftOut} more ${plural(leftOut, 'step is', 'steps are')} not shown.`}</p>`}`;
}

function drawWide({ diagram, caption, isGood }: DiagramItem, { width }: Layout): Drawing {
  const { contenders, servers, moments } = diagram;
  const asked = servers.flatMap((_, at) =>
    moments.some(({ answers, hit }) => hit.includes(at) || answers.some(({ server }) => server === at)) ? at : [],
  );
  const shown = asked.slice(0, serverLimit);
  const laneCount = contenders.length + shown.length;
  const step = Math.min(widestStep, (lastLane - firstLane) / Math.max(1, laneCount - 1));
  const isNarrow = step < leastStep;
  const names = shown.map((at) => servers[at]);
  const prefix = isNarrow && names.length > 0 ? commonPrefix(names) : '';
  const lanes = [
    ...contenders.map((name) => (isNarrow ? name : `client ${name}`)),
    ...names.map((name, at) => (at === 0 ? name : name.slice(prefix.length))),
  ];
  const x = (lane: number): number => firstLane + lane * step;
  const textAt = x(lanes.length - 1) + 42;
  const serverX = (server: number): number => x(contenders.length + shown.indexOf(server));
  const linesOf = (text: string): readonly string[] => {
    const [first, second, ...more] = wrap(text, (width - textAt) / letterWidth);
    return second === undefined ? [first] : [first, more.length === 0 ? second : `${second} ...`];
  };
  const rows = moments.map((_, row) => firstRow + row * rowHeight);
  const captionAt = firstRow + moments.length * rowHeight;
  const height = captionAt + (caption === null ? 8 : 26);
  return {
    height,
    content: [
      ...barsOf(
        diagram,
        rows,
        height,
        isGood === true ? null : [firstLane - 24, width],
        lanes.map((_, lane) => x(lane)),
      ),
      ...lanes.map((name, lane) => html`<text class="name" x="${x(lane)}" y="20" text-anchor="middle">${name}</text>`),
      ...moments.map((moment, row) => {
        const { atMs, contender, answers, hit } = moment;
        const visible = answers.filter(({ server }) => shown.includes(server));
        const ends = [...(contender === null ? [] : [x(contender)]), ...visible.map(({ server }) => serverX(server))];
        const y = rows[row];
        const lines = linesOf(momentText(diagram, moment, timeOf));
        return html`<text class="soft" x="4" y="${y + 4}">${timeOf(atMs)}</text
          >${ends.length < 2 ? nothing : html`<line class="send" x1="${Math.min(...ends)}" x2="${Math.max(...ends)}" y1="${y}" y2="${y}" />`}${hit
            .filter((server) => shown.includes(server))
            .map(
              (server) => html`<path class="crossed" d="${`M${serverX(server) - 6},${y - 6}l12,12m0,-12l-12,12`}" />`,
            )}${visible.map(({ server, answer }) =>
            drawAnswer(shortAnswer(answer, 'none'), serverX(server), y),
          )}${textLines(lines, textAt, y + 4 - (lines.length - 1) * 7, 14, isFault(moment) ? 'name' : '')}`;
      }),
      caption === null ? nothing : textLines(linesOf(caption), textAt, captionAt, 16, isGood ? 'green' : 'red'),
    ],
  };
}

function drawForPhones({ diagram, caption, isGood }: DiagramItem, { width }: Layout): Drawing {
  const { contenders, moments } = diagram;
  const x = (lane: number): number => phone.firstLane + lane * phone.step;
  const textAt = x(contenders.length) - 12;
  const linesOf = (text: string, isBold: boolean): readonly string[] =>
    wrap(text, (width - textAt) / (isBold ? phone.boldLetterWidth : phone.letterWidth));
  const texts = moments.map((moment) =>
    linesOf(
      `${timeOf(moment.atMs)} ${momentText(diagram, moment, timeOf)}${answersOf(diagram, moment)}`,
      isFault(moment),
    ),
  );
  const rows: number[] = [];
  let height = 46;
  for (const lines of texts) {
    rows.push(height);
    height += lines.length * phone.lineHeight + phone.gap;
  }
  const captionLines = caption === null ? [] : linesOf(caption, true);
  const captionAt = height;
  height += captionLines.length * phone.lineHeight;
  return {
    height,
    content: [
      ...barsOf(
        diagram,
        rows,
        height,
        isGood === true ? null : [0, width],
        contenders.map((_, lane) => x(lane)),
      ),
      ...contenders.map(
        (name, lane) => html`<text class="name" x="${x(lane)}" y="16" text-anchor="middle">${name}</text>`,
      ),
      ...moments.map((moment, row) =>
        textLines(texts[row], textAt, rows[row] + 4, phone.lineHeight, isFault(moment) ? 'name' : ''),
      ),
      textLines(captionLines, textAt, captionAt + 4, phone.lineHeight, isGood ? 'green' : 'red'),
    ],
  };
}

/**
 * Draws the diagram's vertical lines. A bar on a client's line shows when the client holds the lock.
 * @param rows Vertical position of each event
 * @param area Left and right edge of the red highlight for overlapping holders. Null disables the highlight
 * @param lanes Horizontal position of each line
 */
function barsOf(
  { moments, holders }: Diagram,
  rows: readonly number[],
  height: number,
  area: readonly [left: number, right: number] | null,
  lanes: readonly number[],
): readonly Markup[] {
  const yAt = (ms: number): number => rows[moments.findIndex(({ atMs }) => atMs >= ms)] ?? height - 4;
  const spans = holders.map(({ fromMs, untilMs }) => [yAt(fromMs), yAt(untilMs)] as const);
  const both = spans.flatMap(([from, until], at) =>
    spans
      .slice(at + 1)
      .map((other) => [Math.max(from, other[0]), Math.min(until, other[1])] as const)
      .filter((common) => common[1] > common[0]),
  );
  return [
    ...(area === null ? [] : both).map(
      ([from, until]) =>
        html`<rect
          class="both"
          x="${area![0]}"
          y="${from - 15}"
          width="${area![1] - area![0]}"
          height="${until - from + 15}"
        />`,
    ),
    ...lanes.map((x) => html`<line class="grid" x1="${x}" x2="${x}" y1="30" y2="${height}" />`),
    ...holders.map(({ contender, validUntilMs, untilMs }, at) => {
      const [from, until] = spans[at];
      const valid =
        validUntilMs === null || validUntilMs >= untilMs ? until : Math.max(from, Math.min(until, yAt(validUntilMs)));
      return html`<rect
          class="hold"
          x="${lanes[contender] - 6}"
          y="${from}"
          width="12"
          height="${Math.max(4, valid - from)}"
          rx="4"
        /><rect class="late" x="${lanes[contender] - 6}" y="${valid}" width="12" height="${until - valid}" />`;
    }),
  ];
}

function textLines(lines: readonly string[], x: number, y: number, lineHeight: number, kind: string): Markup {
  return html`<text class="${kind}" y="${y}"
    >${lines.map((line, at) => html`<tspan x="${x}" dy="${at === 0 ? 0 : lineHeight}">${line}</tspan>`)}</text
  >`;
}

function timeOf(ms: number): string {
  return `${(ms / 1000).toFixed(3)}${noBreak}s`;
}

function isFault({ event }: Moment): boolean {
  return event === 'fault' || event === 'healed';
}

function drawAnswer(answer: string, x: number, y: number): Markup {
  const kind = answer === 'none' ? 'silent' : answer === 'refused' ? 'refused' : 'answer';
  const width = answer.length > 5 ? 58 : 44;
  return html`<rect class="${kind}" x="${x - width / 2}" y="${y - 10}" width="${width}" height="20" rx="10" /><text
      x="${x}"
      y="${y + 4}"
      text-anchor="middle"
      >${answer}</text
    >`;
}

/** Returns text such as ": OK (master 1 and master 2), none (master 3)". */
function answersOf({ servers }: Diagram, { answers }: Moment): string {
  if (answers.length === 0) return '';
  const groups = [...Map.groupBy(answers, ({ answer }) => shortAnswer(answer, 'none'))];
  return `: ${groups.map(([answer, of]) => `${answer} (${inWords(of.map(({ server }) => servers[server]))})`).join(', ')}`;
}
