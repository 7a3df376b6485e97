/** Reads from the text of an SQL request which lock it takes, and whether it begins or ends a transaction. */
import { endsTransaction, readSql, type SqlLock, type SqlStatement } from '../../base/sql/read-sql.js';

export interface Statement {
  readonly kind: SqlLock['kind'] | 'savepoint' | 'rollback-to' | 'other';
  readonly pattern: string;
  /** The arguments in the text of the statement. Each is a value, or the index of a parameter. */
  readonly words: readonly (string | number)[];
  readonly endsWithTransaction: boolean;
  /** True if the request begins a transaction, or ends one. */
  readonly begins: boolean;
  readonly ends: boolean;
}

export const advisory = 'advisory lock *';
const noLock = { kind: 'other', pattern: '', words: [], endsWithTransaction: false } as const;

/** A text without any of these words is not parsed, because parsing takes time from the measured app. */
const keywords = /lock|\b(for|begin|start|commit|end|rollback|abort|savepoint|discard)\b/i;

function lockIn(statements: readonly SqlStatement[]): Omit<Statement, 'begins' | 'ends'> {
  const locks = statements.flatMap((one) => one.locks);
  const exclusive = locks.filter(({ isShared }) => !isShared);
  // A request that also has a lock without SKIP LOCKED can wait for that one.
  const lock =
    locks.find(({ table }) => table === null) ?? exclusive.find(({ kind }) => kind !== 'any-row') ?? exclusive[0];
  if (lock !== undefined) return { ...lock, pattern: lock.table === null ? advisory : `${lock.table} *` };
  for (const { verb, savepoint } of statements)
    if (verb === 'savepoint' || verb === 'rollback-to') return { ...noLock, kind: verb, words: [savepoint!] };
  return noLock;
}

/** One request can hold several statements, such as `BEGIN; SELECT ...`. Needs `loadSqlParser`. */
export function statementOf(sql: string): Statement {
  const statements = keywords.test(sql) ? readSql(sql) : [];
  return {
    ...lockIn(statements),
    begins: statements.some(({ verb }) => verb === 'begin'),
    ends: statements.some(endsTransaction),
  };
}
