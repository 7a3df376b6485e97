/**
 * A lock that is stored in a row of a PostgreSQL table, like ShedLock and many home-made locks. The row has an owner,
 * an expiry time and a fencing token. Each operation is a single statement, so the lock also works behind a connection
 * pooler. The row stays after a release, because the fencing token would otherwise start at 1 again.
 */
import type {
  AcquireOutcome,
  AcquireRequest,
  Backlog,
  ExtendOutcome,
  Failure,
  Grant,
  LockSession,
  LockStrategy,
  ReleaseOutcome,
  SqlAnswer,
  SqlServer,
  SqlValue,
  StrategyEnv,
} from '../src/contract/index.js';
import { defaultTtlRules } from '../src/contract/strategy.js';
import { CancelSource } from '../src/base/cancel.js';
import { acquireWithRetry, type Try } from '../src/base/retry.js';
import { Lease, letGo, maxExtensionsOption } from './shared/lease.js';

interface LeaseOptions {
  readonly timeout: number;
  readonly maxExtensions: number;
}

/** SQLSTATE codes for "already exists". They are harmless: another client has just created the table. */
const alreadyThere = /^(23505|42710|42P07)$/;
// SQL for the lease's expiry time. Avoids `now()`, which returns the start of the transaction. That time can be
// outdated after waiting for a row lock.
const end = `clock_timestamp() + $3::float8 * interval '1 millisecond'`;

function statementsFor(table: string) {
  return {
    create: `CREATE TABLE IF NOT EXISTS ${table}
      (name text PRIMARY KEY, owner text, ends_at timestamptz NOT NULL, token bigint NOT NULL)`,
    take: `INSERT INTO ${table} AS lease VALUES ($1, $2, ${end}, 1)
      ON CONFLICT (name) DO UPDATE SET owner = $2, ends_at = ${end}, token = lease.token + 1
      WHERE lease.owner IS NULL OR lease.ends_at <= clock_timestamp()
      RETURNING token`,
    prolong: `UPDATE ${table} SET ends_at = ${end}
      WHERE name = $1 AND owner = $2 AND ends_at > clock_timestamp() RETURNING token`,
    free: `UPDATE ${table} SET owner = NULL
      WHERE name = $1 AND owner = $2 AND ends_at > clock_timestamp() RETURNING token`,
  } as const;
}

const noConnection: Failure = {
  code: 'DOWN',
  fate: 'not-executed',
  message: 'there was no connection to PostgreSQL in time',
};

class LeaseSession implements LockSession {
  readonly #pendingReleases = new Set<Promise<unknown>>();
  readonly #sql: ReturnType<typeof statementsFor>;
  #peak = 0;
  #isClosed = false;

  constructor(
    private readonly server: SqlServer,
    private readonly env: StrategyEnv,
    private readonly options: LeaseOptions,
  ) {
    this.#sql = statementsFor(server.leaseTable);
  }

  acquire(key: string, request: AcquireRequest): Promise<AcquireOutcome> {
    return acquireWithRetry(this.env, request, () => this.#tryOnce(key, request.ttlMs));
  }

  async #tryOnce(key: string, ttlMs: number): Promise<Try> {
    const token = this.env.token();
    const startMs = this.env.nowMs();
    const { failure, rows } = await this.#query(this.#sql.take, [key, token, ttlMs]);
    if (failure?.fate === 'not-executed') return { kind: 'refused', why: 'unreachable' };
    const validUntilMs = startMs + ttlMs;
    if (failure !== null) {
      this.#releaseLater({ key, token, validUntilMs });
      return { kind: 'unknown', failure };
    }
    const [row] = rows;
    if (row === undefined) return { kind: 'refused', why: 'busy' };
    const decidedMs = this.env.nowMs();
    if (decidedMs >= validUntilMs) return { kind: 'refused', why: 'too-late' };
    return { kind: 'granted', grant: new Lease(key, token, validUntilMs, startMs, BigInt(row[0]!)), decidedMs };
  }

