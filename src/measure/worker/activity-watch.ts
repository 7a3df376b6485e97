/**
 * Follows the calls of a worker's clients and the commands of their lock, and notes what each client was doing when the
 * measurement ended. Later events are left out, because lockbench then ends the faults and cancels the requests. One
 * watch follows all rounds with the same keys, because a write that an acquire left in one round blocks the next ones.
 */
import { nowNs } from '../../base/clock.js';
import { benchmarkRenderer, type Render } from '../../base/outside-data.js';
import { generalized } from '../../base/placeholders.js';
import { shortened } from '../../base/words.js';
import type {
  CommandProfile,
  LastCall,
  LastTraffic,
  ScriptNames,
  SeenCommand,
  StuckClients,
} from '../../contract/index.js';
import { shortestOutageMs } from '../../rules/outages.js';
import { controlIndex, windowIndex, type Control } from '../record/shared.js';
import { CommandCounts } from './command-counts.js';
import { textOf } from './error-log.js';
import { exchangeTexts, scriptNames } from '../../backends/shared/exchange-text.js';
import type { Exchange, ExchangeObserver } from '../../backends/shared/exchanges.js';
import type { LockTraffic } from '../../backends/lock-traffic.js';
import { TrafficLog, type Step, type TrafficEvent } from './traffic-log.js';

/** A client whose attempts fail counts as waiting only if its current attempt has taken this many ms. */
const hangingMs = 1000;
const longestCommand = 120;

/** The state of a worker at the end of the measurement. Each time is in ms before that end. */
export interface WorkerActivity {
  /** Null if no client has acquired the lock. */
  readonly acquiredAgoMs: number | null;
  /** Leaves out the clients that were in a job, between two jobs, or had only just begun a call. */
  readonly clients: readonly Omit<StuckClients, 'count'>[];
  /** Missing if lockbench does not see the lock's commands. */
  readonly events?: readonly TrafficEvent[];
  readonly profile?: CommandProfile;
  readonly scriptNames?: ScriptNames;
}

export interface ClientState {
  readonly id: number;
  stage: 'idle' | 'acquiring' | 'between attempts' | 'holding' | 'releasing';
  sinceNs: number;
  /** The lock of the current request. */
  key: number;
  step: Step | null;
  /** The latest attempt since the client's last acquire that ended without the lock. A refusal has no error. */
  failed: { readonly startNs: number; readonly failure: { readonly error: unknown } | null } | null;
}

const steps: Partial<Record<ClientState['stage'], Step['step']>> = {
  acquiring: 'acquire',
  holding: 'job',
  releasing: 'release',
};

export type WatchedTraffic = Pick<LockTraffic, 'commands' | 'sentNs' | 'connections'>;

export class ActivityWatch implements ExchangeObserver {
  #clients: ClientState[] = [];
  readonly #render: Render;
  readonly #log = new TrafficLog();
  #counts: CommandCounts;
  #jobs = 0;
  #hasSeenOverlap = false;
  #acquiredNs = -Infinity;
  #lastAnswered: Exchange | null = null;
  #atEnd: WorkerActivity | null = null;

  /**
   * @param traffic Null if the lock uses lockbench's own client.
   * @param durationsMs The times that the lock is called with.
   */
  constructor(
    private control: Pick<Control, 'window' | 'words'>,
    readonly keyPrefix: string,
    private readonly traffic: WatchedTraffic | null,
    durationsMs: readonly number[] = [],
  ) {
    this.#counts = new CommandCounts(keyPrefix);
    this.#render = benchmarkRenderer(keyPrefix, durationsMs);
  }

  nextRound(control: Pick<Control, 'window' | 'words'>): this {
    this.control = control;
    this.#log.nextRound();
    this.#counts = new CommandCounts(this.keyPrefix);
    [this.#clients, this.#jobs, this.#hasSeenOverlap, this.#atEnd] = [[], 0, false, null];
    return this;
  }

  addClient(id: number): ClientState {
    const client: ClientState = { id, stage: 'idle', sinceNs: 0, key: 0, step: null, failed: null };
    this.#clients.push(client);
    return client;
  }

  /** Records that a client begins a stage. Use `failed` for the end of an attempt without the lock. */
  enters(client: ClientState, stage: ClientState['stage']): void {
    const ns = this.beforeChange();
    client.stage = stage;
    client.sinceNs = ns;
    if (this.traffic !== null && this.#atEnd === null) this.#logStep(client, ns);
    if (stage !== 'holding') return;
    client.failed = null;
    this.#acquiredNs = ns;
  }

  #logStep(client: ClientState, ns: number): void {
    if (client.step !== null) {
      client.step.endNs = ns;
      this.#log.add(client.step);
    }
    const step = steps[client.stage];
    client.step =
      step === undefined ? null : { step, client: client.id, key: client.key, startNs: ns, endNs: Infinity };
    if (!this.#hasSeenOverlap && this.control.words[controlIndex.conflictCount] > 0) {
      this.#hasSeenOverlap = true;
      this.#keepLatest();
    }
    if (client.step?.step !== 'job') return;
    this.#log.granted(ns - this.#acquiredNs, client.step);
    if (ns >= this.control.window[windowIndex.openNs]) this.#jobs += 1;
  }

  #keepLatest(): void {
    const pending = [...(this.traffic?.connections ?? [])].flatMap((connection) => connection.pending.slice(0, 100));
    this.#log.keep([...pending, ...this.#clients.flatMap(({ step }) => step ?? [])]);
  }

