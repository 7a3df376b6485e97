/**
 * A workload defines what a client does while it holds the lock. A load shape defines when clients request the lock.
 */

export interface Guard {
  /**
   * Returns false if the lease has expired, and the holder must stop working. `--holder` decides which jobs must.
   */
  mayProceed(): boolean;
  /** Waits for `ms` while the client holds the lock. Returns earlier if the holder must stop. */
  pause(ms: number): Promise<void>;
}

/** The data that the lock protects: a list of integers that are initially 0. */
export interface Resource {
  /** Returns the value of an item, or null if the read is refused because the fencing token is too old. */
  read(item: number): number | null | Promise<number | null>;
  /** Writes the value of an item. Returns false if the write is refused because the fencing token is too old. */
  write(item: number, value: number): boolean | Promise<boolean>;
}

export interface SectionContext {
  readonly holdMs: number;
  nowMs(): number;
  readonly startMs: number;
}

export interface Harm {
  /** Description of one case of damage, such as "unit oversold". */
  readonly one: string;
  /** Description of several cases of damage, such as "units oversold". */
  readonly many: string;
  /** True if the only damage is that work is done twice. Such damage is not reported as a violation. */
  readonly costOnly: boolean;
}

export interface Workload {
  readonly name: string;
  readonly help: string;
  /** The damage that a broken lock causes. Null if the workload changes no data. */
  readonly harm: Harm | null;
  /**
   * True if the workload uses only the first item of the protected data. The data can then be stored in shared memory,
   * which is faster.
   */
  readonly oneItem: boolean;
  /**
   * Runs the critical section, and returns the number of updates that it made. An implementation must never write the
   * same value to an item twice, because lockbench reports repeated values as damage.
   */
  section(resource: Resource, guard: Guard, visit: SectionContext): Promise<number>;
}

/** Decides when the clients of a worker start their operations. Times are in ms on the monotonic clock. */
export interface Arrivals {
  /**
   * Returns the planned start of the next operation.
   * @param freeMs Time at which the client finished its previous operation.
   */
  nextMs(freeMs: number): number;
  /**
   * Returns the planned start times of operations that could not start, because all clients were busy. Includes only
   * times before `untilMs`.
   */
  missed(untilMs: number): readonly number[];
}

export interface LoadSpec {
  readonly rateHz: number | null;
  /** Returns the target request rate at a time on the monotonic clock. Missing if the rate is constant. */
  readonly rampHz?: (atMs: number) => number;
  readonly thinkMs: number;
  readonly workers: number;
  readonly workerIndex: number;
  readonly startMs: number;
  /** The end of the warm-up. Default: `startMs` */
  readonly openMs?: number;
  readonly random: () => number;
  /** Only for `--load FILE`: the start times of all workers' requests and the end of the replay, in ms since `openMs`. */
  readonly recorded?: { readonly atMs: Float64Array; readonly endMs: number };
}

export interface LoadShape {
  readonly name: string;
  readonly help: string;
  /** True if operations start on a fixed schedule, even if earlier operations have not finished. */
  readonly open: boolean;
  arrivals(spec: LoadSpec): Arrivals;
}
