/**
 * A connection pool for one PostgreSQL server. It opens connections when they are needed, up to a limit. If all
 * connections are lost, the pool tries to reconnect until the server answers.
 */
import { after, delay, nowMs, yieldTurn } from '../../base/clock.js';
import {
  LockbenchError,
  type Cancel,
  type NodeFailure,
  type BorrowedSession,
  type SqlServer,
} from '../../contract/index.js';
import { BorrowQueue } from '../shared/borrow-queue.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Meter, ClientRequest, BackendClient } from '../shared/client.js';
import { FailureCounts } from '../shared/failure-counts.js';
import { leaseTableOf } from './postgres-lease-table.js';
import { openSession, type PgSession, type SqlCounters } from './postgres-session.js';
import { postgresOptions } from './postgres-options.js';
import { maxSessions } from './connection-limits.js';

const retryMs = 50;

class PgPool implements SqlServer {
  readonly maxSessions = maxSessions;
  readonly meter: Meter = { commands: 0, roundTrips: 0 };
  readonly #failures = new FailureCounts();
  readonly #sessions = new Set<PgSession>();
  readonly #idle: PgSession[] = [];
  readonly #borrowers = new BorrowQueue<BorrowedSession>((reason) => this.#unavailable(reason));
  /**
   * Names of the PostgreSQL settings, such as `tcp_user_timeout`, that the server accepted on the newest connection.
   */
  settings: readonly string[] = [];
  #opening = 0;
  #closed = false;
  #stopRetry = (): void => {};

  constructor(
    private readonly endpoint: NodeEndpoint,
    private readonly connectTimeoutMs: number,
    private readonly clientName: string,
    private readonly onOpenError: (error: LockbenchError) => void = () => {},
  ) {}

  get up(): boolean {
    return this.#sessions.size > 0;
  }

  get #tally(): SqlCounters {
    return {
      meter: this.meter,
      failed: (code) => (this.#failures.unanswered[code] += 1),
      prohibited: (failure) => this.#failures.add(failure),
    };
  }

  get leaseTable(): string {
    return leaseTableOf(this.endpoint);
  }

  failures(): readonly NodeFailure[] {
    return this.#failures.list(0);
  }

  borrow(cancel: Cancel): Promise<BorrowedSession> {
    if (this.#closed) return Promise.reject(this.#unavailable('closed'));
    const loan = this.#borrowers.wait(cancel);
    this.#serve();
    return loan;
  }

  /** Opens a session if the pool has none. */
  keepOne(): void {
    if (this.#closed || this.#sessions.size + this.#opening > 0) return;
    this.#open();
  }

  close(): void {
    this.#closed = true;
    this.#stopRetry();
    this.#borrowers.rejectAll(this.#unavailable('closed'));
    for (const session of this.#sessions) session.end();
  }

  #loan(session: PgSession): BorrowedSession {
    let lent = true;
    return {
      session,
      giveBack: () => {
        if (!lent) return;
        lent = false;
        if (session.idle) this.#idle.push(session);
        else session.end();
        this.#serve();
      },
    };
  }

  #serve(): void {
    this.#borrowers.serve(() => {
      const session = this.#idle.pop();
      return session === undefined ? null : this.#loan(session);
    });
    while (!this.#closed && this.#borrowers.size > this.#opening && this.#sessions.size + this.#opening < maxSessions)
      this.#open();
  }

  #open(): void {
    this.#opening += 1;
    openSession(this.endpoint, this.connectTimeoutMs, this.clientName, this.#tally).then(
      (session) => {
        this.#opening -= 1;
        this.#sessions.add(session);
        this.settings = session.settings;
        session.onLost(() => this.#remove(session));
        if (this.#closed) return session.end();
        if (session.lost) return;
        this.#idle.push(session);
        this.#serve();
      },
      (error: LockbenchError) => {
        this.#opening -= 1;
        this.#failures.unanswered.DOWN += 1;
        this.onOpenError(error);
        this.#borrowers.rejectFirst(error);
        this.#retry();
      },
    );
  }

  #remove(session: PgSession): void {
    this.#sessions.delete(session);
    const at = this.#idle.indexOf(session);
    if (at >= 0) this.#idle.splice(at, 1);
    this.#retry();
    if (!this.#closed) this.#serve();
  }

  #retry(): void {
    this.#stopRetry();
    if (!this.#closed) this.#stopRetry = after(retryMs, () => this.keepOne());
  }

  #unavailable(reason: string): LockbenchError {
    return new LockbenchError('UNREACHABLE', `lockbench cannot get a connection to PostgreSQL: ${reason}`);
  }
}

const pollMs = 2;
/** Matches errors that no retry can fix, such as a wrong password or a missing database. */
const permanentErrors = /password|authentication|no pg_hba|role .* does not exist|database .* does not exist|SSL/i;

export async function openPostgresClient(request: ClientRequest): Promise<BackendClient<'postgres'>> {
  const { endpoints, connectTimeoutMs, readyWaitMs, clientName } = request;
  const [endpoint] = endpoints;
  if (endpoint === undefined)
    throw new LockbenchError('BAD_PLAN', 'this lock needs a PostgreSQL server, but this run has none');
  let refused: LockbenchError | null = null;
  const pool = new PgPool(endpoint, connectTimeoutMs, clientName, (error) => {
    if (permanentErrors.test(error.message)) refused ??= error;
  });
  const close = async (): Promise<void> => {
    pool.close();
    // Waits until Node has sent the messages that close the sessions.
    await yieldTurn();
  };
  const limitMs = nowMs() + readyWaitMs;
  pool.keepOne();
  while (!pool.up && refused === null && nowMs() < limitMs) await delay(pollMs);
  if (refused !== null) {
    await close();
    throw refused;
  }
  return {
    name: 'postgres',
    client: pool,
    meter: pool.meter,
    options: postgresOptions(endpoint, maxSessions, pool.settings),
    isUp: () => pool.up,
    answered: () => Promise.resolve(),
    failures: () => pool.failures(),
    close,
  };
}
