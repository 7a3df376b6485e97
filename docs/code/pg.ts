import * as driver from 'pg';

// Before version 8.15, pg has no named exports for ES modules.
const pg = (driver as unknown as { default?: typeof driver }).default ?? driver;

/** A connection is considered dead once a reply is overdue by this long. */
const answerMs = 5_000;
const pools = new Map<string, driver.Pool>();
let appPool: driver.Pool | undefined;
let isClosed = false;

type Work<T> = (client: driver.PoolClient) => Promise<T>;

class ConfigError extends Error {}

/**
 * The COMMIT got no reply, so the work may or may not be committed. Any other error means that it was not committed.
 * The one exception is a job that breaks the rules by sending ROLLBACK and further statements in one query string.
 */
export class CommitUnknown extends Error {
  override name = 'CommitUnknown';
}

/** Runs the transactions on the app's own pool, which needs a `connectionTimeoutMillis`. `close()` leaves it open. */
export const usePool = (pool: driver.Pool): void => void (appPool = pool);

function poolFor(purpose: string, max: number, connectionTimeoutMillis = answerMs): driver.Pool {
  if (isClosed) throw new ConfigError('PostgreSQL was used after close()');
  const known = (purpose === 'transactions' && appPool) || pools.get(purpose);
  if (known) return known;
  const connectionString = process.env['DATABASE_URL']?.trim() ?? '';
  if (!/^(postgres(ql)?|socket):/i.test(connectionString))
    throw new ConfigError('set DATABASE_URL to an address such as postgres://user:password@host/database');
  const pool = new pg.Pool({ connectionString, max, connectionTimeoutMillis, allowExitOnIdle: true });
  // The pool replaces a broken idle connection. Without a listener, the error would crash the process.
  pool.on('error', () => {});
  pools.set(purpose, pool);
  return pool;
}

async function closePools(): Promise<void> {
  isClosed = true;
  const ended = Array.from(pools.values(), (pool) => pool.end());
  pools.clear();
  await Promise.all(ended);
}

/** Returns the SQLSTATE of an error that the server has sent. After other errors, the statement may have run. */
const sqlState = (error: unknown) =>
  error instanceof Object && 'severity' in error && 'code' in error ? String(error.code) : undefined;

/** Adds a client-side timeout. It does not cancel the statement, so the connection must be closed after a timeout. */
const inTime = (text: string) => ({ text, query_timeout: answerMs });

/**
 * Makes this transaction's commit wait for the disk and the synchronous replicas, even if the database is configured
 * not to. Keeps `remote_apply`, which is stricter than `on`.
 */
const durableCommit = `SELECT set_config('synchronous_commit',
  CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true)`;

