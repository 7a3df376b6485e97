/** Messages between a search in real time and the processes in which it runs the clients of a user's lock. */
import type { LockError } from '../../base/user-code/user-code.js';
import type { ErrorData, StrategyPlan } from '../../contract/index.js';
import type { CallEvent, CallOrder } from '../stories/call.js';

export type LockSource = Pick<StrategyPlan, 'label' | 'env' | 'topology' | 'file' | 'backend'>;

export interface OpenRequest {
  readonly kind: 'open';
  readonly strategy: LockSource;
  readonly urls: readonly string[];
  /** A lock name that nobody else uses. The process takes this lock once, so that it is connected. */
  readonly warmUpName: string;
  /** Number of clients that can use the lock at the same time. An `exec:` lock needs a program for each. */
  readonly clients: number;
}

export type ToClient =
  | OpenRequest
  | { readonly kind: 'call'; readonly id: number; readonly order: CallOrder }
  | { readonly kind: 'pause'; readonly ms: number }
  | { readonly kind: 'set-clock'; readonly aheadMs: number }
  /** Kills the process together with the programs of its lock. */
  | { readonly kind: 'die' };

export interface Opened {
  readonly kind: 'opened';
  readonly runsJobs: boolean;
  readonly canExtend: boolean;
  /** Addresses of all servers that the process has connected to. */
  readonly connected: readonly string[];
  /** True if the lock runs code whose connections lockbench cannot see. */
  readonly hasUnseenCode: boolean;
}

/** Times are monotonic, and all processes of a machine share this clock. */
export type FromClient =
  | Opened
  | { readonly kind: 'crashed'; readonly error: LockError }
  /** The lock connects to a server that lockbench has not named. */
  | { readonly kind: 'announced'; readonly text: string }
  | { readonly kind: 'refused'; readonly error: ErrorData }
  | { readonly kind: 'event'; readonly id: number; readonly event: CallEvent }
  | { readonly kind: 'stalled'; readonly fromMs: number; readonly untilMs: number };
