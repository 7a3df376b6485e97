/** Follows an outage while it lasts, and checks which servers still respond. Reports take its times from the records. */
import { longestJobMs } from '../../../rules/hold.js';
import type { Outage } from '../../../contract/index.js';
import type { Observer } from '../../../base/observer.js';
import { leastOutageMs, lengthOf, longestFirst, outageIn, type Demand } from '../../../rules/outages.js';
import { formatMs } from '../../../base/units.js';
import type { RoundPlan } from '../../../rules/round-plan.js';

/** If no client gets a lock for this many ms longer than expected, lockbench checks the health of the servers. */
const suspectMs = 300;
const askEveryMs = 1000;
/**
 * A pause of lockbench itself can make a health check fail. After a pause of over this many ms, the check is ignored.
 */
const standstillMs = 200;
/** Extra tolerance in ms for remote workers, because they send their counters only once per second. */
const remoteLagMs = 1500;
const mostOutages = 50;

/** The counters of all workers at one moment. */
export interface Activity {
  readonly grants: number;
  readonly failed: number;
  /** Number of clients that wait for a lock or for a release. */
  readonly waiting: number;
  readonly holding: number;
}

export class OutageWatch {
  #outages: Outage[] = [];
  #grants = 0;
  #sinceMs = 0;
  #lookedMs = 0;
  #askedMs = -Infinity;
  #stoodStillMs = -Infinity;
  #failed = 0;
  /** The requests since the last grant. */
  #demand: Demand | null = null;
  #heldUntilMs = 0;
  #silent = new Set<string>();
  readonly #quietMs: number;

  /** @param silentServers Runs a health check, and resolves with the names of the servers that do not respond. */
  constructor(
    private readonly plan: RoundPlan,
    private readonly retryMaxMs: number,
    private readonly silentServers: () => Promise<readonly string[]>,
    private readonly onEvent: NonNullable<Observer['event']>,
  ) {
    const gapMs = plan.load === 'bursts' ? plan.thinkMs : (plan.load === 'random' ? 10_000 : 1000) / (plan.rateHz ?? 1);
    const pauseMs = plan.rateHz === null ? 1.5 * plan.thinkMs : gapMs;
    this.#quietMs = longestJobMs(plan) + pauseMs + (plan.machines === undefined ? 0 : remoteLagMs);
  }

  look(atMs: number, { grants, failed, waiting, holding }: Activity): void {
    const hasFailed = failed > this.#failed;
    this.#failed = failed;
    if (atMs - this.#lookedMs > standstillMs) this.#stoodStillMs = atMs;
    this.#lookedMs = atMs;
    if (grants > this.#grants) {
      this.#close(atMs);
      [this.#grants, this.#sinceMs, this.#demand] = [grants, atMs, null];
      return;
    }
    if (holding > 0) this.#heldUntilMs = atMs;
    if (hasFailed || waiting > 0) {
      const fromMs = this.#demand?.fromMs ?? atMs;
      this.#demand = { fromMs, untilMs: atMs, heldUntilMs: this.#heldUntilMs, hasFailed };
    }
    // Check the servers only if an acquire is overdue. Runs with injected faults expect outages and need no check.
    if (this.plan.faults.length > 0 || atMs < this.#sinceMs + this.#quietMs + suspectMs) return;
    if (atMs > this.#askedMs + askEveryMs) void this.#ask((this.#askedMs = atMs));
  }

  /** Returns the length so far of the current outage, or null if there is none. */
  currentMs(): number | null {
    if (this.#demand === null) return null;
    const { faults, machines, latencyMs, zonesMs = [] } = this.plan;
    const gap = { fromMs: this.#sinceMs, untilMs: this.#lookedMs, demands: [this.#demand], isLast: true };
    const isAtFault = faults.some(({ startMs }) => startMs > gap.fromMs - suspectMs && startMs < gap.untilMs);
    const usualMs = 2 * Math.max(0, ...latencyMs, ...zonesMs) + (machines === undefined ? 0 : remoteLagMs);
    const leastMs = leastOutageMs(isAtFault || this.#silent.size > 0, usualMs, this.retryMaxMs);
    const outage = outageIn(gap, { leastMs });
    return outage === null || outage.hasEnded ? null : lengthOf(outage);
  }

  /** Ends the monitoring, and returns the longest times with silent servers in chronological order. */
  end(atMs: number): readonly Outage[] {
    this.#close(atMs);
    return this.#outages.toSorted((a, b) => a.fromMs - b.fromMs);
  }

  async #ask(askedMs: number): Promise<void> {
    const names = await this.silentServers();
    if (names.length === 0 || this.#sinceMs > askedMs || this.#stoodStillMs > askedMs) return;
    if (this.#silent.size === 0) this.onEvent(`no reply from ${names.join(', ')}, and no client can acquire the lock`);
    for (const name of names) this.#silent.add(name);
  }

  #close(untilMs: number): void {
    const ms = untilMs - this.#sinceMs;
    const silentServers = [...this.#silent];
    if (silentServers.length === 0) return;
    this.onEvent(`no client acquired the lock for ${formatMs(ms)}`);
    this.#silent = new Set();
    this.#outages = longestFirst([
      ...this.#outages,
      { fromMs: Math.round(this.#sinceMs), untilMs: Math.round(untilMs), silentServers },
    ]).slice(0, mostOutages);
  }
}
