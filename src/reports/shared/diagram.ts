/**
 * Draws a sequence diagram of lock operations as text. Time runs downwards, and each client and server has a column.
 * `|` means that a client holds the lock. `:` means that it is still working after its lease has expired.
 */
import { formatMs } from '../../base/units.js';
import type { Diagram, Moment } from '../../contract/index.js';
import { formatMoment } from './evidence.js';
import type { EvidenceItem } from './page.js';

/**
 * Maximum width of the diagram in characters. With its indent of four spaces, it fits into a terminal with 100 columns.
 */
const widthLimit = 96;
const leastColumn = 6;
const answerLimit = 7;
/** Width reserved for a suffix such as " of 15". The suffix gives the total if the diagram omits some servers. */
const restWidth = 6;
const noAnswer: ReadonlySet<string> = new Set(['TIMEOUT', 'DOWN', 'RESET']);

export function linesOf(evidence: readonly EvidenceItem[]): readonly string[] {
  return evidence.flatMap((one) => (typeof one === 'string' ? one : draw(one.diagram, one.caption)));
}

function draw(diagram: Diagram, caption: string | null): string[] {
  const { contenders, moments, leftOut, otherGrants } = diagram;
  const times = moments.map(({ atMs }) => formatMoment(atMs));
  const timeWidth = Math.max(0, ...times.map((time) => time.length)) + 4;
  const step = Math.max(leastColumn, ...contenders.map((name) => name.length + 2));
  const texts = moments.map((moment) => faultLabel(moment) + momentText(diagram, moment, formatMoment));
  const offsets = moments.map(({ contender }) => step * (contender ?? 0));
  const answered = moments.flatMap(({ answers }, at) => (answers.length > 0 ? offsets[at] + texts[at].length : []));
  const serversAt = Math.max(0, ...answered) + 2;
  const servers = serverColumns(diagram, widthLimit - timeWidth - serversAt);
  const heading = servers === null ? [] : [' '.repeat(timeWidth + serversAt - servers.prefix.length) + servers.heading];
  const lines = moments.map((moment, at) => {
    const beside = contenders.map((_, contender) => lifeline(diagram, contender, moment.atMs).padEnd(step)).join('');
    const [offset, text] = [offsets[at], texts[at]];
    const body = `${beside.slice(0, offset)}${text} ${beside.slice(offset + text.length + 1)}`.trimEnd();
    const answers = servers === null || moment.answers.length === 0 ? null : servers.cells(moment.answers);
    return `  ${times[at].padStart(timeWidth - 4)}  ${answers === null ? body : body.padEnd(serversAt).slice(0, serversAt) + answers}`;
  });
  return [
    ...heading,
    ...lines.map((line) => clipped(line.trimEnd())),
    ...(caption === null ? [] : [clipped(`${' '.repeat(timeWidth + (offsets.at(-1) ?? 0))}^ ${caption}`)]),
    ...(leftOut > 0 ? [`  (${leftOut} more ${leftOut === 1 ? 'step is' : 'steps are'} not shown)`] : []),
    ...(otherGrants === 0
      ? []
      : [
          `  (in between, other clients acquired the lock ${otherGrants ?? 'more than 500'} ${otherGrants === 1 ? 'time' : 'times'})`,
        ]),
  ];
}

function faultLabel({ event, fault }: Moment): string {
  if (event !== 'fault') return '';
  return fault === undefined ? 'FAULT ' : `FAULT ${fault}: `;
}

/** Returns a short text for one event, such as `w0.1 acquires the lock`. `w0.1` is client 1 of worker 0. */
export function momentText(
  { contenders, holders }: Diagram,
  { event, contender, atMs, text }: Moment,
  timeOf: (ms: number) => string,
): string {
  if (event === 'fault') return text;
  if (event === 'healed') return `fault ${text} ends`;
  const name = contenders[contender!];
  if (event === 'step') return `${name} ${text}`;
  const holder = holders.find((one) => one.contender === contender && one.fromMs <= atMs && one.untilMs >= atMs);
  const validUntilMs = holder?.validUntilMs ?? null;
  if (event === 'lease-end')
    return holder!.untilMs > atMs ? `${name}'s lease expires, but ${name} keeps working` : `${name}'s lease expires`;
  if (event === 'enter')
    return `${name} acquires the lock ${text === '' ? '' : `with ${text} `}${validUntilMs === null ? 'without expiry' : `until ${timeOf(validUntilMs)}`}`;
  const isLate = validUntilMs !== null && validUntilMs < atMs;
  return isLate ? `${name} finishes ${formatMs(atMs - validUntilMs)} after its lease expired` : `${name} finishes`;
}

