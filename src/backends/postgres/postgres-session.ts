/**
 * A PostgreSQL session on one connection. After a timeout or a lost connection, the session ends and never reconnects.
 */
import { connect } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Client } from 'pg';
import { after } from '../../base/clock.js';
import type { SqlAnswer, SqlFailure, SqlSession, SqlValue } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Meter } from '../shared/client.js';
import { applySettings, backendIdOf, closeConnection, openConnection, unreachable } from './postgres-connection.js';
import { serverSettings, valueParsers } from './postgres-options.js';
import { CancelSource } from '../../base/cancel.js';
import { resetFailure } from '../shared/failures.js';

export interface SqlCounters {
  readonly meter: Meter;
  failed(code: 'DOWN' | 'RESET' | 'TIMEOUT'): void;
  /** Called if the server refuses a statement because of a missing privilege, or because it is read-only. */
  prohibited?(failure: SqlFailure): void;
}

const prohibitions: Readonly<Record<string, SqlFailure['code']>> = { 42501: 'NOPERM', 25006: 'READONLY' };
const preparedLimit = 64;
const cancelTimeoutMs = 2_000;
/** The code of PostgreSQL's CancelRequest message. Source: PostgreSQL documentation, "Message Formats". */
const cancelCode = 80_877_102;

/**
 * Properties of the `pg` client that its type definitions omit. The server or pooler sends `processID` and `secretKey`
 * during login.
 */
interface ServerIdentity {
  readonly processID: number;
  readonly secretKey: number;
  readonly connection: { readonly stream: unknown };
}

/**
 * Opens a session. Rejects with the error code UNREACHABLE if this fails, for example because the password is wrong.
 */
export async function openSession(
  endpoint: NodeEndpoint,
  connectTimeoutMs: number,
  clientName: string,
  tally: SqlCounters,
): Promise<PgSession> {
  const client = await openConnection(endpoint, connectTimeoutMs, clientName);
  try {
    const backendId = await backendIdOf(client, connectTimeoutMs);
    const isShared = endpoint.sharesSessions === true;
    const settings = isShared ? [] : await applySettings(client, serverSettings, connectTimeoutMs);
    return new PgSession(client, endpoint, tally, backendId, settings);
  } catch (error) {
    closeConnection(client);
    throw unreachable(endpoint, (error as Error).message);
  }
}

export class PgSession implements SqlSession {
  #tail: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  #lossReason: string | null = null;
  #failCurrent: ((failure: SqlFailure) => void) | null = null;
  readonly #loss = new CancelSource();
  readonly #prepared = new Map<string, string>();

