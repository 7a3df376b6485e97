/**
 * Intercepts the commands that code passes to `pg`, ioredis or node-redis. Only there do the stack and the async context
 * show who sends a command, because clients queue their commands and write them to the socket later.
 */
import { createRequire } from 'node:module';
import { around } from './guard/around.js';
import { onLoad } from './on-load.js';

/** The forms in which the clients take a command. */
type Given = { name?: string; args?: unknown[]; text?: string; values?: unknown[] };
type Exports = Record<string, { prototype: object } | undefined>;

/** Returns each command in the arguments of a method: its words, or a statement and its parameters. */
const commandsIn = {
  query: (query: Given, values: unknown) => [
    [query.text ?? query, Array.isArray(values) ? values : (query.values ?? [])],
  ],
  sendCommand: ({ name, args }: Given) => [[name, args]],
  addCommand: (words: unknown[]) => [words],
  addBatch: (batch: Given[]) => batch.map(({ args }) => [args]),
};

const clientFiles = [
  /\/node_modules\/(pg-pool\/index|pg\/lib\/client)\.js$/,
  /\/node_modules\/io(redis|valkey)[^/]*\/built\/(Redis|[Pp]ipeline|(redis|cluster)\/index)\.js$/,
  /\/node_modules\/@redis\/client\/dist\/lib\/client\/commands-queue\.js$/,
];

export const isInKnownClient = ({ stack = '' }: Error): boolean =>
  /\/node_modules\/(pg|io(redis|valkey)[^/]*|@redis\/client)\//.test(stack);

const latin1Of = (word: unknown): string => Buffer.from(String(word)).toString('latin1');

/** @param listener If it throws, the commands stay unsent. `read` returns them with one character for each byte. */
export function onClientCommands(listener: (backend: 'redis' | 'postgres', read: () => string[][]) => void): void {
  const isSeen = Symbol('lockbench seen');
  const patch = (exports: Exports): void => {
    const prototype = exports['default']?.prototype ?? exports['prototype'] ?? {};
    for (const [method, find] of Object.entries(commandsIn).filter(([name]) => name in prototype))
      around(prototype, method, (args, go) => {
        if (method === 'sendCommand') {
          // ioredis passes a command here again from a pipeline, and after it has connected.
          const command = args[0] as { [isSeen]?: true };
          if (command[isSeen]) return go(args);
          command[isSeen] = true;
        }
        const read = () => find(args[0] as never, args[1]).map((words) => words.flat().map(latin1Of));
        listener(method === 'query' ? 'postgres' : 'redis', read);
        return go(args);
      });
  };
  for (const file of clientFiles) {
    // The user's code can share a copy of the client that lockbench has already loaded.
    for (const [path, module] of Object.entries(createRequire(import.meta.url).cache))
      if (file.test(path)) patch(module?.exports as Exports);
    onLoad(file, patch);
  }
}
