export interface MachineTick {
  readonly name: string;
  readonly rateHz: number;
  readonly p50Us: number | null;
}

export interface Tick {
  readonly label: string;
  readonly elapsedMs: number;
  /** Planned duration of the run in ms. Null if the run has no fixed duration. */
  readonly totalMs: number | null;
  /** True if `totalMs` is too uncertain to show, for example during an automatic warm-up. Default: false */
  readonly isRough?: boolean;
  /** Finished share of the planned work, from 0 to 1. Default: `elapsedMs / totalMs` */
  readonly doneShare?: number;
  readonly done?: number;
  readonly total?: number;
  readonly grants: number;
  readonly rateHz: number;
  /** Target request rate per second. Missing without the option `--rate`. */
  readonly wantedHz?: number;
  /** Median latency of the last five seconds, in microseconds. The next three fields cover the same period. */
  readonly p50Us?: number | null;
  readonly p90Us?: number | null;
  readonly p99Us: number | null;
  readonly errors?: number;
  /** The length so far of the current outage. Missing if there is none. */
  readonly outageMs?: number;
  /** Recent throughput, one value per second, the oldest first. */
  readonly recentHz?: readonly number[];
  /**
   * Number of safety violations so far. Null if the number is not known yet: violations between separate worker
   * processes are found only after the measurement.
   */
  readonly violations: number | null;
  /** True for the calls of an app, which have no violations. Default: false */
  readonly hasCalls?: boolean;
  /** One item for each machine that runs workers. Missing if all of them run on this machine. */
  readonly machines?: readonly MachineTick[];
}

export interface Observer {
  phase(text: string): void;
  tick(tick: Tick): void;
  event?(text: string): void;
  /** Shows a message to the user, even if progress output is off. */
  note(text: string): void;
}

export const silent: Observer = { phase: () => {}, tick: () => {}, event: () => {}, note: () => {} };
