/** Finds the locks and transactions in the requests of one call. */
import { endsTransaction } from '../../base/sql/read-sql.js';
import { shortText } from '../simulation/gates/gate.js';
import { statementsOf } from '../simulation/gates/sql-access.js';
import { hasTakenEffect, type Trip } from '../simulation/record.js';
import { isDelete } from '../load/commands.js';
import type { Hold } from './document.js';

export interface Span extends Pick<Hold, 'kind' | 'name'> {
  /** The indexes of the requests that begin and end it. */
  readonly from: number;
  readonly to: number;
}

/** A lock is a key or a row that a call creates, and deletes again. */
function storedLocks(trips: readonly Trip[], changedTables: readonly string[]): readonly Span[] {
  return trips.flatMap(({ step }, from): Span | [] => {
    const name = step?.access.changes[0];
    if (step === null || name === undefined || !hasTakenEffect(step)) return [];
    const { server, access, commands, result } = step;
    const isIfFree = commands.some(
      ([verb, , , ...options]) =>
        /^setnx$/i.test(verb!) || (/^set$/i.test(verb!) && options.some((word) => /^nx$/i.test(word))),
    );
    const isTake =
      server === 'Redis'
        ? isIfFree || typeof result!.change === 'object'
        : access.verb === 'insert' && !changedTables.includes(name);
    // A lock can have expired before its release. Then the last script on its key is the release.
    const uses = trips.slice(from + 1).filter((one) => one.step?.access.changes.includes(name));
    const release =
      uses.find(
        (one) =>
          one.step!.result?.change === 'deleted' ||
          (server === 'Redis'
            ? one.step!.commands.some(([verb]) => isDelete(verb))
            : one.step!.access.verb === 'delete'),
      ) ?? uses.findLast((one) => one.step!.access.verb === 'script' && !hasTakenEffect(one.step!));
    return isTake && release !== undefined
      ? { kind: 'lock', name: server === 'Redis' ? name : `a row in ${name}`, from, to: trips.indexOf(release) }
      : [];
  });
}

function sessionSpans(trips: readonly Trip[], connection: number): readonly Span[] {
  const spans: Span[] = [];
  let open: (Omit<Span, 'to'> & { readonly isOfTransaction: boolean; readonly key?: string })[] = [];
  const end = (to: number, isEnded: (span: (typeof open)[number]) => boolean): void => {
    spans.push(...open.filter(isEnded).map((one) => ({ ...one, to })));
    open = open.filter((one) => !isEnded(one));
  };
  for (const [at, { commands, step, ...trip }] of trips.entries())
    for (const [sql, ...values] of trip.connection === connection ? commands : [])
      for (const statement of statementsOf(sql)) {
        const take = (name: string, isOfTransaction = true, key = name): void => {
          const lasts = !isOfTransaction || open.some(({ kind }) => kind === 'transaction');
          if (
            lasts &&
            step?.result?.error === null &&
            (step.result.isEmpty === false || commands.length > 1) &&
            open.every((one) => one.key !== key)
          )
            open.push({ kind: 'lock', name, from: at, isOfTransaction, key });
        };
        if (statement.verb === 'begin')
          open.push({ kind: 'transaction', name: 'a transaction', from: at, isOfTransaction: true });
        if (endsTransaction(statement)) end(at, (one) => one.isOfTransaction);
        // Other calls cannot see a new row, so they do not wait for it.
        if (statement.verb !== 'insert') for (const table of statement.changed) take(`rows of ${table}`);
        for (const { kind, table, words, endsWithTransaction } of statement.locks) {
          const key = words.map((word) => (typeof word === 'number' ? values[word] : word)).join(' ');
          if (table !== null) take(`${kind === 'table' ? 'the table' : 'rows of'} ${table}`);
          else if (kind === 'take' || kind === 'try')
            take(`advisory lock ${shortText(key, 80)}`, endsWithTransaction, key);
          else end(at, (one) => !one.isOfTransaction && (kind === 'unlock-all' || one.key === key));
        }
      }
  end(trips.length, () => true);
  return spans;
}

/** @param changedTables The tables whose rows differ after the call. */
export function spansIn(trips: readonly Trip[], changedTables: readonly string[]): readonly Span[] {
  const sessions = new Set(trips.flatMap(({ server, connection }) => (server === 'PostgreSQL' ? connection : [])));
  return [...storedLocks(trips, changedTables), ...[...sessions].flatMap((one) => sessionSpans(trips, one))].sort(
    (a, b) => a.from - b.from,
  );
}
