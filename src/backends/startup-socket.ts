/** Reads the requests on one socket of the user's code, and holds each back until it is complete and checked. */
import type { Socket } from 'node:net';
import type { BackendName } from '../contract/index.js';
import { protocolOf } from '../user-code/connections.js';
import { conversations } from './conversations.js';
import { latin1Of } from './lock-traffic.js';
import type { Conversation, WireRequest } from './shared/conversation.js';

export interface SocketWatch {
  /** Returns false while the requests need no check. */
  isWatching(): boolean;
  /** Called for each write that is read. `protocol` is null for one that is neither Redis nor PostgreSQL. */
  onWrite(protocol: BackendName | null): void;
  /** Throws to keep the request from being sent. */
  check(protocol: BackendName, request: WireRequest): void;
}

/** @param expected The protocol of the server. Null if only the first bytes can show it. */
export function checkRequests(socket: Socket, expected: BackendName | null, watch: SocketWatch): void {
  const [write, writeParts] = [socket._write.bind(socket), socket._writev?.bind(socket)];
  let protocol: BackendName | null | undefined;
  let conversation: Conversation | undefined;
  /** The decoder can leave out later requests, but not the opening of a session. */
  let isOpening = true;
  /** The start of a request. PostgreSQL would run parts of it before the request is complete. */
  let held = '';
  const isRead = (): boolean => protocol !== null && (isOpening || held !== '' || watch.isWatching());
  const check = (bytes: string, done: (error?: Error | null) => void): void => {
    protocol ??= expected ?? protocolOf(Buffer.from(bytes, 'latin1'));
    watch.onWrite(protocol);
    try {
      if (protocol !== null) conversation ??= conversations[protocol]?.();
      for (const request of conversation?.sent(bytes) ?? []) {
        if (request.hasReply) isOpening = false;
        if (protocol !== null) watch.check(protocol, request);
      }
    } catch (error) {
      return done(error as Error);
    }
    held += bytes;
    if (Number(conversation?.buffered) > 0) return done();
    const complete = Buffer.from(held, 'latin1');
    held = '';
    write(complete, 'buffer' as BufferEncoding, done);
  };
  socket._write = (chunk: Buffer | string, encoding, done) =>
    isRead() ? check(latin1Of(chunk, encoding), done) : write(chunk, encoding, done);
  socket._writev = (parts, done) =>
    isRead()
      ? check(parts.map(({ chunk, encoding }) => latin1Of(chunk as Buffer, encoding)).join(''), done)
      : writeParts?.(parts, done);
}
