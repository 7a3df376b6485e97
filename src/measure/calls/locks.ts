/** Recognises the requests that take, renew and release a lock, and counts for how long each lock is held. */
import type { LockFigures, RedisLockKind } from '../../contract/index.js';
import { emptyHistogram, recordNs } from '../record/histogram.js';
import { commandName, formOf, isScript } from './commands.js';
import { part, type Held, type Stopwatch } from './stopwatch.js';

export interface LockCounts extends Pick<LockFigures, 'server'> {
  readonly holdNs: Float64Array;
  ttlMs: number | null;
  overruns: number;
  longestOverrunMs: number;
  renewals: number;
}

export interface KeyCounts extends Pick<LockFigures, 'server'> {
  asked: number;
  taken: number;
  waitMs: number;
  heldMs: number;
}

/** Receives the reply to a request, or undefined after an error. */
export type OnReply = (reply: unknown) => void;

interface Statement {
  readonly kind: 'take' | 'try' | 'rows' | 'unlock' | 'other';
  readonly pattern: string;
  /** The arguments in the text of the statement. Each is a value, or the index of a parameter. */
  readonly words: readonly (string | number)[];
  readonly endsWithTransaction: boolean;
  /** True if the request begins a transaction, or ends one. */
  readonly begins: boolean;
  readonly ends: boolean;
}

/** Only this many keys are counted, to limit the memory. A hot key is among the first ones that calls use. */
const mostKeys = 10_000;
const mostStatements = 2000;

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
    return { kind, pattern: 'advisory lock *', words: wordsIn(rest!), endsWithTransaction: isXact !== undefined };
  }
  // With SKIP LOCKED, nobody waits, and the statement does not say which row it gets.
  const isRowLock = /^\s*select\b[^]*\bfor\s+(no\s+key\s+)?update\b(?![^]*\bskip\s+locked)/i.test(sql);
  const [, table, where = ''] =
    (isRowLock && /\bfrom\s+(?:"?\w+"?\.)?"?(\w+)(?:[^]*?\bwhere\b([^]*?)(?:\b(?:order|limit|for)\s|$))?/i.exec(sql)) ||
    [];
  if (table !== undefined)
    return { kind: 'rows', pattern: `${table} *`, words: wordsIn(where), endsWithTransaction: true };
  return { kind: 'other', pattern: '', words: [], endsWithTransaction: false };
}

/** One request can hold several statements, such as `BEGIN; SELECT ...`. */
function statementOf(sql: string): Statement {
  const code = sql.replace(/'[^']*'|--.*|\/\*[^]*?\*\//g, (text) => (text.startsWith("'") ? text : ' '));
  const statements = code.replace(/'[^']*'|(\$\w*\$)[^]*?\1/g, '').split(';');
  const has = (verbs: RegExp): boolean => statements.some((one) => verbs.test(one));
  return {
    ...lockIn(code),
    begins: has(/^\s*(begin|start\s+transaction)\b/i),
    ends: has(/^\s*(commit|end|rollback|abort)\b(?!(\s+(work|transaction))?\s+to\b)/i),
  };
}

/** Returns the TTL in the options of SET, or in the argument of EXPIRE. */
function ttlIn(verb: string, args: readonly unknown[]): number | null {
  if (verb !== 'set') return /^p?expire$/.test(verb) ? Number(args[1]) * (verb === 'expire' ? 1000 : 1) : null;
  const at = args.findIndex((word, index) => index > 1 && /^[PE]X$/i.test(String(word)));
  return at < 0 ? null : Number(args[at + 1]) * (/^E/i.test(String(args[at])) ? 1000 : 1);
}

export class Locks {
  /** By pattern. */
  readonly counts = new Map<string, LockCounts>();
  readonly keys = new Map<string, KeyCounts>();
  readonly #kinds: readonly (RedisLockKind & { readonly names: RegExp })[];
  readonly #statements = new Map<string, Statement>();

  constructor(kinds: readonly RedisLockKind[]) {
    const escaped = (text: string): string => text.replace(/[$()+.?[\\\]^{|}]/g, '\\$&').replaceAll('*', '.+');
    this.#kinds = kinds.map((kind) => ({ ...kind, names: new RegExp(`^${escaped(kind.pattern)}$`) }));
  }

