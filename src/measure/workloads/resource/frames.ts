/**
 * The binary protocol between the workers and the process that stores the test data. All numbers are little-endian.
 * Request, 40 bytes: id u32, kind u8, unused u8, contender u16, key u32, grant u32, item f64, value f64, fence i64.
 * Answer, 16 bytes: id u32, refused u32, value f64.
 * A request of the kind `visit` sets only id and kind. It is answered with a timestamp in ns.
 */
import { timingSafeEqual } from 'node:crypto';
import { resourceOps } from '../../../contract/index.js';
import type { Operation, Outcome } from './ledger.js';

export interface ResourceAddress {
  readonly host: string;
  readonly port: number;
  /** A random password that every connection must send first, so that other programs cannot change the data. */
  readonly pass: Uint8Array;
}

export const passBytes = 32;
export const requestBytes = 40;
export const answerBytes = 16;
const kinds = { hello: 1, read: 2, write: 3, visit: 4 } as const;

export function helloFrame(pass: Uint8Array): Buffer {
  const frame = Buffer.alloc(requestBytes);
  frame[4] = kinds.hello;
  frame.set(pass, 8);
  return frame;
}

export function isHello(bytes: Buffer, at: number, pass: Uint8Array): boolean {
  return bytes[at + 4] === kinds.hello && timingSafeEqual(bytes.subarray(at + 8, at + 8 + passBytes), pass);
}

/** Builds a request for a timestamp. A lock holder sends it at the start and at the end of its critical section. */
export function visitFrame(id: number): Buffer {
  const frame = Buffer.alloc(requestBytes);
  frame.writeUInt32LE(id, 0);
  frame[4] = kinds.visit;
  return frame;
}

export function isVisit(bytes: Buffer, at: number): boolean {
  return bytes[at + 4] === kinds.visit;
}

export function requestFrame(id: number, operation: Operation): Buffer {
  const frame = Buffer.allocUnsafe(requestBytes);
  frame.writeUInt32LE(id, 0);
  frame[4] = operation.write ? kinds.write : kinds.read;
  frame[5] = 0;
  frame.writeUInt16LE(operation.contender, 6);
  frame.writeUInt32LE(operation.key, 8);
  frame.writeUInt32LE(operation.grant, 12);
  frame.writeDoubleLE(operation.item, 16);
  frame.writeDoubleLE(operation.value, 24);
  frame.writeBigInt64LE(operation.fence, 32);
  return frame;
}

/** Returns the requested read or write, or null if the request is invalid. */
export function readOperation(bytes: Buffer, at: number): Operation | null {
  const kind = bytes[at + 4];
  if (kind !== kinds.read && kind !== kinds.write) return null;
  return {
    write: kind === kinds.write,
    contender: bytes.readUInt16LE(at + 6),
    key: bytes.readUInt32LE(at + 8),
    grant: bytes.readUInt32LE(at + 12),
    item: bytes.readDoubleLE(at + 16),
    value: bytes.readDoubleLE(at + 24),
    fence: bytes.readBigInt64LE(at + 32),
  };
}

export function frameId(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at);
}

export function writeAnswer(bytes: Buffer, at: number, id: number, { op, value }: Outcome): void {
  bytes.writeUInt32LE(id, at);
  bytes.writeUInt32LE(op === resourceOps.refusedRead || op === resourceOps.refusedWrite ? 1 : 0, at + 4);
  bytes.writeDoubleLE(value, at + 8);
}

/** Returns the value in an answer, or null if the operation was refused. */
export function readAnswer(bytes: Buffer, at: number): number | null {
  return bytes.readUInt32LE(at + 4) === 1 ? null : bytes.readDoubleLE(at + 8);
}

export class FrameCutter {
  #rest: Buffer = Buffer.alloc(0);

  constructor(private readonly frameBytes: number) {}

  /** Adds received data, and returns all complete messages. Keeps an incomplete message for the next call. */
  push(data: Buffer): Buffer {
    const bytes = this.#rest.length === 0 ? data : Buffer.concat([this.#rest, data]);
    const whole = bytes.length - (bytes.length % this.frameBytes);
    this.#rest = bytes.subarray(whole);
    return bytes.subarray(0, whole);
  }
}
