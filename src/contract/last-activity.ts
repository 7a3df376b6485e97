/** The last activity of the clients, in a measurement in which the lock had stopped making progress. */

/** A command of the user's lock. `KEY` is a lock name, and `?` a hidden value. */
export interface SeenCommand {
  readonly command: string;
  readonly reply: string;
}

/** The latest traffic of a worker. Its clients share their connections, so it is not that of a single client. */
export type LastTraffic =
  /** The worker had sent nothing for `ms`. */
  | { readonly kind: 'none'; readonly ms: number; readonly isConnected: boolean }
  /** The oldest command without a reply was sent `ms` ago. */
  | { readonly kind: 'unanswered'; readonly ms: number; readonly command: string }
  | ({ readonly kind: 'answered' } & SeenCommand);

export type LastCall =
  /** The last attempt returned without the lock, and without an error. */
  | { readonly kind: 'refused' }
  | { readonly kind: 'error'; readonly message: string }
  /** The call had not returned for at least `ms`. */
  | { readonly kind: 'acquiring' | 'releasing'; readonly ms: number };

export interface StuckClients {
  /** Null in a stored result that did not count them. */
  readonly count: number | null;
  readonly call: LastCall;
  /** Missing if lockbench did not see the lock's commands. */
  readonly traffic?: LastTraffic;
}

export interface LastActivity {
  /** The clients that did the same, the largest group first. */
  readonly clients: readonly StuckClients[];
  /** A successful write of an acquire that then failed, which no later command undid. Only in stored results. */
  readonly leftWrite?: SeenCommand;
}