  async release(grant: Grant): Promise<ReleaseOutcome> {
    letGo(grant);
    const { failure, rows } = await this.#query(this.#sql.free, [grant.key, grant.token]);
    if (failure === null) return { kind: rows.length === 0 ? 'lost' : 'released' };
    this.#releaseLater(grant);
    return { kind: 'unknown', failure };
  }

  async extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
    const lease = grant as Lease;
    if (lease.isOver(this.env.nowMs())) return { kind: 'lost' };
    if (lease.extensions >= this.options.maxExtensions) return { kind: 'refused' };
    lease.extensions += 1;
    const startMs = this.env.nowMs();
    const { failure, rows } = await this.#query(this.#sql.prolong, [lease.key, lease.token, ttlMs]);
    const isConfirmed = failure === null && rows.length > 0;
    return lease.settleExtension(this.env.nowMs(), startMs + ttlMs, isConfirmed, failure !== null);
  }

  /**
   * Retries a release in the background until PostgreSQL answers or the lease ends. Otherwise, an unused lock could
   * block other clients.
   */
  #releaseLater({ key, token, validUntilMs }: Pick<Grant, 'key' | 'token' | 'validUntilMs'>): void {
    const release = async (): Promise<void> => {
      for (let retry = 1; !this.#isClosed && this.env.nowMs() < validUntilMs; retry += 1) {
        const { failure } = await this.#query(this.#sql.free, [key, token]);
        if (failure === null) return;
        await new Promise<void>((resolve) => void this.env.after(this.options.timeout / 10, resolve));
      }
    };
    const releasing = release().finally(() => this.#pendingReleases.delete(releasing));
    this.#pendingReleases.add(releasing);
    this.#peak = Math.max(this.#peak, this.#pendingReleases.size);
  }

  async #query(text: string, values: readonly SqlValue[]): Promise<SqlAnswer> {
    const { timeout } = this.options;
    const giveUp = new CancelSource();
    const stopTimer = this.env.after(timeout, () => giveUp.cancel());
    const loan = await this.server.borrow(giveUp).catch(() => null);
    stopTimer();
    if (loan === null) return { failure: { ...noConnection, sqlState: null }, rows: [] };
    const answer = await loan.session.query(text, values, timeout);
    loan.giveBack();
    return answer;
  }

  async createTable(): Promise<void> {
    // CREATE TABLE IF NOT EXISTS needs the privilege to create tables, even if the table exists.
    const { rows } = await this.#query('SELECT 1 WHERE to_regclass($1) IS NOT NULL', [this.server.leaseTable]);
    if (rows.length > 0) return;
    const { failure } = await this.#query(this.#sql.create, []);
    if (failure !== null && !alreadyThere.test(failure.sqlState ?? '')) throw new Error(failure.message);
  }

  async quiesce(): Promise<void> {
    while (this.#pendingReleases.size > 0) await Promise.all(this.#pendingReleases);
  }

  backlog = (): Backlog => ({ pending: this.#pendingReleases.size, peak: this.#peak, dropped: 0 });

  close(): Promise<void> {
    this.#isClosed = true;
    return Promise.resolve();
  }
}

export default {
  name: 'postgres-lease',
  help: 'row in a PostgreSQL table with an owner, a TTL and fencing tokens, like ShedLock. Works with PgBouncer',
  backend: 'postgres',
  topology: 'single',
  topologies: ['replicated'],
  options: {
    timeout: {
      kind: 'duration',
      default: 500,
      minMs: 1,
      maxMs: 60_000,
      roundTrips: 4,
      help: 'timeout of each SQL statement',
    },
    maxExtensions: maxExtensionsOption,
  },
  guarantees: () => ({
    claims: {
      exclusion: true,
      expires: true,
      ownerRelease: true,
      toleratesDown: 0,
      toleratesLoss: 0,
      fences: true,
      needsNoSession: true,
    },
    ttl: defaultTtlRules,
  }),
  async open(server, env, options) {
    const session = new LeaseSession(server, env, options);
    await session.createTable();
    return session;
  },
} satisfies LockStrategy<'postgres', LeaseOptions>;
