/** Results of the correctness test, which searches for bugs in a lock by injecting faults into short test cases. */
import type { CallsCoverage } from './calls.js';
import type { Costs, Leak } from './costs.js';
import type { LockFindingName, LockRule } from './finding-names.js';
import type { TestCaseTrace } from './simulation.js';
import type { BackendName, OwnLease, ReplicaWait, Topology } from './design.js';
import type { Growth } from './growth.js';

export type { LockFindingName, LockRule };

/** The parts of the correctness test. `LockTest.untested` lists the parts that were inconclusive. */
export type LockTestPart = 'long-jobs' | 'late-release' | 'dead-client' | 'failed-jobs' | 'waiting' | 'faults';

/** A change of one command with which all base cases, and all test cases that had failed, pass. */
export interface LockFix {
  /**
   * - owner-check: the command takes effect only if its own call holds the lock
   * - expiry: the command also sets the expiry of the key
   */
  readonly kind: 'owner-check' | 'expiry';
  /** The line of the command, such as "lock.mjs:11". */
  readonly place: string;
  /** Number of test cases that were run with the change. */
  readonly stories: number;
  /** False if the test cases pass only together with the fix of another finding. */
  readonly isAlone: boolean;
  /** True if a holder sends the command during its job. Missing otherwise. */
  readonly isRenewal?: true;
}

/** The parts of a finding that reports print as labelled lines. No part ends with a full stop. */
export interface FindingExplanation {
  /** What went wrong, in one line. */
  readonly summary: string;
  /** What the calls of an application test do when they run sequentially, or without the fault. */
  readonly expected?: string;
  /** Missing unless the recorded events prove a cause. */
  readonly cause?: string;
  /** Recorded facts that may help to find the cause. */
  readonly observed?: string;
  /** The fault or condition that the failure was shown to need. */
  readonly trigger?: string;
  /** A limit of the test that affects how to read the finding. */
  readonly note?: string;
}

export interface LockFinding {
  readonly name: LockFindingName;
  /**
   * True if the problem counts as a bug. False for warnings, and for bugs that the user allows with `--accept`.
   */
  readonly isMistake: boolean;
  /** True if the user has named this finding with `--accept`. Missing otherwise. */
  readonly isAccepted?: true;
  /** The rule that the lock breaks. Missing for facts about the lock, and if it was not recorded. */
  readonly rule?: LockRule;
  /** The kind of command that breaks the rule, such as "deleted releases". Comparisons use it. */
  readonly kind?: string;
  /** The finding in words, made from the recorded events. Missing for facts about the lock. */
  readonly text?: string;
  /** The content of `text`, in parts. Missing if only the whole sentence is known. */
  readonly explanation?: FindingExplanation;
  /** The names of the calls in the test case. Missing for a lock. */
  readonly calls?: readonly string[];
  /** The value of `--accept` for only these calls and ids, such as `race:pay@one-id`. Missing for a lock. */
  readonly accept?: string;
  /** The entries for `ignore` in an application test that take the difference out of the comparison. */
  readonly ignore?: readonly string[];
  /** True if the repeat of a failed call reports success, although its work was never done. */
  readonly isWorkLost?: true;
  /** The timer or cron job that takes part in the test case. */
  readonly job?: string;
  /** All effects, tables, columns and keys that a race gets wrong, or else "answers". */
  readonly harms?: readonly string[];
  /** True if only the user can know whether the difference is a bug. `excuse` then names the rule. */
  readonly isQuestion?: true;
  readonly excuse?: string;
  /** Missing if no fix was proven. */
  readonly cure?: LockFix;
  /** A measured duration in ms, such as how long the lock stayed blocked. Missing if the problem has no duration. */
  readonly ms?: number;
  /** The command that caused the problem, with its reply, such as "DEL the-lock → 1". Missing if there is none. */
  readonly command?: string;
  /** The line of the user's code that sent `command`, such as "lock.mjs:14". Missing if unknown. */
  readonly place?: string;
  /** Path of the source file that `place` names, relative to the working directory. */
  readonly file?: string;
  /** Details of the resource leak. Only set if `name` is `leak`. */
  readonly leak?: Leak;
  /**
   * An ambiguous return value of `acquire`, such as "{ acquired: false }". The value is truthy, so lockbench treated it
   * as success. But it may mean that the lock is busy.
   */
  readonly answer?: string;
  /**
   * Set if two clients held the lock at the same time although no fault was injected.
   * - one-process: both clients ran in the same process
   * - no-fault: the clients ran in different processes
   */
  readonly hints?: readonly ('one-process' | 'no-fault')[];
  /** Text of the error that the lock threw. Missing if there is none. */
  readonly error?: string;
  /** Name of the server software for messages, such as "PostgreSQL". Missing for Redis. */
  readonly server?: string;
  /** Addresses of the affected servers. Only set if `name` is `other-servers` or `unused-servers`. */
  readonly servers?: readonly string[];
  /** The test case that reproduces the problem. Missing if normal use of the lock already shows the problem. */
  readonly story?: Pick<TestCaseTrace, 'number' | 'trouble' | 'mistake' | 'cause'> & Partial<TestCaseTrace>;
  /** Arguments for `lockbench simulate` that select this lock and its servers. Only set with `story` or `loadWords`. */
  readonly lockWords?: readonly string[];
  /** The options of the benchmark that shows the problem. Missing unless only real contention showed it. */
  readonly loadWords?: readonly string[];
  /** The reason why the lock cannot run with a simulated clock. Only set if `name` is `no-stories`. */
  readonly reason?: string;
}

