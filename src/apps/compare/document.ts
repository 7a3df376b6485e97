/** The stored result of `compare --against` for a file of calls. */
import { callCostKinds, type LockFinding, type MetricUnit, type ThresholdResult } from '../../contract/index.js';
import type { RevisionDocument } from '../../measure/compare/against-document.js';

export const callsAgainstFile = 'calls-against.json';

export interface SourceLine {
  /** A path from the working directory. */
  readonly file: string;
  readonly line: number;
}

/** Equal requests or effects of one source line. */
export interface Sent {
  readonly text: string;
  readonly count: number;
  readonly place: SourceLine | null;
}

/** The time from the reply that grants a lock or begins a transaction, to the request that ends it. */
export interface Hold {
  readonly kind: 'lock' | 'transaction';
  /** Such as `account:*`, "rows of accounts" or "a transaction". */
  readonly name: string;
  readonly place: SourceLine | null;
  readonly roundTrips: number;
  readonly sleepMs: number;
  readonly requests: readonly Sent[];
  readonly effects: readonly Sent[];
  /** The calls that must wait, or are refused, although they have another id. */
  readonly blocks: readonly string[];
}

export interface CallCosts {
  readonly name: string;
  /** Requests that are sent together count once. */
  readonly roundTrips: number;
  /** The most connections to PostgreSQL that are in use at once. Null if the app does not use PostgreSQL. */
  readonly connections: number | null;
  readonly holds: readonly Hold[];
  /** Each effect, with what is held meanwhile. */
  readonly effects: readonly { readonly text: string; readonly within: readonly Hold['kind'][] }[];
  /** Null unless the call throws or answers a status of 500. */
  readonly failure: string | null;
}

export const roundTripMs = 1;
export const heldMs = ({ roundTrips, sleepMs }: Hold): number => roundTrips * roundTripMs + sleepMs;
const most = ({ holds }: CallCosts, of: (hold: Hold) => number): number => Math.max(0, ...holds.map(of));

/** The names for `--threshold`. */
export const callCosts = {
  'cost.roundTrips': { unit: 'number', of: (call) => call.roundTrips },
  'cost.connections': { unit: 'number', of: (call) => call.connections },
  'cost.hold': { ...callCostKinds['cost.hold'], of: (call) => 1000 * most(call, heldMs) },
  'cost.heldRoundTrips': { unit: 'number', of: (call) => most(call, (hold) => hold.roundTrips) },
  'cost.heldEffects': {
    ...callCostKinds['cost.heldEffects'],
    of: (call) => call.effects.filter(({ within }) => within.length > 0).length,
  },
  'cost.sharedLocks': {
    ...callCostKinds['cost.sharedLocks'],
    of: (call) => call.holds.filter(({ blocks }) => blocks.length > 0).length,
  },
} as const satisfies Record<string, { readonly unit: MetricUnit; of(call: CallCosts): number | null }>;

export interface Regression {
  readonly cost: keyof typeof callCostKinds;
  readonly call: string;
  readonly hold: Hold;
  /** The same hold in the baseline. Null if it is new. */
  readonly before: Hold | null;
  /** The effect that has moved, or the request that is sent more often. Null if there is no single one. */
  readonly cause: Sent | null;
  /** Why it does not fail the comparison. Null if it does. */
  readonly excuse: 'accepted' | 'repair' | null;
}

export interface CallsAgainstDocument extends RevisionDocument {
  readonly schemaVersion: 1;
  readonly kind: 'calls-against';
  readonly whyUndecided: string | null;
  /** The command that runs a test case, without `--story`. */
  readonly replay: string;
  readonly baseline: readonly CallCosts[] | null;
  readonly candidate: readonly CallCosts[];
  readonly regressions: readonly Regression[];
  readonly thresholds: readonly ThresholdResult[];
  /** The orders of the work tree with up to two switches. */
  readonly orders: readonly [played: number, known: number];
  /** The calls that always fail, and the work in the background that has not run. Default: none */
  readonly notTested?: readonly string[];
  readonly newMistakes: readonly LockFinding[];
  readonly oldMistakes: readonly LockFinding[];
  /** Bugs that may be new or old. */
  readonly unclearMistakes: readonly LockFinding[];
  /** Accepted bugs, questions and other notes. */
  readonly notes: readonly LockFinding[];
}
