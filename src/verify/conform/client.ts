/**
 * Wraps the lock under test. The wrapper adds a timeout to each call and validates the result. A lock that hangs or
 * throws therefore fails only the current test case.
 */
import { InvalidStrategy } from '../../user-code/invalid-strategy.js';
import {
  LockbenchError,
  type AcquireOutcome,
  type AcquireRequest,
  type ExtendOutcome,
  type Grant,
  type LockSession,
  type LockStrategy,
  type Options,
  type ReleaseOutcome,
  type RetryPolicy,
  type StrategyPlan,
  type StrategyEnv,
} from '../../contract/index.js';
import { noCancel } from '../../base/cancel.js';
import { delay, nowMs, after, sleep } from '../../base/clock.js';
import { seededRandom, tokenSource } from '../../base/random.js';
import { retryPolicy } from '../../base/retry.js';
import { shownError } from '../../base/outside-data.js';
import { openBackend, type BackendClient } from '../../backends/open-client.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { keyPrefix } from './case-servers.js';
import { limits, within } from './limits.js';
import { checkAcquire, checkExtend, checkRelease } from './shape.js';
import type { Client } from './types.js';
import { ensure, NotApplicable, shown, Violation } from './verify.js';

export interface ClientSpec {
  readonly strategy: LockStrategy;
  readonly lockUnderTest: Pick<StrategyPlan, 'backend' | 'library' | 'client'>;
  readonly endpoints: readonly NodeEndpoint[];
  readonly options: Options;
  /** Name of the client's connections on the servers. It is also the seed for the client's random numbers. */
  readonly name: string;
  readonly retry?: RetryPolicy;
}

const connectTimeoutMs = 1_000;
const holdTries = 4;
const holdPauseMs = 200;
const pollMs = 2;
/** No test case has a shorter time limit for a call. */
const promptCallMs = 1000;

export async function openClient(spec: ClientSpec): Promise<Client> {
  const scripts = spec.strategy.scripts ?? [];
  const opened = await openBackend(spec.lockUnderTest, spec.endpoints, {
    connectTimeoutMs,
    readyWaitMs: limits.openMs,
    clientName: keyPrefix + spec.name,
    scripts,
  });
  try {
    if (!opened.isUp())
      throw new LockbenchError(
        'SERVER_FAILED',
        `the client could not connect to the test servers within ${limits.openMs} ms`,
      );
    const env = envOf(spec.name, spec.retry);
    const session = await checkedCall('open', limits.openMs, () =>
      spec.strategy.open(opened.client, env, spec.options),
    );
    return new CheckedClient(opened, session, spec);
  } catch (error) {
    await opened.close();
    throw error;
  }
}

class CheckedClient implements Client {
  readonly boundMs: number;
  dependsOnTime = false;
  readonly #promptMs: number;
  #closing: Promise<void> | null = null;

  constructor(
    private readonly opened: BackendClient,
    private readonly session: LockSession,
    { options, endpoints }: ClientSpec,
  ) {
    const name = answerOption(options);
    const answerMs = name === null ? limits.unknownAnswerMs : Number(options[name]);
    const replicaMs = typeof options['waitTimeout'] === 'number' ? options['waitTimeout'] : 0;
    // Worst case: the lock contacts the servers one by one, and each request takes the full timeout.
    this.#promptMs = Math.min(answerMs, promptCallMs);
    this.boundMs = (answerMs + replicaMs) * Math.max(3, endpoints.length) + limits.spareMs;
  }