/** Describes which test cases and faults the correctness test has run. */
export interface Coverage {
  readonly time: 'virtual' | 'real';
  /** Number of points at which a fault can be injected. Each command and each start of a job is one such point. */
  readonly steps: number;
  /** Number of fault types that apply to the lock. */
  readonly faults: number;
  /** Counts the test cases with one fault: how many were run, and how many exist. */
  readonly singles: readonly [played: number, all: number];
  /** Counts the test cases with two faults: how many were run, and how many exist. */
  readonly pairs: readonly [played: number, all: number];
  readonly randomStories: number;
  /** Maps the name of a base case or a fault type to its number of test runs. */
  readonly played: Readonly<Record<string, number>>;
  /** Names of the base cases, fault types and server topologies that were not tested. */
  readonly leftOut: readonly string[];
  /** Number of inconclusive test runs: they took too long, or their result could not be reproduced. */
  readonly undecided: number;
  /** True if no job was long enough to see a renewal, because the lease is too long for the wall clock. */
  readonly isRenewalUnseen?: true;
  /** Number of acquires that were checked under real contention. 0 if that was inconclusive, and missing if it did not run. */
  readonly contendedAcquires?: number;
}

/** How a lock protects a long job, in fixed test cases. */
export interface Protection {
  readonly leaseMs: number;
  /** Time for which the job kept its lock without any fault. */
  readonly keptMs: number;
  /** True if the job lost its lock then. Otherwise, `keptMs` is a lower bound. */
  readonly isLost: boolean;
  /** Whether a job was stopped after another client had taken its lock. Null if the test case showed neither. */
  readonly isTold: boolean | null;
  /** The probes that showed nothing, because a stall or a missed fault disturbed all their runs. Missing if none. */
  readonly disturbed?: readonly ('renewal' | 'signal')[];
}

