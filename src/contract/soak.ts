/** How the workers' costs changed during a long measurement at a constant load. */

export interface SoakPoint {
  /** The end of this tenth of the measurement, in ms since its start. */
  readonly tMs: number;
  /** CPU time of the workers for each acquire. Null if nobody acquired the lock, or if the system does not report it. */
  readonly cpuUs: number | null;
  /** The largest heap of a worker after its latest full garbage collection. */
  readonly heapBytes: number;
}

export interface CpuGrowth {
  /** CPU time for each acquire, at the start and near the end. */
  readonly fromUs: number;
  readonly toUs: number;
  readonly factor: number;
  /** True if the cost rose in a step while the workers began to wait for a core, as when another program starts. */
  readonly followsMachine: boolean;
}

export type WhyNoCpuGrowth = 'no-cpu-times' | 'few-acquires' | 'backlog';

/** The worker whose heap grew most. Both sizes were taken after a full garbage collection. */
export interface HeapGrowth {
  readonly fromBytes: number;
  readonly toBytes: number;
  /** False if the heap had almost reached its final size in the first half, as with a cache of limited size. */
  readonly keepsRising: boolean;
}

export interface Soak {
  readonly durationMs: number;
  readonly cpu: CpuGrowth | WhyNoCpuGrowth;
  readonly heap: HeapGrowth;
  readonly points: readonly SoakPoint[];
}
