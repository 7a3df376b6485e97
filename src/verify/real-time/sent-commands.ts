/**
 * Records the Redis commands that a client process writes to its sockets. No proxy sees them if the servers have
 * replicas, sentinels or TLS.
 */
import { ReplyReader } from '../../backends/redis/client/resp.js';
import { watchConnections } from '../../user-code/connections.js';
import { around } from '../../user-code/guard/started-code.js';

/** Call this before the lock connects. The returned function ends the recording, and returns the commands. */
export function recordSentCommands(): () => readonly (readonly string[])[] {
  const commands: string[][] = [];
  let isOver = false;
  watchConnections((_, socket) => {
    if (isOver) return true;
    // A command has the same format as a reply that is a list. The reader ignores other protocols.
    const reader = new ReplyReader({
      reply(words) {
        if (Array.isArray(words)) commands.push(words.map(String));
      },
      refuse() {},
      malformed() {},
    });
    const read = (chunk: unknown): void => {
      if (!isOver) reader.read(Buffer.from(chunk as string | Uint8Array));
    };
    // A wrapper of `write` would be lost, because `connect` resets that method.
    around(socket, '_write', (args, go) => {
      read(args[0]);
      return go(args);
    });
    around(socket, '_writev', (args, go) => {
      for (const { chunk } of args[0] as readonly { chunk: unknown }[]) read(chunk);
      return go(args);
    });
    return true;
  });
  return () => {
    isOver = true;
    return commands;
  };
}
