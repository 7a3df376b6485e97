import type { Command, Failure, RedisConnection, OnReply, RedisNode, Reply } from '../../src/contract/index.js';
import { loadScriptCommand, withSource } from './scripts.js';

export type Answer =
  { readonly failure: null; readonly reply: Reply } | { readonly failure: Failure; readonly reply: null };

const always = (): boolean => true;

/**
 * Sends a command to all Redis servers. After a NOSCRIPT error, retries with the full source of the Lua script.
 * @param wanted Called before that retry. If it returns false, the script is loaded but not run.
 */
export function sendToAll(
  nodes: readonly { readonly shared: RedisConnection }[],
  command: Command,
  timeoutMs: number,
  done: OnReply,
  wanted = always,
): void {
  const onReply: OnReply =
    command.script === undefined
      ? done
      : (index, failure, reply) => {
          if (failure?.code !== 'NOSCRIPT') return done(index, failure, reply);
          nodes[index].shared.send(wanted() ? withSource(command) : loadScriptCommand(command), timeoutMs, index, done);
        };
  for (let index = 0; index < nodes.length; index += 1) nodes[index].shared.send(command, timeoutMs, index, onReply);
}

export type OnAnswer = (failure: Failure | null, reply: Reply) => void;

export function send(
  lane: RedisConnection,
  command: Command,
  timeoutMs: number,
  done: OnAnswer,
  wanted = always,
): void {
  sendToAll([{ shared: lane }], command, timeoutMs, (_, failure, reply) => done(failure, reply), wanted);
}

export function call(lane: RedisConnection, command: Command, timeoutMs: number): Promise<Answer> {
  return new Promise((resolve) => send(lane, command, timeoutMs, (failure, reply) => resolve(answer(failure, reply))));
}

/** Sends several commands on one connection, with no other command in between. */
export function callGroup(lane: RedisConnection, commands: readonly Command[], timeoutMs: number): Promise<Answer> {
  return new Promise((resolve) =>
    lane.group(commands, timeoutMs, 0, (_, failure, reply) => resolve(answer(failure, reply))),
  );
}

function answer(failure: Failure | null, reply: Reply): Answer {
  return failure === null ? { failure, reply } : { failure, reply: null };
}

export interface Tally {
  yes: number;
  no: number;
  /** Number of nodes that were unreachable, too slow, or answered with an error. */
  failed: number;
  /** One of the failures, or null if there was none. A failure of the kind "maybe-executed" takes priority. */
  failure: Failure | null;
}

/**
 * Sends a command to all nodes and counts the yes votes. Resolves when `quorum` nodes have voted yes, or when this is
 * no longer possible.
 */
export function ballot(
  nodes: readonly RedisNode[],
  command: Command,
  timeoutMs: number,
  quorum: number,
  isYes: (reply: Reply) => boolean,
): Promise<Tally> {
  return new Promise((resolve) => {
    const tally: Tally = { yes: 0, no: 0, failed: 0, failure: null };
    let decided = false;
    const onReply: OnReply = (_, failure, reply) => {
      if (decided) return;
      count(tally, failure, reply, isYes);
      decided = tally.yes >= quorum || nodes.length - tally.no - tally.failed < quorum;
      if (decided) resolve(tally);
    };
    sendToAll(nodes, command, timeoutMs, onReply, () => !decided);
  });
}

/** Like `ballot`, but asks the servers one after another. Used to compare sequential and parallel requests. */
export async function ballotSequentially(
  nodes: readonly RedisNode[],
  command: Command,
  timeoutMs: number,
  quorum: number,
  isYes: (reply: Reply) => boolean,
): Promise<Tally> {
  const tally: Tally = { yes: 0, no: 0, failed: 0, failure: null };
  for (const node of nodes) {
    const { failure, reply } = await call(node.shared, command, timeoutMs);
    count(tally, failure, reply, isYes);
    if (nodes.length - tally.no - tally.failed < quorum) break;
  }
  return tally;
}

function count(tally: Tally, failure: Failure | null, reply: Reply, isYes: (reply: Reply) => boolean): void {
  if (failure !== null) {
    tally.failed += 1;
    if (tally.failure === null || failure.fate === 'maybe-executed') tally.failure = failure;
  } else if (isYes(reply)) tally.yes += 1;
  else tally.no += 1;
}