  constructor(
    private readonly client: Client,
    private readonly endpoint: NodeEndpoint,
    private readonly tally: SqlCounters,
    readonly backendId: number,
    /** Names of the PostgreSQL settings, such as `tcp_user_timeout`, that the server accepted for this session. */
    readonly settings: readonly string[],
  ) {
    client.on('error', (error) => this.#lose(error.message));
    client.on('end', () => this.#lose('PostgreSQL closed the connection'));
  }

  get lost(): boolean {
    return this.#lossReason !== null;
  }

  get idle(): boolean {
    return this.#waiting === 0 && !this.lost;
  }

  query(text: string, values: readonly SqlValue[], timeoutMs: number): Promise<SqlAnswer> {
    this.#waiting += 1;
    const answer =
      this.#waiting === 1
        ? this.#ask(text, values, timeoutMs)
        : this.#tail.then(() => this.#ask(text, values, timeoutMs));
    const settled = answer.finally(() => (this.#waiting -= 1));
    this.#tail = settled;
    return settled;
  }

  interrupt(): void {
    if (this.#waiting === 0 || this.lost) return;
    const { processID, secretKey, connection } = this.client as unknown as ServerIdentity;
    // In two cases, stops the statement by closing the connection instead of sending a cancel request:
    // - With TLS, a cancel request would need a second TLS connection.
    // - Behind a pooler, a cancel request can crash PgBouncer 1.18: https://github.com/pgbouncer/pgbouncer/pull/846
    if (connection.stream instanceof TLSSocket || processID !== this.backendId) {
      this.#failCurrent?.({ code: 'RESET', fate: 'maybe-executed', message: 'interrupted', sqlState: null });
      this.#lose('interrupted');
    } else sendCancel(this.endpoint, processID, secretKey);
  }

  onLost(listener: () => void): () => void {
    return this.#loss.onCancel(listener);
  }

  end(): void {
    this.#lose('lockbench closed the connection');
  }

  #ask(text: string, values: readonly SqlValue[], timeoutMs: number): Promise<SqlAnswer> {
    if (this.#lossReason !== null) {
      this.tally.failed('DOWN');
      return Promise.resolve(failed('DOWN', 'not-executed', `the query was not sent: ${this.#lossReason}`));
    }
    this.tally.meter.commands += 1;
    this.tally.meter.roundTrips += 1;
    return new Promise((resolve) => {
      const stopTimer = after(timeoutMs, () => {
        this.tally.failed('TIMEOUT');
        const reason = `PostgreSQL did not reply within ${Math.round(timeoutMs)} ms`;
        settle(failed('TIMEOUT', 'maybe-executed', reason));
        this.#lose(reason);
      });
      const settle = (answer: SqlAnswer): void => {
        stopTimer();
        this.#failCurrent = null;
        resolve(answer);
      };
      this.#failCurrent = (failure) => settle({ failure, rows: [] });
      const query = {
        name: this.#nameOf(text),
        text,
        values: values.map(toParameter),
        rowMode: 'array',
        types: valueParsers,
      };
      this.client.query(query as unknown as { text: string; rowMode: 'array' }).then(
        ({ rows }) => settle({ failure: null, rows: rows as SqlValue[][] }),
        (error: unknown) => this.#refused(error, settle),
      );
    });
  }

  #refused(error: unknown, settle: (answer: SqlAnswer) => void): void {
    // If the connection was lost, `#lose` has already reported the statement as failed.
    if (this.lost) return;
    const { code, severity, message } = error as { code?: unknown; severity?: unknown; message: string };
    const sqlState = typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) ? code : null;
    // After an error of severity ERROR, the session can still be used. After FATAL, the server closes the connection.
    if (severity === 'ERROR' && sqlState !== null) {
      const answer = failed(prohibitions[sqlState] ?? 'ERR', 'not-executed', `${sqlState} ${message}`, sqlState);
      if (sqlState in prohibitions) this.tally.prohibited?.(answer.failure!);
      settle(answer);
      return;
    }
    this.tally.failed('RESET');
    settle(failed('RESET', 'maybe-executed', `the connection was lost: ${message}`, sqlState));
    this.#lose(message);
  }

  /**
   * Returns the name of the prepared statement for `text`. Returns undefined if the statement must run unprepared:
   * - A pooler shares sessions, so the next session would not know the name.
   * - `preparedLimit` is reached. The limit saves memory on the server.
   */
  #nameOf(text: string): string | undefined {
    if (this.endpoint.sharesSessions === true) return undefined;
    const known = this.#prepared.get(text);
    if (known !== undefined || this.#prepared.size >= preparedLimit) return known;
    const name = `lockbench_${this.#prepared.size}`;
    this.#prepared.set(text, name);
    return name;
  }

  #lose(reason: string): void {
    if (this.#lossReason !== null) return;
    this.#lossReason = reason;
    if (this.#failCurrent !== null) {
      this.tally.failed('RESET');
      this.#failCurrent({ ...resetFailure(reason), sqlState: null });
    }
    closeConnection(this.client);
    this.#loss.cancel();
  }
}

/**
 * Asks the server to cancel the running statement. This needs a second connection, because the first one is busy. The
 * server sends no answer.
 */
function sendCancel({ host, port }: NodeEndpoint, backendId: number, secret: number): void {
  const message = Buffer.alloc(16);
  [16, cancelCode, backendId, secret].forEach((word, i) => message.writeInt32BE(word, 4 * i));
  const socket = connect({ host, port });
  socket.on('error', () => {});
  const stopTimer = after(cancelTimeoutMs, () => socket.destroy());
  socket.on('close', stopTimer);
  socket.on('connect', () => socket.end(message));
}

function failed(
  code: SqlFailure['code'],
  fate: SqlFailure['fate'],
  message: string,
  sqlState: string | null = null,
): SqlAnswer {
  return { failure: { code, fate, message, sqlState }, rows: [] };
}

/** Converts bigint values to text, because the package `pg` cannot send bigint values. */
function toParameter(value: SqlValue): string | number | boolean | null {
  return typeof value === 'bigint' ? String(value) : value;
}
