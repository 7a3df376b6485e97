/** Builds small runs of two calls `pay` by hand. */
import type { Relation } from '../snapshot/app-catalog.js';
import type { Row } from '../snapshot/postgres-snapshot.js';
import type { Answer } from '../app/protocol.js';
import type { Run, Step } from '../record.js';

export interface Written {
  /** The changed columns of the wallet, whose balance starts at 100. */
  readonly wallet?: Row;
  readonly log?: readonly Row[];
  /** The content of the key `k`. */
  readonly key?: unknown;
  readonly ttlMs?: number;
  readonly effects?: readonly string[];
  /** Undefined for a call that does not run, and null for one that returns nothing. */
  readonly answers: readonly unknown[];
  /** The steps of each call, such as "select log, update wallets!". A step with `!` has no success. */
  readonly steps?: readonly string[];
  /** One later call, with its two answers. */
  readonly later?: { readonly steps: string; readonly answers: readonly unknown[] };
  readonly ms?: number;
}

export const startMs = 1.8e12;

const tableOf = (name: string): Relation => ({ name, primaryKey: ['id'] }) as unknown as Relation;
const answerOf = (one: unknown): Answer =>
  one instanceof Error ? { value: null, error: one.message } : { value: one, error: null };

function stepsOf(text: string, caller: number): readonly Step[] {
  return [...text.matchAll(/(\w+) (\w+)(!?)/g)].map(([, verb, target, failed]) => {
    const [queries, changes] = verb === 'select' || verb === 'get' ? [[target], []] : [[], [target]];
    return {
      caller,
      server: /^(select|insert|update)$/.test(verb!) ? 'PostgreSQL' : 'Redis',
      commands: [[verb, target]],
      access: { verb, target, reads: [target], writes: changes, queries, changes },
      result: { error: null, isEmpty: failed !== '' },
    } as unknown as Step;
  });
}

export function runOf({
  wallet,
  log = [],
  key,
  ttlMs,
  effects = [],
  answers,
  steps = [],
  later,
  ms = 0,
}: Written): Run {
  const before = { id: 1, balance: 100, at: '2020-01-01T00:00:00Z' };
  const call = { name: 'pay', id: 1 };
  return {
    calls: [call, call],
    answers: answers.map((one) => (one === undefined ? null : answerOf(one))),
    effects,
    rows: [
      ...(wallet === undefined
        ? []
        : [{ table: tableOf('wallets'), before: [before], after: [{ ...before, ...wallet }] }]),
      { table: tableOf('log'), before: [], after: log },
    ],
    keys: key === undefined ? [] : [{ name: 'k', value: key, isNew: true, expiresInMs: ttlMs ?? null }],
    steps: steps.flatMap(stepsOf),
    later:
      later === undefined
        ? []
        : [{ ...call, answers: later.answers.map(answerOf), effects: [], steps: stepsOf(later.steps, 2) }],
    trips: [],
    jobs: [],
    choices: [],
    skipped: [],
    expired: [],
    forks: [],
    standstills: [],
    switchedAt: [],
    retriedAt: null,
    failedCheck: null,
    hanging: null,
    crash: null,
    fault: null,
    hasBackground: false,
    isHolding: false,
    usesSequences: false,
    connections: 1,
    ms,
    clock: [startMs, startMs + ms],
  };
}
