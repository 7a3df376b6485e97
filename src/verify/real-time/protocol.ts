/** Messages between the real-time test runner and the child processes that run a user's lock. */
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { LockError, Place } from '../../user-code/user-code.js';
import type { ErrorData, LockServers, StrategyPlan, ReplicaWait } from '../../contract/index.js';
import type { CallEvent, CallOrder } from '../test-cases/call.js';

export type LockSource = Pick<StrategyPlan, 'label' | 'env' | 'envValues' | 'dotenv' | 'topology' | 'file' | 'backend'>;

export interface OpenRequest {
  readonly kind: 'open';
  readonly strategy: LockSource;
  readonly servers: LockServers;
  readonly endpoints: readonly NodeEndpoint[];
  /** True if `endpoints` are servers of the user. */
  readonly isExternal: boolean;
  /** Prefix of the lock names in all test cases. */
  readonly namePrefix: string;
  /** Makes the marks of hidden values equal in all processes. Never stored. */
  readonly markSecret: string;
  /** A unique lock name. The process acquires this lock once at startup, to open its connections. */
  readonly warmUpName: string;
  /** Maximum number of concurrent clients. For an `exec:` lock, each client gets its own external program. */
  readonly clients: number;
}

export type ToClient =
  | OpenRequest
  | { readonly kind: 'call'; readonly id: number; readonly order: CallOrder }
  | { readonly kind: 'pause'; readonly ms: number }
  | { readonly kind: 'set-clock'; readonly aheadMs: number }
  /** Kills the child process, and any external programs that its lock has started. */
  | { readonly kind: 'die' };

export interface Opened {
  readonly kind: 'opened';
  readonly runsJobs: boolean;
  readonly canExtend: boolean;
  readonly isLeaderElection: boolean;
  /** The WAIT of the first acquire. Undefined if the process itself has sent no Redis command. */
  readonly replicaWait: ReplicaWait | undefined;
  /** Addresses of all servers that the process has connected to. */
  readonly connected: readonly string[];
  /** Number of connections that the process has open after its first call. */
  readonly connections: number;
  /** True if the lock runs code whose connections lockbench cannot see. */
  readonly hasUnseenCode: boolean;
}

/** Messages from the child process. Times come from the monotonic clock that all processes on the machine share. */
export type FromClient =
  | Opened
  | { readonly kind: 'crashed'; readonly error: LockError }
  /** Warns the user that the lock connects to an outside server. */
  | { readonly kind: 'refused'; readonly error: ErrorData }
  | { readonly kind: 'event'; readonly id: number; readonly event: CallEvent }
  | { readonly kind: 'sends'; readonly command: string; readonly place: Place }
  | { readonly kind: 'exchanged'; readonly atMs: number; readonly text: string }
  | { readonly kind: 'stalled'; readonly fromMs: number; readonly untilMs: number };
