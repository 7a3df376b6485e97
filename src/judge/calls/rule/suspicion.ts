import type { CallFindingName } from '../../../contract/finding-names.js';
import type { PostgresGate } from '../gates/postgres-gate.js';
import type { Run } from '../record.js';
import type { Noise } from './noise.js';

/** What the rule can ask for, besides the run that it judges. */
export interface Evidence {
  readonly noise: Noise;
  readonly postgres: Pick<PostgresGate, 'readsClock' | 'hasTimeouts'> | null;
  /** Returns a run in which only these callers run, one after the other. */
  inOrder(order: readonly number[], hasLater: boolean): Promise<Run>;
  /** Returns the story again, with later calls. */
  withLater(): Promise<Run>;
}

/** What the rule has against one run. It becomes a finding only if replays confirm it. */
export interface Suspicion {
  readonly name: CallFindingName;
  /** What the calls do. The words follow "two calls at once". */
  readonly atOnce: string;
  /** What they do one after the other. The words follow "they". */
  readonly inTurn?: string;
  /** The tables, keys and effects that the story must show. */
  readonly focus: readonly string[];
  /** The columns that differ, of the first table in `focus`. */
  readonly columns?: readonly string[];
  /** Number of steps after which the story has nothing more to show. Default: all */
  readonly until?: number;
  /** The caller that has a connection, and waits for a second one. */
  readonly holder?: number;
  /** True if only the answers are wrong, so that the story must show them. */
  readonly showsAnswers?: true;
}
