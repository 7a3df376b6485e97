/** Recognises the requests that take, renew and release a lock, and counts for how long each lock is held. */
import type { LockFigures, RedisLockKind } from '../../contract/index.js';
import { emptyHistogram, recordNs } from '../../measure/record/histogram.js';
import { commandName, formOf, isDelete, isScript } from './commands.js';
import { advisory, statementOf, type Statement } from './statements.js';
import { part, type Held, type Stopwatch } from './stopwatch.js';

export interface LockCounts extends Pick<LockFigures, 'server'> {
  readonly holdNs: Float64Array;
  ttlMs: number | null;
  overruns: number;
  longestOverrunMs: number;
  renewals: number;
  unreleased: number;
}

export interface KeyCounts extends Pick<LockFigures, 'server'> {
  /** The names of the calls that have asked for the key. */
  readonly calls: string[];
  asked: number;
  taken: number;
  waitMs: number;
  heldMs: number;
}

/** Receives the reply to a request, or undefined after an error. */
export type OnReply = (reply: unknown) => void;

type Wanted = Pick<Held, 'pattern' | 'ttlMs' | 'transaction'>;

/** Only this many keys are counted, to limit the memory. A hot key is among the first ones that calls use. */
const mostKeys = 10_000;
const mostStatements = 2000;
/** At the end of the run, a release can still follow for this time in ms after its call. */
const lateReleaseMs = 1000;
/** The key for all rows of SKIP LOCKED. It is left out of the hottest keys. */
const anyRow = '(any row)';

/** Returns the TTL in the options of SET, or in the argument of EXPIRE. */
function ttlIn(verb: string, args: readonly unknown[]): number | null {
  if (verb !== 'set') return /^p?expire$/.test(verb) ? Number(args[1]) * (verb === 'expire' ? 1000 : 1) : null;
  const at = args.findIndex((word, index) => index > 1 && /^[PE]X$/i.test(String(word)));
  return at < 0 ? null : Number(args[at + 1]) * (/^E/i.test(String(args[at])) ? 1000 : 1);
}

const valuesIn = (rows: unknown): unknown[] => Object.values(Object((rows as unknown[] | undefined)?.[0]) as object);

export class Locks {
  /** By pattern. */
  readonly counts = new Map<string, LockCounts>();
  readonly keys = new Map<string, KeyCounts>();
  readonly #kinds: readonly (RedisLockKind & { readonly names: RegExp })[];
  readonly #statements = new Map<string, Statement>();
  /** The call that has taken each key on Redis last, and has not released it. This call can have ended. */
  readonly #holders = new Map<string, Stopwatch>();
  /** The patterns of locks that the app has released after the end of their call. */
  readonly #releasedLate = new Set<string>();
  /** The patterns of locks whose release was seen at least once. Only then is a missing release the app's own. */
  readonly #released = new Set<string>();

  constructor(kinds: readonly RedisLockKind[]) {
    const escaped = (text: string): string => text.split('*').map(RegExp.escape).join('.+');
    // The longest pattern comes first, so that `account:bank` does not count as `account:*`.
    this.#kinds = kinds
      .map((kind) => ({ ...kind, names: new RegExp(`^${escaped(kind.pattern)}$`) }))
      .sort((a, b) => b.pattern.length - a.pattern.length);
  }

