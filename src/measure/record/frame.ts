/**
 * A worker process sends its counters and latencies to the main process in messages, which are called frames. During
 * the measurement, a frame contains only the latencies since the previous frame. The last frame contains all latencies.
 */
import { latencyNames, type LatencyName } from '../../contract/index.js';
import { bucketCount, histogramLength } from './histogram.js';
import { controlIndex, type Control, type WorkerColumns } from './shared.js';

interface SparseCounts {
  readonly at: Uint32Array;
  readonly counts: Float64Array;
  readonly sumNs: number;
  readonly maxNs: number;
}

export interface Frame {
  readonly atNs: number;
  readonly all: Float64Array;
  readonly measured: Float64Array;
  readonly live: Float64Array;
  readonly grantsOf: Float64Array;
  readonly requestsOf: Float64Array;
  readonly waitNsOf: Float64Array;
  /** Number of times that two clients of this process held a valid lease for the same lock. */
  readonly doubleGrants: number;
  readonly overstays: number;
  readonly added: SparseCounts | null;
  readonly whole: Readonly<Record<LatencyName, SparseCounts>> | null;
  /** Histogram of acquire time plus release time. Only the last frame has it. */
  readonly cycles?: SparseCounts;
}

export class FrameSource {
  readonly #sent = new Float64Array(histogramLength);

  constructor(
    private readonly columns: WorkerColumns,
    private readonly control: Control,
  ) {}

  next(atNs: number): Frame {
    const { response } = this.columns.histograms;
    const added = sparse(response, this.#sent);
    this.#sent.set(response);
    return { ...this.#counters(atNs), added, whole: null };
  }

  last(atNs: number): Frame {
    const { histograms } = this.columns;
    const whole = Object.fromEntries(latencyNames.map((name) => [name, sparse(histograms[name], null)])) as Record<
      LatencyName,
      SparseCounts
    >;
    return { ...this.#counters(atNs), added: null, whole, cycles: sparse(this.columns.cycles, null) };
  }

  #counters(atNs: number): Omit<Frame, 'added' | 'whole'> {
    const { all, measured, live, grantsOf, requestsOf, waitNsOf } = this.columns;
    const { words } = this.control;
    return {
      atNs,
      all: all.slice(),
      measured: measured.slice(),
      live: live.slice(),
      grantsOf: grantsOf.slice(),
      requestsOf: requestsOf.slice(),
      waitNsOf: waitNsOf.slice(),
      doubleGrants: words[controlIndex.doubleGrants],
      overstays: words[controlIndex.overstays],
    };
  }
}

/**
 * Receives the counters of a worker process, and copies them into shared memory. Ignores a message that is older than
 * the previous one.
 */
export class FrameSink {
  atNs = -Infinity;
  #doubleGrants = 0;
  #overstays = 0;

  constructor(
    private readonly columns: WorkerColumns,
    private readonly control: Control,
  ) {}

  put(frame: Frame): void {
    if (frame.atNs < this.atNs) return;
    this.atNs = frame.atNs;
    const { all, measured, live, grantsOf, requestsOf, waitNsOf, histograms } = this.columns;
    all.set(frame.all);
    measured.set(frame.measured);
    live.set(frame.live);
    grantsOf.set(frame.grantsOf);
    requestsOf.set(frame.requestsOf);
    waitNsOf.set(frame.waitNsOf);
    const { words } = this.control;
    words[controlIndex.doubleGrants] += frame.doubleGrants - this.#doubleGrants;
    words[controlIndex.overstays] += frame.overstays - this.#overstays;
    this.#doubleGrants = frame.doubleGrants;
    this.#overstays = frame.overstays;
    if (frame.added !== null) add(histograms.response, frame.added);
    if (frame.cycles !== undefined) add(this.columns.cycles.fill(0), frame.cycles);
    if (frame.whole === null) return;
    for (const name of latencyNames) {
      histograms[name].fill(0);
      add(histograms[name], frame.whole[name]);
    }
  }
}

function sparse(now: Float64Array, before: Float64Array | null): SparseCounts {
  const at: number[] = [];
  const counts: number[] = [];
  for (let i = 0; i < bucketCount; i += 1) {
    const count = before === null ? now[i] : now[i] - before[i];
    if (count === 0) continue;
    at.push(i);
    counts.push(count);
  }
  return {
    at: Uint32Array.from(at),
    counts: Float64Array.from(counts),
    sumNs: now[bucketCount] - (before?.[bucketCount] ?? 0),
    maxNs: now[bucketCount + 1],
  };
}

function add(to: Float64Array, { at, counts, sumNs, maxNs }: SparseCounts): void {
  for (let i = 0; i < at.length; i += 1) to[at[i]] += counts[i];
  to[bucketCount] += sumNs;
  to[bucketCount + 1] = Math.max(to[bucketCount + 1], maxNs);
}
