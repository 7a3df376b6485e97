/** Makes the calls of an app in one worker. To the worker, each call looks like a lock that is granted when the call ends. */
import { foreignServerError } from '../../backends/postgres/foreign-servers.js';
import { watchSessions, type SessionWatch } from '../../backends/postgres/postgres-waits.js';
import { nowMs, nowNs } from '../../base/clock.js';
import { messageOf, serverErrorIn, wholeMessageOf } from '../../user-code/app-errors.js';
import { plainData, type LoadedCalls } from '../load-calls.js';
import { effect, handleEffects } from '../../user-code/effect.js';
import type { AcquireOutcome, CallsRun, LockSession, SessionFigures } from '../../contract/index.js';
import { emptyHistogram, recordNs } from '../../measure/record/histogram.js';
import { watchClients, type OnErrorReply, type Seen } from './clients.js';
import { loadApp, type AppSource } from './load-app.js';
import { Locks } from './locks.js';
import { StatementTimes, type StatementTally } from './statement-times.js';
import { currentCall, Stopwatch } from './stopwatch.js';
import type { CallMix, CallRequest } from '../../measure/worker/tally.js';
import { callChooser, sharesOf } from './mix.js';
import { loadSqlParser } from '../../base/sql/parse-sql.js';
import { shownError } from '../../base/outside-data.js';
import { runAs } from '../../user-code/guard/actor.js';
import { stoppedText } from '../../user-code/guard/background-work.js';
import type { EndedCall, ResultSample, SampledCalls } from './results.js';
import { requireConsentInCalls } from '../../user-code/guard/program-consent.js';

export interface CallCounts {
  readonly share: number;
  readonly timeNs: Float64Array;
  readonly partsMs: number[];
  errors: number;
  firstError: string | null;
  unfinished: number;
  refused: number;
  /** True if such a call has asked for a lock. */
  hasAsked: boolean;
}

/** How often each effect and each answer has occurred. An answer is the JSON of the name, the id and the value. */
export type Outcomes = Readonly<Record<'effects' | 'answers', Map<string, number>>>;

/** What one worker has counted. */
export interface CallsTally extends Seen, Pick<Locks, 'keys'> {
  readonly calls: ReadonlyMap<string, CallCounts>;
  readonly locks: Locks['counts'];
  readonly statements: StatementTally;
  /** Null if the file has no `check`. */
  readonly outcomes: Outcomes | 'too many' | null;
  /** Null unless the run compares application tests. */
  readonly results: SampledCalls | null;
  /** Number of calls that have not ended, also of the warm-up. */
  readonly running: number;
  /** Sentences about work in the background that was kept from other servers, from files or from programs. */
  readonly keptAway: ReadonlySet<string>;
  /** Null without PostgreSQL, and in all workers but the first. */
  readonly sessions: SessionFigures | null;
}

export interface SessionSetup {
  readonly app: AppSource;
  readonly run: CallsRun;
  readonly keyPrefix: string;
  /** The values of `caller` that this worker may use. */
  readonly callers: number[];
  /** True if the requests come at even intervals. Default: false */
  readonly isEven?: boolean;
  /** Gets the result of each measured call. Default: results are not sampled */
  readonly results?: ResultSample;
  readonly onErrorReply?: OnErrorReply;
  random(): number;
  isMeasured(ns: number): boolean;
}

/** The app counts as starting for this time in ms after it has loaded. Later connections come from background work. */
const startMs = 1000;
export const mostOutcomes = 200_000;
const mostStops = 3;
/** The calls that have not ended, and the stops, of all rounds: the app stays loaded in its process. */
const [running, keptAway] = [new Set<Stopwatch>(), new Set<string>()];
let hasServed = false;
const released = Promise.resolve({ kind: 'released' } as const);

/** Throws outside the current stack, where the app cannot catch the error. */
function endWorker(error: Error): void {
  process.nextTick(() => {
    throw error;
  });
}

/** Stands for an answer with a status of 500 or more. `check` gets the answer itself. */
class ServerError extends Error {}

export class CallsSession implements LockSession, CallMix {
  readonly #calls: ReadonlyMap<string, CallCounts>;
  readonly names: readonly string[];
  readonly #choose: () => number;
  #next: CallRequest & { readonly isMeasured: boolean } = { call: 0, hasGivenUp: false, isMeasured: true };
  readonly #running = new Set<Stopwatch>();
  #outcomes: CallsTally['outcomes'];

  private constructor(
    private readonly setup: SessionSetup,
    private readonly file: LoadedCalls,
    private readonly locks: Locks,
    private readonly statements: StatementTimes,
    private readonly clients: Awaited<ReturnType<typeof watchClients>>,
    private readonly sessions: SessionWatch | null,
  ) {
    const shares = sharesOf(file);
    this.names = Object.keys(file.calls);
    this.#choose = callChooser(shares, setup.isEven === true, setup.random);
    this.#calls = new Map(
      this.names.map((name, at) => [
        name,
        {
          share: shares[at]!,
          timeNs: emptyHistogram(),
          partsMs: [0, 0, 0, 0, 0],
          errors: 0,
          firstError: null,
          unfinished: 0,
          refused: 0,
          hasAsked: false,
        },
      ]),
    );
    this.#outcomes = file.check == null ? null : { effects: new Map(), answers: new Map() };
    handleEffects((name) => this.#count('effects', name));
  }

