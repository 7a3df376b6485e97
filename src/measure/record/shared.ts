import { latencyNames, type LatencyName } from '../../contract/index.js';
import { counterNames } from './counters.js';
import { histogramLength } from './histogram.js';

export interface SharedBuffers {
  readonly control: SharedArrayBuffer;
  readonly keys: SharedArrayBuffer;
  readonly resource: SharedArrayBuffer;
  readonly conflicts: SharedArrayBuffer;
  readonly workers: readonly SharedArrayBuffer[];
}

export interface SharedShape {
  readonly workers: number;
  readonly contenders: number;
  readonly keys: number;
}

/**
 * Maximum number of conflicts that are stored with details. A conflict means that two clients held the same lock at the
 * same time. Further conflicts are only counted.
 */
export const conflictLimit = 64;
/**
 * Each conflict is stored as five numbers: key, time, previous holder, new holder, and whether the previous lease was
 * still valid.
 */
export const conflictFields = 5;

export interface Control {
  /**
   * Start and end of the measurement, in ns on the monotonic clock. Infinity until they are known. `windowIndex` gives
   * the position of each value.
   */
  readonly window: Float64Array;
  /**
   * Counters that all workers share, such as the number of conflicts. `controlIndex` gives the position of each
   * counter.
   */
  readonly words: Int32Array;
}

export const controlIndex = { grantsLeft: 0, conflictCount: 1, doubleGrants: 2, overstays: 3 } as const;
export const windowIndex = { openNs: 0, closeNs: 1, originNs: 2 } as const;

/**
 * The current holder of each lock. Each array has one element per lock. Times are relative and in units of 0.1 ms, so
 * that they fit into 32 bits.
 */
export interface KeyColumns {
  /** Number of the client that holds the lock, plus one. 0 if the lock is free. */
  readonly owner: Int32Array;
  /** End of the holder's lease, in units of 0.1 ms. 0 if the end is not known yet. */
  readonly deadline: Int32Array;
  /** Number of clients that request, hold or release the lock. Only `KeyUsers` writes this and the next columns. */
  readonly users: Int32Array;
  /** Number of the client whose request ended last, plus one, and until when that request can block others, in ms. */
  readonly lastUser: Int32Array;
  readonly usedUntil: Int32Array;
  /** Until when the servers may keep the lock without a holder, in ms. */
  readonly remainsUntil: Int32Array;
}

export interface WorkerColumns {
  readonly all: Float64Array;
  readonly measured: Float64Array;
  /** Counters that the main thread reads during the measurement. `liveIndex` gives the position of each counter. */
  readonly live: Float64Array;
  readonly histograms: Readonly<Record<LatencyName, Float64Array>>;
  /** Histogram of acquire time plus release time. Worker processes do not copy it to the main process. */
  readonly cycles: Float64Array;
  /** Number of times that each client of this worker got the lock during the measurement. */
  readonly grantsOf: Float64Array;
  /** Number of lock requests that each client made during the measurement, with or without success. */
  readonly requestsOf: Float64Array;
  /** Total time in ns that each client waited for the lock during the measurement. */
  readonly waitNsOf: Float64Array;
}

