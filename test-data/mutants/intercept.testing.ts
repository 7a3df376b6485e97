/**
 * Functions that turn a correct lock into a broken lock. Tests use broken locks to make sure that lockbench finds the
 * errors.
 */
import type { Command, RedisConnection, LockSession, OnReply, RedisNode } from '../../src/contract/index.js';

/**
 * Decides what happens when a lock sends a command to Redis. Can send, change or drop the command, or return its own
 * reply.
 */
export type Intercept = (
  node: RedisNode,
  command: Command,
  send: (command: Command, done: OnReply) => void,
  done: OnReply,
) => void;

/** Returns the same Redis nodes, but each command goes to the function `intercept` first. */
export function intercepted(nodes: readonly RedisNode[], intercept: Intercept): readonly RedisNode[] {
  return nodes.map((node) => ({
    index: node.index,
    shared: interceptedLane(node, intercept),
    borrow: (cancel) => node.borrow(cancel),
    onIncarnation: (listener) => node.onIncarnation(listener),
    subscribe: (channel, onMessage, onState) => node.subscribe(channel, onMessage, onState),
  }));
}

function interceptedLane(node: RedisNode, intercept: Intercept): RedisConnection {
  const lane = node.shared;
  return {
    get connectionNumber() {
      return lane.connectionNumber;
    },
    get up() {
      return lane.up;
    },
    send: (command, timeoutMs, tag, done) =>
      intercept(node, command, (changed, onReply) => lane.send(changed, timeoutMs, tag, onReply), done),
    group: (commands, timeoutMs, tag, done) => lane.group(commands, timeoutMs, tag, done),
    settled: () => lane.settled(),
  };
}

export function replaced(session: LockSession, part: Partial<LockSession>): LockSession {
  return {
    acquire: (key, request) => session.acquire(key, request),
    release: (grant) => session.release(grant),
    ...(session.extend === undefined ? {} : { extend: (grant, ttlMs) => session.extend!(grant, ttlMs) }),
    quiesce: () => session.quiesce(),
    backlog: () => session.backlog(),
    close: () => session.close(),
    ...part,
  };
}
