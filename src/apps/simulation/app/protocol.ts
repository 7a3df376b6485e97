/**
 * The messages between the scheduler and one process of the app. The process does nothing by itself. It gets one
 * stimulus, such as a call to start or a server's reply. Then it runs until it has to wait, and reports what it did.
 */
import type { CallContext, CallsOutcome } from '../../../contract/index.js';
import type { Place } from '../../../user-code/user-code.js';
import type { Thrown } from '../../../user-code/app-errors.js';

/** Identifies one run of a call, of `setup` or of `check`. */
export type Owner = number;
/** The owner of all work that no running call has caused, such as a timer that polls a table. */
export const background: Owner = 0;

/** The name of a call that does nothing. It fills a lane in which only a tick runs. */
export const noCallName = '';

/** Work that ends with an `end` event. */
export type Task =
  | { readonly kind: 'load'; readonly file: string; readonly folder: string; readonly servers: readonly string[] }
  | { readonly kind: 'setup'; readonly ids: readonly number[]; readonly isLoadTest: boolean }
  /** Without a seed, the call gets true random numbers. */
  | {
      readonly kind: 'call';
      readonly name: string;
      readonly seed: string | null;
      readonly context: Omit<CallContext, 'effect'>;
    }
  /** Lists the handlers. With `names`, keeps only these, in this order. */
  | { readonly kind: 'handlers'; readonly names?: readonly string[] }
  /** A job that its call waits for has the rights of that call. */
  | { readonly kind: 'job'; readonly handler: number; readonly seed: string | null; readonly isAwaited: boolean }
  /** Lists the pending timers that belong to no handler. */
  | { readonly kind: 'timers' }
  | { readonly kind: 'check'; readonly context: CallsOutcome };

export type Stimulus =
  | Task
  | { readonly kind: 'data'; readonly socket: number; readonly bytes: string }
  | { readonly kind: 'close'; readonly socket: number; readonly isReset: boolean }
  | { readonly kind: 'effect'; readonly effect: number }
  /** Fires the next timer of the owner. */
  | { readonly kind: 'timer' }
  /** Starts a new test run. Timers of earlier calls become background work. `isTraced` turns on source line tracing. */
  | { readonly kind: 'story'; readonly isTraced: boolean; readonly tick?: number | undefined }
  /** Starts nothing, and only waits until the other threads of the process are idle. */
  | { readonly kind: 'wait' };

export interface AppRequest {
  readonly kind: 'run';
  readonly stimulus: Stimulus;
  readonly owner: Owner;
  /** The virtual time in ms. It advances only when the scheduler skips a wait. */
  readonly nowMs: number;
  /** How far the wall clock of the app is ahead of the real one, in ms. */
  readonly aheadMs: number;
}

/** A function of the app whose runs are jobs. `atMs` is the tick that test cases use, in ms since 1970. */
export type HandlerFacts = { readonly name: string } & (
  | { readonly kind: 'queue'; readonly prefix: string; readonly concurrency: number }
  | { readonly kind: 'cron'; readonly atMs: number; readonly everyMs: number }
  | { readonly kind: 'timer'; readonly everyMs: number }
  | { readonly kind: 'marked' }
);

export interface PendingTimer {
  readonly name: string;
  readonly owner: Owner;
}

/** The result of the task `load`. */
export interface Loaded {
  readonly names: readonly string[];
  readonly hasCheck: boolean;
  readonly ignore: readonly string[];
}

export interface Answer {
  readonly value: unknown;
  /** The message of the error that was thrown. Null if there was none. */
  readonly error: string | null;
  /** The whole error with its line. Only set if `error` is. */
  readonly thrown?: Thrown;
  /** How often the call has asked for seeded random values. */
  readonly draws?: number;
}

export type AppEvent = { readonly owner: Owner } & (
  | { readonly kind: 'open'; readonly socket: number; readonly address: string; readonly library: string | null }
  /** `places` has the lines of the user's code that have led here, the innermost one first. */
  | { readonly kind: 'write'; readonly socket: number; readonly bytes: string; readonly places: readonly Place[] }
  | { readonly kind: 'close'; readonly socket: number }
  | { readonly kind: 'effect'; readonly effect: number; readonly name: string; readonly places: readonly Place[] }
  /** A call that holds a connection has asked the same pool for another. */
  | { readonly kind: 'second-connection'; readonly place: Place | null }
  | { readonly kind: 'end'; readonly answer: Answer }
  /** Work in the background has tried to connect to a server that is not part of the test. */
  | { readonly kind: 'kept-away'; readonly address: string }
  /** Work that the user has not named was about to destroy a file, or to start a program. */
  | { readonly kind: 'stopped'; readonly what: string }
  /** An error that would have ended a real process. */
  | { readonly kind: 'crash'; readonly error: string; readonly thrown: Thrown }
);

export interface AppAnswer {
  readonly kind: 'ran';
  readonly events: readonly AppEvent[];
  /** The virtual time of the next timer of each owner. */
  readonly timers: ReadonlyMap<Owner, number>;
  /** True if the app is still starting, and its threads or other programs are at work. */
  readonly isBusy: boolean;
}