  /** Starts to time a command of Redis. */
  command(call: Stopwatch, verb: string, args: readonly unknown[]): OnReply {
    const key = String(args[isScript(verb) ? 2 : 0]);
    const kinds = this.#kinds.filter(({ names }) => names.test(key));
    if (kinds.length === 0) return this.#other(call, () => {});
    const name = commandName(verb, args[0]);
    const held = call.held.get(key);
    const isOverwrite = verb === 'set' && !args.slice(2).some((word) => /^NX$/i.test(String(word)));
    const kind = isOverwrite ? undefined : kinds.find(({ take }) => take === name);
    if (held === undefined && kind !== undefined) {
      const lock = { pattern: kind.pattern, ttlMs: ttlIn(verb, args) ?? kind.ttlMs, transaction: null };
      return this.#attempt(call, key, 'redis', lock, (reply) => formOf(reply) === kind.success);
    }
    if (held === undefined) return this.#other(call, () => {});
    const sentMs = call.tick();
    if (kinds.some(({ release }) => release === name))
      return this.#other(call, (reply) => {
        if (reply !== undefined) this.#release(call, key, sentMs);
      });
    const ttlMs = isScript(verb) ? held.ttlMs : ttlIn(verb, args);
    return this.#other(call, (reply) => {
      if (ttlMs === null || formOf(reply) !== 'some' || sentMs > held.leaseEndMs) return;
      if (held.ttlMs !== null && call.isMeasured) this.counts.get(held.pattern)!.renewals += 1;
      [held.ttlMs, held.leaseEndMs] = [ttlMs, call.tick() + ttlMs];
    });
  }

  /** Starts to time a statement of PostgreSQL. Its reply is the list of its rows. */
  statement(call: Stopwatch, sql: string, values: readonly unknown[]): OnReply {
    if (this.#statements.size > mostStatements) this.#statements.clear();
    if (!this.#statements.has(sql)) this.#statements.set(sql, statementOf(sql));
    const statement = this.#statements.get(sql)!;
    if (statement.begins) call.transactions += 1;
    const transaction = call.transactions;
    const onRows = this.#lockStatement(call, statement, values, statement.endsWithTransaction ? transaction : null);
    // Outside a transaction, a lock ends with its own statement.
    if (!statement.ends && (transaction > 0 || !statement.endsWithTransaction)) return onRows;
    call.transactions = Math.max(0, transaction - 1);
    return (rows) => {
      onRows(rows);
      for (const [key, held] of call.held) if (held.transaction === transaction) this.#release(call, key);
    };
  }

  #lockStatement(
    call: Stopwatch,
    { kind, pattern, words }: Statement,
    values: readonly unknown[],
    transaction: Held['transaction'],
  ): OnReply {
    if (kind === 'other') return this.#other(call, () => {});
    const texts = words.map((word) => (typeof word === 'number' ? String(values[word]) : word));
    const key = `${pattern.slice(0, -1)}${texts.join(' ')}`.trim();
    if (kind === 'unlock') return this.#other(call, () => this.#release(call, key));
    if (call.held.has(key)) return this.#other(call, () => {});
    const isTaken = (rows: unknown): boolean =>
      kind !== 'try' ||
      Object.values(Object((rows as unknown[])[0]) as object).some((value) => value === true || value === 't');
    return this.#attempt(call, key, 'postgres', { pattern, ttlMs: null, transaction }, isTaken);
  }

  /** Ends a call. A lock that it has not released counts as held until now. */
  end(call: Stopwatch): void {
    for (const key of call.held.keys()) this.#release(call, key);
  }

  #other(call: Stopwatch, after: OnReply): OnReply {
    call.enter(part.database);
    return (reply) => {
      call.leave(part.database);
      after(reply);
    };
  }

  #attempt(
    call: Stopwatch,
    key: string,
    server: LockFigures['server'],
    lock: Pick<Held, 'pattern' | 'ttlMs' | 'transaction'>,
    isTaken: (reply: unknown) => boolean,
  ): OnReply {
    const { pattern, ttlMs, transaction } = lock;
    const sentMs = call.enter(part.lockWait);
    if (!this.counts.has(pattern))
      this.counts.set(pattern, {
        server,
        holdNs: emptyHistogram(),
        ttlMs: null,
        overruns: 0,
        longestOverrunMs: 0,
        renewals: 0,
      });
    if (call.isMeasured && !this.keys.has(key) && this.keys.size < mostKeys)
      this.keys.set(key, { server, asked: 0, taken: 0, waitMs: 0, heldMs: 0 });
    const counts = call.isMeasured ? this.keys.get(key) : undefined;
    const fromMs = call.wanted.get(key);
    if (fromMs !== undefined) call.noteRetry();
    else if (counts !== undefined) counts.asked += 1;
    call.wanted.set(key, sentMs);
    return (reply) => {
      const now = call.leave(part.lockWait);
      if (counts !== undefined) counts.waitMs += now - (fromMs ?? sentMs);
      call.wanted.set(key, now);
      if (reply === undefined || !isTaken(reply)) return call.noteFailure();
      call.wanted.delete(key);
      call.enter(part.holding);
      // The lease has begun before the reply, so an overrun is never counted by mistake.
      call.held.set(key, { pattern, sinceMs: now, transaction, ttlMs, leaseEndMs: now + (ttlMs ?? Infinity) });
    };
  }

  /** @param doneMs The end of the work under the lock. A slow answer to the release is no overrun. */
  #release(call: Stopwatch, key: string, doneMs = call.tick()): void {
    const held = call.held.get(key);
    if (held === undefined) return;
    call.held.delete(key);
    const now = call.leave(part.holding);
    if (!call.isMeasured) return;
    const [counts, ofKey, ms] = [this.counts.get(held.pattern)!, this.keys.get(key), now - held.sinceMs];
    recordNs(counts.holdNs, 1e6 * ms);
    if (held.ttlMs !== null) counts.ttlMs = Math.min(held.ttlMs, counts.ttlMs ?? Infinity);
    if (doneMs > held.leaseEndMs)
      [counts.overruns, counts.longestOverrunMs] = [counts.overruns + 1, Math.max(ms, counts.longestOverrunMs)];
    if (ofKey !== undefined) [ofKey.taken, ofKey.heldMs] = [ofKey.taken + 1, ofKey.heldMs + ms];
  }
}
