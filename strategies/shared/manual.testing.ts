/** Connections and a clock that a test operates by hand, to choose the order and the time of replies and failures. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { noCancel } from '../../src/base/cancel.js';
import type {
  AcquireOutcome,
  AcquireRequest,
  Command,
  Failure,
  Grant,
  OnReply,
  RedisConnection,
  RedisNode,
  Reply,
  StrategyEnv,
} from '../../src/contract/index.js';

export const timedOut: Failure = { code: 'TIMEOUT', fate: 'maybe-executed', message: 'no reply in time' };
export const reset: Failure = { code: 'RESET', fate: 'maybe-executed', message: 'the connection broke' };
export const down: Failure = { code: 'DOWN', fate: 'not-executed', message: 'no connection' };
export const noScript: Failure = { code: 'NOSCRIPT', fate: 'not-executed', message: 'NOSCRIPT No matching script' };

export type Result = Reply | Failure;

function isFailure(result: Result): result is Failure {
  return typeof result === 'object' && result !== null && 'fate' in result;
}

/** Records commands, and leaves them unanswered until the test calls `answer`. */
export class ManualConnection implements RedisConnection {
  up = true;
  connectionNumber = 1;
  readonly sent: Command[] = [];
  readonly timeoutsMs: number[] = [];
  readonly #unanswered: { tag: number; done: OnReply }[] = [];
  readonly #waitingForLateReplies: (() => void)[] = [];
  #hasLateReplies = false;

  send(command: Command, timeoutMs: number, tag: number, done: OnReply): void {
    this.group([command], timeoutMs, tag, done);
  }

  group(commands: readonly Command[], timeoutMs: number, tag: number, done: OnReply): void {
    this.sent.push(...commands);
    this.timeoutsMs.push(timeoutMs);
    this.#unanswered.push({ tag, done });
  }

  async settled(): Promise<void> {
    if (this.#hasLateReplies) await new Promise<void>((resolve) => this.#waitingForLateReplies.push(resolve));
  }

  /** Answers the oldest unanswered command, and lets the sender react. */
  async answer(result: Result): Promise<void> {
    await nextTurn();
    const oldest = this.#unanswered.shift();
    if (oldest === undefined) throw new Error('no command waits for an answer');
    if (result === timedOut) this.#hasLateReplies = true;
    if (isFailure(result)) oldest.done(oldest.tag, result, null);
    else oldest.done(oldest.tag, null, result);
    await nextTurn();
  }

  /** Ends the wait for the replies to commands that have timed out. */
  async catchUp(): Promise<void> {
    this.#hasLateReplies = false;
    for (const resolve of this.#waitingForLateReplies.splice(0)) resolve();
    await nextTurn();
  }
}

export class ManualNode implements RedisNode {
  readonly shared = new ManualConnection();
  /** The connection that `borrow` lends. */
  readonly separate = new ManualConnection();
  readonly listeners = new Set<(connectionNumber: number, up: boolean) => void>();
  openLoans = 0;

  constructor(readonly index = 0) {}

  borrow(): ReturnType<RedisNode['borrow']> {
    if (!this.shared.up) return Promise.reject(new Error('the server is down'));
    this.openLoans += 1;
    return Promise.resolve({ lane: this.separate, giveBack: () => void (this.openLoans -= 1) });
  }

  onIncarnation(listener: (connectionNumber: number, up: boolean) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  subscribe(): never {
    throw new Error('a manual node has no channels');
  }

  disconnect(): Promise<void> {
    return this.#announce(false);
  }

  reconnect(): Promise<void> {
    this.shared.connectionNumber += 1;
    return this.#announce(true);
  }

  #announce(up: boolean): Promise<void> {
    this.shared.up = up;
    for (const listener of this.listeners) listener(this.shared.connectionNumber, up);
    return this.shared.catchUp();
  }
}

export function manualNodes(count: number): ManualNode[] {
  return Array.from({ length: count }, (_, index) => new ManualNode(index));
}

/** Lets the first node answer with the first result, then the second node with the second result, and so on. */
export async function answerEach(nodes: readonly ManualNode[], results: readonly Result[]): Promise<void> {
  for (const [at, result] of results.entries()) await nodes[at].shared.answer(result);
}

/** The clock starts at 100 ms, and `sleep` moves it at once. The tokens are "token1", "token2" and so on. */
export class ManualEnv implements StrategyEnv {
  clockMs = 100;
  keyPrefix = 'run:';
  retry = { delayMs: (): number => 10 };
  #tokens = 0;

  nowMs = (): number => this.clockMs;
  random = (): number => 0.5;
  token = (): string => `token${(this.#tokens += 1)}`;

  sleep(ms: number): Promise<void> {
    this.clockMs += ms;
    return nextTurn();
  }

  after(): never {
    throw new Error('a manual clock has no timers');
  }
}

/** Returns the value of a promise, or "pending" if it still waits for something that the test controls. */
export function stateOf<T>(promise: Promise<T>): Promise<T | 'pending'> {
  return Promise.race([promise, nextTurn('pending' as const)]);
}

export function oneAttempt(ttlMs: number): AcquireRequest {
  return { ttlMs, waitMs: 0, cancel: noCancel };
}

export function grantOf(outcome: AcquireOutcome | 'pending'): Grant {
  if (outcome !== 'pending' && outcome.kind === 'granted') return outcome.grant;
  throw new Error(`the lock was not granted: ${JSON.stringify(outcome)}`);
}

/** Returns whether the lock has reported the loss of a grant. */
export function isLost(grant: Grant): boolean {
  let isCalled = false;
  const stopListening = grant.onLost(() => (isCalled = true));
  stopListening();
  return isCalled;
}