  /** Starts to time a command of Redis. */
  command(call: Stopwatch, verb: string, args: readonly unknown[]): OnReply {
    const keys = this.#keysOf(verb, args);
    if (keys.length === 0) return this.#other(call, () => {});
    const all = keys.map((key) => this.#commandFor(key, call, verb, args));
    return (reply) => all.forEach((onReply) => onReply(reply));
  }

  /** Notes a command that belongs to no call, because background work can release the lock of a call. */
  outside(verb: string, args: readonly unknown[]): void {
    if (this.#holders.size > 0) for (const key of this.#keysOf(verb, args)) this.#noteOther(key, verb);
  }

  /** Returns the keys of a command that can be locks. */
  #keysOf(verb: string, args: readonly unknown[]): readonly string[] {
    const first = String(args[isScript(verb) ? 2 : 0]);
    const kinds = this.#kinds.filter(({ names }) => names.test(first));
    if (kinds.length === 0) return [];
    const isOfAllKeys = isScript(verb) && kinds.some((kind) => kind.isOfAllKeys === true);
    return isOfAllKeys ? [...new Set(args.slice(2, 2 + Number(args[1])).map(String))] : [first];
  }

  #commandFor(key: string, call: Stopwatch, verb: string, args: readonly unknown[]): OnReply {
    const kinds = this.#kinds.filter(({ names }) => names.test(key));
    const name = commandName(verb, args[0]);
    const held = call.held.get(key);
    const isOverwrite = verb === 'set' && !args.slice(2).some((word) => /^NX$/i.test(String(word)));
    const kind = isOverwrite ? undefined : kinds.find(({ take }) => take === name);
    if (held === undefined && kind !== undefined) {
      const lock = { pattern: kind.pattern, ttlMs: ttlIn(verb, args) ?? kind.ttlMs, transaction: null };
      return this.#attempt(call, key, 'redis', lock, (reply) => formOf(reply) === kind.success);
    }
    // Redlock also releases after a failed attempt, which does nothing to the lock of the holder.
    if (held === undefined && !call.wanted.has(key)) this.#noteOther(key, verb);
    if (held === undefined) return this.#other(call, () => {});
    const sentMs = call.tick();
    held.mayBeReleased ||= isScript(verb) || isDelete(verb);
    const isRelease = isDelete(verb) || kinds.some(({ release }) => release === name);
    if (isRelease) this.#released.add(held.pattern);
    if (isRelease && call.endMs !== null) this.#releasedLate.add(held.pattern);
    if (isRelease)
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

  /** Notes a command for a lock that its holder has not sent. */
  #noteOther(key: string, verb: string): void {
    const holder = this.#holders.get(key);
    if (holder === undefined || !(isScript(verb) || isDelete(verb))) return;
    const held = holder.held.get(key)!;
    held.mayBeReleased = true;
    if (holder.endMs === null) return;
    this.#releasedLate.add(held.pattern);
    this.#release(holder, key, holder.endMs);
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
      this.#releaseIf(call, (held) => held.transaction === transaction);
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
    const key = kind === 'any-row' ? anyRow : `${pattern.slice(0, -1)}${texts.join(' ')}`.trim();
    if (kind === 'savepoint') return this.#other(call, () => (call.savepoints ??= new Map()).set(key, call.tick()));
    if (kind === 'rollback-to') {
      const fromMs = call.savepoints?.get(key) ?? Infinity;
      return this.#other(call, () =>
        this.#releaseIf(call, (held) => held.transaction !== null && held.sinceMs > fromMs),
      );
    }
    if (kind === 'unlock-all')
      return this.#other(call, () =>
        this.#releaseIf(call, (held) => held.transaction === null && held.pattern === advisory),
      );
    if (kind === 'unlock')
      return this.#other(call, (rows) => {
        if (call.held.has(key) && call.isMeasured && valuesIn(rows).some((value) => value === false || value === 'f'))
          this.counts.get(pattern)!.unreleased += 1;
        this.#release(call, key);
      });
    if (call.held.has(key)) return this.#other(call, () => {});
    if (kind === 'any-row') {
      // SKIP LOCKED never waits for a lock, and an empty queue is no refusal. Only the rows that it finds are held.
      call.hasAsked = true;
      return this.#other(call, (rows) => {
        if (Array.isArray(rows) && rows.length > 0)
          this.#hold(call, key, 'postgres', { pattern, ttlMs: null, transaction });
      });
    }
    const isTaken = (rows: unknown): boolean =>
      kind !== 'try' || valuesIn(rows).some((value) => value === true || value === 't');
    return this.#attempt(call, key, 'postgres', { pattern, ttlMs: null, transaction }, isTaken);
  }

  /** Ends a call. Its locks count as held until now, except keys on Redis that nobody has tried to release. */
  end(call: Stopwatch): void {
    call.endMs = call.tick();
    for (const [key, { mayBeReleased }] of call.held)
      if (mayBeReleased || this.#holders.get(key) !== call) this.#release(call, key);
    if (this.#holders.size > mostKeys) this.#settle(this.#holders.keys().next().value!, false);
  }

  /** Counts the keys that calls have left behind. Call it at the end of the run. */
  finish(): void {
    for (const key of this.#holders.keys()) this.#settle(key, false);
  }

  /** Counts a key if its call has ended without a release. It was then held until its lease ended. */
  #settle(key: string, isTakenAgain: boolean): void {
    const call = this.#holders.get(key);
    if (call?.endMs == null) return;
    const { pattern, ttlMs, leaseEndMs } = call.held.get(key)!;
    const now = call.tick();
    // A lease on the server ends a little earlier. If the key was free long before, a release was overlooked.
    const hasExpired = now > leaseEndMs - 0.1 * (ttlMs ?? 0);
    const mayFollow = now < call.endMs + lateReleaseMs || this.#releasedLate.has(pattern);
    const isLeft = this.#released.has(pattern) && (hasExpired || !(isTakenAgain || mayFollow));
    if (isLeft && call.isMeasured) this.counts.get(pattern)!.unreleased += 1;
    if (isLeft) this.#release(call, key, call.endMs, Math.max(call.endMs, Math.min(now, leaseEndMs)));
    else {
      // The end of this hold is unknown, so it does not count.
      call.held.delete(key);
      this.#holders.delete(key);
    }
  }

  #releaseIf(call: Stopwatch, hasEnded: (held: Held) => boolean): void {
    for (const [key, held] of call.held) if (hasEnded(held)) this.#release(call, key);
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
    lock: Wanted,
    isTaken: (reply: unknown) => boolean,
  ): OnReply {
    const sentMs = call.enter(part.lockWait);
    this.#addPattern(lock.pattern, server);
    call.hasAsked = true;
    if (call.isMeasured && !this.keys.has(key) && this.keys.size < mostKeys)
      this.keys.set(key, { server, calls: [], asked: 0, taken: 0, waitMs: 0, heldMs: 0 });
    const counts = call.isMeasured ? this.keys.get(key) : undefined;
    const fromMs = call.wanted.get(key);
    if (fromMs !== undefined) call.noteRetry();
    else if (counts !== undefined) counts.asked += 1;
    if (counts?.calls.includes(call.name) === false) counts.calls.push(call.name);
    call.wanted.set(key, sentMs);
    return (reply) => {
      const now = call.leave(part.lockWait);
      if (counts !== undefined) counts.waitMs += now - (fromMs ?? sentMs);
      call.wanted.set(key, now);
      if (reply === undefined || !isTaken(reply)) return call.noteFailure();
      call.wanted.delete(key);
      this.#hold(call, key, server, lock);
    };
  }

  #addPattern(pattern: string, server: LockFigures['server']): void {
    if (this.counts.has(pattern)) return;
    this.counts.set(pattern, {
      server,
      holdNs: emptyHistogram(),
      ttlMs: null,
      overruns: 0,
      longestOverrunMs: 0,
      renewals: 0,
      unreleased: 0,
    });
  }

  #hold(call: Stopwatch, key: string, server: LockFigures['server'], lock: Wanted): void {
    this.#addPattern(lock.pattern, server);
    if (server === 'redis') this.#settle(key, true);
    if (server === 'redis') this.#holders.set(key, call);
    const now = call.enter(part.holding);
    // The lease has begun before the reply, so an overrun is never counted by accident.
    call.held.set(key, { ...lock, sinceMs: now, leaseEndMs: now + (lock.ttlMs ?? Infinity), mayBeReleased: false });
  }

  /**
   * @param doneMs The end of the work under the lock. A slow answer to the release is no overrun.
   * @param freeMs The time from which the lock was free. Default: now
   */
  #release(call: Stopwatch, key: string, doneMs = call.tick(), freeMs?: number): void {
    const held = call.held.get(key);
    if (held === undefined) return;
    call.held.delete(key);
    if (this.#holders.get(key) === call) this.#holders.delete(key);
    const now = call.leave(part.holding);
    if (!call.isMeasured) return;
    const [counts, ofKey, ms] = [this.counts.get(held.pattern)!, this.keys.get(key), (freeMs ?? now) - held.sinceMs];
    recordNs(counts.holdNs, 1e6 * ms);
    if (held.ttlMs !== null) counts.ttlMs = Math.min(held.ttlMs, counts.ttlMs ?? Infinity);
    if (doneMs > held.leaseEndMs)
      [counts.overruns, counts.longestOverrunMs] = [counts.overruns + 1, Math.max(ms, counts.longestOverrunMs)];
    if (ofKey !== undefined) [ofKey.taken, ofKey.heldMs] = [ofKey.taken + 1, ofKey.heldMs + ms];
  }
}
