/**
 * Follows the calls of a worker's clients, and notes what each one was doing when the measurement ended. Later events
 * are left out, because lockbench then ends the faults and cancels the requests. One watch follows all rounds with the
 * same keys, because a write that an acquire left in one round blocks the next ones.
 */
import { nowNs } from '../../base/clock.js';
import type { LastCall, LastTraffic, SeenCommand, StuckClients } from '../../contract/index.js';
import { shortestOutageMs } from '../../rules/outages.js';
import { redactor } from '../record/error-kinds.js';
import { windowIndex } from '../record/shared.js';
import { textOf } from './error-log.js';
import { commandText, replyText, type Exchange, type ExchangeObserver } from './exchanges.js';
import { LeftWrites } from './left-writes.js';
import type { LockTraffic } from './lock-traffic.js';

/** A client whose attempts fail counts as waiting only if its current attempt has taken this many ms. */
const hangingMs = 1000;
const longestCommand = 120;

/** The state of a worker at the end of the measurement. Each time is in ms before that end. */
export interface WorkerActivity {
  /** Null if no client has acquired the lock. */
  readonly acquiredAgoMs: number | null;
  /** Leaves out the clients that were in a job, between two jobs, or had only just begun a call. */
  readonly clients: readonly Omit<StuckClients, 'count'>[];
  readonly leftWrites: readonly (SeenCommand & { readonly key: string; readonly agoMs: number })[];
  /** See `LeftWrites.changes`. */
  readonly changes: readonly { readonly key: string; readonly agoMs: number }[];
}

export interface ClientState {
  stage: 'idle' | 'acquiring' | 'between attempts' | 'holding' | 'releasing';
  sinceNs: number;
  /** The earliest time at which the current attempt can have sent a command. A retry is reported after it has begun. */
  earliestNs: number;
  /** The latest attempt since the client's last acquire that ended without the lock. A refusal has no error. */
  failed: { readonly startNs: number; readonly failure: { readonly error: unknown } | null } | null;
}

export type WatchedTraffic = Pick<LockTraffic, 'commands' | 'sentNs' | 'connections'>;

export class ActivityWatch implements ExchangeObserver {
  #clients: ClientState[] = [];
  /** The clients of earlier rounds whose call has never returned. */
  #hung: ClientState[] = [];
  readonly #writes: LeftWrites;
  readonly #redact: (text: string) => string;
  #requests = 0;
  #acquiredNs = -Infinity;
  #releasedNs = -Infinity;
  #lastAnswered: Exchange | null = null;
  #atEnd: WorkerActivity | null = null;

  /** @param traffic Null if the lock uses lockbench's own client. */
  constructor(
    private window: Float64Array,
    readonly keyPrefix: string,
    private readonly traffic: WatchedTraffic | null,
  ) {
    this.#writes = new LeftWrites(keyPrefix);
    this.#redact = redactor(keyPrefix);
  }

  nextRound(window: Float64Array): this {
    this.window = window;
    this.#hung = [...this.#hung, ...this.#clients].filter(({ stage }) => stage !== 'idle');
    this.#clients = [];
    this.#atEnd = null;
    return this;
  }

  addClient(): ClientState {
    const client: ClientState = { stage: 'idle', sinceNs: 0, earliestNs: 0, failed: null };
    this.#clients.push(client);
    return client;
  }

  /** Records that a client begins a stage. Use `failed` for the end of an attempt without the lock. */
  enters(client: ClientState, stage: ClientState['stage']): void {
    const ns = this.beforeChange();
    const previous = client.stage;
    const isRequesting = (one: string): number => Number(one === 'acquiring' || one === 'between attempts');
    this.#requests += isRequesting(stage) - isRequesting(previous);
    client.earliestNs = previous === 'between attempts' ? client.sinceNs : ns;
    client.stage = stage;
    client.sinceNs = ns;
    if (previous === 'releasing') this.#releasedNs = ns;
    if (stage !== 'holding') return;
    client.failed = null;
    this.#acquiredNs = ns;
    this.#writes.clear();
  }

  /** @param failure Null if the lock was busy. */
  failed(client: ClientState, failure: { readonly error: unknown } | null, willRetry: boolean): void {
    const startNs = client.sinceNs;
    this.enters(client, willRetry ? 'between attempts' : 'idle');
    client.failed = { startNs, failure };
  }

  get isAcquiring(): boolean {
    return this.#requests > 0;
  }

