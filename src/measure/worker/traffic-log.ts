/**
 * Keeps the calls and commands of a worker from the times that an excerpt may need: its start, its first overlap, and
 * its longest times without a grant. All other events are dropped without being decoded.
 */
import type { Render } from '../../base/outside-data.js';
import { generalized } from '../../base/placeholders.js';
import { shortestOutageMs } from '../../rules/outages.js';
import { textOf } from './error-log.js';
import { exchangeTexts, isRefusal } from '../../backends/shared/exchange-text.js';
import type { Exchange } from '../../backends/shared/exchanges.js';

/** A step of a client. `busy` and `error` are the results of an attempt, and take no time. */
export interface Step {
  readonly step: 'acquire' | 'job' | 'release' | 'busy' | 'error';
  readonly client: number;
  readonly key: number;
  readonly startNs: number;
  endNs: number;
  readonly error?: unknown;
}

type Logged = Step | Exchange;

export interface TrafficEvent {
  readonly kind: Step['step'] | 'command' | 'notification';
  /** Null for traffic, because the clients of a worker share their connections. */
  readonly client: number | null;
  /** The number of the lock. Null if a command names none. */
  readonly key: number | null;
  readonly startNs: number;
  /** Null if it has not ended. */
  readonly endNs: number | null;
  /** The command or the error. This and the reply can contain marks. */
  readonly text: string;
  readonly reply: string;
  /** Equal events that followed within a second, and were only counted. */
  readonly repeats: number;
  /** The start of the last repeat. Missing without repeats. */
  readonly lastNs?: number;
  /** The index of the server that got the command. Missing if unknown. */
  readonly server?: number | undefined;
  /** True if a command got a reply that is neither an error nor a refusal. */
  readonly isAccepted?: boolean;
}

const limits = { first: 600, leadIn: 150, beforeJob: 20, uncollapsed: 1000, inGap: 3000, gaps: 8 };
const isStep = (event: Logged): event is Step => 'step' in event;

/** Tells repeats from other events without decoding their commands. */
function identityOf(event: Logged): string {
  const second = Math.floor(event.startNs / 1e9);
  const isLong = event.endNs - event.startNs >= shortestOutageMs * 1e6;
  if (isStep(event)) return `${second} ${isLong} ${event.step} ${event.step === 'error' ? textOf(event.error) : ''}`;
  const bytes = event.request?.bytes ?? '';
  const reply = event.reply?.content;
  const outcome = reply?.kind === 'rows' && reply.cells.length > 1 ? reply.count : JSON.stringify(reply);
  return `${second} ${isLong} ${event.server} ${bytes.length} ${bytes.slice(0, 24)} ${outcome}`;
}

export class TrafficLog {
  #events: Logged[] = [];
  readonly #firstOfKind = new Map<string, Logged>();
  readonly #repeats = new WeakMap<Logged, Pick<TrafficEvent, 'repeats' | 'lastNs'>>();
  /** The events before the latest job of each client. During a long job, its winning command leaves `#events`. */
  readonly #beforeJob = new Map<number, readonly Logged[]>();
  #kept: Logged[] = [];
  #gaps: { readonly ns: number; readonly events: readonly Logged[] }[] = [];
  #firstLeft = limits.first;

  /** Forgets what an earlier round has kept, but not the latest events, which can explain the next round. */
  nextRound(): void {
    [this.#kept, this.#gaps, this.#firstLeft] = [[], [], limits.first];
  }

  /** Adds an event that has ended. */
  add(event: Logged): void {
    if (this.#firstLeft > 0) this.#firstLeft = limits.first - this.#kept.push(event);
    if (this.#events.length >= limits.uncollapsed && this.#countsAsRepeat(event)) return;
    if (this.#events.push(event) > limits.inGap) this.#events.splice(limits.uncollapsed, limits.uncollapsed);
  }

  #countsAsRepeat(event: Logged): boolean {
    const identity = identityOf(event);
    const first = this.#firstOfKind.get(identity);
    if (first !== undefined)
      this.#repeats.set(first, { repeats: (this.#repeats.get(first)?.repeats ?? 0) + 1, lastNs: event.startNs });
    else if (this.#firstOfKind.set(identity, event).size > limits.inGap) this.#firstOfKind.clear();
    return first !== undefined;
  }

  /** Ends a time of `ns` without a grant. */
  granted(ns: number, job: Step): void {
    this.#beforeJob.set(job.client, this.#events.slice(-limits.beforeJob));
    if (ns >= shortestOutageMs * 1e6)
      this.#gaps = [...this.#gaps, { ns, events: [...this.#events, job] }]
        .sort((a, b) => b.ns - a.ns)
        .slice(0, limits.gaps);
    if (this.#events.length < 2 * limits.leadIn) return;
    this.#events = this.#events.slice(-limits.leadIn);
    this.#firstOfKind.clear();
  }

  /** Keeps the latest events, those that are still running, and what led to the jobs among them. */
  keep(running: readonly Logged[]): void {
    for (const event of [...this.#events, ...running]) {
      if (isStep(event) && event.step === 'job') this.#kept.push(...(this.#beforeJob.get(event.client) ?? []));
      this.#kept.push(event);
    }
  }

  list(keyPrefix: string, render: Render): readonly TrafficEvent[] {
    const lockName = new RegExp(`${RegExp.escape(keyPrefix)}(\\d+)`);
    const all = new Set([...this.#kept, ...this.#gaps.flatMap(({ events }) => events)]);
    return [...all].flatMap((event): TrafficEvent | [] => {
      const { startNs, endNs } = event;
      const common = { startNs, endNs: endNs === Infinity ? null : endNs, repeats: 0, ...this.#repeats.get(event) };
      if (isStep(event)) {
        const text = event.step === 'error' ? render('error', textOf(event.error)) : '';
        return { ...common, kind: event.step, client: event.client, key: event.key, text, reply: '' };
      }
      const { command, reply } = exchangeTexts(event, render);
      if (command === '' && event.request !== null) return [];
      const key = lockName.exec(JSON.stringify(event.request?.commands ?? event.reply?.content))?.[1];
      const kind = event.request === null ? 'notification' : 'command';
      // The values of the repeats were not compared.
      const text = common.repeats > 0 ? generalized(command) : command;
      const content = event.reply?.content;
      const isAccepted =
        content !== undefined && content.kind !== 'error' && !isRefusal(content, event.request ?? undefined);
      const sent = { text, reply, isAccepted, server: event.server };
      return { ...common, ...sent, kind, client: null, key: key === undefined ? null : Number(key) };
    });
  }
}