  /** @param failure Null if the lock was busy. */
  failed(client: ClientState, failure: { readonly error: unknown } | null, willRetry: boolean): void {
    const startNs = client.sinceNs;
    this.enters(client, willRetry ? 'between attempts' : 'idle');
    client.failed = { startNs, failure };
    if (this.traffic === null || this.#atEnd !== null) return;
    const { id, key, sinceNs: ns } = client;
    this.#log.add({ step: failure ? 'error' : 'busy', client: id, key, startNs: ns, endNs: ns, error: failure?.error });
  }

  ended(exchange: Exchange): void {
    if (exchange.reply !== null && exchange.request !== null) this.#lastAnswered = exchange;
    if (this.#atEnd !== null) return;
    this.#log.add(exchange);
    this.#counts.add(exchange, exchange.endNs >= this.control.window[windowIndex.openNs]);
  }

  /** Notes the state if the measurement has just ended. Returns the current time, in ns. */
  beforeChange(): number {
    const ns = nowNs();
    const closeNs = this.control.window[windowIndex.closeNs];
    if (this.#atEnd === null && ns >= closeNs) {
      this.#atEnd = this.stateAt(closeNs);
      this.#keepLatest();
    }
    return ns;
  }

  /** Returns null if the measurement has not ended, as in a worker that crashes. */
  result(silentReleases = 0): WorkerActivity | null {
    this.beforeChange();
    if (this.#atEnd === null || this.traffic === null) return this.#atEnd;
    const profile = {
      jobs: this.#jobs,
      ...(silentReleases > 0 && { silentReleases }),
      kinds: this.#counts.list(this.#render),
    };
    if (this.traffic.commands === 0) return { ...this.#atEnd, profile };
    return {
      ...this.#atEnd,
      profile,
      scriptNames: scriptNames(),
      events: this.#log.list(this.keyPrefix, this.#render),
    };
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
    return { acquiredAgoMs: this.#acquiredNs === -Infinity ? null : agoMs(this.#acquiredNs), clients };
  }

  #lastCallOf({ stage, failed }: ClientState, ms: number): LastCall | null {
    const isInCall = stage === 'acquiring' || stage === 'releasing';
    if (isInCall && ms >= (failed === null ? shortestOutageMs : hangingMs)) return { kind: stage, ms };
    if (failed === null) return null;
    if (failed.failure === null) return { kind: 'refused' };
    return { kind: 'error', message: this.#render('error', textOf(failed.failure.error)) };
  }

  /** @param attemptNs The start of the client's last failed attempt. A pause after a command is only a retry delay. */
  #lastTraffic(attemptNs: number, agoMs: (ns: number) => number): LastTraffic | null {
    // A lock without any visible command may send them from another process or a native add-on.
    if (this.traffic === null || this.traffic.commands === 0) return null;
    const { connections, sentNs } = this.traffic;
    const pending = [...connections].flatMap((connection) => connection.pending.at(0) ?? []);
    const oldest = pending.sort((one, other) => one.startNs - other.startNs).at(0);
    if (oldest !== undefined && agoMs(oldest.startNs) >= shortestOutageMs)
      return { kind: 'unanswered', ms: agoMs(oldest.startNs), command: this.#seen(oldest).command };
    if (agoMs(sentNs) >= shortestOutageMs && attemptNs - sentNs >= shortestOutageMs * 1e6)
      return { kind: 'none', ms: agoMs(sentNs), isConnected: connections.size > 0 };
    const last = this.#lastAnswered;
    return last === null || (last.endNs < attemptNs && attemptNs < Infinity)
      ? null
      : { kind: 'answered', ...this.#seen(last) };
  }

  #seen(exchange: Exchange): SeenCommand {
    const { command, reply } = exchangeTexts(exchange, this.#render);
    // These texts stand for a group of clients.
    const shown = (text: string): string => shortened(generalized(text), longestCommand);
    return { command: shown(command), reply: shown(reply) };
  }
}
