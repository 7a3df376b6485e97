// @module-tag long
/** Tests locks that are part of an app, with a client at the top of a module. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Plan, Result } from '../../contract/index.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { startRedis } from '../../backends/redis/redis-process.testing.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import { bench, makeTempFolder, removeTempFolders, runFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const app = (client: string): string => `import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';

const redis = new Redis(${client});
const onlyMine = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

export async function acquire(key, ttlMs) {
  const token = randomUUID();
  return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' ? { key, token } : null;
}
export const release = ({ key, token }) => redis.eval(onlyMine, 1, key, token);
`;
const hostAndPort = 'Number(process.env.REDIS_PORT), process.env.REDIS_HOST';
const ownLock = `import { acquire, release } from './lock.mjs';\nexport default { acquire, release };\n`;

/** Creates a folder with these files. The names of the files are the keys. */
function folderWith(files: Readonly<Record<string, string>>): string {
  const room = makeTempFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(room, name), text);
  return room;
}

function run(room: string, args: string, env: NodeJS.ProcessEnv = {}): Promise<Ended> {
  return bench(args.split(' '), { room, env }).ended;
}

describe('the lock of an app', () => {
  it('gets the address of the server in environment variables, and can be measured again', async () => {
    const room = folderWith({ 'lock.mjs': app(hostAndPort), 'our-lock.mjs': ownLock });
    const args = '--strategy ./our-lock.mjs --env REDIS_HOST,REDIS_PORT --keys 1 --isolate process --duration 500ms';
    const { code, out, err } = await run(room, `${args} --format json`);
    expect(code, err).toBe(0);
    const [{ grants, lockTest }] = (JSON.parse(out) as Result).runs;
    expect(grants).toBeGreaterThan(0);
    expect(lockTest!.usedServers).toEqual([0]);
    const repeated = await run(room, `--plan ${runFolders(room)[0]} --dry-run`);
    expect((JSON.parse(repeated.out) as Plan).strategies[0].env).toEqual(['REDIS_HOST', 'REDIS_PORT']);
  });

  it('is not praised if a server fails that it does not use', async () => {
    const dir = makeRunFolder();
    const server = await startRedis({ dir, name: 'theirs', persistence: 'none' });
    try {
      const room = folderWith({ 'lock.mjs': app('process.env.OWN_REDIS'), 'our-lock.mjs': ownLock });
      const { host, port } = server.endpoint;
      const args =
        '--strategy ./our-lock.mjs --isolate process --fault kill@300ms+500ms --duration 2s --format json --allow-other-servers';
      const { out, err } = await run(room, args, { OWN_REDIS: `redis://${host}:${port}` });
      const said = err.indexOf(`this lock connects to ${host}:${port}, and not to the servers`);
      expect(said, err).toBeGreaterThan(-1);
      expect(said).toBeLessThan(err.indexOf('our-lock: measuring'));
      const [{ faults, verdicts }] = (JSON.parse(out) as Result).runs;
      expect(faults[0]).toMatchObject({ effective: false, whyNoEffect: expect.stringContaining('does not use') });
      expect(verdicts).toContainEqual(expect.objectContaining({ check: 'mutual-exclusion', verdict: 'undecided' }));
    } finally {
      await server.stop();
      removeRunFolder(dir);
    }
  });

  it('passes conformance tests, which connect each client separately', async () => {
    const room = folderWith({ 'lock.mjs': app('process.env.REDIS_URL'), 'our-lock.mjs': ownLock });
    const cases = 'real-jobs,never-has-two-holders';
    const { code, out } = await run(room, `conform --strategy ./our-lock.mjs --env REDIS_URL --case ${cases}`);
    expect(code, out).toBe(0);
    expect(out).toContain('2 pass');
  });

  eachCase(
    [['an ES module', '{"type":"module"}'], long(['a CommonJS module', '{}'])],
    'can be TypeScript, as %s',
    async (_, manifest) => {
      const source = `enum Mode { Plain }\n${app('process.env.REDIS_URL as string')}`
        .replace('acquire(key, ttlMs)', 'acquire(key: string, ttlMs: number, mode = Mode.Plain)')
        .replace('({ key, token })', '({ key, token }: { key: string; token: string })');
      const file = ownLock.replace('lock.mjs', 'lock.js');
      const room = folderWith({ 'lock.ts': source, 'our-lock.ts': file, 'package.json': manifest });
      mkdirSync(join(room, 'node_modules'));
      const { resolve } = createRequire(import.meta.url);
      symlinkSync(dirname(resolve('tsx/package.json')), join(room, 'node_modules', 'tsx'));
      const ioredis = dirname(dirname(resolve('ioredis')));
      symlinkSync(ioredis, join(room, 'node_modules', 'ioredis'));
      const args = '--strategy ./our-lock.ts --env REDIS_URL --keys 1 --duration 500ms --format json';
      const { code, out, err } = await run(room, args);
      expect(code, err).toBe(0);
      expect((JSON.parse(out) as Result).runs[0].grants).toBeGreaterThan(0);
    },
  );

  eachCase(
    [
      ['a missing package', 'a.mjs', `import '@my/queue/client.js';`, 'npm install @my/queue\n'],
      ['a missing package in CommonJS', 'a.cjs', `require('my-queue');`, 'npm install my-queue\n'],
      ['TypeScript without tsx', 'a.ts', 'enum A { B }\nexport default A;', 'npm install --save-dev tsx'],
      ['a named export', 'a.mjs', '\nexport const create = () => ({});', 'exports create in line 2'],
      ['a syntax error', 'a.mjs', '\n\nexport default ;', '(line 3)'],
      ['an object without a lock', 'a.mjs', 'export default { lock: 1 };', 'an object with these fields: lock.'],
    ],
    'is refused with the way out: %s',
    async (_, name, source, message) => {
      const { code, err } = await run(folderWith({ [name]: source }), `--strategy ./${name} --dry-run`);
      expect([code, err]).toEqual([2, expect.stringContaining(message)]);
    },
  );
});