  static async open(setup: SessionSetup): Promise<CallsSession> {
    let startedMs = Infinity;
    let clients: Awaited<ReturnType<typeof watchClients>> | null = null;
    requireConsentInCalls();
    const file = await loadApp(
      setup.app,
      (error, address) => {
        if (nowMs() > startedMs && address !== undefined && currentCall.getStore() === undefined)
          return void keptAway.add(`lockbench blocked a background connection to ${address}`);
        endWorker(error);
      },
      {
        // The first calls can be waiting for the start.
        isStarting: () => !hasServed && !clients?.clients.size,
        isInCall: () => running.has(currentCall.getStore()!),
        onStop(what) {
          if (keptAway.size < mostStops) keptAway.add(`Not tested: ${stoppedText(what)}`);
        },
      },
    );
    startedMs = nowMs() + startMs;
    if (setup.run.urls.postgres !== undefined) await loadSqlParser();
    const locks = new Locks(setup.run.locks);
    // This process may reach PostgreSQL only at the app's own address, which can be that of a proxy.
    const url = setup.callers.includes(0) ? setup.app.urls.postgres : undefined;
    const sessions = url === undefined ? null : await watchSessions(url, () => setup.isMeasured(nowNs()));
    const statements = new StatementTimes();
    clients = await watchClients(setup.app.file, locks, statements, setup.onErrorReply);
    return new CallsSession(setup, file, locks, statements, clients, sessions);
  }

  #count(of: keyof Outcomes, text: string): void {
    if (this.#outcomes === null || this.#outcomes === 'too many') return;
    const counts = this.#outcomes[of];
    if (counts.set(text, (counts.get(text) ?? 0) + 1).size > mostOutcomes) this.#outcomes = 'too many';
  }

  next(isMeasured: boolean): CallRequest {
    this.#next = { call: this.#choose(), hasGivenUp: false, isMeasured };
    return this.#next;
  }

  async acquire(key: string): Promise<AcquireOutcome> {
    const { keyPrefix, callers, run, results } = this.setup;
    const request = this.#next;
    const name = this.names[request.call]!;
    const [id, caller] = [Number(key.slice(keyPrefix.length)) + 1, callers.pop()!];
    const call = new Stopwatch(name, request.isMeasured);
    this.#running.add(call);
    running.add(call);
    const sample = (kind: EndedCall['kind'], value: unknown): void => {
      if (call.isMeasured) results?.add({ name, id, kind, value, hasGivenUp: call.wanted.size > 0 });
    };
    try {
      const value: unknown = await currentCall.run(call, () =>
        runAs('call', () => this.file.calls[name]!({ id, caller, given: run.given, effect })),
      );
      const isResponse = Object(value)[Symbol.toStringTag] === 'Response';
      // A body that nobody reads keeps its connection.
      const answer = isResponse ? await answerOf(value as Response) : value;
      if (this.#outcomes !== null) this.#count('answers', JSON.stringify([name, id, plainData(answer)]));
      sample('returned', answer);
      const status = serverErrorIn(answer);
      if (status !== null) throw new ServerError(status);
    } catch (error) {
      const counts = this.#calls.get(name)!;
      const refusal = counts.errors === 0 ? foreignServerError(wholeMessageOf(error)) : null;
      if (refusal !== null) endWorker(refusal);
      if (call.isMeasured)
        [counts.errors, counts.firstError] = [counts.errors + 1, counts.firstError ?? shownError(messageOf(error))];
      if (this.#outcomes !== null && !(error instanceof ServerError))
        this.#count('answers', JSON.stringify([name, id, { error: messageOf(error) }]));
      if (!(error instanceof ServerError)) sample('threw', messageOf(error));
      throw error;
    } finally {
      callers.push(caller);
      hasServed = true;
      running.delete(call);
      request.hasGivenUp = call.wanted.size > 0;
      if (call.isMeasured && request.hasGivenUp) this.#calls.get(name)!.refused += 1;
      this.#end(call);
    }
    // Returns a lease that ends at once. Otherwise, two calls with the same id would count as two holders of one lock.
    const endMs = nowMs();
    return {
      kind: 'granted',
      decidedMs: endMs,
      grant: { key, token: '', validUntilMs: endMs, onLost: () => () => {} },
      tries: 1,
      roundMs: null,
    };
  }

  #end(call: Stopwatch): void {
    if (!this.#running.delete(call)) return;
    this.clients.forget(call);
    this.locks.end(call);
    if (!call.isMeasured) return;
    const counts = this.#calls.get(call.name)!;
    counts.hasAsked ||= call.hasAsked;
    recordNs(counts.timeNs, 1e6 * (call.tick() - call.startMs));
    for (const [at, ms] of call.partsMs.entries()) counts.partsMs[at]! += ms;
  }

  /** Ends the counting. Calls that still run count with their time so far. */
  tally(): CallsTally {
    const { size } = this.#running;
    for (const call of this.#running) {
      this.#calls.get(call.name)!.unfinished += 1;
      for (const held of call.held.values()) held.mayBeReleased = true;
      this.#end(Object.assign(call, { isMeasured: true }));
    }
    const { locks, clients } = this;
    locks.finish();
    return {
      calls: this.#calls,
      locks: locks.counts,
      keys: locks.keys,
      statements: this.statements.finish(),
      clients: clients.clients,
      pools: clients.pools,
      outcomes: this.#outcomes,
      results: this.setup.results?.finish() ?? null,
      running: size,
      keptAway,
      unfit: clients.unfit,
      sessions: this.sessions?.stop() ?? null,
    };
  }

  release = (): typeof released => released;
  quiesce = (): Promise<void> => Promise.resolve();
  close = (): Promise<void> => Promise.resolve();
  backlog = (): ReturnType<LockSession['backlog']> => ({ pending: 0, peak: 0, dropped: 0 });
}

async function answerOf(response: Response): Promise<unknown> {
  return { status: response.status, body: response.bodyUsed ? null : await response.text() };
}
