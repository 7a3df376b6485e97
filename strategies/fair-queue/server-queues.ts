/**
 * Sends the lock requests of one process to the queues on the Redis servers. Receives a message when a server gives the
 * lock to a waiting client.
 */
import type { Command, Failure, OnReply, RedisNode, Reply, StrategyEnv } from '../../src/contract/index.js';
import { renewalIntervalMs, sessionTimeoutMsFor, type LocalQueue } from './local-queue.js';
import { fairKeys, renewPlaces, entryStates, takeOrQueue, yieldResults, yieldToEarlier } from './fair-scripts.js';
import type { PlaceState, Waiter } from './fair-waiter.js';
import { evalSha } from '../shared/scripts.js';
import { send, sendToAll, type OnAnswer } from '../shared/send.js';

const maxRenewedPlaces = 500;
/** Each reply lowers the estimated round-trip time by up to 10 %, so that one slow reply is soon forgotten. */
const roundTripDecay = 0.9;

export interface ServerQueueEvents {
  /**
   * Called when a waiting client's state on a server has changed.
   * @param first True if the cause is a reply to the client's initial lock request.
   */
  changed(waiter: Waiter, first: boolean): void;
  /** Called when an answer was lost, so it is unknown whether the waiter still holds the lock on a server. */
  onLostAnswer(waiter: Waiter): void;
  /** Called when a server reports that the lock is busy. `leftMs` is the remaining TTL of the lock. */
  heldFor(key: string, server: number, leftMs: number): void;
  /** Called when a server can be reached again after a lost connection. Messages may have been lost. */
  onReconnect(server: number): void;
  /** Called when a server gives the lock to a client that no longer waits. `token` identifies the client. */
  onLateGrant(server: number, token: string): void;
}

type Refusal = readonly [ticket: number, leftMs: number, before: string];

export class ServerQueues {
  readonly waiting = new Map<string, Waiter>();
  /**
   * The pub/sub channel on which the servers tell this process about new lock holders. It also identifies the process.
   * It begins with the key prefix, because an ACL may allow no other channels.
   */
  readonly session: string;
  roundTripMs = 0;
  highestTicket = 0;
  readonly #isSubscribed: boolean[];
  readonly #stops: (() => void)[];

