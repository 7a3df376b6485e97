/**
 * Finds the periods in which a cluster has no working leader, so that the checks do not blame a lock for a slow
 * election. It asks the servers only while clients wait in vain, so it does not disturb a healthy measurement.
 */
import { fieldsOf } from '../../../backends/redis/redis-facts.js';
import { longestJobMs } from '../../../rules/hold.js';
import type { FaultServer, History } from '../../../contract/index.js';
import type { RoundSpec } from '../round-spec.js';

const askEveryMs = 300;
/** Time for a healthy cluster to answer, without the distances between zones. */
const answerMs = 1000;
const tripsToAnswer = 4;

type Periods = NonNullable<History['leaderless']>;

export class LeaderWatch {
  readonly #periods: Periods[number][] = [];
  #grants = 0;
  #lookedNs = 0;
  /** The last time at which a grant or an answer proved that there was a leader. */
  #workedNs: number | null = null;
  #nextQuestionNs = 0;
  #isAsking = false;
  #isLeaderless = false;

  /** @param jobMs The time for which a holder can keep the other clients waiting. */
  constructor(
    private readonly hasLeader: () => Promise<boolean>,
    private readonly jobMs: number,
  ) {}

  look(atNs: number, grants: number, isWaiting: boolean): void {
    this.#lookedNs = atNs;
    if (this.#workedNs === null || grants > this.#grants) {
      this.#grants = grants;
      this.#nextQuestionNs = atNs + (this.jobMs + askEveryMs) * 1e6;
      this.#endPeriod();
    }
    if (isWaiting && !this.#isAsking && atNs >= this.#nextQuestionNs) void this.#ask();
  }

  /** Returns the periods without a leader, in chronological order. */
  end(): Periods {
    this.#endPeriod();
    return [...this.#periods];
  }

  async #ask(): Promise<void> {
    const grantsBefore = this.#grants;
    this.#isAsking = true;
    this.#nextQuestionNs = this.#lookedNs + askEveryMs * 1e6;
    if (await this.hasLeader()) this.#endPeriod();
    else if (this.#grants === grantsBefore) this.#isLeaderless = true;
    this.#isAsking = false;
  }

  #endPeriod(): void {
    if (this.#isLeaderless && this.#workedNs !== null)
      this.#periods.push({ fromNs: this.#workedNs, toNs: this.#lookedNs });
    this.#isLeaderless = false;
    this.#workedNs = this.#lookedNs;
  }
}

/** Returns null if the servers elect no leader. */
export function watchLeader({ plan, strategy: { topology }, servers }: RoundSpec): LeaderWatch | null {
  const limitMs = answerMs + tripsToAnswer * Math.max(0, ...(plan.zonesMs ?? []));
  const jobMs = longestJobMs(plan);
  if (topology.kind === 'cluster' && topology.nodes > 1)
    return new LeaderWatch(() => servers.hasQuorum(limitMs), jobMs);
  const name = servers.endpoints[0]?.sentinel?.masterName;
  if (name === undefined || servers.sentinels.length === 0) return null;
  return new LeaderWatch(() => hasPrimary(servers.sentinels, name, limitMs), jobMs);
}

/** Returns whether most sentinels know a primary that answers them. */
async function hasPrimary(sentinels: readonly FaultServer[], name: string, limitMs: number): Promise<boolean> {
  const seesPrimary = async (sentinel: FaultServer): Promise<boolean> => {
    const fields = fieldsOf(await sentinel.callSeparately(limitMs, 'SENTINEL', 'MASTER', name));
    const unansweredMs = Number(fields.get('last-ping-sent'));
    return fields.get('flags') === 'master' && unansweredMs < limitMs;
  };
  const answers = await Promise.all(sentinels.map((sentinel) => seesPrimary(sentinel).catch(() => false)));
  return answers.filter(Boolean).length > sentinels.length / 2;
}
