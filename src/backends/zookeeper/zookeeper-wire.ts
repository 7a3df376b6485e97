/**
 * Encodes and decodes ZooKeeper messages. Source: the file `zookeeper.jute` of ZooKeeper, which lists the fields of
 * each message. A text or a list begins with its length.
 */
import type { Znode, ZookeeperFailure, ZookeeperRefusal } from '../../contract/index.js';
import { sum } from '../../base/sum.js';

export const ops = { create: 15, delete: 2, get: 4, sync: 9, children: 12, close: -11 } as const;
export type Op = (typeof ops)[keyof typeof ops];

/** ZooKeeper sends watch events with this special request ID (xid). */
export const watchXid = -1;

/** ZooKeeper error codes that a lock must tell apart. Source: ZooKeeper's class `KeeperException.Code`. */
const refusals: Readonly<Record<number, ZookeeperRefusal>> = {
  [-101]: 'no-node',
  [-110]: 'node-exists',
  [-111]: 'not-empty',
  [-112]: 'expired',
};

/** ZooKeeper errors that a retry does not fix, such as a missing permission or an exceeded quota. */
const prohibitions: Readonly<Record<number, Pick<ZookeeperFailure, 'code' | 'message'>>> = {
  [-102]: { code: 'NOPERM', message: 'the ACL of the node does not allow this (NoAuth)' },
  [-119]: { code: 'READONLY', message: 'the server is in read-only mode (NotReadOnly)' },
  [-124]: { code: 'NOPERM', message: 'the server accepts only clients that log in (SessionClosedRequireAuth)' },
  [-125]: { code: 'OOM', message: 'the quota of the node is used up (QuotaExceeded)' },
};

/** Error codes that do not tell whether ZooKeeper has executed the request. */
const ambiguousCodes: ReadonlySet<number> = new Set([-1, -2, -4, -7]);

/**
 * ID and password of a session. With both, a client can continue the session on a new connection. All bytes are 0 for a
 * new session.
 */
export interface SessionCredentials {
  readonly id: Buffer;
  readonly password: Buffer;
}

export const noIdentity: SessionCredentials = { id: Buffer.alloc(8), password: Buffer.alloc(16) };

const protocolVersion = 0;
const flags = { persistent: 0, 'ephemeral-sequential': 3 } as const;
const allPermissions = 31;
/** Encoded ZooKeeper ACL that allows every client to read, change and delete a node. */
const openToAll = Buffer.concat([int(1), int(allPermissions), text('world'), text('anyone')]);
const anyVersion = -1;

export function connectFrame({ id, password }: SessionCredentials, lastZxid: Buffer, timeoutMs: number): Buffer {
  return frameOf(int(protocolVersion), lastZxid, int(timeoutMs), id, int(password.length), password);
}

/** Encoders for the bodies of ZooKeeper requests. */
export const requests = {
  create: (path: string, kind: keyof typeof flags): Buffer =>
    Buffer.concat([text(path), text(''), openToAll, int(flags[kind])]),
  delete: (path: string): Buffer => Buffer.concat([text(path), int(anyVersion)]),
  get: (path: string, watch: boolean): Buffer => Buffer.concat([text(path), Buffer.of(Number(watch))]),
  children: (path: string): Buffer => Buffer.concat([text(path), Buffer.of(0)]),
  sync: text,
  close: (): Buffer => Buffer.alloc(0),
} as const;

export function requestFrame(xid: number, op: Op, fields: Buffer): Buffer {
  return frameOf(int(xid), int(op), fields);
}

function frameOf(...parts: readonly Buffer[]): Buffer {
  const length = sum(parts, (part) => part.length);
  return Buffer.concat([int(length), ...parts]);
}

function int(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function text(value: string): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([int(bytes.length), bytes]);
}

/** Decodes the server's answer to the handshake. `timeoutMs` is 0 if the session has expired. */
export function readHandshake(frame: Buffer): SessionCredentials & { readonly timeoutMs: number } {
  return { timeoutMs: frame.readInt32BE(4), id: frame.subarray(8, 16), password: readBytes(frame, 16) };
}

export function readBytes(frame: Buffer, offset: number): Buffer {
  const start = offset + 4;
  const end = start + Math.max(0, frame.readInt32BE(offset));
  if (end > frame.length) throw new RangeError('received a truncated message from ZooKeeper');
  return frame.subarray(start, end);
}

export interface ReplyHead {
  readonly xid: number;
  readonly zxid: Buffer;
  readonly error: number;
}

export const headBytes = 16;

export function readHead(frame: Buffer): ReplyHead {
  return { xid: frame.readInt32BE(0), zxid: frame.subarray(4, 12), error: frame.readInt32BE(12) };
}

export function failureOf(error: number): ZookeeperFailure {
  const refusal = refusals[error] ?? 'other';
  return {
    ...(prohibitions[error] ?? {
      code: 'ERR',
      message: `ZooKeeper replied with the error code ${error} (${refusal})`,
    }),
    fate: ambiguousCodes.has(error) ? 'maybe-executed' : 'not-executed',
    refusal,
  };
}

/** Returns whether ZooKeeper refused a request because of an ACL, a quota, a required login or read-only mode. */
export function isProhibited({ code }: ZookeeperFailure): boolean {
  return Object.values(prohibitions).some((one) => one.code === code);
}

export function readWatchedPath(frame: Buffer): string {
  // The path follows after two numbers: the type of the event, and the state of the session.
  return readBytes(frame, headBytes + 8).toString();
}

export function readChildren(frame: Buffer): readonly string[] {
  let offset = headBytes + 4;
  return Array.from({ length: Math.max(0, frame.readInt32BE(headBytes)) }, () => {
    const name = readBytes(frame, offset);
    offset += 4 + name.length;
    return name.toString();
  });
}

export function readCreated(frame: Buffer): Znode {
  const path = readBytes(frame, headBytes);
  return { path: path.toString(), ...readStat(frame, headBytes + 4 + path.length) };
}

export function readNode(path: string, frame: Buffer): Znode {
  return { path, ...readStat(frame, headBytes + 4 + readBytes(frame, headBytes).length) };
}

function readStat(frame: Buffer, offset: number): Omit<Znode, 'path'> {
  return { czxid: frame.readBigInt64BE(offset), owner: ownerText(frame.readBigInt64BE(offset + ownerOffset)) };
}

const ownerOffset = 44;

function ownerText(owner: bigint): string | null {
  return owner === 0n ? null : BigInt.asUintN(64, owner).toString(16).padStart(16, '0');
}

const maxFrameBytes = 64 * 1024 * 1024;

/** Splits the received data into messages. Each connection needs its own reader. */
export class FrameReader {
  #rest: Buffer = Buffer.alloc(0);

  /** Adds received data, and returns all messages that are complete. Throws if a message has an impossible length. */
  *push(chunk: Buffer): Generator<Buffer> {
    this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    while (this.#rest.length >= 4) {
      const length = this.#rest.readInt32BE(0);
      if (length < 0 || length > maxFrameBytes)
        throw new Error(`received a message of ${length} bytes, which cannot come from ZooKeeper`);
      if (this.#rest.length < 4 + length) return;
      const frame = this.#rest.subarray(4, 4 + length);
      this.#rest = this.#rest.subarray(4 + length);
      yield frame;
    }
  }
}
