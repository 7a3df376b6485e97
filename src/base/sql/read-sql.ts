/** Reads what a statement does: its tables, its locks, and its effect on the session. Needs `loadSqlParser`. */
import { namesIn, nodesIn, parseSql, valuesIn, type SqlNode } from './parse-sql.js';

export interface SqlLock {
  /** The first four are advisory locks. `any-row` is SKIP LOCKED, which does not say which row it gets. */
  readonly kind: 'take' | 'try' | 'unlock' | 'unlock-all' | 'rows' | 'any-row' | 'table';
  /** The name of the function, or a clause such as "for update". */
  readonly text: string;
  /** Null for an advisory lock. */
  readonly table: string | null;
  /** The values that select the lock. A number is the index of a parameter. */
  readonly words: readonly (string | number)[];
  /** True if two sessions can have it at once. */
  readonly isShared: boolean;
  readonly endsWithTransaction: boolean;
}

export interface SqlStatement {
  /** Such as `select`, `commit` or `rollback-to`. A query with a change in its WITH clause has the verb of the change. */
  readonly verb: string;
  /** True if it can touch anything, as a definition, a DO block, or a text that the parser refuses. */
  readonly isOpaque: boolean;
  /** The relations that it reads, and those whose rows it changes. Without their schemas. */
  readonly read: readonly string[];
  readonly changed: readonly string[];
  readonly functions: readonly string[];
  readonly locks: readonly SqlLock[];
  /** The settings that it changes, such as `role` or `transaction_isolation`, with their first value. */
  readonly settings: ReadonlyMap<string, string>;
  readonly savepoint: string | null;
  /** True for CURRENT_TIMESTAMP and similar keywords. */
  readonly hasTimeKeyword: boolean;
}

const transactionVerbs: Readonly<Record<string, string>> = { start: 'begin', rollback_to: 'rollback-to' };
const rowLocks: Readonly<Record<string, string>> = {
  LCS_FORUPDATE: 'for update',
  LCS_FORNOKEYUPDATE: 'for no key update',
  LCS_FORSHARE: 'for share',
  LCS_FORKEYSHARE: 'for key share',
};
/** The modes of LOCK TABLE that do not conflict with themselves. */
const sharedModes = [1, 2, 3, 5];
const understood = new Set(
  'Select Insert Update Delete Merge Truncate Copy Lock Explain DeclareCursor Fetch ClosePortal Transaction VariableSet VariableShow ConstraintsSet Discard Deallocate Listen Unlisten Notify'.split(
    ' ',
  ),
);

const tablesIn = (tree: unknown): readonly string[] => nodesIn(tree).flatMap((node) => node.RangeVar?.relname ?? []);
const kindOf = (node: SqlNode): string => (Object.keys(node)[0] ?? 'Statement').replace(/Stmt$/, '');

function changedBy(node: SqlNode): readonly string[] {
  const change =
    node.InsertStmt ??
    node.UpdateStmt ??
    node.DeleteStmt ??
    node.MergeStmt ??
    (node.CopyStmt?.is_from ? node.CopyStmt : undefined);
  return change === undefined ? tablesIn(node.TruncateStmt) : [change.relation!.relname!];
}

function locksOf({
  FuncCall: call,
  SelectStmt: select,
  LockStmt: lock,
  DiscardStmt: discard,
}: SqlNode): readonly SqlLock[] {
  const text = discard?.target === 'DISCARD_ALL' ? 'pg_advisory_unlock_all' : (namesIn(call?.funcname).at(-1) ?? '');
  const [, isTry, isXact, verb, end] = /^pg_(try_)?advisory_(xact_)?(lock|unlock)(_shared|_all)?$/.exec(text) ?? [];
  if (verb !== undefined) {
    const kind = verb === 'lock' ? (isTry ? 'try' : 'take') : end === '_all' ? 'unlock-all' : 'unlock';
    return [
      {
        kind,
        text,
        table: null,
        words: valuesIn(call?.args),
        isShared: end === '_shared',
        endsWithTransaction: isXact !== undefined,
      },
    ];
  }
  if (lock !== undefined)
    return tablesIn(lock).map((table) => ({
      kind: 'table',
      text: '',
      table,
      words: [],
      isShared: sharedModes.includes(lock.mode!),
      endsWithTransaction: true,
    }));
  return (select?.lockingClause ?? []).flatMap(({ LockingClause: clause }: SqlNode) => {
    const all = nodesIn(select!.fromClause).flatMap((node) => node.RangeVar ?? []);
    const named = all.filter(({ alias, relname }) =>
      tablesIn(clause!.lockedRels).includes(alias?.aliasname ?? relname!),
    );
    return (named.length > 0 ? named : all).map(({ relname }): SqlLock => ({
      kind: clause!.waitPolicy === 'LockWaitSkip' ? 'any-row' : 'rows',
      text: rowLocks[clause!.strength!]!,
      table: relname!,
      words: valuesIn(select!.whereClause),
      isShared: clause!.strength!.endsWith('SHARE'),
      endsWithTransaction: true,
    }));
  });
}

function settingOf({ VariableSetStmt: set, DefElem: option, FuncCall: call }: SqlNode): readonly [string, string][] {
  const [name, value] =
    namesIn(call?.funcname).at(-1) === 'set_config'
      ? valuesIn(call)
      : [set?.name ?? option?.defname, ...valuesIn(set ?? option)];
  return typeof name === 'string' && value !== undefined ? [[name.toLowerCase(), String(value).toLowerCase()]] : [];
}

function statementOf(top: SqlNode): SqlStatement {
  const nodes = nodesIn(top);
  const isOpaque = !understood.has(kindOf(top)) || top.SelectStmt?.intoClause !== undefined;
  const change = nodes.find((node) => changedBy(node).length > 0);
  const control = top.TransactionStmt?.kind?.slice('TRANS_STMT_'.length).toLowerCase();
  return {
    verb:
      control === undefined
        ? /^.[a-z]*/.exec(kindOf(change ?? top))![0].toLowerCase()
        : (transactionVerbs[control] ?? control),
    isOpaque: isOpaque || control?.includes('prepare') === true,
    read: [
      ...nodes.flatMap((node) => tablesIn(node.SelectStmt?.fromClause)),
      ...tablesIn(top),
      top.CopyStmt?.relation?.relname ?? [],
    ].flat(),
    changed: nodes.flatMap(changedBy),
    functions: nodes.flatMap((node) => namesIn((node.FuncCall ?? node.CallStmt?.funccall)?.funcname).slice(-1)),
    locks: isOpaque ? [] : nodes.flatMap(locksOf),
    settings: new Map(nodes.flatMap(settingOf)),
    savepoint: top.TransactionStmt?.savepoint_name ?? null,
    hasTimeKeyword: nodes.some((node) => /TIME|DATE/.test(node.SQLValueFunction?.op ?? '')),
  };
}

const known = new Map<string, readonly SqlStatement[]>();
const mostKnown = 2000;

export function readSql(text: string): readonly SqlStatement[] {
  if (known.size > mostKnown) known.clear();
  if (!known.has(text)) known.set(text, (parseSql(text) ?? [{}]).map(statementOf));
  return known.get(text)!;
}

export const endsTransaction = ({ verb }: SqlStatement): boolean => verb === 'commit' || verb === 'rollback';
