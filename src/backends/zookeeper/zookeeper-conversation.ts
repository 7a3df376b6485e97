/** Decodes the operations and paths on one ZooKeeper connection, but never a login or the data of a node. */
import { basename } from 'node:path/posix';
import { BinaryConversation, namesReply, notification, valueReply } from '../shared/binary-conversation.js';
import type { Reply } from '../shared/conversation.js';
import * as wire from './zookeeper-wire.js';

/** The operations that begin with a path, by their code. Source: ZooKeeper's class `ZooDefs.OpCode`. */
const operations = ['', 'create', 'delete', 'exists', 'getData', 'setData', 'getACL', 'setACL', 'getChildren', 'sync'];
/** The codes of later variants, such as `create2`, and those of their originals. */
const variants: Readonly<Record<number, number>> = { 12: 8, 15: 1, 19: 1, 21: 1 };
const events = ['None', 'NodeCreated', 'NodeDeleted', 'NodeDataChanged', 'NodeChildrenChanged'];
const requestHeadBytes = 8;
const multi = 14;

function commandOf(frame: Buffer): readonly string[] {
  const code = frame.readInt32BE(4);
  const name = operations[variants[code] ?? code];
  if (!name) return [code === multi ? 'multi' : `operation ${code}`];
  const path = wire.readBytes(frame, requestHeadBytes).toString();
  return /^(exists|get)/.test(name) && frame.at(-1) === 1 ? [name, path, 'watch'] : [name, path];
}

function replyOf(frame: Buffer, operation?: string): Reply {
  const { xid, error } = wire.readHead(frame);
  if (xid === wire.watchXid)
    return notification(events[frame.readInt32BE(wire.headBytes)] ?? 'event', wire.readWatchedPath(frame));
  if (error !== 0) {
    const { refusal, code, message } = wire.failureOf(error);
    const isRefusal = refusal === 'no-node' || refusal === 'node-exists' || refusal === 'not-empty';
    return isRefusal ? { kind: 'nil', reason: refusal } : { kind: 'error', code, message };
  }
  if (operation === 'multi' && frame.readInt32BE(wire.headBytes) < 0) return { kind: 'nil', reason: 'rolled back' };
  if (operation === 'create') return valueReply(basename(wire.readBytes(frame, wire.headBytes).toString()));
  if (operation !== 'getChildren') return valueReply('OK');
  // The name of a sequential node ends with its place in the queue, in ten digits.
  return namesReply(wire.readChildren(frame).toSorted((a, b) => Number(a.slice(-10)) - Number(b.slice(-10))));
}

/** Leaves out the handshake, which is the first frame each way, and pings and logins, which have a negative xid. */
export class ZookeeperConversation extends BinaryConversation {
  readonly #requests = new wire.FrameReader();
  readonly #replies = new wire.FrameReader();
  readonly #seen = { requests: 0, replies: 0 };
  readonly #pending: string[] = [];

  protected *commandsIn(chunk: Buffer): Iterable<readonly string[]> {
    for (const frame of this.#requests.push(chunk)) {
      if (this.#seen.requests++ === 0 || frame.readInt32BE(0) < 0) continue;
      const command = commandOf(frame);
      this.#pending.push(command[0]);
      yield command;
    }
  }

  protected *repliesIn(chunk: Buffer): Iterable<Reply> {
    for (const frame of this.#replies.push(chunk)) {
      if (this.#seen.replies++ === 0 || frame.readInt32BE(0) < wire.watchXid) continue;
      yield replyOf(frame, frame.readInt32BE(0) === wire.watchXid ? undefined : this.#pending.shift());
    }
  }
}
