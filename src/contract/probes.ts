/** The short scripted tests that `compare --against` runs at a real server. The package does not export this file. */
import type { CostKind, Origin } from './costs.js';

export const probeSizes = { names: 50, heldLocks: 2000, callers: 8 } as const;

export interface ProbeKind extends CostKind {
  /** The names in `--accept` of which a rise of this figure can be a consequence. */
  readonly follows: RegExp;
  /** True if the figure is a real time. `--budget 0` then leaves it out, and `--accept real-time` covers it. */
  readonly isTime?: true;
}

const kinds = {
  'cost.wakeUp': {
    title: 'hand-over to one waiter',
    unit: 'us',
    times: 5,
    by: 20_000,
    follows: /^cost\.(handOver|longWaitHandoff|wait|acquire|connections)$|^growth\.\w+\.(idle|wait)$/,
    isTime: true,
  },
  'cost.waiterRequests': {
    title: 'requests of one waiter per second',
    unit: 'number',
    times: 5,
    by: 20,
    follows: /^cost\.(waiterCommands|commands|roundTrips|connections)$/,
  },
  'cost.manyNames': {
    title: `round trips for ${probeSizes.names} names at once`,
    unit: 'number',
    times: 5,
    by: 20,
    follows: /^cost\.(roundTrips|releaseRoundTrips|acquire|connections)$/,
  },
  'cost.blockedNames': {
    title: 'two names exclude each other',
    unit: 'number',
    times: 1,
    by: 1,
    follows: /^cost\.manyNames$/,
  },
  'cost.rowsRead': {
    title: `rows read beside ${probeSizes.heldLocks.toLocaleString('en')} held locks`,
    unit: 'number',
    times: 5,
    by: 200,
    follows: /^cost\.commands$|^growth\.keys\./,
  },
} as const satisfies Record<string, ProbeKind>;

export type ProbeName = keyof typeof kinds;
export const probeKinds: Readonly<Record<ProbeName, ProbeKind>> = kinds;

/** The behaviour of the lock that a probe has observed, as a part of a sentence. */
export interface ProbeCause {
  readonly text: string;
  readonly origin: Origin | null;
}

export interface ProbeChange {
  readonly name: ProbeName;
  /** Null if the probe could not finish with this version. */
  readonly baseline: number | null;
  readonly candidate: number | null;
  readonly verdict: 'worse' | 'better' | 'same' | 'unknown';
  readonly isAccepted: boolean;
  /** The reason for the verdict `unknown`. */
  readonly why?: string;
  readonly cause?: ProbeCause;
}

/** The number of jobs on different names that one process runs at the same time. */
export interface JobsAtOnce extends Pick<ProbeChange, 'baseline' | 'candidate' | 'why'> {
  /** `lower` is only a note. */
  readonly verdict: 'lower' | 'better' | 'same' | 'unknown';
}

export interface GrownFunction {
  readonly name: string;
  /** A path from the working directory, or from `node_modules` for a package. */
  readonly file: string;
  readonly line: number;
  readonly isInPackage: boolean;
  /** An estimate of the added CPU time for each job, from two sampled profiles. */
  readonly addedUs: number;
}

/** The CPU time of the client for one job, in microseconds. */
export interface CpuChange extends Omit<ProbeChange, 'name' | 'verdict' | 'cause'> {
  /** `higher` is only a note. */
  readonly verdict: ProbeChange['verdict'] | 'higher';
  readonly grown: readonly GrownFunction[];
}

/** The CPU time of the client for one job, while the same process holds many other locks. */
export interface HeldCpuChange extends CpuChange {
  /** The number of held locks. It is below `probeSizes.heldLocks` if acquiring them took too long. */
  readonly locks: number;
}

/** The reason why a lock gets no probes, because they run only on lockbench's own servers. */
export const usesOtherServer = 'the lock also uses a server that lockbench has not started';
