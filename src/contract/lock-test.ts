/** Results of the search for mistakes in a lock. All commands that test a user's own lock report them. */
import type { Costs, Leak } from './costs.js';
import type { LockFindingName } from './finding-names.js';
import type { Story } from './simulation.js';

export type { LockFindingName };

/** Parts of the search. A part without a result is listed in `LockTest.untested`. */
export type LockTestPart = 'long-jobs' | 'late-release' | 'dead-client' | 'failed-jobs' | 'waiting' | 'faults';

export interface LockFinding {
  readonly name: LockFindingName;
  /** False for a note, and for a mistake that the user has accepted. */
  readonly isMistake: boolean;
  /** True if the user has named this finding with `--accept`. Missing otherwise. */
  readonly isAccepted?: true;
  /** The time in ms that the finding is about, such as the time until the lock was free. Missing if there is none. */
  readonly ms?: number;
  /** The command that caused it, with its answer, such as "del the-lock → 1". Missing if there is none. */
  readonly command?: string;
  /** The place in the user's code that has sent this command, such as "lock.mjs:14". Missing if unknown. */
  readonly place?: string;
  /** The path of the file of `place`, from the current folder. */
  readonly file?: string;
  /** The details of a finding with the name `leak`. */
  readonly leak?: Leak;
  /** A truthy result of `acquire` that may be meant as "busy", such as "{ acquired: false }". */
  readonly answer?: string;
  /** About two holders without any fault: `one-process` if both are in the same process, and else `no-fault`. */
  readonly hints?: readonly ('one-process' | 'no-fault')[];
  /** An error of the lock. Missing if there is none. */
  readonly error?: string;
  /** Name of the lock's servers in sentences, such as "PostgreSQL". Missing for Redis. */
  readonly server?: string;
  /** Addresses of servers, for `other-servers` and `unused-servers`. */
  readonly servers?: readonly string[];
  /** The story that shows the finding. Missing if it follows from the lock's usual behaviour. */
  readonly story?: Pick<Story, 'number' | 'trouble' | 'mistake' | 'cause'> & Partial<Story>;
  /** The arguments of the command `simulate` that name the lock and its servers. Missing if there is no story. */
  readonly lockWords?: readonly string[];
  /** The reason why the lock cannot run in virtual time, for `no-stories`. */
  readonly reason?: string;
}

/** Says what a search has tried. */
export interface Coverage {
  readonly time: 'virtual' | 'real';
  /** Number of different steps in all plots. A step is a command, or the start of a job. */
  readonly steps: number;
  /** Number of different faults. */
  readonly faults: number;
  /** Stories with one fault: how many were played, and how many there are. */
  readonly singles: readonly [played: number, all: number];
  /** The same for stories with two faults. */
  readonly pairs: readonly [played: number, all: number];
  readonly randomStories: number;
  /** Number of stories that were played with each plot and each fault, by its name. */
  readonly played: Readonly<Record<string, number>>;
  /** Names of the plots, faults and topologies that were not tried. */
  readonly leftOut: readonly string[];
  /** Number of stories without a result, because they took too long or could not be repeated. */
  readonly undecided: number;
}

export interface LockTest {
  /** TTL of the tested locks in ms. */
  readonly ttlMs: number;
  /** Mistakes first, and then notes. */
  readonly findings: readonly LockFinding[];
  /** Parts that had no clear result, for example because the processes of the lock crashed. */
  readonly untested: readonly LockTestPart[];
  /** Missing in results of older versions. */
  readonly coverage?: Coverage;
  /** Missing if nobody has asked for them, or if the lock needs real time. */
  readonly costs?: Costs;
  /** Time in ms from the end of a job until a waiting client has the lock. Missing in results of older versions. */
  readonly handOverMs?: number;
  /** True if the lock extends its own lease while a job is running. */
  readonly renews: boolean;
  /** True if the lock has no lease, but ends with the connection of its holder. Missing otherwise. */
  readonly endsWithConnection?: true;
  /**
   * Parts of the Redis key in which a lock is stored: the text before and after the name of the lock. Null if there is
   * no such key.
   */
  readonly keyParts: readonly [before: string, after: string] | null;
  /**
   * Endings of the Redis keys that stay after a release, such as counters for fencing tokens. An empty text means that the
   * lock itself stays.
   */
  readonly standingSuffixes?: readonly string[];
  /** Numbers of the servers that the lock uses, starting at 0. Null if unknown. */
  readonly usedServers: readonly number[] | null;
}

/** The result of a search in virtual time. */
export interface Simulation {
  readonly schemaVersion: 1;
  /** Name of the lock. */
  readonly strategy: string;
  /** Number of stories that were played. */
  readonly stories: number;
  /** The story of the first mistake, or else of the first note that `StoryMistake` names. Null if there is none. */
  readonly found: Story | null;
  /** All different mistakes, and then all notes. */
  readonly findings: readonly LockFinding[];
  readonly coverage: Coverage;
  /** False if the search proves nothing, for example because the processes of the lock crash early. */
  readonly isDecided: boolean;
  /** The reason why the chosen faults cannot have had an effect. Missing if they can. */
  readonly whyNoEffect?: string;
  /**
   * True if a short job runs twice when two servers start it at the same time by their own clocks, and these clocks differ.
   * This happens with every lock that is released at the end of the job. Missing if it was not tested.
   */
  readonly runsCronJobsTwice?: boolean;
  /** True if the lock is released after a job that succeeds, but not after one that fails. Missing if it was not tested. */
  readonly staysAfterFailedJob?: boolean;
  /** Number of late writes in all stories that a storage refuses, because their fencing tokens are too old. */
  readonly refusedWrites?: number;
  /** A short story in which a write is refused. Missing if there is none, or if nobody asked for it. */
  readonly refusal?: Story;
  /** Versions of Node.js, the Redis client and the server. The same story may be different with other versions. */
  readonly versions: Readonly<Record<string, string>>;
}
