// @module-tag long
/** Tests locks with the heavy or strange code of real apps, and a machine that has nothing but Node and Redis. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { findRedis } from '../../backends/redis/redis-binary.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { simulateLock } from '../../api/simulate.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const lock = (name: string): string => join(root, 'test-data', 'locks', `${name}.mjs`);
const env = 'REDIS_URL';

/** Writes a correct lock that runs `code` in line 7, after its attempt. */
function lockWith(code: string): string {
  const path = join(makeTempFolder(), 'lock.mjs');
  writeFileSync(
    path,
    `import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
export const release = ({ key, token }) => redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);
export async function acquire(key, ttlMs) {
  const token = crypto.randomUUID();
  const ok = await redis.set(key, token, 'PX', ttlMs, 'NX');
  ${code}
  return ok && { key, token };
}`,
  );
  return path;
}

describe('the code of an app', () => {
  eachCase(
    [
      ['process.exit(1);', /lock\.mjs:7: .*the lock calls process\.exit\(1\)/],
      ['for (const end = Date.now() + 5; Date.now() < end; );', /waits in a busy loop \(lock\.mjs:7\)/],
      long(['while (!ok) await null;', /lock\.mjs:7: the lock is stuck in an infinite loop/]),
      long(['for (;;);', /lock\.mjs:7: the lock is stuck in an infinite loop/]),
    ] as const,
    'is shown with its line: %s',
    async (code, message) => {
      await expect(simulateLock(lockWith(code), { env, stories: 11 })).rejects.toThrow(message);
    },
  );

  eachCase(
    [
      long(['a semaphore', lock('loading/semaphore-of-three'), 'not semaphores or shared locks']),
      long(['the leader of a process', lock('loading/leader-of-a-process'), 'Two callers in one process']),
      long([
        'a truthy result for a busy lock',
        lockWith('return { acquired: !!ok, key, token };'),
        'The acquire function returned { acquired: false }',
      ]),
    ] as const,
    'gets a word about what may be intended: %s',
    async (_, path, cause) => {
      expect((await simulateLock(path, { env, stories: 14 })).message.replace(/\s+/g, ' ')).toContain(cause);
    },
  );

  it('has its bug found although its imports are slow', async () => {
    const path = join(makeTempFolder(), 'slow.mjs');
    writeFileSync(
      path,
      readFileSync(lock('loading/slow-import'), 'utf8').replace(/redis\.eval\(.*\)/, 'redis.del(key)'),
    );
    expect((await simulateLock(path, { env, stories: 11 })).findings[0]).toMatchObject({ name: 'late-release' });
    await expect(simulateLock(path, { env, loadTimeout: '1s' })).rejects.toThrow('took longer than 1 s');
  });

  it('logs into a file of the results', async () => {
    const path = lockWith("console.error('APPLOG'); (await import('node:fs')).writeSync(1, 'PINO\\n');");
    const { ended, room } = bench(['--strategy', path, '--env', env, '--keys', '1', '--duration', '300ms']);
    const { out, err } = await ended;
    // The table of errors counts the line on stderr. Nothing else of the output reaches the terminal.
    expect((out + err).match(/.*(APPLOG|PINO).*/g)).toEqual([expect.stringMatching(/^ *[\d,]+ +- +APPLOG +stderr$/)]);
    expect(err).toMatch(/the output of your lock is in results\/\S+\/lock\.log/);
    expect(readFileSync(join(runFolders(room)[0]!, 'lock.log'), 'utf8')).toContain('APPLOG\nPINO\n');
  });

  it('finds idle connections in CLIENT LIST', async () => {
    const story = 'ttl=1000,p1@0+50,p2@0+50,p3@0+50';
    expect(await simulateLock(lock('loading/client-list-hostname'), { story })).toMatchObject({ isBroken: false });
  });

  it('loses an element on the replica, too, if BLPOP has taken it', async () => {
    const story = 'ttl=1000,p1@0+400,p2@rival,promote-current@p1.3';
    const { findings, message } = await simulateLock(lock('loading/blpop-token'), { topology: 'replicated', story });
    expect(
      findings.filter(({ isMistake }) => isMistake),
      message,
    ).toEqual([]);
  });
});

