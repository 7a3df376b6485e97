/**
 * The traffic of one connection of a user's client, as requests and replies. Each backend has one decoder, which
 * benchmarks, simulations and application tests share. Bytes are latin1 strings, with one character per byte.
 */

/** The name of a command and its arguments, or an SQL statement and its parameters. */
export type Command = readonly string[];

export interface WireRequest {
  readonly bytes: string;
  /** Empty for a part of the login. A decoder may parse them only when they are read. */
  readonly commands: readonly Command[];
  /** Is equal only for requests that differ in nothing but their arguments, and is cheaper to read than `commands`. */
  readonly head?: string;
  readonly hasReply: boolean;
  /** True if the bytes are encrypted, or belong to another protocol. */
  readonly isForeign?: true;
}

export type Reply =
  | { readonly kind: 'error'; readonly code: string; readonly message: string }
  | { readonly kind: 'nil'; readonly reason?: string }
  /** `meaning` is missing unless the protocol says that the value is an integer, or a name such as a status. */
  | { readonly kind: 'value'; readonly value: string; readonly meaning?: 'number' | 'name' }
  /** `items` has the first ones, if they were decoded. */
  | { readonly kind: 'list'; readonly length: number; readonly items?: readonly Reply[] }
  /** `count` is null for a statement such as BEGIN. `cells` belong to the last row. */
  | {
      readonly kind: 'rows';
      readonly command: string;
      readonly count: number | null;
      readonly cells: readonly string[];
    }
  /** A message that no request has asked for. */
  | { readonly kind: 'notification'; readonly words: readonly string[] };

export interface WireReply {
  readonly bytes: string;
  readonly isNotification: boolean;
  readonly isInTransaction?: boolean;
  /** A decoder may parse it only when it is read. */
  readonly content: Reply;
}

/** Apart from notifications, the replies come in the order of their requests. */
export interface Conversation {
  /** Takes bytes from the client, and returns the requests that are complete now. */
  sent(chunk: string): readonly WireRequest[];
  /** Takes bytes from the server, and returns the replies that are complete now. */
  answered(chunk: string): readonly WireReply[];
  /** Number of bytes that belong to incomplete messages. */
  readonly buffered: number;
}
