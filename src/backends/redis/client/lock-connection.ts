/**
 * The Redis connection that a lock uses. A reconnect replaces only the socket, not this object. Each command gets
 * exactly one result, always asynchronously. No command is sent twice.
 */
import { atTurnEnd } from '../../../base/event-loop-turn.js';
import type { Command, Failure, RedisConnection, OnReply, Reply } from '../../../contract/index.js';
import {
  downFailure,
  groupFailure,
  resetFailure,
  runsScript,
  serverFailure,
  timeoutFailure,
} from '../../shared/failures.js';
import { UnansweredCommands } from './in-flight.js';
import type { RoundMeter } from '../../shared/client.js';
import { FailureCounts } from '../../shared/failure-counts.js';
import type { ReplyHandler, RawConnection } from './raw-connection.js';

/**
 * Maximum number of unanswered commands on one connection. This limit is only reached if the server stops responding.
 */
export const maxInFlight = 16_384;

const tooManyInFlight = downFailure(`the server has not replied to ${maxInFlight} earlier commands on this connection`);

export class LockConnection implements RedisConnection, ReplyHandler {
  #connection: RawConnection | null = null;
  #incarnation = 0;
  #downFailure: Failure = downFailure('not connected yet');
  readonly #inFlight = new UnansweredCommands((tag, timeoutMs, done) => this.#handleTimeout(tag, timeoutMs, done));
  #turnOpen = false;
  #lateReplies = 0;
  #settledCallbacks: (() => void)[] = [];
  readonly #endTurn = (): void => {
    this.#turnOpen = false;
    this.#write();
  };

  readonly failures = new FailureCounts();

  constructor(
    private readonly meter: RoundMeter,
    private readonly onFailure?: (failure: Failure) => void,
  ) {}

  get connectionNumber(): number {
    return this.#incarnation;
  }

  get up(): boolean {
    return this.#connection !== null;
  }

  get unansweredCount(): number {
    return this.#inFlight.length;
  }

  get hasOverdueReply(): boolean {
    return this.#lateReplies > 0;
  }

  send(command: Command, timeoutMs: number, tag: number, done: OnReply): void {
    const connection = this.#connection;
    if (connection === null) return this.#failDown(tag, done);
    if (this.#inFlight.length >= maxInFlight) return refuse(tooManyInFlight, tag, done);
    this.meter.sent(command);
    this.#push(connection, command, timeoutMs, tag, done);
  }

  group(commands: readonly Command[], timeoutMs: number, tag: number, done: OnReply): void {
    const connection = this.#connection;
    if (connection === null) return this.#failDown(tag, done);
    if (this.#inFlight.length + commands.length > maxInFlight) return refuse(tooManyInFlight, tag, done);
    if (commands.length === 0) return atTurnEnd(() => done(tag, null, []));
    this.meter.sentGroup(commands.length);
    const replies: Reply[] = [];
    const failures: (Failure | null)[] = [];
    const onReply: OnReply = (_, failure, reply) => {
      replies.push(reply);
      failures.push(failure);
      if (replies.length < commands.length) return;
      const failed = groupFailure(failures);
      done(tag, failed, failed === null ? replies : null);
    };
    for (const command of commands) this.#push(connection, command, timeoutMs, tag, onReply);
  }

  settled(): Promise<void> {
    if (this.#lateReplies === 0) return Promise.resolve();
    return new Promise((resolve) => this.#settledCallbacks.push(resolve));
  }

  /**
   * Uses `connection` for all later commands. The Lua scripts of the locks must already be loaded on this connection.
   */
  attach(connection: RawConnection): void {
    this.#connection = connection;
    this.#incarnation += 1;
  }

  detach(reason: string): void {
    this.#connection = null;
    this.#downFailure = downFailure(reason);
    const reset = resetFailure(reason);
    this.#inFlight.abandon((tag, written, done) => {
      this.failures.unanswered[written ? 'RESET' : 'DOWN'] += 1;
      done(tag, written ? reset : this.#downFailure, null);
    });
    this.#lateReplies = 0;
    this.#resolveSettled();
  }

  close(reason: string): void {
    this.detach(reason);
    this.#inFlight.close();
  }

  reply(reply: Reply): void {
    this.#completeFirst(null, reply);
  }

  refuse(message: string): void {
    const failure = serverFailure(message, this.#inFlight.isScript);
    this.failures.add(failure);
    this.#completeFirst(failure, null);
    this.onFailure?.(failure);
  }

  #completeFirst(failure: Failure | null, reply: Reply): void {
    const { tag, done } = this.#inFlight;
    this.#inFlight.shift();
    this.meter.answered();
    if (done !== null) return done(tag, failure, reply);
    this.#lateReplies -= 1;
    if (this.#lateReplies === 0) this.#resolveSettled();
  }

  #handleTimeout(tag: number, timeoutMs: number, done: OnReply): void {
    this.meter.answered();
    this.failures.unanswered.TIMEOUT += 1;
    this.#lateReplies += 1;
    const failure = timeoutFailure(timeoutMs);
    done(tag, failure, null);
    this.onFailure?.(failure);
  }

  #failDown(tag: number, done: OnReply): void {
    this.failures.unanswered.DOWN += 1;
    refuse(this.#downFailure, tag, done);
  }

  #push(connection: RawConnection, command: Command, timeoutMs: number, tag: number, done: OnReply): void {
    this.#inFlight.push(runsScript(command), timeoutMs, tag, done);
    if (connection.push(command, this)) this.#write();
    // Keep this after `connection.push`. Some client libraries schedule a write in `push`, and our flush must run after
    // that write.
    if (this.#turnOpen) return;
    this.#turnOpen = true;
    atTurnEnd(this.#endTurn);
  }

  #write(): void {
    if (!this.#inFlight.hasUnwritten) return;
    this.#connection?.flush();
    this.#inFlight.wrote();
  }

  #resolveSettled(): void {
    for (const resolve of this.#settledCallbacks.splice(0)) resolve();
  }
}

/** Reports a failure asynchronously. Otherwise, a caller's retry loop could block the event loop. */
function refuse(failure: Failure, tag: number, done: OnReply): void {
  atTurnEnd(() => done(tag, failure, null));
}
