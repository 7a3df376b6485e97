/** The traffic of a user's lock in a benchmark. `KEY` is a lock name, and `<1>` or `?` a hidden value. */

/** The commands of one kind that were sent during the measurement. */
export interface CommandKind {
  readonly command: string;
  readonly count: number;
  /** The replies that were nil, false, no row, or 0 from a command that has a condition. */
  readonly refused: number;
  /** The commands that got an error, or no reply. */
  readonly failed: number;
  /** The sum of the times until the replies, in microseconds. */
  readonly replyUs: number;
  /** The key that most of these commands name, unless it belongs to the job's own lock. */
  readonly commonKey?: { readonly key: string; readonly count: number };
}

export type ScriptNames = readonly (readonly [byHash: string, byText: string])[];

export interface CommandProfile {
  readonly jobs: number;
  /** The number of releases that sent no command. Missing if there were none, or if lockbench cannot tell. */
  readonly silentReleases?: number;
  readonly kinds: readonly CommandKind[];
}

/** An event, or its repeats. Times are in ms since the start of the measurement. */
export interface ExcerptLine {
  readonly atMs: number;
  /** Clients such as "w0.1", or only their workers, such as "w0". */
  readonly who: readonly string[];
  readonly text: string;
  readonly count: number;
  readonly lastAtMs: number;
  /** True for the jobs that the excerpt is about and the commands that led to them, which are never left out. */
  readonly isDecisive?: boolean;
}

/** The calls and commands that led to two holders, or that belong to an outage. */
export interface Excerpt {
  readonly kind: 'overlap' | 'outage';
  readonly fromMs: number;
  readonly untilMs: number;
  readonly lines: readonly ExcerptLine[];
  /** The number of lines that were left out. */
  readonly omitted: number;
}

/** A step of a request, or its repeats. */
export interface RequestLine {
  /** Time since the call of the request. */
  readonly atMs: number;
  /** The line of the user's code, such as "lock.mjs:14". */
  readonly place: string | null;
  readonly text: string;
  readonly count: number;
  /** The time of all repeats together. */
  readonly ms: number;
  /** True if the step never ended. */
  readonly isOpen?: true;
}

/** One request for an adapter's lock. The last line says how it ended. */
export interface RequestTimeline {
  readonly kind: 'hung' | 'failed' | 'gave up' | 'slowest';
  /** The time until its acquire returned. For a request that hung: until lockbench stopped waiting for it. */
  readonly waitMs: number;
  readonly lines: readonly RequestLine[];
  /** The number of steps that were left out. */
  readonly omitted: number;
  /** The number of requests that hung, including this one. */
  readonly hungCount?: number;
  /** True if even its first attempt took far longer than its round trips. */
  readonly isSlowAtOnce?: true;
  /** True if requests were too frequent to find the source lines of each. */
  readonly lacksPlaces?: true;
  /** True if the lock sent nothing through a client that lockbench can follow. */
  readonly hasUnknownClient?: true;
}
