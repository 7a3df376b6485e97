import type { CallFindingName } from '../../../contract/finding-names.js';
import type { PostgresGate } from '../gates/postgres-gate.js';
import type { Run } from '../record.js';
import type { Noise } from './noise.js';

/** The data and the extra runs that are available for judging a run. */
export interface Evidence {
  readonly noise: Noise;
  readonly postgres: Pick<PostgresGate, 'readsClock' | 'hasTimeouts'> | null;
  /** Returns a run in which only these callers run, one after the other. */
  inOrder(order: readonly number[], hasLater: boolean): Promise<Run>;
  /** Plays the story again, followed by extra calls that reveal what it has left behind. */
  withLater(): Promise<Run>;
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
  /** True if only the answers of the calls are wrong, so that the report must show them. */
  readonly showsAnswers?: true;
}
