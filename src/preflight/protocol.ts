/** Messages between the test and the processes in which it runs the clients of a user's lock. */
import type { ErrorData, StrategyPlan } from '../contract/index.js';

export interface ClientSetup {
  readonly strategy: Pick<StrategyPlan, 'label' | 'env' | 'topology'>;
  readonly file: string;
  readonly urls: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

export interface JobRequest {
  readonly kind: 'job';
  readonly id: number;
  readonly key: string;
  readonly ttlMs: number;
  /** Time in ms during which the client tries to get the lock. */
  readonly waitMs: number;
  readonly jobMs: number;
  /** Whether the job throws an exception at its end. */
  readonly fails: boolean;
  /** Whether the client calls `extend` during the job, if the lock has this function. */
  readonly extends: boolean;
}

export type ToClient =
  | ({ readonly kind: 'open' } & ClientSetup)
  | JobRequest
  /** Ends a job early. If the client still waits for the lock, it stops waiting. */
  | { readonly kind: 'end'; readonly id: number }
  /** Runs the timers that the lock has started for this job and that are due only after `leastMs`. */
  | { readonly kind: 'run-timers'; readonly id: number; readonly leastMs: number }
  | { readonly kind: 'report' };

/** `atMs` is the monotonic time, which all processes of a machine share. */
export type FromClient =
  | { readonly kind: 'opened'; readonly hasJobs: boolean; readonly canExtend: boolean }
  | { readonly kind: 'unusable'; readonly reason: string; readonly line: number | null }
  /** The lock connects to a server that lockbench has not named. */
  | { readonly kind: 'announced'; readonly text: string }
  | { readonly kind: 'refused'; readonly error: ErrorData }
  | {
      readonly kind: 'entered';
      readonly id: number;
      /** Start of the call that got the lock. */
      readonly calledMs: number;
      readonly atMs: number;
      readonly fence: string | null;
    }
  | { readonly kind: 'left'; readonly id: number; readonly atMs: number }
  | { readonly kind: 'settled'; readonly id: number; readonly atMs: number; readonly error: ClientError | null }
  /** Intervals in ms of the timers that were run. */
  | { readonly kind: 'ran-timers'; readonly id: number; readonly intervalsMs: readonly number[] }
  | {
      readonly kind: 'reported';
      /** Longest time in ms during which the event loop of the process was blocked. */
      readonly blockedMs: number;
      /** Addresses of all servers that the process has connected to. */
      readonly connected: readonly string[];
      /** True if the lock runs code whose connections lockbench cannot see. */
      readonly hasUnseenCode: boolean;
    };

export interface ClientError {
  readonly text: string;
  /** Line of the user's file in which the error was thrown. Null if unknown. */
  readonly line: number | null;
}
