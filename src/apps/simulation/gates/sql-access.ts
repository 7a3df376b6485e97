/** Finds the tables that an SQL statement can touch. It may list too many tables, which only slows down the search. */
import type { PostgresSnapshot } from '../snapshot/postgres-snapshot.js';
import { decoded } from '../../../backends/shared/exchange-text.js';
import { readSql, type SqlStatement } from '../../../base/sql/read-sql.js';
import { anything, shortText, type Access } from './gate.js';

type Schema = Pick<PostgresSnapshot, 'relations' | 'functions'>;

export const advisoryLocks = 'advisory lock';

/** Reads a text that has one character for each byte. */
export const statementsOf = (bytes = ''): readonly SqlStatement[] => readSql(decoded(bytes));

/** @param words The text of each argument of an advisory lock, or the index of its parameter. */
function targetOfLock(words: readonly (string | number)[], values: readonly string[]) {
  const bytes = words.map((word) =>
    typeof word === 'number' ? (values.at(word) ?? '') : Buffer.from(word).toString('latin1'),
  );
  return { target: shortText(bytes.join(' ')), names: bytes.map(decoded) };
}

/** Returns null if the statement touches no table and no lock of the app. */
export function sqlAccess(
  statement: SqlStatement,
  values: readonly string[],
  { relations, functions }: Schema,
): Access | null {
  const { verb, read, changed, locks, isOpaque } = statement;
  const relationsOf = (names: readonly string[]): Schema['relations'] =>
    [...new Set(names)].flatMap((name) => relations.filter((one) => one.name === name));
  const tables = relationsOf([...changed, ...read]);
  const advisory = locks.find(({ table }) => table === null);
  const onTable = locks.filter(({ table }) => table !== null);
  const own = statement.functions.find((name) => functions.includes(name));
  const notifies = verb === 'notify' || statement.functions.includes('pg_notify');
  const written = [...changed, ...onTable.map(({ table }) => table!)];
  if (tables.length + written.length === 0 && !isOpaque && !notifies && (advisory ?? own) === undefined) return null;
  const isUnknown = isOpaque || own !== undefined;
  const writesAnything = isUnknown || relationsOf(written).some((one) => one.isOpaque);
  const readsAnything = writesAnything || tables.some((one) => one.isOpaque && one.kind !== 'r');
  // A write also reads and locks rows in the tables that are linked by foreign keys.
  const neighbours = relationsOf(changed).flatMap((one) => one.neighbours);
  const isLockOnly = advisory !== undefined && changed.length === 0;
  const lockTarget = isLockOnly ? targetOfLock(advisory.words, values) : undefined;
  return {
    verb: isLockOnly ? advisory.text : notifies && changed.length === 0 ? 'notify' : verb,
    target: `${written[0] ?? tables[0]?.name ?? own ?? ''} ${onTable[0]?.text ?? ''}`.trim(),
    ...lockTarget,
    reads: [...tables.map(({ name }) => name), ...neighbours, ...(readsAnything ? [anything] : [])],
    writes: [
      ...written,
      ...(verb === 'delete' || verb === 'truncate' ? neighbours : []),
      ...(advisory === undefined ? [] : [advisoryLocks]),
      ...(notifies ? ['notify'] : []),
      ...(writesAnything ? [anything] : []),
    ],
    queries: read,
    changes: changed.length === 0 && isUnknown ? [anything] : changed,
  };
}

/** Returns a table with row-level security that a statement can use, also through a view, a function or a trigger. */
export function tableWithPolicies(statement: SqlStatement, { relations, functions }: Schema): string | undefined {
  const secured = relations.filter(({ hasPolicies }) => hasPolicies);
  if (secured.length === 0) return undefined;
  // The checks of foreign keys ignore row-level security for every role.
  const { reads = [] } =
    sqlAccess(statement, [], { relations: relations.map((one) => ({ ...one, neighbours: [] })), functions }) ?? {};
  return (secured.find(({ name }) => reads.includes(name)) ?? (reads.includes(anything) ? secured[0] : undefined))
    ?.name;
}
