/**
 * Intercepts the commands that code passes to `pg`, postgres.js, ioredis or node-redis. Only there do the stack and the
 * async context show who sends a command, because clients queue their commands and write them to the socket later.
 */
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { addressOf } from './connections.js';
import { around } from './guard/around.js';
import { onEachCopy } from './on-load.js';
import { stackHere } from './user-code.js';

export interface Sender {
  /** The server as `host:port`. Null if the client does not say. */
  readonly address: string | null;
  /** The stack on which the client began to connect. */
  readonly created: Error | undefined;
}

/** The call of a client's method that takes commands. */
export interface ClientCall {
  readonly backend: 'redis' | 'postgres';
  readonly method: string;
  /** The client's own form of the commands. */
  readonly given: object;
  /** The arguments that `go` passes to the method. */
  readonly args: unknown[];
  /** True if a pool has got the statement, and will pass it to a client. */
  readonly isPool: boolean;
  /** Returns the sender, and the commands with one character for each byte. */
  readonly read: () => Sender & { readonly commands: string[][] };
  /** Runs the method, which sends the commands. */
  readonly go: () => unknown;
}

/** Returns the result of the method. */
type Listener = (call: ClientCall) => unknown;

/** The forms in which the clients take a command. */
type Given = { name?: string; args?: unknown[]; text?: string; values?: unknown[] };
type Exports = Record<string, { prototype: object } | undefined>;
type Address = { host?: unknown; port?: unknown; path?: unknown; sentinels?: unknown };
type Client = Address & { options?: Address; redis?: object };

/** A query of postgres.js. Its arguments are values, identifiers or further queries. */
interface Template {
  readonly strings: readonly string[];
  readonly args: readonly unknown[];
  readonly executed?: boolean;
}

/** Returns the text of a query, and adds its parameters to `values`. */
function textOf({ strings, args }: Template, values: unknown[]): string {
  const partOf = (value: unknown): string => {
    const part = Object(value);
    if ('strings' in part) return textOf(part, values);
    return part.constructor?.name === 'Identifier' ? String(part.value) : `$${values.push(value)}`;
  };
  // The text of `sql.unsafe()` has its own placeholders.
  if (strings.length === 1) values.push(...args);
  return strings.reduce((text, next, at) => text + partOf(args[at - 1]) + next);
}

/** Returns each command in the arguments of a method: its words, or a statement and its parameters. */
const commandsIn = {
  query: (query: Given, values: unknown) => [
    [query.text ?? query, Array.isArray(values) ? values : (query.values ?? [])],
  ],
  handle(query: Template) {
    const values: unknown[] = [];
    return [[textOf(query, values), values]];
  },
  sendCommand: ({ name, args }: Given) => [[name, args]],
  addCommand: (words: unknown[]) => [words],
  addBatch: (batch: Given[]) => batch.map(({ args }) => [args]),
};

const clientFiles = [
  /\/node_modules\/(pg-pool\/index|pg\/lib\/client|postgres\/cjs\/src\/query)\.js$/,
  /\/node_modules\/io(redis|valkey)[^/]*\/built\/(Redis|[Pp]ipeline|(redis|cluster)\/index)\.js$/,
  /\/node_modules\/@redis\/client\/dist\/lib\/client\/commands-queue\.js$/,
];
const knownClient = /\/node_modules\/(pg|postgres\/cjs|io(redis|valkey)[^/]*|@redis\/client)\//;
const deepStack = 100;

export function latin1Of(word: unknown): string {
  // An object without a prototype cannot be converted.
  const text = word instanceof Object || Object(word) !== word ? String(word) : 'object';
  return Buffer.from(text).toString('latin1');
}

/** Returns a statement, or a command with its first argument, without decoding anything. */
export function nameOfCommand(given: (Given & Partial<Template>) | string): string {
  if (typeof given === 'string') return given;
  if (Array.isArray(given)) return given.slice(0, 2).join(' ');
  const isOfIoredis = given.name !== undefined && given.text === undefined;
  return isOfIoredis ? `${given.name} ${String(given.args?.[0])}` : (given.text ?? given.strings?.[0] ?? '');
}

function addressOfClient(client: Client): string | null {
  const { host, port, path, sentinels } = client.options ?? client;
  if (typeof host !== 'string' || host.startsWith('/') || !port || path || sentinels) return null;
  return addressOf({ host, port: Number(port) });
}

/** Imports the class `Query` of postgres.js, whose ES module is not in the cache of `require`. Null without the package. */
export async function queryOfPostgresJs(require: NodeJS.Require): Promise<{ readonly prototype: object } | null> {
  try {
    const path = require.resolve('postgres').replace(/(cjs\/)?src\/index\.js$/, 'src/query.js');
    return ((await import(pathToFileURL(path).href)) as Exports)['Query'] ?? { prototype: {} };
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND' ? null : { prototype: {} };
  }
}

/**
 * Returns a function that says whether a stack is inside a client whose commands reach `listener`.
 * @param file The user's file, which is about to load.
 */
export async function onClientCommands(file: string, listener: Listener): Promise<(stack: Error) => boolean> {
  const isSeen = Symbol('lockbench seen');
  const createdAt = new WeakMap<object, Error>();
  const patch = (exports: Exports): void => {
    // The class `Client` of `pg` is exported itself, and has a `Query` too.
    const prototype = exports['prototype'] ?? (exports['default'] ?? exports['Query'])?.prototype ?? {};
    if ('sendCommand' in prototype && 'connect' in prototype)
      around(prototype, 'connect', (args, go, client: object) => {
        createdAt.getOrInsertComputed(client, () => stackHere(deepStack));
        return go(args);
      });
    for (const [method, find] of Object.entries(commandsIn).filter(([name]) => name in prototype))
      around(prototype, method, (args, go, client: Client) => {
        if (method === 'sendCommand') {
          // ioredis passes a command here again from a pipeline, and after it has connected.
          const command = args[0] as { [isSeen]?: true };
          if (command[isSeen]) return go(args);
          command[isSeen] = true;
        }
        const given = (method === 'handle' ? client : args[0]) as never;
        if (method === 'handle' && (given as Template).executed) return go(args);
        const values = args[1];
        return listener({
          backend: method === 'query' || method === 'handle' ? 'postgres' : 'redis',
          method,
          given,
          args,
          isPool: 'totalCount' in prototype,
          read: () => ({
            address: addressOfClient(client),
            created: createdAt.get(client.redis ?? client),
            commands: find(given, values).map((words) => words.flat().map(latin1Of)),
          }),
          go: () => go(args),
        });
      });
  };
  for (const pattern of clientFiles) onEachCopy(pattern, patch);
  const Query = await queryOfPostgresJs(createRequire(resolve(file)));
  const seesPostgresJs = Query !== null && 'handle' in Query.prototype;
  if (seesPostgresJs) patch({ Query });
  return ({ stack = '' }) => knownClient.test(stack) || (seesPostgresJs && stack.includes('/node_modules/postgres/'));
}
