/** The settings of a run that are not part of its plan. */
import type { Observer } from '../../base/observer.js';
import type { Addresses, ErrorTable, Result } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { Machines } from '../machines/machines.js';
import type { AppTests } from './app-steps.js';
import type { CpuWatch } from './cpu-watch.js';
import type { LockTests, Searches } from './own-locks.js';

export interface RunOptions {
  /** Path of the folder in which a new folder for this run is created. */
  readonly out: string;
  readonly observer?: Observer;
  /** Warnings about the options, which the result must keep. Default: none */
  readonly warnings?: readonly string[];
  /** Aborting this signal ends the run early. The results so far are kept. */
  readonly signal?: AbortSignal;
  /** Addresses of the user's own servers. They can contain passwords, which are never written to the results. */
  readonly external?: Addresses<NodeEndpoint>;
  /** The other machines that run the workers. Default: the workers run on this machine */
  readonly machines?: Machines | null;
  /** Results of earlier correctness tests of the user's locks. These locks are not tested again. Default: none */
  readonly lockTests?: LockTests;
  /** Results of earlier simulations of application tests. These files are not simulated again. Default: none */
  readonly appTests?: AppTests;
  /** Returns the exit code for a run that was interrupted, for example with Ctrl+C. Default: 130 */
  readonly interruptedExitCode?: () => number;
}

/** Calls `measure` when the long rounds of other benchmarks start too, and resolves when those have ended. */
export type InLongRound = <T>(measure: () => Promise<T>) => Promise<T>;

export interface BenchmarkOptions extends RunOptions {
  /**
   * Whether to repeat the benchmark for a short time without any lock. This shows whether the checks would detect a
   * broken lock. Default: true
   */
  readonly control?: boolean;
  /** Whether to search an adapter for bugs before it is measured. Default: true */
  readonly searches?: Searches;
  /** Default: the long round starts when this benchmark is ready */
  readonly inLongRound?: InLongRound;
  /** Is awaited between two sets of workers, so that other benchmarks can run. Default: no pause */
  readonly nextTurn?: () => Promise<void>;
  /** The watch of all benchmarks that share the long round. Default: one for each shared round of this benchmark */
  readonly cpuWatch?: CpuWatch;
  /** Whether to count all simulated costs of an adapter, even if no threshold needs them. Default: false */
  readonly countsCosts?: boolean;
  /** Name of the run's folder in `out`. Default: its start time, lock and seed */
  readonly folderName?: string;
  /** Changes the result before it is stored. */
  readonly amend?: ((result: Result) => Result) | undefined;
  /** Receives the lines that each lock wrote to stderr. They are not in the result, because they can contain secrets. */
  readonly onLogLines?: (lines: ReadonlyMap<string, ErrorTable>) => void;
}

export type Sharing = Pick<BenchmarkOptions, 'inLongRound' | 'cpuWatch'>;
