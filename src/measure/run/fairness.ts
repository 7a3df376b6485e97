/**
 * Decides whether a lock treated its clients unfairly. Unequal counts alone do not show that, because a client's turn
 * may not have come yet. The evidence is overtaking: while one client waited, another acquired the same key twice.
 * `rules/starvation.ts` says how much of that is starvation.
 */
import { jainIndex, median } from '../../base/statistics.js';
import { rowFlags, type GrantRows, type Plan, type RunResult } from '../../contract/index.js';
import { windowMs, type Round } from '../record/round.js';
import type { MissedRequest } from '../worker/protocol.js';
import { countStarved, longestMs, shortRoundMs, type LosingStreak } from '../../rules/starvation.js';
import { sum } from '../../base/sum.js';

/** Finds the clients that were overtaken in one round. It must read the acquires in time order. */
export class Overtaking {
  readonly #overtaken = new Set<number>();
  /** For each client: the key and the time of its latest acquire within the round. */
  readonly #lastKey: Int32Array;
  readonly #lastNs: Float64Array;
  /** For each key: the latest acquire whose client has since acquired the key again, and that client. */
  readonly #repeatedNs: Float64Array;
  readonly #repeatedBy: Uint16Array;
  readonly #acquiredTwice = new Set<number>();

  constructor(
    keys: number,
    clients: number,
    private readonly windowNs: readonly [openNs: number, closeNs: number],
  ) {
    this.#lastKey = new Int32Array(clients).fill(-1);
    this.#lastNs = new Float64Array(clients);
    this.#repeatedNs = new Float64Array(keys).fill(-Infinity);
    this.#repeatedBy = new Uint16Array(keys);
  }

  rows({ count, flags, key: keys, contender, enterNs, acquireUs }: GrantRows): void {
    const [openNs, closeNs] = this.windowNs;
    for (let row = 0; row < count; row += 1) {
      if ((flags[row] & rowFlags.unknown) !== 0 || enterNs[row] < openNs) continue;
      const client = contender[row];
      const key = keys[row];
      this.#waitedSince(client, key, enterNs[row] - 1000 * acquireUs[row]);
      if (enterNs[row] >= closeNs) continue;
      if (this.#lastKey[client] >= 0) this.#acquiredTwice.add(client);
      if (this.#lastKey[client] === key && this.#lastNs[client] > this.#repeatedNs[key]) {
        this.#repeatedNs[key] = this.#lastNs[client];
        this.#repeatedBy[key] = client;
      }
      this.#lastKey[client] = key;
      this.#lastNs[client] = enterNs[row];
    }
  }

  /** @param missed The requests that did not acquire the lock. The records have no rows for them. */
  result(missed: readonly MissedRequest[]): ReadonlySet<number> {
    for (const { client, key, startNs, hasFailed } of missed) {
      this.#waitedSince(client, key, startNs);
      // A client that gives up at once has no wait in which it could be overtaken, but it has lost its turn.
      const others = this.#acquiredTwice.size - Number(this.#acquiredTwice.has(client));
      if (hasFailed && others > 0) this.#overtaken.add(client);
    }
    return this.#overtaken;
  }

  #waitedSince(client: number, key: number, askedNs: number): void {
    if (this.#repeatedNs[key] > askedNs && this.#repeatedBy[key] !== client) this.#overtaken.add(client);
  }
}

const overtakenIn = (rounds: readonly Round[]): readonly number[] => [
  ...new Set(rounds.flatMap(({ overtakenClients }) => overtakenClients)),
];

const neverServedIn = (rounds: readonly Round[]): readonly number[] =>
  overtakenIn(rounds).filter((client) => rounds.every(({ grantsOf }) => !grantsOf[client]));

/** Returns a client's losing streaks. The rounds without an acquire make one streak, so that short rounds hide nothing. */
function streaksIn(rounds: readonly Round[], client: number): readonly LosingStreak[] {
  const own = ({ streaksOf }: Round): readonly LosingStreak[] => streaksOf?.[client] ?? [];
  const lost = rounds.filter(({ grantsOf }) => !grantsOf[client]).flatMap(own);
  const total = (field: keyof LosingStreak): number => sum(lost, (streak) => streak[field]);
  const joined = { ms: total('ms'), acquires: total('acquires'), handoffs: total('handoffs') };
  return [joined, ...rounds.filter(({ grantsOf }) => grantsOf[client] > 0).flatMap(own)];
}

function starvedIn(rounds: readonly Round[]): number {
  const streaksOf = rounds[0].grantsOf.map((_, client) => streaksIn(rounds, client));
  return countStarved(streaksOf, sum(rounds, windowMs));
}

function longestStreakOf(rounds: readonly Round[]): Pick<RunResult['fairness'], 'longestStreakMs'> {
  const streaks = rounds.flatMap(({ streaksOf = [] }) => streaksOf.flat());
  return streaks.length === 0 ? {} : { longestStreakMs: longestMs(streaks) };
}

/** Returns each client's acquires. If an open loop has few requests, it leaves out the clients that got no request. */
function withoutIdleClients({ grantsOf, waitUsOf, measured }: Round): readonly number[] {
  if (measured.attempts >= 2 * grantsOf.length) return grantsOf;
  return grantsOf.filter((grants, client) => grants > 0 || waitUsOf[client] !== null);
}

/** Returns the median of the rounds' indices, because their sum would hide an unfair round. Short rounds count as one. */
function jainOf(rounds: readonly Round[], isOpenLoop: boolean): number | null {
  const each = rounds.map((round) => (isOpenLoop ? withoutIdleClients(round) : round.grantsOf));
  const areShort =
    rounds.length > 1 &&
    rounds.every((round) => windowMs(round) < shortRoundMs && round.grantsOf.length === each[0].length);
  const totalOf = (client: number): number => sum(rounds, ({ grantsOf }) => grantsOf[client]);
  const shares = areShort ? [each[0].map((_, client) => totalOf(client))] : each;
  const indices = shares.flatMap((grants) => jainIndex(grants) ?? []);
  return indices.length > 0 ? median(indices) : null;
}

export function fairnessOf(plan: Pick<Plan, 'rateHz'>, rounds: readonly Round[]): RunResult['fairness'] {
  const jain = jainOf(rounds, plan.rateHz !== null);
  // An index means the same client only in the rounds that the same workers ran.
  const sets = [...Map.groupBy(rounds, ({ workerSet }) => workerSet).values()];
  const mostIn = (clientsOf: (set: readonly Round[]) => readonly number[]): number =>
    Math.max(0, ...sets.map((set) => clientsOf(set).length));
  const starved = Math.max(0, ...sets.map(starvedIn));
  // A client without any acquire may have starved or been unlucky. Only a longer run can tell.
  const isUnknown = jain === null || (starved === 0 && mostIn(neverServedIn) > 0);
  return {
    jain,
    starved: isUnknown ? null : starved,
    ...longestStreakOf(rounds),
    overtaken: mostIn(overtakenIn),
    grantsOf: rounds.flatMap(({ grantsOf }) => grantsOf),
    waitUsOf: rounds.flatMap(({ waitUsOf }) => waitUsOf),
  };
}

export function localHandoffsOf(rounds: readonly Round[]): Pick<RunResult, 'localHandoffShare'> {
  const local = sum(rounds, ({ localHandoffs = 0 }) => localHandoffs);
  return local === 0 ? {} : { localHandoffShare: local / sum(rounds, ({ handoffs }) => handoffs) };
}
