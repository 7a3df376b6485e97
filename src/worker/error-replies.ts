/**
 * Counts the error replies that Redis sends to a user's lock. Such a lock has its own connections, and it may ignore an
 * error, so that the lock only seems to be busy.
 */
import { Socket } from 'node:net';
import type { NodeFailure } from '../contract/index.js';
import type { NodeEndpoint } from '../backends/shared/endpoint.js';
import { FailureCounts } from '../backends/shared/failure-counts.js';
import { serverFailure } from '../backends/shared/failures.js';
import { addressOf, watchConnections } from '../base/connections.js';
import { hideSecrets } from '../base/passwords.js';

/** An error reply is a line such as `-ERR syntax error`. */
const errorReply = /(?:^|\r\n)-([A-Z]{3,} [^\r]*)/g;
const minus = 0x2d;
const lineWithMinus = Buffer.from('\r\n-');
/** Errors that clients expect: redirections in a cluster, and refusals of the commands that set up a connection. */
const expected = /^(MOVED|ASK|NOPROTO|NOAUTH) |['`](hello|auth|info|client|setinfo|setname|maint_notifications)\b/i;

/** Starts to watch all new connections of this thread to `endpoints`. Returns a function that lists the errors so far. */
export function watchErrorReplies(endpoints: readonly NodeEndpoint[]): () => readonly NodeFailure[] {
  const addresses = endpoints.map(addressOf);
  const counts = endpoints.map(() => new FailureCounts());
  watchConnections((address, socket) => {
    const node = addresses.indexOf(address);
    if (node >= 0) onErrorReply(socket, (message) => counts[node].add(serverFailure(hideSecrets(message), false)));
    return true;
  });
  return () => counts.flatMap((one, node) => one.list(node));
}

/** Wraps `push`, because a listener for `data` would take the data away from a client that reads it later. */
function onErrorReply(socket: Socket, listener: (message: string) => void): void {
  socket.push = (chunk: unknown, encoding) => {
    // Most replies are no errors. They are not parsed, so that the measured lock does not become slower.
    if (Buffer.isBuffer(chunk) && (chunk[0] === minus || chunk.includes(lineWithMinus)))
      for (const [, message] of chunk.toString().matchAll(errorReply)) if (!expected.test(message)) listener(message);
    return Socket.prototype.push.call(socket, chunk, encoding);
  };
}
