/**
 * Tells starvation from bad luck. A lock that polls overtakes every client now and then, so one long wait or a client
 * without an acquire proves nothing. The limits here lie beyond what luck does to a polling lock with any job length.
 */
import { sum } from '../base/sum.js';

/** A time in which a client kept asking for the lock without acquiring it. */
export interface LosingStreak {
  readonly ms: number;
  /** The acquires of other clients on its key in that time. */
  readonly acquires: number;
  /** The part of `acquires` that went to another client than the previous holder. */
  readonly handoffs: number;
}

/** In a round below this length in ms, one retry delay can leave a client without any acquire. */
export const shortRoundMs = 2000;
/** A few retry delays can explain a shorter streak, however many acquires a fast lock fits into it. */
export const leastLockoutMs = 2000;
/** Short rounds cut streaks off, so a median below this length in ms understates luck. */
const leastUsualMs = 1500;
/** Luck produces a lockout in any run that is long enough, but not for this share of the time. */
const leastLockedOutShare = 1 / 3;

interface Competition {
  readonly clients: number;
  /** The longest streak of the median client. It shows what luck does under this load and this retry policy. */
  readonly usualMs: number;
}

function isLockout({ ms, acquires, handoffs }: LosingStreak, { clients, usualMs }: Competition): boolean {
  if (ms < leastLockoutMs) return false;
  // A client that polls gets in between two jobs about 4 % of the time at best, so few clients need no fewer acquires.
  const lostTurns = acquires / Math.max(8, clients);
  const hasLostOften = lostTurns >= 50;
  const isSingledOut = hasLostOften && ms >= 5 * Math.max(usualMs, leastUsualMs);
  // The median says nothing if most clients starve. A few lucky clients can fill a key, but not for this long.
  const isEndless = lostTurns >= 1000 && ms >= 20_000;
  // The more clients wait, the sooner one of them ends a holder's series of acquires.
  const leastInRow = hasLostOften ? 4 : Math.max(25, 200 / (clients - 1));
  const isKeptByHolder = acquires / (handoffs + 1) >= leastInRow;
  return isSingledOut || isEndless || isKeptByHolder;
}

export const longestMs = (streaks: readonly LosingStreak[]): number =>
  streaks.reduce((longest, { ms }) => Math.max(longest, ms), 0);

/** @param streaksOf The losing streaks of each client. */
export function countStarved(streaksOf: readonly (readonly LosingStreak[])[], measuredMs: number): number {
  const clients = streaksOf.length;
  const usualMs = streaksOf.map(longestMs).sort((a, b) => a - b)[Math.floor((clients - 1) / 2)];
  const lockedOutMs = streaksOf.map((streaks) =>
    sum(streaks, (streak) => (isLockout(streak, { clients, usualMs }) ? streak.ms : 0)),
  );
  return lockedOutMs.filter((ms) => ms >= leastLockedOutShare * measuredMs).length;
}

export interface Shares {
  readonly jain: number;
  readonly handoffsPerClient: number;
  /** The longest losing streak, as a share of the measured time. */
  readonly longestStreakShare: number;
}

/**
 * Returns whether luck can explain a low Jain's index. By luck, the squared coefficient of variation of the clients'
 * acquires, 1 / jain - 1, is about the share of the time that a long losing streak takes.
 */
export function areSharesLuck({ jain, handoffsPerClient, longestStreakShare }: Shares): boolean {
  return handoffsPerClient < 5 || 1 / jain - 1 < 3 * longestStreakShare;
}

/**
 * Returns whether clearly more than 3 of 4 acquires went to the previous holder. The margin is two standard errors.
 * With long jobs and the default think time, any polling lock reaches 50 to 70 %.
 */
export function favoursHolder(repeatedShare: number, acquires: number): boolean {
  return repeatedShare > 0.75 + 2 * Math.sqrt((0.75 * 0.25) / acquires);
}
