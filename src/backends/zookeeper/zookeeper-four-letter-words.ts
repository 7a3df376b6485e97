/**
 * Sends ZooKeeper's commands for administrators, which are called "four-letter words". Example: `ruok`. Each command
 * needs a new connection. Source: ZooKeeper Administrator's Guide, "The Four Letter Words".
 */
import { connect } from 'node:net';
import { after } from '../../base/clock.js';
import { LockbenchError, type Endpoint } from '../../contract/index.js';
import { errorText } from '../../base/error-text.js';

const maxAnswerBytes = 1024 * 1024;

/** Sends one command, and returns the answer as text. Rejects if no answer arrives within `limitMs`. */
export function sendAdminCommand(word: string, { host, port }: Endpoint, limitMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, noDelay: true });
    let text = '';
    const stopTimer = after(limitMs, () =>
      socket.destroy(new Error(`the server did not reply to the command ${word} within ${limitMs} ms`)),
    );
    socket.setEncoding('utf8');
    socket.on('connect', () => socket.write(word));
    socket.on('data', (chunk: string) => {
      text += chunk;
      if (text.length > maxAnswerBytes)
        socket.destroy(new Error(`the reply to the command ${word} is too long, so this is probably not ZooKeeper`));
    });
    socket.on('error', (error) => {
      stopTimer();
      reject(unreachable({ host, port }, errorText(error)));
    });
    socket.on('close', () => {
      stopTimer();
      resolve(text);
    });
  });
}

export function unreachable({ host, port }: Pick<Endpoint, 'host' | 'port'>, reason: string): LockbenchError {
  return new LockbenchError(
    'UNREACHABLE',
    `cannot connect to ZooKeeper at ${host}:${port}: ${reason}`,
    'Check that ZooKeeper is running at this address. Use its client port, which is usually 2181.',
  );
}

/** Returns "standalone", "leader" or "follower". Returns null if the server does not serve requests at the moment. */
export async function modeOf(endpoint: Endpoint, limitMs: number): Promise<string | null> {
  return modeIn(await sendAdminCommand('srvr', endpoint, limitMs));
}

export function modeIn(text: string): string | null {
  return /^Mode: (\S+)/m.exec(text)?.[1] ?? null;
}
