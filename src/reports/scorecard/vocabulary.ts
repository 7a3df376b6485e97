/** Defines the terms that a scorecard cell can show. Unsafe results are in capitals, so they stand out without colour. */
import type { ScorecardCell } from '../../scorecard/cell.js';
import type { Cell, Table } from '../shared/page.js';

interface Definition {
  readonly kind: 'unsafe' | 'unavailable' | 'recovers' | 'fine' | 'no result' | 'neutral';
  readonly meaning: string;
  /** Formats a cell that has a time. Default: the term, followed by the time */
  readonly format?: (time: string) => string;
}

const unsafe = (meaning: string): Definition => ({ kind: 'unsafe', meaning: `unsafe: ${meaning}` });
const unavailable = (meaning: string): Definition => ({ kind: 'unavailable', meaning: `unavailable: ${meaning}` });

/** In the order of the legend, from worst to best. */
const definitions = {
  'TWO HOLDERS': unsafe('two clients held the lock at the same time'),
  'LATE GRANT': unsafe('an acquire succeeded after its lease had already expired'),
  'BAD TOKEN': unsafe('a fencing token did not increase'),
  BROKEN: unsafe('the lock broke another guarantee. The HTML report says which'),
  'STALE WRITE': unsafe('a client wrote after its lease had expired. Only the storage can prevent this'),
  'NOT ABORTED': unsafe('the job kept running alongside the next holder, with no AbortSignal'),
  'ABORTED LATE': unsafe('the job was aborted that long after the fault, when its lease had already ended'),
  'UNSAFE UNLESS ABORTED': {
    kind: 'unsafe',
    meaning: 'the lock ends with its connection, so a job that does not abort immediately overlaps the next holder',
  },
  'process exits': unavailable("the holder's process crashed"),
  'not released': unavailable('the lock stayed held although its job had ended'),
  'no recovery': unavailable('the lock did not work again after the fault'),
  'still down': { ...unavailable('not recovered when the test ended'), format: (time) => `down >${time}` },
  'down until TTL': unavailable('the key blocked all clients until it expired'),
  'no timeout': unavailable('the acquire waited for the whole delay, and blocked all clients meanwhile'),
  blocked: unavailable('no violation seen, but nobody could acquire during the fault'),
  'partly down': { kind: 'recovers', meaning: 'no violation seen; only one side of the partition could acquire' },
  down: { kind: 'recovers', meaning: 'no violation seen; unavailable for that long' },
  fenced: {
    kind: 'fine',
    meaning: 'a stale write was rejected by storage that records and checks fencing tokens on reads and writes',
  },
  aborted: { kind: 'fine', meaning: 'the job was aborted in time, that long after the fault' },
  'extend fails': { kind: 'fine', meaning: 'extending the lease failed in time, so the job could stop' },
  'ok*': { kind: 'fine', meaning: 'no violation seen; downtime was not measured' },
  ok: { kind: 'fine', meaning: 'no violation or downtime seen' },
  handoff: {
    kind: 'neutral',
    meaning: "from the end of a job to the start of the waiter's job",
    format: (time) => time,
  },
  'does not wait': { kind: 'neutral', meaning: 'an acquire fails immediately if the lock is held' },
  inconclusive: { kind: 'no result', meaning: 'the test ran, but proved nothing about the lock' },
  'not tested': { kind: 'no result', meaning: 'this can happen to the lock, but no test ran' },
  'n/a': { kind: 'neutral', meaning: 'does not apply to this setup' },
} satisfies Record<string, Definition>;

export type Term = keyof typeof definitions;
export const terms = Object.keys(definitions) as readonly Term[];
export const definitionOf = (term: Term): Definition => definitions[term];

/** What one cell shows. */
export interface Result {
  readonly term: Term;
  /** A formatted duration, such as "1.0s". */
  readonly time?: string | undefined;
  /** The trials that had this result, and all trials that had one. Missing unless repeated trials failed. */
  readonly trials?: readonly [failed: number, all: number];
}

export const isUnsafe = ({ term }: Result): boolean => definitionOf(term).kind === 'unsafe';
export const isUnavailable = ({ term }: Result): boolean => definitionOf(term).kind === 'unavailable';

/** Labels for a bare outcome, such as a prediction, which does not say in which way a lock is unsafe. */
export const outcomeLabels: Readonly<Record<ScorecardCell['outcome'], string>> = {
  BROKEN: 'UNSAFE',
  'late write': 'STALE WRITE',
  'no lock': 'blocked',
  refused: 'fenced',
  held: 'ok',
  'not decided': 'inconclusive',
  'not tested': 'not tested',
};

const looks: Readonly<Record<Definition['kind'], Pick<Cell, 'level' | 'isGood'>>> = {
  unsafe: { level: 'violation' },
  unavailable: { level: 'warning' },
  recovers: {},
  fine: { isGood: true },
  'no result': { level: 'warning' },
  neutral: {},
};

/** Returns the text and colour of a result, such as "down 1.0s" or "TWO HOLDERS 2 of 5". */
export function cellOf({ term, time, trials }: Result): Cell {
  const { kind, format = (text: string) => `${term} ${text}` } = definitionOf(term);
  const text = time === undefined ? term : format(time);
  return { text: trials === undefined ? text : `${text} ${trials[0]} of ${trials[1]}`, ...looks[kind] };
}

/**
 * Explains each term that appears in the results, with its first cell as the example.
 * @param timers The settings on which a downtime depends. Can be empty.
 */
export function legendOf(results: readonly Result[], timers = ''): NonNullable<Table['legend']> {
  const legend = terms.flatMap((term) => {
    const example = results.find((one) => one.term === term);
    if (example === undefined) return [];
    const { meaning } = definitionOf(term);
    const condition = term === 'down' && timers !== '' ? ` (${timers})` : '';
    return { cell: cellOf({ term, time: example.time }), meaning: meaning + condition };
  });
  const trials = results.find((one) => one.trials !== undefined)?.trials;
  if (trials === undefined) return legend;
  return [...legend, { cell: { text: trials.join(' of ') }, meaning: 'how many trials had that result' }];
}
