/** Results of `bench simulate`, which plays short stories with a user's lock in virtual time. */
import type { Scene } from './scene.js';

/**
 * The thing that goes wrong in a story, for troubles that every lock should survive.
 * - none: nothing, but all clients ask for the lock at the same moment
 * - long-jobs: some jobs take longer than the TTL
 * - failed-jobs: some jobs throw an exception
 * - paused: a process stands still for some time, for example because of garbage collection
 * - slow-answers: a command or its answer arrives late
 * - lost-command, lost-answer: a connection breaks before or after the server has executed a command
 * - silent-connection: a connection stops working, but neither side is told
 * - dead-process: a process dies between two commands
 * - different-clocks: the clocks of the processes differ
 * - restart: the server restarts. It keeps its data, but not its connections and loaded scripts
 * Each stands for several faults of `src/judge/stories/faults.ts`. The order gives the numbers of stories their meaning, so it must stay.
 */
export const troubles = [
  'none',
  'long-jobs',
  'failed-jobs',
  'paused',
  'slow-answers',
  'lost-command',
  'lost-answer',
  'silent-connection',
  'dead-process',
  'different-clocks',
  'restart',
] as const;

/**
 * Troubles that break most locks. Stories have them only if the user asks for them.
 * - pause-acquire: a client reads the answer of the server only after its lease has ended
 * - pause-before-write: a client writes its result only after its lease has ended
 * - restart-empty, delayed-restart: a server restarts without its data, at once or after all leases have ended
 * - all-restart-late: like delayed-restart, but all servers restart
 * - power-loss: a server restarts without the changes of the last 0.5 s
 * - flushall: the server loses its data
 * - clock-jump: the clock of the server jumps forward by twice the TTL
 * - clock-drift: the clocks of all servers run 10 % too fast
 * - silent-server: the server answers nothing for some time, and then executes everything that has arrived
 * - cut-off: a process cannot reach one server for some time
 * - promote-lagging, promote-current: a replica takes over, without the newest changes or with all of them
 */
export const severeTroubles = [
  'pause-acquire',
  'pause-before-write',
  'restart-empty',
  'delayed-restart',
  'all-restart-late',
  'power-loss',
  'flushall',
  'clock-jump',
  'clock-drift',
  'silent-server',
  'cut-off',
  'promote-lagging',
  'promote-current',
] as const;
export type Trouble = (typeof troubles | typeof severeTroubles)[number] | 'server-errors' | 'partition';

/**
 * - overlap: two clients worked at the same time, although no lease had ended
 * - granted-late: a client got a lock whose lease had already ended
 * - late-write: a client wrote its result after the next client had got the lock
 * - fence-not-growing: a fencing token was not greater than the one before
 * - renewal-stops: a lock that extends its lease stopped doing so while the job was running
 * - renewal-too-rare: the lock extends its lease, but only a long time after the lease has ended
 * - renewal-goes-on: the lock is still extended after all jobs have ended or failed
 * - crashes: an error that nobody handles ended a process, for example because a connection broke
 * - stuck: a client never returned from a call of the lock, after a connection broke
 * - never-granted: a client waited for ever, although the lock was free and no connection broke
 * - locked-out: all later calls of a process were refused, although the lock was free
 * - blocks-itself: failed attempts left their keys on so many servers that nobody got the lock until they expired
 * - wrong-unit: the lock uses the TTL as seconds
 * - lost-script: nobody gets the lock any more after a server has forgotten its scripts
 * - never-expires: the lock stays for ever, although nobody holds it
 */
export type StoryMistake =
  | 'overlap'
  | 'granted-late'
  | 'late-write'
  | 'fence-not-growing'
  | 'renewal-stops'
  | 'renewal-too-rare'
  | 'renewal-goes-on'
  | 'never-granted'
  | 'locked-out'
  | 'crashes'
  | 'stuck'
  | 'wrong-unit'
  | 'lost-script'
  | 'blocks-itself'
  | 'never-expires';

/**
 * - not-refused: the second client began its job, although the servers still had the lock of the first one
 * - released-early: the first client released the lock while its job was running
 */
export type OverlapCause = 'not-refused' | 'released-early';

export interface StoryEvent {
  /**
   * trouble: something goes wrong. client: what happens to a client. command: a command of a client. refusal: the storage
   * refuses a late write, because its fencing token is too old.
   */
  readonly kind: 'trouble' | 'client' | 'command' | 'refusal';
  /** Virtual time in ms since the start of the story. */
  readonly atMs: number;
  /** What happened, as a sentence. */
  readonly text: string;
  /** Line of the user's file from which a command was sent. Null if unknown. */
  readonly line: number | null;
  /** Name of the file with this line. Missing if it is the lock file itself. */
  readonly file?: string;
}

export interface Story {
  /** Stands for the trouble of the story. The option `story` with this number plays this trouble at every step. */
  readonly number: number;
  /** The whole story as one word. The option `story` with this text plays it again. */
  readonly text: string;
  readonly trouble: Trouble;
  readonly mistake: StoryMistake | null;
  /** The reason for an overlap. Missing if it has another one, such as a release by the wrong client. */
  readonly cause?: OverlapCause;
  /** Number of late writes that a storage refuses, because their fencing tokens are too old. Missing if there were none. */
  readonly refusedWrites?: number;
  readonly events: readonly StoryEvent[];
  /** The bars and marks of the story for the player. Missing if the story was played without its events. */
  readonly drawing?: Omit<Scene, 'steps'>;
}

/** Mistakes that are only notes: the lock is safe, and other clients get it again. */
const minorMistakes: ReadonlySet<StoryMistake | null> = new Set(['crashes', 'stuck', 'blocks-itself'] as const);

/** Returns whether the lock itself is broken. */
export function isBreak(story: Pick<Story, 'mistake'> | null): boolean {
  return story !== null && story.mistake !== null && !minorMistakes.has(story.mistake);
}