/**
 * Returns `|` if the client holds the lock, `:` if it is still working after its lease has expired, or else a space.
 */
function lifeline({ holders }: Diagram, contender: number, atMs: number): string {
  const holder = holders.find((one) => one.contender === contender && one.fromMs <= atMs && one.untilMs > atMs);
  if (holder === undefined) return ' ';
  return holder.validUntilMs === null || holder.validUntilMs > atMs ? '|' : ':';
}

interface ServerColumns {
  /** The common beginning of all server names, such as "master ". Printed only once. */
  readonly prefix: string;
  readonly heading: string;
  cells(answers: Moment['answers']): string;
}

/**
 * Returns the columns with the answers of the servers, or null if there is no answer or no space. If only some servers
 * fit, the most important ones are shown.
 */
function serverColumns({ servers, moments }: Diagram, width: number): ServerColumns | null {
  const asked = servers.flatMap((_, at) => (moments.some((one) => one.answers.some(isOf(at))) ? at : []));
  if (asked.length === 0) return null;
  const prefix = commonPrefix(asked.map((at) => servers[at]));
  const labels = servers.map((name) => name.slice(prefix.length));
  const answers = moments.flatMap((one) => one.answers.map(({ answer }) => shortAnswer(answer)));
  const size = Math.max(...[...asked.map((at) => labels[at]), ...answers].map((text) => text.length)) + 2;
  const all = Math.floor(width / size);
  const shownServers = all >= asked.length ? all : Math.floor((width - restWidth) / size);
  if (shownServers < Math.min(2, asked.length)) return null;
  const isImportant = (at: number): boolean =>
    grantedSeveral(moments, at) ||
    moments.some(
      ({ hit, answers }) => hit.includes(at) || answers.some((one) => isOf(at)(one) && one.answer === 'refused'),
    );
  const shown = [...asked.filter(isImportant), ...asked.filter((at) => !isImportant(at))]
    .slice(0, shownServers)
    .sort((a, b) => a - b);
  const rest = shown.length < asked.length ? `of ${asked.length}` : '';
  return {
    prefix,
    heading: (prefix + shown.map((at) => labels[at].padEnd(size)).join('') + rest).trimEnd(),
    cells: (given) =>
      shown
        .map((at) => {
          const found = given.find(isOf(at));
          return (found === undefined ? '' : shortAnswer(found.answer)).padEnd(size);
        })
        .join(''),
  };
}

function isOf(at: number): (answer: Moment['answers'][number]) => boolean {
  return ({ server }) => server === at;
}

/** Returns whether a server granted the lock to several clients, which can explain why two held it at once. */
function grantedSeveral(moments: readonly Moment[], server: number): boolean {
  const granted = moments.filter(({ answers }) => answers.some((one) => one.server === server && one.answer === 'OK'));
  return new Set(granted.map(({ contender }) => contender)).size > 1;
}

/** @param ifPending The text for a server that has not replied yet */
export function shortAnswer(answer: string | null, ifPending = '...'): string {
  if (answer === null) return ifPending;
  return noAnswer.has(answer) ? 'none' : answer.slice(0, answerLimit);
}

/** Returns "master " for "master 1" and "master 2". Returns an empty text for a single name. */
export function commonPrefix(names: readonly string[]): string {
  const prefix = /^\D* /.exec(names[0])?.[0] ?? '';
  return names.length > 1 && names.every((name) => name.startsWith(prefix)) ? prefix : '';
}

function clipped(line: string): string {
  return line.length <= widthLimit ? line : `${line.slice(0, widthLimit - 3)}...`;
}
