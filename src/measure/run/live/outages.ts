/** Detects outages: periods in which no client got a lock. During an outage, checks which servers still respond. */
import { longestJobMs } from '../../../base/hold.js';
import type { Outage, Plan } from '../../../contract/index.js';
import type { Observer } from '../../../base/observer.js';
import { longestFirst } from '../../../base/outages.js';
import { formatMs } from '../../../base/units.js';

/** If no client gets a lock for this many ms longer than expected, lockbench checks the health of the servers. */
const suspectMs = 300;
const askEveryMs = 1000;
const leastOutageMs = 1000;
/**
 * A pause of lockbench itself can make a health check fail. After a pause of over this many ms, the check is ignored.
 */
const standstillMs = 200;
/** Extra tolerance in ms for remote workers, because they send their counters only once per second. */
const remoteLagMs = 1500;
const mostOutages = 50;

export class OutageWatch {
  #outages: Outage[] = [];
  #grants = 0;
  #sinceMs = 0;
  #lookedMs = 0;
  #askedMs = -Infinity;
  #stoodStillMs = -Infinity;
  #isWaiting = false;
  #silent = new Set<string>();
  readonly #quietMs: number;

  /** @param silentServers Runs a health check, and resolves with the names of the servers that do not respond. */
  constructor(
    private readonly plan: Plan,
    private readonly silentServers: () => Promise<readonly string[]>,
    private readonly onEvent: NonNullable<Observer['event']>,
  ) {
    const gapMs = plan.load === 'bursts' ? plan.thinkMs : (plan.load === 'random' ? 10_000 : 1000) / (plan.rateHz ?? 1);
    const pauseMs = plan.rateHz === null ? 1.5 * plan.thinkMs : gapMs;
    this.#quietMs = longestJobMs(plan) + pauseMs + (plan.machines === undefined ? 0 : remoteLagMs);
  }

  look(atMs: number, grants: number, isWaiting: boolean): void {
    if (atMs - this.#lookedMs > standstillMs) this.#stoodStillMs = atMs;
    this.#lookedMs = atMs;
    if (grants > this.#grants) {
      this.#close(atMs);
      [this.#grants, this.#sinceMs, this.#isWaiting] = [grants, atMs, false];
      return;
    }
    this.#isWaiting = isWaiting;
    // Check the servers only if an acquire is overdue. Runs with injected faults expect outages and need no check.
    if (this.plan.faults.length > 0 || atMs < this.#sinceMs + this.#quietMs + suspectMs) return;
    if (atMs > this.#askedMs + askEveryMs) void this.#ask((this.#askedMs = atMs));
  }

  /** Ends the monitoring, and returns the longest outages in chronological order. */
  end(atMs: number): readonly Outage[] {
    this.#close(atMs);
    return this.#outages.toSorted((a, b) => a.fromMs - b.fromMs);
  }

  async #ask(askedMs: number): Promise<void> {
    const names = await this.silentServers();
    if (names.length === 0 || this.#sinceMs > askedMs || this.#stoodStillMs > askedMs) return;
    if (this.#silent.size === 0) this.onEvent(`no answer from ${names.join(', ')}, and no client gets a lock`);
    for (const name of names) this.#silent.add(name);
  }

  #close(untilMs: number): void {
    const ms = untilMs - this.#sinceMs;
    const silentServers = [...this.#silent];
    if (silentServers.length === 0 && !(this.#isWaiting && ms > this.#quietMs + leastOutageMs)) return;
    if (silentServers.length > 0) this.onEvent(`no client got a lock for ${formatMs(ms)}`);
    this.#silent = new Set();
    this.#outages = longestFirst([
      ...this.#outages,
      { fromMs: Math.round(this.#sinceMs), untilMs: Math.round(untilMs), silentServers },
    ]).slice(0, mostOutages);
  }
}
