import type { CallFindingName } from '../../../contract/finding-names.js';
import type { PostgresGate } from '../gates/postgres-gate.js';
import type { CallPlan, IgnoredDifference } from '../../../contract/index.js';
import type { Run, Step } from '../record.js';
import type { Item } from './items.js';
import type { Noise, Outcome } from './noise.js';

/** The data and the extra runs that are available for evaluating a run. */
export interface Evidence {
  readonly noise: Noise;
  readonly postgres: Pick<PostgresGate, 'readsClock' | 'hasTimeouts'> | null;
  /** Returns a run in which only these callers run, one after the other. */
  inOrder(order: readonly number[]): Promise<Outcome>;
  /** Yields the other sequential runs of a test case with jobs, with and without the refused callers. */
  otherOrders(refused: readonly number[]): AsyncIterable<Run>;
  /** Repeats a run, followed by all calls. With `only`, by one call, whose rows and keys then count too. */
  afterwards(of: Outcome, only?: { readonly call: CallPlan; readonly deleted?: string }): Promise<Outcome>;
  /** Returns whether any call has asked for the content of this table or key. */
  isQueried(item: Item): boolean;
  excuse(ignoredDifference: IgnoredDifference): void;
}

/** A suspected problem in one run. It becomes a finding only if replays confirm it. */
export interface Suspicion {
  readonly name: CallFindingName;
  /** Completes the sentence "two calls at once ...", for example with "add 2 rows to payments". */
  readonly atOnce: string;
  /** Completes the sentence "One after the other, they ...", for example with "add 1 row". */
  readonly inTurn?: string;
  /** The tables, keys and effects whose steps the report must show. */
  readonly focus: readonly string[];
  /** The columns that differ in the first table of `focus`. */
  readonly columns?: readonly string[];
  /** The report shows no steps after this number of steps. Default: no limit */
  readonly until?: number;
  /** The caller that has a connection, and waits for a second one. */
  readonly holder?: number;
  /** The request with which the first process released its lock, and the acquires of both processes. */
  readonly earlyRelease?: { readonly release: Step; readonly acquires: readonly Step[] };
  /** A sentence that says why the finding is only a warning. */
  readonly note?: string;
  /** Stands in place of "two calls at once". */
  readonly subject?: string;
  /** After a fault: `lost` if a repeated call succeeds without its work, `unavoidable` if only an effect is wrong. */
  readonly outcome?: 'lost' | 'unavoidable';
  /** The part of the outcome that a race makes wrong. */
  readonly harm?: 'effects' | 'data' | 'answers';
  /** All that is wrong in its data and effects, in the words of `subjectsOf`. */
  readonly harms?: readonly string[];
  /** True if an effect is missing altogether. */
  readonly isLack?: true;
  /** The name of the call that fails. */
  readonly call?: string;
  /** The entries for `ignore` that lift it. */
  readonly ignore?: readonly string[];
  /** The rule that makes it a question. */
  readonly rule?: IgnoredDifference['rule'];
}