  #call<T>(name: string, limitMs: number, ask: () => Promise<T>): Promise<T> {
    const dueMs = nowMs() + this.#promptMs;
    return checkedCall(name, limitMs, ask).finally(() => (this.dependsOnTime ||= nowMs() >= dueMs));
  }

  async acquire(key: string, ask: Partial<AcquireRequest> = {}): Promise<AcquireOutcome> {
    const request = { ttlMs: limits.leaseMs, waitMs: 0, cancel: noCancel, ...ask };
    this.dependsOnTime ||= request.waitMs > 0 || request.ttlMs < limits.leaseMs;
    const limitMs = Math.max(2 * this.boundMs, limits.spareMs) + request.waitMs;
    const outcome = await this.#call('acquire', limitMs, () => this.session.acquire(key, request));
    checkAcquire(outcome, key);
    return outcome;
  }

  async hold(key: string, ask: Partial<AcquireRequest> = {}): Promise<Grant> {
    for (let tries = 1; ; tries += 1) {
      const startMs = nowMs();
      const outcome = await this.acquire(key, ask);
      if (outcome.kind === 'granted') return outcome.grant;
      const isBusy = outcome.kind === 'refused' && outcome.why === 'busy';
      ensure(!isBusy && tries < holdTries, () => notAcquiredMessage(key, ask.waitMs ?? 0, nowMs() - startMs, outcome));
      await this.quiesce();
      // Servers that elect a leader refuse at once, so an immediate new try would get the same answer.
      await delay(tries * holdPauseMs);
    }
  }

  async release(grant: Grant): Promise<ReleaseOutcome> {
    const outcome = await this.#call('release', 2 * this.boundMs, () => this.session.release(grant));
    checkRelease(outcome);
    return outcome;
  }

  async extend(grant: Grant, ttlMs: number): Promise<ExtendOutcome> {
    const { session } = this;
    if (session.extend === undefined) throw new NotApplicable('this strategy cannot renew a lease');
    const outcome = await this.#call('extend', 2 * this.boundMs, () => session.extend!(grant, ttlMs));
    checkExtend(outcome);
    if (outcome.kind === 'refused') throw new NotApplicable('this strategy cannot renew a lease');
    return outcome;
  }

  quiesce(): Promise<void> {
    return this.#call('quiesce', limits.quiesceMs, () => this.session.quiesce());
  }

  answered(): Promise<void> {
    return this.opened.answered();
  }

  backlog(): ReturnType<LockSession['backlog']> {
    const backlog = this.session.backlog();
    ensure(
      typeof backlog?.pending === 'number',
      () => `the field "pending" in the result of backlog() must be a number, but backlog() returned ${shown(backlog)}`,
    );
    return backlog;
  }

  commands(): number {
    return this.opened.meter.commands;
  }

  async connected(): Promise<void> {
    const limitMs = nowMs() + limits.eventuallyMs;
    while (!this.opened.isUp()) {
      if (nowMs() > limitMs)
        throw new Error(`the client did not reconnect to the servers within ${limits.eventuallyMs} ms`);
      await delay(pollMs);
    }
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    try {
      await checkedCall('close', limits.closeMs, () => this.session.close());
    } finally {
      await this.opened.close();
    }
  }
}

/**
 * If a lock name has at least this many characters, error messages mention its length, because the length may have
 * caused the error.
 */
const longNameLength = 100;

function notAcquiredMessage(key: string, waitMs: number, tookMs: number, outcome: AcquireOutcome): string {
  const nameLength = key.length < longNameLength ? '' : `. The lock name has ${key.length} characters`;
  if (waitMs === 0) return `nobody held the lock, but acquire() returned ${shown(outcome)}${nameLength}`;
  const result = `acquire() returned ${shown(outcome)} after ${tookMs.toFixed(0)} ms`;
  return `the client did not acquire the lock: ${result} (wait timeout: ${waitMs} ms)${nameLength}`;
}

/** Calls the lock and returns the result. Throws a Violation if the call fails or takes longer than `limitMs`. */
async function checkedCall<T>(call: string, limitMs: number, ask: () => Promise<T>): Promise<T> {
  const late = (): Error => new Violation(`${call}() did not finish within ${Math.round(limitMs)} ms`);
  try {
    const promise = ask();
    ensure(
      typeof promise?.then === 'function',
      () => `${call}() must return a promise, but it returned ${shown(promise)}`,
    );
    return await within(promise, limitMs, late);
  } catch (error) {
    if (error instanceof Violation) throw error;
    // Without a session, nothing can be tested. A malformed result fails the test that saw it.
    if (error instanceof InvalidStrategy) throw call === 'open' ? error : new Violation(error.message);
    throw new Violation(
      `${call}() threw ${error instanceof Error ? shownError(`${error.name}: ${error.message}`) : shown(error)}`,
    );
  }
}

const fastRetry: RetryPolicy = retryPolicy({ kind: 'uniform', minMs: 1, maxMs: 10, limit: null });

const token = tokenSource();

export function envOf(stream: string, retry: RetryPolicy = fastRetry): StrategyEnv {
  return { nowMs, after, sleep, random: seededRandom(1, stream), token, retry };
}

/**
 * Returns the name of the option that sets the timeout for a server request, such as `nodeTimeout`. Returns null if the
 * lock has no such option.
 */
export function answerOption(options: Options): string | null {
  return ['nodeTimeout', 'timeout'].find((name) => typeof options[name] === 'number') ?? null;
}
