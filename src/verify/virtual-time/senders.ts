/**
 * Finds out which client and which line of the user's code have sent a command. The stack trace at the socket does not
 * show this if the Redis client has queued the command, or sends it again. So the sender is also recorded when the
 * command is passed to ioredis or node-redis.
 */
import { createRequire } from 'node:module';
import type { Sender } from '../test-cases/history.js';
import { signatureOf } from '../test-cases/recorder.js';

type Send = (this: unknown, command: unknown, ...rest: unknown[]) => unknown;

const require = createRequire(import.meta.url);
const clientFolder = /^.*[\\/]node_modules[\\/](ioredis|@redis[\\/]client)(?=[\\/])/;
const watched = new WeakSet<object>();
let onCommand: ((words: readonly unknown[]) => void) | null = null;

/** Returns the folders of the Redis clients that this process has loaded. */
export function clientFolders(): readonly string[] {
  return [...new Set(Object.keys(require.cache).flatMap((path) => clientFolder.exec(path)?.[0] ?? []))];
}

/** Loads the Redis clients in these folders, and patches their method `sendCommand`. */
export function watchClients(folders: readonly string[]): void {
  for (const folder of folders) {
    const isIoredis = folder.endsWith('ioredis');
    const main = require(folder) as { readonly prototype: object };
    const { prototype } = isIoredis ? main : (require(`${folder}/dist/lib/client`) as { default: typeof main }).default;
    if (watched.has(prototype)) continue;
    watched.add(prototype);
    const send = Reflect.get(prototype, 'sendCommand') as Send;
    const noted: Send = function (command, ...rest) {
      const { name, args } = command as { readonly name: string; readonly args: readonly unknown[] };
      onCommand?.(isIoredis ? [name, ...args] : (command as readonly unknown[]));
      return send.call(this, command, ...rest);
    };
    Reflect.set(prototype, 'sendCommand', noted);
  }
}

/** Gives EVAL the key of the equal EVALSHA, because a library repeats that command after NOSCRIPT from its own callback. */
function keyOf(process: number, words: readonly string[]): string {
  const isScript = /^eval(sha)?$/i.test(words[0] ?? '');
  return `${process} ${(isScript ? [signatureOf([words]), ...words.slice(2)] : words).join()}`;
}

/** Remembers the last sender of each command, for one test case. */
export class Senders {
  readonly #senders = new Map<string, Sender>();

  /** @param current Returns the number of the running process, and the client and line that are running in it. */
  constructor(current: () => readonly [process: number, sender: Sender]) {
    onCommand = (words) => {
      const [process, sender] = current();
      const bytes = words.map((word) => (Buffer.isBuffer(word) ? word : Buffer.from(String(word))).toString('latin1'));
      if (sender.place !== null) this.#senders.set(keyOf(process, bytes), sender);
    };
  }

  /**
   * Returns the sender of a command. If `atSocket`, the sender from the stack trace at the socket, names a client, it
   * is used. The recorded sender is less reliable, because two clients can send equal commands.
   */
  of(process: number, words: readonly string[], atSocket: Sender): Sender {
    return atSocket.client === null ? { ...atSocket, ...this.#senders.get(keyOf(process, words)) } : atSocket;
  }

  static stop(): void {
    onCommand = null;
  }
}
