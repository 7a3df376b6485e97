/** A gate stands between the app and one real server. The scheduler decides when each request goes through. */

/** What a request can touch. Two requests whose accesses do not conflict give the same result in both orders. */
export interface Access {
  /** The statement or command in lower case, such as `update` or `set`. */
  readonly verb: string;
  /** The table, key or lock, shortened. Empty if there is none. */
  readonly target: string;
  /** The uncut words of a target that the app has composed from data. Missing for a table or an effect. */
  readonly names?: readonly string[];
  /** Names of tables and keys. `anything` conflicts with every request. */
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** The tables and keys whose content it asks for. A plain write or a script has none. */
  readonly queries: readonly string[];
  /** The tables and keys that it is meant to change. A lock or a commit has none. */
  readonly changes: readonly string[];
}

export const noAccess = { reads: [], writes: [], queries: [], changes: [] } as const;

/** Returns the access of a request with several commands. It is shown as the first one. */
export function joinedAccess(all: readonly Access[]): Access {
  const allOf = (part: keyof typeof noAccess): readonly string[] => all.flatMap((one) => one[part]);
  return {
    ...all[0]!,
    reads: allOf('reads'),
    writes: allOf('writes'),
    queries: allOf('queries'),
    changes: allOf('changes'),
  };
}

export const anything = '*';

export function areInConflict(one: Access, other: Access): boolean {
  const hits = ({ writes }: Access, { reads, writes: more }: Access): boolean =>
    writes.some((name) => name === anything || [...reads, ...more].some((it) => it === name || it === anything));
  return hits(one, other) || hits(other, one);
}

export interface GateRequest {
  /** The raw request, with one character for each byte. */
  readonly bytes: string;
  /** Redis commands with their arguments, or SQL statements with their parameters. */
  readonly commands: readonly (readonly string[])[];
}

export interface Result {
  /** The reply in a few words, such as "OK" or "2 rows". */
  readonly text: string;
  /** The code of an error, such as the SQLSTATE 40P01. Null without an error. */
  readonly error: string | null;
  /** True if the reply is negative: nil, 0, false, no row, or an error. */
  readonly isEmpty: boolean;
  /** True if a statement returned or changed more than one row. Default: false */
  readonly hasSeveralRows?: boolean;
  /** Whether Redis has changed its data. Missing for PostgreSQL, whose reply tells. */
  readonly hasChanged?: boolean;
  /** The reply of Redis. */
  readonly value?: unknown;
  /** How a Redis script has changed its first key: created with this TTL in ms (-1 for no expiry), or deleted. */
  readonly change?: { readonly ttlMs: number } | 'deleted';
  /** True if the other keys of that script now exist, or are gone, as the first one. Only set together with `change`. */
  readonly isOfAllKeys?: boolean;
  /** The first row of the result. Its keys are the column names of the table, not the aliases of the query. */
  readonly row: ReadonlyMap<string, string>;
  /** A table whose row-level security did not apply to the statement, because it ran as a superuser. */
  readonly bypassed?: string;
}

export interface Connection {
  /** True while the last request has no complete reply. After `Gate.settle`, this means that the request is blocked. */
  readonly isWaiting: boolean;
  /** True inside a transaction, and after a statement that takes a lock for the whole session. */
  readonly isHolding: boolean;
  readonly isClosed: boolean;
  /** Adds bytes from the app. Returns the requests that are complete now. */
  split(bytes: string): readonly GateRequest[];
  /** Returns what the request can read and write. Null if its timing cannot matter, as for a connection handshake. */
  accessOf(request: GateRequest): Access | null;
  send(request: GateRequest): void;
  /** Answers a request with an error, and does not execute it. */
  fail(request: GateRequest): void;
  /** Returns the bytes that the server has sent for the app since the last `take`. */
  take(): string;
  resultOf(request: GateRequest, reply: string): Result;
  /** Rolls back the transaction and frees the session's locks, as a crash of the app would. The app is not told. */
  release(): void;
  /** Ends a blocked request without a reply. Missing if the server cannot do that. */
  withdraw?(): void;
  close(): void;
}

export interface Gate {
  readonly server: 'Redis' | 'PostgreSQL';
  connect(): Connection;
  /** Resolves when every request that was sent has its reply, or waits for another connection. */
  settle(): Promise<void>;
}

/** Thrown if a test case cannot have a result. The message is the reason. */
export class Undecided extends Error {}

/** Thrown if no further test case can have a result either. */
export class Untestable extends Undecided {}

/** Decodes raw bytes as UTF-8, and shortens the text for the report. */
export function shortText(bytes: string, most = 24): string {
  const text = Buffer.from(bytes, 'latin1').toString().replace(/\s+/g, ' ');
  return text.length > most ? `${text.slice(0, most - 1)}…` : text;
}
