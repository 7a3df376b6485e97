/** Reads from the text of an SQL request which lock it takes, and whether it begins or ends a transaction. */

export interface Statement {
  /** `any-row` is SKIP LOCKED. Its statement does not say which row it gets. */
  readonly kind: 'take' | 'try' | 'rows' | 'any-row' | 'unlock' | 'unlock-all' | 'savepoint' | 'rollback-to' | 'other';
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

function wordsIn(sql: string): Statement['words'] {
  return [...sql.matchAll(/\$(\d+)|'((?:[^']|'')*)'|(?<![\w"])(\d+)\b/g)].map(([, at, text, number]) =>
    at === undefined ? (text ?? number!) : Number(at) - 1,
  );
}

function lockIn(sql: string): Omit<Statement, 'begins' | 'ends'> {
  const [, isTry, isXact, verb, rest] =
    /\bpg_(try_)?advisory_(xact_)?(lock|unlock)(?:_shared)?\s*\(([^;]*)/i.exec(sql) ?? [];
  if (verb !== undefined) {
    const kind = verb.toLowerCase() === 'unlock' ? 'unlock' : isTry === undefined ? 'take' : 'try';
    return { kind, pattern: advisory, words: wordsIn(rest!), endsWithTransaction: isXact !== undefined };
  }
  if (/\bpg_advisory_unlock_all\b|^\s*discard\s+all\b/i.test(sql)) return { ...noLock, kind: 'unlock-all' };
  const [, rollback, name] = /^\s*(?:savepoint|(rollback)\b[^;]*?\bto(?:\s+savepoint)?)\s+([^\s;]+)/i.exec(sql) ?? [];
  if (name !== undefined)
    return { ...noLock, kind: rollback === undefined ? 'savepoint' : 'rollback-to', words: [name] };
  const isRowLock = /^\s*select\b[^]*\bfor\s+(no\s+key\s+)?update\b/i.test(sql);
  const [, table, where = ''] =
    (isRowLock && /\bfrom\s+(?:"?\w+"?\.)?"?(\w+)(?:[^]*?\bwhere\b([^]*?)(?:\b(?:order|limit|for)\s|$))?/i.exec(sql)) ||
    [];
  const kind = /\bskip\s+locked\b/i.test(sql) ? 'any-row' : 'rows';
  if (table !== undefined) return { kind, pattern: `${table} *`, words: wordsIn(where), endsWithTransaction: true };
  return noLock;
}

/** One request can hold several statements, such as `BEGIN; SELECT ...`. */
export function statementOf(sql: string): Statement {
  const code = sql.replace(/'[^']*'|--.*|\/\*[^]*?\*\//g, (text) => (text.startsWith("'") ? text : ' '));
  const statements = code.replace(/'[^']*'|(\$\w*\$)[^]*?\1/g, '').split(';');
  const has = (verbs: RegExp): boolean => statements.some((one) => verbs.test(one));
  return {
    ...lockIn(code),
    begins: has(/^\s*(begin|start\s+transaction)\b/i),
    ends: has(/^\s*(commit|end|rollback|abort)\b(?!(\s+(work|transaction))?\s+to\b)/i),
  };
}
