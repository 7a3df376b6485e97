/** Converts the raw result of a bug search into the `LockTest` object that reports show. */
import { shownNames } from '../../base/outside-data.js';
import {
  troubles,
  type LockFinding,
  type LockTest,
  type LockTestPart,
  type StrategyPlan,
  type Trouble,
} from '../../contract/index.js';
import type { Learned } from '../test-cases/facts.js';
import type { SearchResult } from './search.js';

export interface Searched {
  readonly strategy: Pick<StrategyPlan, 'accepted' | 'env' | 'topology'>;
  readonly result: SearchResult;
  readonly learned: Learned;
  readonly usedServers: readonly number[] | null;
  /** The command-line arguments that select this lock in `lockbench simulate`. */
  readonly lockWords: readonly string[];
  /** The fault categories that the user selected. Null for the default set. */
  readonly asked: readonly Trouble[] | null;
}

/**
 * In reports, the number of a test case identifies its fault category. Some categories share a number: for example,
 * `partition` uses the number of `lost-command`.
 */
const numberedAs: Partial<Readonly<Record<Trouble, Trouble>>> = {
  'server-errors': 'long-jobs',
  partition: 'lost-command',
};

/** Returns the fault categories for a test case number from a report. */
export function troublesOfNumber(number: number, asked: readonly Trouble[] | null): readonly Trouble[] {
  const all = asked ?? troubles;
  const trouble = all[number % all.length]!;
  if (asked !== null) return [trouble];
  return [trouble, ...(Object.keys(numberedAs) as Trouble[]).filter((other) => numberedAs[other] === trouble)];
}

function numberOf(trouble: Trouble, asked: readonly Trouble[] | null): number {
  const all: readonly Trouble[] = asked ?? troubles;
  return Math.max(0, all.indexOf(asked === null ? (numberedAs[trouble] ?? trouble) : trouble)) || all.length;
}

/** The test cases that cover each test topic. The report lists a topic as untested if none of its test cases ran. */
const baseCasesOfPart: Partial<Readonly<Record<LockTestPart, readonly string[]>>> = {
  'long-jobs': ['late-job', 'long-job'],
  'dead-client': ['dead-holder'],
  waiting: ['waiter'],
};

function probesOf(
  { abortsJobs, protection, lateGrant }: SearchResult,
  withReplay: (finding: LockFinding) => LockFinding,
): Pick<LockTest, 'abortsJobs' | 'protection' | 'lateGrant'> {
  return {
    ...(abortsJobs && { abortsJobs }),
    ...(protection && { protection }),
    ...(lateGrant !== undefined && { lateGrant: lateGrant && withReplay(lateGrant) }),
  };
}

export function lockTestOf({ strategy, result, learned, usedServers, lockWords, asked }: Searched): LockTest {
  const { facts, notes, keyParts, standingSuffixes, handOverMs } = learned;
  const isOnOneServer =
    strategy.env !== undefined &&
    strategy.topology.kind === 'single' &&
    asked === null &&
    facts.serverName === undefined;
  const coverage = {
    ...result.coverage,
    ...(learned.isRenewalUnseen ? { isRenewalUnseen: true as const } : {}),
    leftOut: [...result.coverage.leftOut, ...(isOnOneServer ? ['sentinel', 'redis-cluster'] : [])],
  };
  const withReplay = ({ story, ...finding }: LockFinding): LockFinding => ({
    ...finding,
    ...(story === undefined ? {} : { story: { ...story, number: numberOf(story.trouble, asked) } }),
    ...(story === undefined ? {} : { lockWords }),
  });
  const traced = result.findings.map(withReplay);
  // A trial run shows the same problem as a test case with the same rule, and needs no fault.
  const findings = [...traced.filter(({ rule }) => !notes.some((note) => note.rule === rule)), ...notes].map(
    (finding): LockFinding =>
      strategy.accepted?.includes(finding.name) === true ? { ...finding, isMistake: false, isAccepted: true } : finding,
  );
  const missing = Object.entries(baseCasesOfPart).filter(
    ([, baseCases]) => !baseCases.some((baseCase) => coverage.played[baseCase] !== undefined),
  );
  return {
    ttlMs: facts.ttlMs,
    findings: findings.toSorted((a, b) => Number(b.isMistake) - Number(a.isMistake)),
    untested: [
      ...missing.map(([part]) => part as LockTestPart),
      ...(notes.some(({ name }) => name === 'long-lease') ? (['dead-client'] as const) : []),
      ...(result.crashesEarly || !result.isConclusive ? (['faults'] as const) : []),
    ],
    coverage,
    handOverMs,
    renews: facts.renewal !== null,
    ...probesOf(result, withReplay),
    ...(facts.endsWithConnection === true ? { endsWithConnection: true } : {}),
    ...(learned.waitsByItself && { waitsByItself: true }),
    ...(learned.replicaWait && { replicaWait: learned.replicaWait }),
    ...(learned.leases && { leases: learned.leases }),
    ...(Number(learned.database) > 0 && { database: Number(learned.database) }),
    keyParts: keyParts && shownNames(keyParts),
    ...(keyParts !== null && facts.showsLease && { showsLease: true }),
    standingSuffixes: shownNames(standingSuffixes),
    usedServers,
  };
}