  ended(exchange: Exchange): void {
    if (exchange.reply !== null) this.#lastAnswered = exchange;
    this.#writes.add(exchange);
  }

  /** Notes the state if the measurement has just ended. Returns the current time, in ns. */
  beforeChange(): number {
    const ns = nowNs();
    const closeNs = this.window[windowIndex.closeNs];
    if (this.#atEnd === null && ns >= closeNs) this.#atEnd = this.stateAt(closeNs);
    return ns;
  }

  /** Returns null if the measurement has not ended, as in a worker that crashes. */
  result(): WorkerActivity | null {
    this.beforeChange();
    return this.#atEnd;
  }

  stateAt(endNs: number): WorkerActivity {
    const agoMs = (ns: number): number => (endNs - ns) / 1e6;
    const clients = this.#clients.flatMap((client) => {
      const call = this.#lastCallOf(client, agoMs(client.sinceNs));
      if (call === null) return [];
      const traffic = this.#lastTraffic(
        'ms' in call || client.failed === null ? Infinity : client.failed.startNs,
        agoMs,
      );
      return { call, ...(traffic && { traffic }) };
    });
    return {
      acquiredAgoMs: this.#acquiredNs === -Infinity ? null : agoMs(this.#acquiredNs),
      clients,
      leftWrites: this.#writesOfFailedAcquires()
        .map(({ key, exchange }) => ({ key, agoMs: agoMs(exchange.endedNs), ...this.#seen(exchange) }))
        .filter((write) => write.agoMs >= shortestOutageMs),
      changes: [...this.#writes.changes()].map(([key, ns]) => ({ key, agoMs: agoMs(ns) })),
    };
  }

  #lastCallOf({ stage, failed }: ClientState, ms: number): LastCall | null {
    const isInCall = stage === 'acquiring' || stage === 'releasing';
    if (isInCall && ms >= (failed === null ? shortestOutageMs : hangingMs)) return { kind: stage, ms };
    if (failed === null) return null;
    if (failed.failure === null) return { kind: 'refused' };
    return { kind: 'error', message: this.#redact(textOf(failed.failure.error)) };
  }

  /** @param attemptNs The start of the client's last failed attempt. A pause after a command is only a retry delay. */
  #lastTraffic(attemptNs: number, agoMs: (ns: number) => number): LastTraffic | null {
    // A lock without any visible command may send them from another process or a native add-on.
    if (this.traffic === null || this.traffic.commands === 0) return null;
    const { connections, sentNs } = this.traffic;
    const pending = [...connections].flatMap((connection) => connection.pending.at(0) ?? []);
    const oldest = pending.sort((one, other) => one.sentNs - other.sentNs).at(0);
    if (oldest !== undefined && agoMs(oldest.sentNs) >= shortestOutageMs)
      return { kind: 'unanswered', ms: agoMs(oldest.sentNs), command: this.#seen(oldest).command };
    if (agoMs(sentNs) >= shortestOutageMs && attemptNs - sentNs >= shortestOutageMs * 1e6)
      return { kind: 'none', ms: agoMs(sentNs), isConnected: connections.size > 0 };
    const last = this.#lastAnswered;
    return last === null || (last.endedNs < attemptNs && attemptNs < Infinity)
      ? null
      : { kind: 'answered', ...this.#seen(last) };
  }

  /** Returns the writes that belong neither to a holder nor to an attempt that is still running. */
  #writesOfFailedAcquires() {
    const clients = [...this.#hung, ...this.#clients];
    const attempts = clients.filter(({ stage }) => stage === 'acquiring');
    const hasHolder = clients.some(({ stage }) => stage === 'holding' || stage === 'releasing');
    return this.#writes.list(attempts.length).filter(({ exchange: { sentNs, isDuringAcquire }, needsFreeKey }) => {
      const mayBeOfHolder = sentNs < this.#acquiredNs || (!needsFreeKey && (hasHolder || sentNs < this.#releasedNs));
      return isDuringAcquire && !mayBeOfHolder && attempts.every(({ earliestNs }) => earliestNs > sentNs);
    });
  }

  #seen(exchange: Exchange): SeenCommand {
    const shown = (text: string): string => {
      const redacted = this.#redact(text);
      return redacted.length > longestCommand ? `${redacted.slice(0, longestCommand)}…` : redacted;
    };
    return { command: shown(commandText(exchange)), reply: shown(replyText(exchange)) };
  }
}