export interface LockTest {
  /** TTL of the tested locks in ms. */
  readonly ttlMs: number;
  /** The problems that were found. Bugs come first, followed by warnings. */
  readonly findings: readonly LockFinding[];
  /** Parts of the test that were inconclusive, for example because the lock crashed its processes. */
  readonly untested: readonly LockTestPart[];
  /** The test cases and faults that were tested. Null if they were not recorded. */
  readonly coverage: Coverage | null;
  /**
   * Overhead of the lock, such as round trips. Missing if it was not requested, or if the test ran on the wall clock.
   */
  readonly costs?: Costs;
  /** The lock's leases for some TTLs. A benchmark puts that of its own keys first. Missing if they equal these TTLs. */
  readonly leases?: readonly OwnLease[];
  /** True if only the base cases ran, and no fault was injected into them. */
  readonly isUnsearched?: true;
  /** True if the user has asked for that, with `--stories 0`. */
  readonly isSearchSkipped?: true;
  /** How the costs grow. Missing if it was not counted. */
  readonly growth?: Growth;
  /**
   * Handoff time in ms. It starts when a holder finishes its work, and ends when a waiting client acquires the lock.
   * Null if it was not measured.
   */
  readonly handOverMs: number | null;
  /** True if the lock extends its own lease while a job is running. */
  readonly renews: boolean;
  /** True if the lock aborted a job in a test case, through its `AbortSignal`. Missing otherwise. */
  readonly abortsJobs?: true;
  /** Only a comparison probes this, and on the wall clock only for a short lease. */
  readonly protection?: Protection;
  /** An acquire that succeeded after its lease had expired, or null if none did. Only a comparison tests this. */
  readonly lateGrant?: LockFinding | null;
  /** True if the lock has no TTL and is released when the holder's connection closes. Missing otherwise. */
  readonly endsWithConnection?: true;
  /** True if the lock was seen to wait or retry while another client held its key. Missing otherwise. */
  readonly waitsByItself?: true;
  /** The WAIT of an acquire. Missing if the lock does not use Redis, or if its commands were not seen. */
  readonly replicaWait?: ReplicaWait;
  /** Number of the Redis database that the lock selects. Default: 0 */
  readonly database?: number;
  /**
   * The prefix and suffix that the lock adds to a lock name to form its Redis key. Null if there is no such key. Like
   * `standingSuffixes`, they can contain placeholders.
   */
  readonly keyParts: readonly [before: string, after: string] | null;
  /** True if the lock is held exactly as long as that key exists. Missing otherwise. */
  readonly showsLease?: true;
  /**
   * Suffixes of the Redis keys that remain after a release, such as counters for fencing tokens. An empty string means
   * that the lock's own key remains.
   */
  readonly standingSuffixes?: readonly string[];
  /** Indexes of the servers that the lock uses, starting at 0. Null if unknown. */
  readonly usedServers: readonly number[] | null;
}

/** The result of `lockbench simulate`, which searches for bugs in a lock by injecting faults. */
export interface Simulation {
  readonly schemaVersion: 1;
  /** Name of the lock. */
  readonly strategy: string;
  /** The servers of the lock. Missing for an application test. */
  readonly testedOn?: TestedOn;
  /** Number of test cases that were run. */
  readonly stories: number;
  /**
   * The test case that shows the first bug. Falls back to a test case with a warning (see `minorBugs`).
   * Null if no test case shows a problem.
   */
  readonly found: TestCaseTrace | null;
  /** The problems that were found, each listed once. Bugs come first, followed by warnings. */
  readonly findings: readonly LockFinding[];
  readonly coverage: Coverage;
  /** What was tried with the calls of an app. Missing for a lock. */
  readonly calls?: CallsCoverage;
  /** False if the test is inconclusive, for example because the lock crashes its processes early. */
  readonly isDecided: boolean;
  /** The reason why the selected faults had no effect on the lock. Missing if they could affect the lock. */
  readonly whyNoEffect?: string;
  /**
   * True if a short cron job can run twice on machines with different clocks: one machine finishes the job and releases
   * the lock, and then a second machine starts the same job. Missing if this was not tested.
   */
  readonly runsCronJobsTwice?: boolean;
  /** True if the lock is released when a job succeeds, but not when it fails. Missing if this was not tested. */
  readonly staysAfterFailedJob?: boolean;
  /** Total number of writes that the storage rejected, because their fencing tokens were too old. */
  readonly refusedWrites?: number;
  /** An example test case in which the storage rejects a write with an old fencing token. Missing if there is none. */
  readonly refusal?: TestCaseTrace;
  /** The test case of `--story`. */
  readonly played?: TestCaseTrace;
  /** Versions of Node.js, the Redis client and the server. A replay with other versions may give another result. */
  readonly versions: Readonly<Record<string, string>>;
}

export interface TestedOn {
  readonly backend: BackendName;
  readonly topology: Topology;
  /** True if lockbench started the servers in containers. */
  readonly isInContainer?: true;
}
