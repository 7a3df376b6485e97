/** The locks of `init --like` compile, and pass the tests that come with them. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { postgres, runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';
import { serverUrl } from '../../backends/registry.js';

afterAll(removeTempFolders);

const root = fileURLToPath(new URL('../../../../', import.meta.url));

/** Returns the folder of a project that has `client`, lockbench, and the files of the design. */
async function projectWith(design: string, client: string, allowsTsImports = false): Promise<string> {
  const outer = makeTempFolder();
  const room = join(outer, 'app');
  mkdirSync(join(room, 'node_modules'), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(outer, 'node_modules'));
  symlinkSync(root, join(room, 'node_modules', 'lockbench'));
  writeFileSync(join(room, 'package.json'), JSON.stringify({ type: 'module', dependencies: { [client]: '*' } }));
  if (allowsTsImports)
    writeFileSync(join(room, 'tsconfig.json'), '{ "compilerOptions": { "allowImportingTsExtensions": true } }');
  const { code, err } = await bench(['init', 'lock.ts', '--like', design], { room }).ended;
  expect(code, err).toBe(0);
  expect(readFileSync(join(room, 'lock.ts'), 'utf8')).toContain(`from '${client}'`);
  return room;
}

/** Resolves with the output of a program of this repository, also if it fails. */
function run(cwd: string, command: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const [program, ...words] = command.split(' ');
  const options = { cwd, env: { ...process.env, REDIS_URL: '', REDIS_URLS: '', REDIS_SENTINELS: '', ...env } };
  return promisify(execFile)(
    program === 'node' ? process.execPath : join(root, 'node_modules', '.bin', program!),
    words,
    options,
  ).then(
    ({ stdout }) => stdout,
    (error: Error & { stdout: string }) => `${error.message}${error.stdout}`,
  );
}

const compile = 'tsc --strict --noEmit --skipLibCheck --module nodenext --types node lock.ts lock.test.ts';
const passes = /pass [1-9]\d*\n. fail 0/;

eachCase(
  [
    long(['single', 'ioredis']),
    long(['redlock', 'ioredis']),
    ...(runsPostgres ? ([['postgres-lease', 'pg']] as const) : []).map((one) => long(one)),
    long(['single', 'redis']),
    long(['redlock', 'redis']),
    long(['failover-sentinel', 'ioredis']),
    long(['failover-sentinel', 'redis']),
  ],
  'lockbench finds no bug in %s with %s',
  async (design, client) => {
    const room = await projectWith(design, client);
    expect(await run(room, compile)).toBe('');
    expect(await run(room, 'tsx --test lock.test.ts')).toMatch(passes);
  },
  { timeout: 660_000 },
);

it('the test runs without tsx if the project allows .ts imports', { tags: ['long'], timeout: 660_000 }, async () => {
  expect(await run(await projectWith('single', 'ioredis', true), 'node --test lock.test.ts')).toMatch(passes);
});

const lateWrite = `import { close, fenced, setup, withLock } from './lock.js';
await setup();
const write = (lease) => fenced(lease, (client) => client.query('SELECT 1')).then(() => 'written', () => 'refused');
const old = await withLock('job', 60_000, async (lease) => lease);
console.log(await withLock('job', 60_000, async (lease) => [await write(old), await write(lease)].join()));
await close();`;

it.skipIf(!runsPostgres)('a second payment and a late write are refused', async () => {
  const [once, lease] = await Promise.all(['unique-key', 'postgres-lease'].map((design) => projectWith(design, 'pg')));
  writeFileSync(join(lease!, 'late.ts'), lateWrite);
  const { servers, close } = await postgres();
  const env = { DATABASE_URL: serverUrl(servers.endpoints[0]!, 'postgres') };
  try {
    expect(await run(once!, compile)).toBe('');
    expect(await run(once!, 'tsx --test lock.test.ts', env)).toMatch(passes);
    expect(await run(lease!, 'tsx late.ts', env)).toBe('refused,written\n');
  } finally {
    await close();
  }
});

it('imports ioredis 4 by its default export', async () => {
  const room = makeTempFolder();
  writeFileSync(join(room, 'package.json'), JSON.stringify({ dependencies: { ioredis: '^4.28.5' } }));
  await bench(['init', 'lock.ts', '--like', 'single'], { room }).ended;
  expect(readFileSync(join(room, 'lock.ts'), 'utf8')).toContain("import Redis from 'ioredis'");
});

it('keeps a test that exists', async () => {
  const room = makeTempFolder();
  writeFileSync(join(room, 'lock.test.ts'), 'ours');
  const { code, err } = await bench(['init', 'lock.ts', '--like', 'single'], { room }).ended;
  expect([code, err]).toEqual([2, expect.stringContaining('lock.test.ts already exists')]);
});
