/** Finds the tables that an SQL statement can touch. It may list too many tables, which only slows down the search. */
import type { PostgresSnapshot } from '../../../backends/postgres/snapshot/postgres-snapshot.js';
import { anything, shortText, type Access } from './gate.js';

const commentsAndTexts = /--.*|\/\*[^]*?\*\/|'(?:[^']|'')*'/g;
const identifier = /"((?:[^"]|"")+)"|[\p{L}_][\p{L}\d_$]*/gu;
const changes = /^(insert|update|delete|merge|truncate|copy|create|alter|drop|refresh)$/;
export const advisoryLocks = 'advisory lock';

/** Returns whether a statement with this verb changes rows. */
export function changesRows(verb: string): boolean {
  return changes.test(verb);
}

/** Returns null if the statement touches no table and no lock of the app. */
export function sqlAccess(
  [sql = '', ...values]: readonly string[],
  { relations, functions }: Pick<PostgresSnapshot, 'relations' | 'functions'>,
): Access | null {
  const code = Buffer.from(sql, 'latin1').toString().replace(commentsAndTexts, ' ');
  const words = [...code.matchAll(identifier)].map(([word, quoted]) => quoted ?? word.toLowerCase());
  const named = new Set(words);
  const tables = relations.filter(({ name }) => named.has(name));
  const lock = words.find((word) => /^pg_(try_)?advisory_/.test(word));
  const own = words.find((word, at) => functions.includes(word) || (at === 0 && /^(call|do|execute)$/.test(word)));
  const notify = words.find((word) => /^(pg_)?notify$/.test(word));
  const rowLock = /\bfor\s+(no\s+key\s+update|update|(key\s+)?share)\b/i.exec(code)?.[0];
  const changeAt = words.findIndex(
    (word, at) =>
      changesRows(word) && (at === 0 || (/^(insert|update|delete)$/.test(word) && !/^(for|key)$/.test(words[at - 1]!))),
  );
  const isDefinition = /^(create|alter|drop)$/.test(words[0] ?? '');
  if (tables.length === 0 && !isDefinition && (lock ?? own ?? notify) === undefined) return null;
  const isTable = (word: string): boolean => tables.some(({ name }) => name === word);
  const from = changeAt >= 0 ? changeAt : Math.max(0, words.indexOf('from'));
  const table = words.slice(from).find(isTable) ?? tables[0]?.name;
  const isWriting = changeAt >= 0 || rowLock !== undefined || words[0] === 'lock';
  const isOpaque =
    own !== undefined || isDefinition || tables.some((one) => one.isOpaque && (isWriting || one.kind !== 'r'));
  const names = tables.map(({ name }) => name);
  const given = values.length > 0 ? values : (sql.match(/(?<=')[^',()]+(?=')|\b\d+\b/g) ?? []);
  const isLockOnly = lock !== undefined && changeAt < 0;
  return {
    verb: isLockOnly ? lock : (words[changeAt] ?? notify ?? (words[0] === 'with' ? 'select' : words[0]!)),
    target: isLockOnly
      ? shortText(given.join(' '))
      : `${table ?? own ?? ''}${rowLock === undefined ? '' : ` ${rowLock.toLowerCase().replace(/\s+/g, ' ')}`}`,
    // Includes the tables linked by foreign keys, because a write also reads and locks rows in those tables.
    reads: [
      ...names,
      ...(changeAt >= 0 ? tables.flatMap(({ neighbours }) => neighbours) : []),
      ...(isOpaque ? [anything] : []),
    ],
    writes: [
      ...(isWriting ? names : []),
      ...(words[0] === 'delete' ? tables.flatMap(({ neighbours }) => neighbours) : []),
      ...(lock === undefined ? [] : [advisoryLocks]),
      ...(notify === undefined ? [] : ['notify']),
      ...(isOpaque && (isWriting || own !== undefined) ? [anything] : []),
    ],
  };
}

/** Returns a table with row-level security that a statement can use, also through a view, a function or a trigger. */
export function tableWithPolicies(
  command: readonly string[],
  { relations, functions }: Pick<PostgresSnapshot, 'relations' | 'functions'>,
): string | undefined {
  const secured = relations.filter(({ hasPolicies }) => hasPolicies);
  if (secured.length === 0) return undefined;
  // The checks of foreign keys ignore row-level security for every role.
  const { reads = [] } =
    sqlAccess(command, { relations: relations.map((one) => ({ ...one, neighbours: [] })), functions }) ?? {};
  return (secured.find(({ name }) => reads.includes(name)) ?? (reads.includes(anything) ? secured[0] : undefined))
    ?.name;
}
