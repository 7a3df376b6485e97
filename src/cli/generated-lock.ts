/** `lockbench init --like`: generates a lock and its test for the user's application, from the files in docs/code/. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';

/** Options for testing each generated lock with lockbench. `unique-key` has none, because it uses no lock. */
const testOptions = {
  single: { env: 'REDIS_URL' },
  'single-fair': { env: 'REDIS_URL' },
  'failover-sentinel': { env: 'REDIS_SENTINELS,REDIS_MASTER_NAME', topology: 'sentinel' },
  redlock: { env: 'REDIS_URLS', nodes: 3 },
  'postgres-lease': { env: 'DATABASE_URL' },
  'unique-key': null,
} as const;

export type Design = keyof typeof testOptions;

export interface Code {
  readonly lock: string;
  readonly test: string;
  /** The npm packages that the generated lock and its test need, without a test runner. */
  readonly packages: readonly string[];
  readonly options: (typeof testOptions)[Design];
}

/** Times in ms that replace the defaults in the code. */
export interface CodeSettings {
  readonly retryMs?: number | undefined;
  readonly waitMs?: number | undefined;
}

/** Notifications do the handoff in `single-fair`, so its retries only keep a waiter's place. */
const fairRetryMs = 100;

const read = (part: string): string => readFileSync(new URL(`../../../docs/code/${part}.ts`, import.meta.url), 'utf8');
const readCompiled = (part: string): string =>
  readFileSync(new URL(`../../docs/code/${part}.js`, import.meta.url), 'utf8').replace(
    /^\/\/# sourceMappingURL.*/m,
    '',
  );

/** A comment in a shared part that says which designs get the next statement or property, and that code. */
const marked = /^( *)\/\/ (only|not) for ([\w-]+)\n(.*\n(?:\1(?: .*|\},)\n)*)/gm;

function linesFor(design: Design, code: string): readonly string[] {
  return code
    .replaceAll('\r\n', '\n')
    .replace(marked, (_, _indent, word, name, text: string) => ((word === 'only') === (name === design) ? text : ''))
    .split('\n');
}

/** Returns the code of a design and `withLock`, in the order in which they need each other. */
function joined(design: Design, main: string, withLock: string): readonly string[] {
  if (design !== 'single-fair') return [main, withLock];
  const inOrder = withLock
    .replace('await acquire(', 'await acquireInOrder(')
    .replace('neither reentrant nor fair', 'not reentrant');
  return [inOrder, main];
}

export const isDesign = (name: string): name is Design => Object.hasOwn(testOptions, name);

/**
 * Generates the source code of a lock and of its test. For a JavaScript file, the lock is the same code without types.
 * @param installed The npm packages of the user's project. They decide the Redis client and the test runner
 */
export function codeLike(
  design: Design,
  file: string,
  installed: ReadonlySet<string>,
  { retryMs, waitMs }: CodeSettings = {},
  allowsTsImports = false,
): Code {
  const readPart = file.endsWith('js') ? readCompiled : read;
  const options = testOptions[design];
  const hasVitest = installed.has('vitest');
  const isRedis = design !== 'postgres-lease' && design !== 'unique-key';
  const client = !isRedis ? 'pg' : installed.has('redis') && !installed.has('ioredis') ? 'redis' : 'ioredis';
  const [, title, main] = /^((?:\/\/.*\n)*)([^]*)$/.exec(readPart(design).replaceAll('\r\n', '\n'))!;
  const parts = [
    readPart(client === 'redis' ? 'node-redis' : client),
    ...(isRedis ? [readPart('redis-server')] : []),
    ...joined(design, main!, options === null ? '' : readPart('with-lock')),
  ];
  const lines = linesFor(design, parts.join('\n'));
  const isImport = (line: string): boolean => line.startsWith('import ');
  const imports = [...new Set(lines.filter((line) => isImport(line) && !line.includes("'./")))];
  const body = lines
    .filter((line) => !isImport(line) && !line.startsWith('export {'))
    .join('\n')
    // The parts are now one file, so their internal helpers no longer need `export`.
    .replace(/^export (?=[a-z ]+ (connect|serverAt|acquire\w*|PermanentError|store|pool|keyPrefix|retryMs)\b)/gm, '')
    .replace(/(?<=^const retryMs = )\d+/m, (usual) =>
      String(retryMs ?? (design === 'single-fair' ? fairRetryMs : usual)),
    )
    .replace(/(?<=\bwaitMs = )[\d_]+/, (usual) => String(waitMs ?? usual));
  const test = isRedis ? redisTestOf(testOptions[design], hasVitest) : testOf(options, hasVitest);
  const imported = `./${allowsTsImports ? basename(file) : basename(file).replace(/ts$/, 'js')}`;
  return {
    // The reference declares `cause` of errors for projects whose target is older than ES2022.
    lock: `${title}/// <reference lib="es2022.error" />\n${imports.join('\n')}\n\n${body}`.replace(/\n{3,}/g, '\n\n'),
    test: test.replace(/'\.\/[a-z-]+\.([jt])s'/g, (_, letter) => JSON.stringify(letter === 't' ? file : imported)),
    packages: [client, ...(isRedis ? [] : ['@types/pg']), '@types/node'],
    options,
  };
}

/** Adapts a lock to ioredis 4, which has only a default export, and whose types know `call` by its older name. */
export function forIoredis4(lock: string): string {
  return lock.replace('import { Redis }', 'import Redis').replace('redis.call(command', 'redis.send_command(command');
}

function redisTestOf(options: NonNullable<Code['options']>, hasVitest: boolean): string {
  const fields = Object.entries(options).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  // Sentinel does not run in virtual time, so a real run with failovers replaces `simulate`.
  const faultTest = (search: string): string => ('topology' in options ? `${read('failover-test')}\n` : search);
  return read('redis-test')
    .replace(/\/\/ Starts its own Redis[^]*?(?=\/\/ The other tests)/, faultTest)
    .replace("{ afterAll, test } from 'vitest'", hasVitest ? '$&' : "{ after as afterAll, test } from 'node:test'")
    .replaceAll('REDIS_URL', options.env.replace(/,.*/, ''))
    .replace(/\{ env: .*? \}/, `{ ${fields.join(', ').replaceAll('"', "'")} }`);
}

function testOf(options: Code['options'], hasVitest: boolean): string {
  const shared = read('transaction-test').replace(/^import .*\r?\n/gm, '');
  const hooks = hasVitest ? "{ afterAll as after, beforeAll as before, test } from 'vitest'" : '$&';
  return read(options === null ? 'unique-key-test' : 'postgres-lease-test')
    .replace('// transaction-test.ts', () => shared.trim())
    .replace(/^export |^\/\/ oxlint-.*\r?\n/gm, '')
    .replace("{ after, before, test } from 'node:test'", hooks);
}
