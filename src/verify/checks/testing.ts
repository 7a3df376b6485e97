/** Test helpers that build fake run histories. Times are in ms since the start of the measurement. */
import {
  resourceOps,
  rowFlags,
  type Check,
  type CheckContext,
  type FaultRecord,
  type GrantRows,
  type History,
  type ResourceHistory,
  type Verdict,
} from '../../contract/index.js';
import { noCounts } from '../../measure/record/counters.testing.js';
import { linesOf } from '../../reports/shared/diagram.js';
import { evidenceItemsOf } from '../../reports/shared/evidence.js';
import { evaluateHistory } from './shared/run-checks.js';
import { grantsInMemory } from '../../measure/record/testing.js';

export interface Step {
  readonly contender: number;
  readonly enter: number;
  readonly leave: number;
  readonly validUntil: number;
  readonly key?: number;
  readonly flags?: number;
  readonly acquireMs?: number;
  readonly releaseMs?: number;
}

const originNs = 5_000e6;

export function historyOf(steps: readonly Step[], more: Partial<History> = {}): History {
  const ns = (ms: number): number => originNs + ms * 1e6;
  const rows: GrantRows = {
    count: steps.length,
    enterNs: Float64Array.from(steps, ({ enter }) => ns(enter)),
    leaveNs: Float64Array.from(steps, ({ leave }) => ns(leave)),
    validUntilNs: Float64Array.from(steps, ({ validUntil }) => ns(validUntil)),
    sendDelayUs: new Uint32Array(steps.length),
    acquireUs: Uint32Array.from(steps, ({ acquireMs }) => (acquireMs ?? 0) * 1000),
    releaseUs: Uint32Array.from(steps, ({ releaseMs }) => (releaseMs ?? 0) * 1000),
    key: Uint32Array.from(steps, ({ key }) => key ?? 0),
    contender: Uint16Array.from(steps, ({ contender }) => contender),
    flags: Uint16Array.from(steps, ({ flags }) => flags ?? 0),
  };
  const unknown = steps.filter(({ flags }) => ((flags ?? 0) & rowFlags.unknown) !== 0).length;
  const grants = steps.length - unknown;
  return {
    rows: grantsInMemory(rows),
    counters: { ...noCounts(), attempts: steps.length, grants, unknown, released: grants },
    cell: { doubleGrants: 0, overstays: 0, conflicts: [] },
    waits: [],
    resource: null,
    windowNs: [originNs, ns(60_000)],
    lost: [],
    keysLeft: [],
    silentServers: 0,
    unreachable: [],
    disturbances: [],
    doubts: [],
    standstillMs: 0,
    faults: [],
    trace: [],
    ...more,
  };
}

/** Returns the verdict of a check, or null if the check does not apply to this history. */
export function verdictOf(check: Check, history: History, more: Partial<CheckContext> = {}): Verdict | null {
  return evaluateHistory([check], history, { ...context, ...more }).at(0) ?? null;
}

export function shown(verdict: Verdict): readonly string[] {
  return linesOf(evidenceItemsOf(verdict));
}

export interface Arrival {
  readonly at: number;
  readonly contender: number;
  readonly op: keyof typeof resourceOps;
  readonly value?: number;
  readonly grant?: number;
  readonly key?: number;
  readonly item?: number;
  readonly fence?: number;
}

export function arrived(steps: readonly Arrival[]): Extract<ResourceHistory, { kind: 'server' }> {
  return {
    kind: 'server',
    rows: {
      count: steps.length,
      atNs: Float64Array.from(steps, ({ at }) => originNs + at * 1e6),
      key: Uint32Array.from(steps, ({ key }) => key ?? 0),
      contender: Uint16Array.from(steps, ({ contender }) => contender),
      grant: Uint32Array.from(steps, ({ grant }) => grant ?? 0),
      op: Uint8Array.from(steps, ({ op }) => resourceOps[op]),
      item: Float64Array.from(steps, ({ item }) => item ?? 0),
      value: Float64Array.from(steps, ({ value }) => value ?? 0),
      fence: BigInt64Array.from(steps, ({ fence }) => BigInt(fence ?? -1)),
    },
  };
}

export function faultOf(name: string, servers: readonly string[], startedMs: number, healedMs: number): FaultRecord {
  return {
    name,
    servers,
    clients: [],
    intendedMs: startedMs,
    event: null,
    startedMs,
    healedMs,
    effective: true,
    whyNoEffect: null,
    whyNotHealed: null,
    breaksClocks: false,
    what: `${name} to ${servers.join(', ')}`,
    unhealthy: [],
    lost: [],
    emptied: [],
    steps: [],
    keptInside: null,
    longestGap: { ms: 31.2, untilMs: 4031.2 },
    dipped: true,
    firstGrantMs: null,
    recoveredMs: null,
    gapBeforeMs: null,
    round: 1,
  };
}

export const context: CheckContext = {
  claims: { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 },
  holder: 'guarded',
  fencing: 'off',
  holdMs: null,
  ttlMs: 1000,
  waitMs: 5000,
  retryMaxMs: 500,
  harm: { one: 'update lost', many: 'updates lost', costOnly: false },
  nodeNames: ['master 1', 'master 2', 'master 3'],
  contenderNames: (contender) => `c${contender}`,
  workerOf: () => null,
};