export const liveIndex = {
  grantsInWindow: 0,
  /** Index of a counter: operations that started during the measurement, including delayed ones. */
  startedInWindow: 1,
  lastIntendedNs: 2,
  /** Index of a counter: measured lock requests that have no answer yet. */
  pending: 3,
  /** Index of a counter: commands that got an error or no answer. It is updated ten times per second. */
  failedCommands: 4,
  /** Index of the total time in ms for which the worker's event loop was busy. It is updated ten times per second. */
  busyMs: 5,
  /** Index of the number of clients that are inside a lock. */
  holding: 6,
  /** Index of the number of clients that wait for their release. */
  releasing: 7,
  /** Index of a counter: requests from the warm-up that have no answer yet. */
  pendingFromWarmup: 8,
  /** Index of the total time in ns that requests waited during the measurement, whenever they began. */
  waitingNs: 9,
  /** Index of the total time in ns that the measured requests had waited when they were recorded as unfinished. */
  unfinishedWaitNs: 10,
  /** Index of a counter: requests from the warm-up that waited for at least a quarter of the measurement. */
  carriedOver: 11,
  /** Index of a counter: requests from the warm-up that waited through the measurement, and never acquired the lock. */
  unservedFromWarmup: 12,
  /** Index of a counter: the part of `unservedFromWarmup` that was still waiting after the drain. */
  unfinishedFromWarmup: 13,
  /** Indexes of the total and the longest wait in ns of the `carriedOver` requests. Unfinished ones last until `--wait`. */
  carriedOverNs: 14,
  longestCarriedOverNs: 15,
  /** Indexes of the worker's total CPU time and of its heap, including garbage. Both are updated with `busyMs`. */
  cpuNs: 16,
  heapBytes: 17,
  /** Index of the size of the heap after the latest full garbage collection. 0 unless the round is a soak test. */
  keptBytes: 18,
  /** Index of the total time for which the worker waited for a core. It is updated with `busyMs`. */
  queuedNs: 19,
  /** Index of a counter: errors, refusals and calls that never returned, since the start of the measurement. */
  setbacks: 20,
} as const;
const liveLength = Object.keys(liveIndex).length;

const doubleBytes = 8;
const wordBytes = 4;
const wordsPerKey = 6;
const fixedLength = 2 * counterNames.length + liveLength + (latencyNames.length + 1) * histogramLength;
/** Number of values that are recorded for each client: `grantsOf`, `requestsOf` and `waitNsOf`. */
const lengthPerClient = 3;

export function allocateShared(shape: SharedShape): SharedBuffers {
  return {
    control: new SharedArrayBuffer(4 * doubleBytes + 8 * wordBytes),
    keys: new SharedArrayBuffer(wordsPerKey * shape.keys * wordBytes),
    resource: new SharedArrayBuffer(shape.keys * wordBytes),
    conflicts: new SharedArrayBuffer(conflictLimit * conflictFields * doubleBytes),
    workers: Array.from(
      { length: shape.workers },
      () => new SharedArrayBuffer((fixedLength + lengthPerClient * shape.contenders) * doubleBytes),
    ),
  };
}

/** Allocates memory for the counters of a single worker, because worker processes do not share memory. */
export function allocateOwn(shape: SharedShape, worker: number): SharedBuffers {
  const own = allocateShared({ ...shape, workers: 1 });
  return { ...own, workers: Array.from({ length: worker + 1 }, () => own.workers[0]) };
}

export function controlOf(buffers: SharedBuffers): Control {
  return { window: new Float64Array(buffers.control, 0, 4), words: new Int32Array(buffers.control, 4 * doubleBytes) };
}

export function keyColumns(buffers: SharedBuffers): KeyColumns {
  const keys = buffers.keys.byteLength / wordBytes / wordsPerKey;
  const column = (n: number): Int32Array => new Int32Array(buffers.keys, n * keys * wordBytes, keys);
  return {
    owner: column(0),
    deadline: column(1),
    users: column(2),
    lastUser: column(3),
    usedUntil: column(4),
    remainsUntil: column(5),
  };
}

export function workerColumns(buffer: SharedArrayBuffer): WorkerColumns {
  let next = 0;
  const take = (length: number): Float64Array => {
    const view = new Float64Array(buffer, next * doubleBytes, length);
    next += length;
    return view;
  };
  const all = take(counterNames.length);
  const measured = take(counterNames.length);
  const live = take(liveLength);
  const histograms = Object.fromEntries(latencyNames.map((name) => [name, take(histogramLength)])) as Record<
    LatencyName,
    Float64Array
  >;
  const cycles = take(histogramLength);
  const clients = (buffer.byteLength / doubleBytes - fixedLength) / lengthPerClient;
  const [grantsOf, requestsOf, waitNsOf] = [take(clients), take(clients), take(clients)];
  return { all, measured, live, histograms, cycles, grantsOf, requestsOf, waitNsOf };
}
