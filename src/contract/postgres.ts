/**
 * The PostgreSQL client that lock implementations use. If a statement fails, the client reports whether PostgreSQL may
 * have executed the statement.
 */
import type { Cancel, Failure } from './redis.js';

export type SqlValue = string | number | bigint | boolean | null;
/** Values of one row. 64-bit integers are returned as bigint. Dates and other special types are returned as text. */
export type SqlRow = readonly SqlValue[];

export interface SqlFailure extends Failure {
  /** Error code of PostgreSQL, such as 55P03 for a lock timeout. Null if the server sent no code. */
  readonly sqlState: string | null;
}

export type SqlAnswer =
  | { readonly failure: null; readonly rows: readonly SqlRow[] }
  | { readonly failure: SqlFailure; readonly rows: readonly [] };

/** A session with its own connection. If the connection is lost, the session ends and the server releases its locks. */
export interface SqlSession {
  readonly backendId: number;
  readonly lost: boolean;
  /**
   * Runs a statement after all earlier statements have finished. Never rejects: errors are returned in `failure`. A
   * timeout closes the session, because a late reply could be mistaken for the reply to the next statement.
   */
  query(text: string, values: readonly SqlValue[], timeoutMs: number): Promise<SqlAnswer>;
  /** Cancels the running statement. The statement then fails with the PostgreSQL error code 57014. */
  interrupt(): void;
  /**
   * Calls the listener when the connection is lost, or immediately if the connection is already lost. Returns a
   * function that removes the listener.
   */
  onLost(listener: () => void): () => void;
  end(): void;
}

export interface BorrowedSession {
  readonly session: SqlSession;
  /** Returns the session to the pool. Closes the session if a statement is still running. */
  giveBack(): void;
}

export interface SqlServer {
  /**
   * Waits for a free session. Rejects if the request is cancelled, if the server is down, or if too many other requests
   * are waiting.
   */
  borrow(cancel: Cancel): Promise<BorrowedSession>;
  /** Maximum number of open sessions. If all are in use, `borrow` waits. */
  readonly maxSessions: number;
  /** Name of the table that stores locks as rows. The table may not exist yet. lockbench cleans up after the run. */
  readonly leaseTable: string;
}
