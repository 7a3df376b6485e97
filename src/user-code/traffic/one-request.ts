/** Refuses a file in which a row is not one request. Every row is evidence, because a sample can miss the other kind. */
import { TrafficRefusal, quotedName } from './bad-cell.js';
import { countsRequests, wordsIn, wordsOf } from './column-names.js';
import type { Layout } from './columns.js';
import { lineAt, type Column } from './table.js';

/** The stages of a request, in order. `ofLocks` says enough, but a host or a route can have a `general` word too. */
const stages = [
  { ofLocks: /\bacquiring\b/, general: /\b(requested|requesting|waiting|incoming)\b/ },
  {
    ofLocks: /\b(acquired?|obtained|locked|(got|took) (the )?lock)\b|^lock$/,
    general: /\b(start(ed|ing)?|begin|enter(ed)?|granted)\b/,
  },
  { ofLocks: /\b(released?|releasing|unlock(ed)?)\b/, general: /\b(end(ed)?|finish(ed)?|completed?|done|exit)\b/ },
];
/** Matches every cell with one of these words, without the cost of splitting it. */
const mayNameStage =
  /acquir|obtain|lock|releas|request|waiting|incoming|start|begin|enter|grant|end|finish|complet|done|exit/i;
const failure =
  /\b(not|cannot|couldn|unable|fail(ed|ure)?|error|timeout|timed ?out|busy|denied|rejected|gave ?up|give ?up)\b/;

/** Returns whether a cell reports that its request did not get the lock, such as `timeout`, or `false` for `acquired`. */
export function reportsFailure(column: Column, cell = ''): boolean {
  if (/^(false|no|0)$/i.test(cell)) return /\b(acquired|ok|success|succeeded)$/.test(wordsOf(column));
  return failure.test(/^(true|yes|1)$/i.test(cell) ? wordsOf(column) : wordsIn(cell));
}

interface Stage {
  readonly order: number;
  readonly word: string;
  /** Two stages belong to one request if the other words of their cells agree, or if both are about a lock. */
  readonly subjects: readonly string[];
}

function stageOf(cell: string): Stage | undefined {
  const words = wordsIn(cell);
  // "lock acquired (timeout 5s)" is no failure, and a route such as /session/end is no stage.
  const hasHappened = /(?<!not (be )?)\b(acquired|released)\b/.test(words);
  if ((failure.test(words) && !hasHappened) || cell.startsWith('/')) return undefined;
  for (const kind of ['ofLocks', 'general'] as const) {
    const named = stages.filter((stage) => stage[kind].test(words));
    // A cell such as "acquired and released" describes a whole request.
    if (named.length > 1) return undefined;
    if (named.length === 0) continue;
    const word = named[0][kind].exec(words)?.[0] ?? '';
    const others = words.replace(word, '').replace(/\b(lock|job)\b| /g, '');
    return { order: stages.indexOf(named[0]), word, subjects: kind === 'ofLocks' ? [kind, others] : [others] };
  }
  return undefined;
}

function twoStages({ name }: Column, both: readonly Stage[], { duration }: Layout): TrafficRefusal {
  const [earlier, later] = both.toSorted((a, b) => a.order - b.order).map(({ word }) => `"${word}"`);
  return new TrafficRefusal(
    `the column ${quotedName(name)} has both ${earlier} and ${later}, so one request has several rows`,
    `Keep one row for each request: filter out those with ${duration === undefined ? later : earlier} in this column, for example with --where. A replay is most exact with one row at each release, which has the wait and the duration. If each row is a request already, delete the column.`,
  );
}

const counted = ({ name }: Column): TrafficRefusal =>
  new TrafficRefusal(
    `the column ${quotedName(name)} counts requests, so one row stands for several of them`,
    'Export the single requests, without grouping them. If the column counts something else, delete it.',
  );

/** Returns a function that must get the cell of each row in an unused column. */
export function watchColumn(column: Column, layout: Layout): (cell: string) => void {
  // Next to the duration of one job, a bare `n` is the number of a row or of an attempt.
  if (countsRequests(column) && (wordsOf(column) !== 'n' || layout.duration === undefined))
    return (cell) => {
      if (Number(cell) !== 1) throw counted(column);
    };
  const firstStages = new Map<string, Stage>();
  let previous = '';
  return (cell) => {
    const stage = cell !== previous && mayNameStage.test(cell) ? stageOf(cell) : undefined;
    previous = cell;
    if (stage === undefined) return;
    const other = stage.subjects
      .map((one) => firstStages.getOrInsert(one, stage))
      .find(({ order }) => order !== stage.order);
    if (other !== undefined) throw twoStages(column, [other, stage], layout);
  };
}

/** Single rows can be equal in a burst. So many different ones are repeated only by pages that overlap. */
const repeatedRows = 10;

/** @param positions The position in the text of each row. */
export function refuseRepeatedRows(text: string, positions: readonly number[], times: readonly string[]): void {
  const isSortedBy = (sign: number) =>
    times.every((time, row) => row === 0 || time === times[row - 1] || time > times[row - 1] === sign > 0);
  // No time comes back in a sorted file, which saves a map of all rows.
  if (isSortedBy(1) || isSortedBy(-1)) return;
  const lineOf = (row: number): string => text.slice(positions[row] ?? text.length).split('\n', 1)[0];
  const linesFrom = (row: number): string[] => Array.from({ length: repeatedRows }, (_, at) => lineOf(row + at));
  const firstRows = new Map<string, number>();
  times.forEach((time, row) => {
    const first = time === times[row - 1] ? row : firstRows.getOrInsert(time, row);
    if (row - first < repeatedRows || lineOf(first) !== lineOf(row)) return;
    const lines = linesFrom(first);
    if (new Set(lines).size < repeatedRows || lines.join() !== linesFrom(row).join()) return;
    throw new TrafficRefusal(
      `line ${lineAt(text, positions[row])} and those after it repeat the rows from line ${lineAt(text, positions[first])}, as when the pages of an export overlap`,
      "Remove the repeated rows: awk '!seen[$0]++' FILE > requests.csv",
    );
  });
}
