/**
 * Records the Redis commands that a client process writes to its sockets. No proxy sees them if the servers have
 * replicas, sentinels or TLS.
 */
import { RedisConversation } from '../../backends/redis/redis-conversation.js';
import { watchConnections } from '../../user-code/connections.js';
import { around } from '../../user-code/guard/around.js';

/** Call this before the lock connects. The returned function ends the recording, and returns the commands. */
export function recordSentCommands(): () => readonly (readonly string[])[] {
  const commands: (readonly string[])[] = [];
  let isOver = false;
  watchConnections((_, socket) => {
    if (isOver) return true;
    const conversation = new RedisConversation();
    const read = (chunk: unknown): void => {
      const requests = isOver ? [] : conversation.sent(Buffer.from(chunk as string | Uint8Array).toString('latin1'));
      commands.push(...requests.flatMap((request) => (request.isForeign ? [] : request.commands)));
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