  constructor(
    private readonly nodes: readonly RedisNode[],
    private readonly env: StrategyEnv,
    private readonly timeoutMs: number,
    private readonly events: ServerQueueEvents,
  ) {
    this.session = `${env.keyPrefix ?? ''}fair:${env.token()}`;
    this.#isSubscribed = nodes.map(() => false);
    this.#stops = nodes.flatMap((node, server) => [
      node.subscribe(
        this.session,
        (place) => this.#onGrant(server, place),
        (state) => {
          this.#isSubscribed[server] = state === 'live';
          if (state !== 'live') return;
          for (const waiter of this.waiting.values()) this.#joinIfLeftOut(waiter, server);
          events.onReconnect(server);
        },
      ),
      node.onIncarnation((_, up) => {
        if (up) events.onReconnect(server);
      }),
    ]);
  }

  close(): void {
    for (const stop of this.#stops) stop();
  }

  /**
   * Requests the lock from all servers. Servers notify waiting clients by pub/sub, so the client joins a server's wait
   * queue only if it is subscribed to that server.
   */
  ask(waiter: Waiter): void {
    const done: OnReply = (server, failure, reply) => {
      waiter.unanswered -= 1;
      this.roundTripMs = Math.max(this.env.nowMs() - waiter.startMs, this.roundTripMs * roundTripDecay);
      this.#onAnswer(waiter, server, 1, failure, reply, true);
    };
    const wanted = (): boolean => !waiter.settled;
    if (!waiter.spec.waits || this.#isSubscribed.every(Boolean)) {
      const command = this.#requestCommand(waiter, 1, waiter.spec.waits);
      sendToAll(this.nodes, command, this.timeoutMs, done, wanted);
      return;
    }
    this.nodes.forEach(({ shared }, server) => {
      const command = this.#requestCommand(waiter, 1, this.#isSubscribed[server]);
      send(shared, command, this.timeoutMs, (failure, reply) => done(server, failure, reply), wanted);
    });
  }

  /**
   * Tells a server that the waiting clients are still alive. If the previous message has no answer yet, the new one is
   * sent after the answer.
   */
  sendHeartbeat(line: LocalQueue, server: number): void {
    if (line.pendingHeartbeats[server] > 0) {
      line.needsHeartbeat[server] = true;
      return;
    }
    const waiters = [...line.waiters];
    for (let i = 0; i < waiters.length; i += maxRenewedPlaces)
      this.#renew(line, server, waiters.slice(i, i + maxRenewedPlaces));
  }

  offer(waiter: Waiter): void {
    const lapseMs = sessionTimeoutMsFor(renewalIntervalMs(waiter.spec.ttlMs));
    if (waiter.yielding) return;
    waiter.placeStates.forEach((placeState, server) => {
      if (placeState.state !== 'holds') return;
      const number = this.#nextPlace(placeState, 'yielding');
      const { key, token } = waiter.spec;
      const args = [token, waiter.place(number), this.session, waiter.ticket, lapseMs];
      const command = evalSha(yieldToEarlier, ...fairKeys(key), ...args);
      const done: OnAnswer = (failure, reply) => this.#onOfferAnswered(waiter, placeState, number, failure, reply);
      send(this.nodes[server].shared, command, this.timeoutMs, done, () => !waiter.settled);
    });
  }

  /**
   * Rejoins the wait queue of a server that has lost this client's entry. The client keeps its queue number, and
   * therefore its position.
   */
  #askAgain(waiter: Waiter, server: number): void {
    const number = this.#nextPlace(waiter.placeStates[server], 'asked');
    const command = this.#requestCommand(waiter, number, this.#isSubscribed[server]);
    const done: OnAnswer = (failure, reply) => this.#onAnswer(waiter, server, number, failure, reply, false);
    const wanted = (): boolean => !waiter.settled && waiter.placeStates[server].place === number;
    send(this.nodes[server].shared, command, this.timeoutMs, done, wanted);
  }

  /**
   * Queues a client that asked before the subscription was confirmed. Without this, it would join only with the next
   * heartbeat, and later clients would overtake it.
   */
  #joinIfLeftOut(waiter: Waiter, server: number): void {
    const { state, failed } = waiter.placeStates[server];
    if (waiter.spec.waits && !waiter.settled && state === 'none' && !failed && this.#isSubscribed[server])
      this.#askAgain(waiter, server);
  }

  #nextPlace(placeState: PlaceState, state: 'asked' | 'yielding'): number {
    placeState.state = state;
    placeState.clean = false;
    placeState.before = '';
    placeState.askedMs = this.env.nowMs();
    placeState.place += 1;
    return placeState.place;
  }

  #requestCommand(waiter: Waiter, number: number, queues: boolean): Command {
    const { key, token, ttlMs } = waiter.spec;
    const lapseMs = queues ? sessionTimeoutMsFor(renewalIntervalMs(ttlMs)) : 0;
    const place = [waiter.place(number), this.session, waiter.ticket, waiter.placed ? 0 : 1];
    const isHeartbeat = number > 1 || waiter.spec.isHeartbeat ? 1 : 0;
    return evalSha(takeOrQueue, ...fairKeys(key), token, ttlMs, ...place, lapseMs, isHeartbeat);
  }

  #onAnswer(
    waiter: Waiter,
    server: number,
    number: number,
    failure: Failure | null,
    reply: Reply,
    first: boolean,
  ): void {
    const placeState = waiter.placeStates[server];
    if (waiter.settled || placeState.place !== number) return;
    placeState.failed = failure !== null;
    if (failure !== null) {
      if (failure.fate === 'maybe-executed') waiter.doubtful = true;
      if (waiter.failure === null || failure.fate === 'maybe-executed') waiter.failure = failure;
      if (placeState.state === 'asked') placeState.state = 'none';
      placeState.clean = failure.fate === 'not-executed' && number === 1;
    } else if (reply === 1) {
      waiter.placed = true;
      waiter.holds(placeState, placeState.askedMs);
    } else this.#refused(waiter, placeState, reply as Refusal, number);
    this.events.changed(waiter, first);
    if (failure === null && reply !== 1) this.events.heldFor(waiter.spec.key, server, (reply as Refusal)[1]);
    this.#joinIfLeftOut(waiter, server);
  }

  /**
   * Handles the reply "lock is busy". If a pub/sub message has granted the lock in the meantime, the client keeps it.
   */
  #refused(waiter: Waiter, placeState: PlaceState, [ticket, , before]: Refusal, number: number): void {
    placeState.clean = ticket === 0 && number === 1;
    placeState.ticket = ticket;
    placeState.before = before;
    if (placeState.state === 'asked') placeState.state = ticket === 0 ? 'none' : 'waits';
    waiter.placed ||= ticket > 0;
    waiter.ticket = Math.max(waiter.ticket, ticket);
    this.highestTicket = Math.max(this.highestTicket, ticket);
  }

  #onGrant(server: number, place: string): void {
    const [token, number] = place.split(':', 2);
    const waiter = this.waiting.get(token);
    if (waiter === undefined) return this.events.onLateGrant(server, token);
    const placeState = waiter.placeStates[server];
    if (placeState.place !== Number(number) || placeState.state === 'holds') return;
    waiter.holds(placeState, placeState.askedMs);
    this.events.changed(waiter, false);
  }

  #renew(line: LocalQueue, server: number, waiters: readonly Waiter[]): void {
    const numbers = waiters.map(({ placeStates }) => placeStates[server].place);
    for (const { placeStates, ticket } of waiters) raiseTicket(placeStates[server], ticket);
    const places = waiters.flatMap((waiter, i) => [waiter.ticket, waiter.place(numbers[i])]);
    const lapseMs = sessionTimeoutMsFor(line.everyMs);
    const command = evalSha(renewPlaces, ...fairKeys(line.key), this.session, lapseMs, ...places);
    const sentMs = this.env.nowMs();
    line.pendingHeartbeats[server] += 1;
    send(this.nodes[server].shared, command, this.timeoutMs, (failure, reply) => {
      line.pendingHeartbeats[server] -= 1;
      const [leftMs, ...found] = (reply ?? [-1]) as readonly number[];
      waiters.forEach((waiter, i) => {
        if (waiter.settled) return;
        waiter.placeStates[server].failed = failure !== null;
        if (failure === null && waiter.placeStates[server].place === numbers[i])
          this.#onRenewed(waiter, server, found[i], sentMs);
      });
      if (failure === null) line.heldFor(server, leftMs);
      if (line.pendingHeartbeats[server] > 0 || !line.needsHeartbeat[server]) return;
      line.needsHeartbeat[server] = false;
      this.sendHeartbeat(line, server);
    });
  }

  #onRenewed(waiter: Waiter, server: number, found: number, sentMs: number): void {
    const placeState = waiter.placeStates[server];
    if (placeState.state === 'yielding') return;
    if (found === entryStates.holds) {
      waiter.holds(placeState, sentMs);
      this.events.changed(waiter, false);
    } else if (found === entryStates.waits) {
      // The reply "still waiting" may be outdated. If a pub/sub message has already granted the lock, keeps the lock.
      if (placeState.state === 'holds') placeState.anchorMs = Math.max(placeState.anchorMs, sentMs);
      else waiter.waits(placeState, sentMs);
    } else if (placeState.state !== 'asked') {
      placeState.state = 'none';
      this.#askAgain(waiter, server);
      this.events.changed(waiter, false);
    }
  }

  #onOfferAnswered(
    waiter: Waiter,
    placeState: PlaceState,
    number: number,
    failure: Failure | null,
    reply: Reply,
  ): void {
    if (waiter.settled || placeState.place !== number || placeState.state !== 'yielding') return;
    if (failure !== null) {
      placeState.state = 'none';
      if (failure.fate === 'maybe-executed') return this.events.onLostAnswer(waiter);
    } else if (reply === yieldResults.kept) placeState.state = 'holds';
    else if (reply === yieldResults.yielded) waiter.waits(placeState, placeState.askedMs);
    else placeState.state = 'none';
    this.events.changed(waiter, false);
  }
}

/** Moves a client further back in the queue. After that, it is unknown which client is directly in front of it. */
function raiseTicket(placeState: PlaceState, ticket: number): void {
  if (placeState.ticket >= ticket) return;
  placeState.ticket = ticket;
  placeState.before = '';
}