describe('the recipes of docs/own-lock.md', () => {
  const [, text] = readFileSync(join(root, 'docs', 'own-lock.md'), 'utf8').split('\n### A NestJS service\n');
  const files = [...text.matchAll(/```js\n(\/\/ (\S+)[^]*?)```/g)].map(([, code, name]) => [name!, code!] as const);
  const plain = readFileSync(lockWith(''), 'utf8');
  /** The modules of the app that the recipes import. */
  const app = {
    'seconds.mjs': `${plain}
      export const tryLock = (name, seconds) => (Number.isInteger(seconds) ? acquire(name, 1000 * seconds) : Promise.reject(new Error()));
      export const unlock = release;`,
    'mutex.mjs': `${plain}\nexport const lock = async (name, { ttlMs }) => { const held = await acquire(name, ttlMs); return held && (() => release(held)); };`,
    'election.mjs': readFileSync(lock('loading/leader-of-a-process'), 'utf8').replaceAll(
      /^const (amLeader|stepDown)/gm,
      'export $&',
    ),
    'dist/locks/lock.service.js': `${plain}
      export class LockService { async withLock(key, ttlMs, job) { const held = await acquire(key, ttlMs); if (held) await job().finally(() => release(held)); } }`,
    'dist/locks/lock.module.js': `import { Module } from '@nestjs/common'; import { LockService } from './lock.service.js';
      export class LockModule {} Module({ providers: [LockService] })(LockModule);`,
    'package.json': '{ "type": "module" }',
  };
  eachCase(
    files.map((one) => (one[0] === 'nest-lock.mjs' ? one : long(one))),
    '%s passes',
    async (name, code) => {
      const room = makeTempFolder();
      mkdirSync(join(room, 'dist', 'locks'), { recursive: true });
      symlinkSync(join(root, 'node_modules'), join(room, 'node_modules'));
      for (const [path, source] of [...Object.entries(app), [name, code]]) writeFileSync(join(room, path!), source!);
      const { isBroken, message } = await simulateLock(join(room, name), { env, stories: 30 });
      expect(isBroken, message).toBe(false);
    },
  );
});

describe('a machine without /proc, a compiler, taskset and apt', () => {
  const bare = (more: NodeJS.ProcessEnv): NodeJS.ProcessEnv => {
    const preload = new URL('../../base/other-system.testing.js', import.meta.url);
    const empty = makeTempFolder();
    return {
      NODE_OPTIONS: `--import=${preload.href}`,
      PATH: empty,
      XDG_CACHE_HOME: empty,
      BENCH_REDIS_SERVER: undefined,
      DOCKER_HOST: `unix://${empty}/none`,
      ...more,
    };
  };

  it('finds a bug in virtual time', async () => {
    const words = ['simulate', lock('broken/global-mutex'), '--stories', '22'];
    const { code, out, err } = await bench(words, {
      env: bare({
        BENCH_REDIS_SERVER: findRedis()!.origin === 'cache' ? undefined : findRedis()!.path,
        XDG_CACHE_HOME: process.env['XDG_CACHE_HOME'],
      }),
    }).ended;
    expect([code, out], err).toEqual([5, expect.stringContaining('[overwrites-lock]')]);
  });

  it('gets the one command that installs Redis', async () => {
    const { out } = await bench(['doctor'], { env: bare({}) }).ended;
    expect(out).toMatch(/redis-server +none found\n +Install it, then try again: brew install redis\n\w/);
  });

  it('is sent to WSL if it is Windows', async () => {
    const { code, err } = await bench(['doctor'], { env: bare({ LOOKS_LIKE: 'win32' }) }).ended;
    expect([code, err]).toEqual([3, expect.stringContaining('inside WSL')]);
  });
});