/** Commits all that `work` writes, or nothing. The server rolls back if this process is unresponsive for `idleMs`. */
async function transaction<T>(work: Work<T>, limitMs: number, idleMs = 10_000, signal?: AbortSignal): Promise<T> {
  if (!(limitMs >= 1 && limitMs <= 86_400_000)) throw new RangeError(`limitMs must be 1 ms to 1 day, not ${limitMs}`);
  const pool = poolFor('transactions', 24, 10_000);
  // Once `failure` is set, no further statement of the job is sent.
  let failure: unknown, lastSqlError: unknown, limit: NodeJS.Timeout | undefined;
  const fail = (error: unknown) => void (failure ??= error);
  // Add the listener inside the callback, because an error before the `await` resumes would crash the process.
  const client = await new Promise<driver.PoolClient>((resolve, reject) =>
    pool.connect((error, taken) => (error ? reject(error) : resolve(taken!.on('error', fail)))),
  ).catch((cause: Error) => {
    if (!cause.message.startsWith('timeout exceeded')) throw cause;
    throw new Error(`all ${pool.totalCount} connections to PostgreSQL stayed busy, so the job has not run`, { cause });
  });
  const { connection } = client as unknown as { connection: NodeJS.EventEmitter };
  let [unanswered, hasBegun, isCommitting, isReleased] = [0, false, false, false];
  const giveBack = (isBroken: boolean) => {
    if (isReleased) return;
    isReleased = true;
    for (const timer of [limit, heartbeat, silence]) clearTimeout(timer);
    connection.off('readyForQuery', onAnswer);
    client.off('error', fail).release(isBroken);
  };
  const onJobError = (error: unknown): never => {
    // After a client-side error, the statement may have run. 25P02 only says that an earlier statement failed.
    if (sqlState(error) === undefined) fail(error);
    else if (sqlState(error) !== '25P02') lastSqlError = error;
    throw sqlState(error) === undefined ? failure : error;
  };
  const query = (...args: unknown[]): unknown => {
    if (signal?.aborted) fail(signal.reason);
    if (failure) return Promise.reject(failure);
    const result: unknown = Reflect.apply(client.query, client, args);
    unanswered += 1;
    silence.refresh();
    return result instanceof Promise ? result.catch(onJobError) : result;
  };
  const onAnswer = ({ status }: { status: string }) => {
    if (unanswered === 0) return;
    unanswered -= 1;
    // Status I means that no transaction is open, so a statement that pg has queued would autocommit.
    if (status === 'I') fail(new Error('the job must not send COMMIT or ROLLBACK. To roll back, throw an error'));
    if (status === 'I' && unanswered > 0) giveBack(true);
  };
  const jobClient = new Proxy(client, {
    get: (target, key) => (key === 'query' ? query : key === 'release' ? () => {} : Reflect.get(target, key)),
  });
  const heartbeat = setInterval(() => unanswered === 0 && void jobClient.query('').catch(() => {}), idleMs / 3);
  const silence = setTimeout(() => giveBack(true), limitMs + answerMs);
  connection.prependListener('readyForQuery', onAnswer);
  try {
    if (failure) throw failure;
    // The TCP settings (Linux) detect a client that vanishes mid-statement or mid-result. A pooler needs its own.
    // COMMIT evaluates any open cursor WITH HOLD. commit_guard then fails, so a COMMIT sent by the job rolls back.
    const begin = `BEGIN; SET LOCAL statement_timeout = ${Math.ceil(limitMs)};
      SET LOCAL idle_in_transaction_session_timeout = ${Math.ceil(idleMs)};
      SET LOCAL tcp_user_timeout = ${Math.ceil(idleMs)};
      SET LOCAL tcp_keepalives_idle = 1; SET LOCAL tcp_keepalives_interval = 1;
      ${durableCommit};
      DECLARE commit_guard CURSOR WITH HOLD FOR SELECT current_setting('the job must not send COMMIT')`;
    await client.query(inTime(begin));
    hasBegun = true;
    const result = await new Promise<T>((resolve, reject) => {
      limit = setTimeout(() => reject(new Error(`the transaction took more than ${limitMs} ms`)), limitMs);
      Promise.resolve(work(jobClient)).then(resolve, reject);
    });
    if (failure) throw failure;
    isCommitting = true;
    fail(new Error('the client was used after its job had ended'));
    silence.refresh();
    await client.query('CLOSE commit_guard; COMMIT');
    giveBack(false);
    return result;
  } catch (error) {
    fail(new Error('the client was used after its job had failed', { cause: error }));
    // Keep the connection checked out until its last statement finishes, so statements cannot pile up on the server.
    const isAlive = hasBegun && client.query('ROLLBACK').then(Boolean, () => false);
    // Discard a connection that points to a read-only replica after a failover (25006).
    void Promise.resolve(isAlive).then((isUsable) => giveBack(!isUsable || sqlState(lastSqlError) === '25006'));
    if (isCommitting && !(sqlState(error) && (await isAlive)))
      throw new CommitUnknown(`the COMMIT got no reply, so the work may be committed: ${error}`, { cause: error });
    throw (sqlState(error) === '25P02' && lastSqlError) || error;
  }
}

/** Creates a table under an advisory lock, because concurrent CREATE TABLE IF NOT EXISTS statements can fail. */
const createTable = (statement: string) =>
  transaction((client) => client.query(`SELECT pg_advisory_xact_lock(hashtext('create table')); ${statement}`), 30_000);

export { ConfigError, closePools, createTable, durableCommit, inTime, pg, poolFor, sqlState, transaction, type Work };
