/** Tests runs on an external Redis server that other programs use at the same time. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import { witnessSuffix } from '../../base/run-keys.js';
import { openAdmin } from '../../backends/redis/admin.js';
import type { Admin } from '../../servers/admin-commands.js';
import { startRedis } from '../../backends/redis/redis-process.testing.js';
import type { ServerProcess } from '../../servers/server-process.js';
import { makeRunFolder, removeRunFolder } from '../../servers/guardian.js';
import { bench, removeTempFolders, type Running } from '../testing.js';
import { eachCase, long } from '../../base/cases.testing.js';

const dir = makeRunFolder();
let server: ServerProcess;
let admin: Admin;

beforeAll(async () => {
  server = await startRedis({ dir, name: 'theirs', persistence: 'none' });
  admin = await openAdmin(server.endpoint, 2_000);
});
beforeEach(() => admin.call('FLUSHALL'));
afterAll(async () => {
  admin.close();
  await server.stop();
  removeRunFolder(dir);
  removeTempFolders();
});

const run = (args: string, env: NodeJS.ProcessEnv = {}): Running =>
  bench([...args.split(' '), '--redis', `127.0.0.1:${server.endpoint.port}`, '--format', 'json'], { env });
const json = (out: string): Result => JSON.parse(out) as Result;

/** Resolves when a run has registered itself on the server and holds a lock. */
async function waitForLock(): Promise<void> {
  const isWitness = (key: string): boolean => key.endsWith(witnessSuffix);
  for (;;) {
    const keys = (await admin.call('KEYS', '*')) as readonly string[];
    if (keys.some(isWitness) && !keys.every(isWitness)) return;
    await delay(5);
  }
}

describe('runs on an external Redis', () => {
  it('use different keys, and warn if two of them run at the same time', { tags: ['long'] }, async () => {
    const long = run('--strategy single --warmup 100ms --duration 3s');
    await long.says('measuring');
    const short = run('--strategy single --warmup 100ms --duration 500ms');
    const [a, b] = await Promise.all([long.ended, short.ended]);
    expect([a.code, b.code]).toEqual([0, 0]);
    for (const { out } of [a, b])
      expect(json(out).warnings).toEqual([expect.stringMatching(/^another run of lockbench .* at the same time/)]);
    expect(await admin.call('KEYS', '*')).toEqual([]);
  });

  eachCase(
    [
      ['OOM command not allowed', ['CONFIG', 'SET', 'maxmemory', '1000'], ['CONFIG', 'SET', 'maxmemory', '0']],
      long(["READONLY You can't write", ['REPLICAOF', '127.0.0.1', '1'], ['REPLICAOF', 'NO', 'ONE']]),
    ] as const,
    'are not valid if the server begins to refuse writes: %s',
    async (message, [name, ...args], heal) => {
      const running = run('--strategy single --warmup 100ms --duration 2s');
      await running.says('measuring');
      await delay(1_000);
      await admin.call(name, ...args);
      const { code, out } = await running.ended;
      await admin.call(heal[0], ...heal.slice(1));
      expect(code).toBe(6);
      expect(json(out).runs[0].nodeFailures).toContainEqual(
        expect.objectContaining({ node: 0, message: expect.stringContaining(message) }),
      );
    },
    { tags: ['long'] },
  );

  eachCase(
    [
      ['removes all keys', ['EVAL', "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('DEL', key) end", 0]],
      long(['empties the server', ['FLUSHALL']]),
      long([
        'hides that the server was emptied',
        ['EVAL', "redis.call('FLUSHALL') redis.call('CONFIG', 'RESETSTAT')", 0],
      ]),
      long(['swaps databases', ['SWAPDB', 0, 3]]),
      long(['makes the server a replica', ['REPLICAOF', '127.0.0.1', 1]]),
    ] as const,
    'are not valid, and report no violation of the lock, if somebody %s',
    async (_, [name, ...args]) => {
      const running = run(
        '--strategy single --keys 1 --warmup 100ms --duration 2s --hold 50ms --retry uniform:1ms-5ms',
      );
      await running.says('measuring');
      await waitForLock();
      for (let i = 0; i < 10; i += 1) {
        await delay(100);
        await admin.call(name, ...args).catch(() => {});
      }
      const { code, out } = await running.ended;
      await admin.call('REPLICAOF', 'NO', 'ONE').catch(() => {});
      expect(code, out).toBe(6);
      expect(
        json(out)
          .runs[0].verdicts.filter(({ verdict }) => verdict === 'fail')
          .map(({ check }) => check),
      ).toEqual(['assumptions']);
    },
  );

  eachCase(
    [
      ['-@scripting', 'is not allowed to run the command SCRIPT LOAD', '+@scripting'],
      // lockbench does not check this permission before the run, so the run fails with the error message of the server.
      long(['-set', "'set' command", 'NOPERM']),
    ],
    'name the permission that a user with %s lacks',
    async (rule, problem, remedy) => {
      await admin.call('ACL', 'SETUSER', 'guest', 'on', '>secret', '~*', '&*', '+@all', rule);
      const env = { LOCKBENCH_REDIS_USERNAME: 'guest', LOCKBENCH_REDIS_PASSWORD: 'secret' };
      const { code, out, err } = await run('--strategy single --warmup 100ms --duration 500ms', env).ended;
      expect(err + out).toContain(problem);
      expect(err + out).toContain(remedy);
      expect(err).not.toMatch(/^\s+at /m);
      expect(code).toBe(remedy === 'NOPERM' ? 6 : 3);
      await admin.call('ACL', 'DELUSER', 'guest');
    },
  );

  it('are refused for a library that writes global keys, unless --allow-global-keys is given', async () => {
    // A number of locks ends the run, because a busy machine may grant none in a short time.
    const args = '--strategy simple-redis-mutex --keys 1 --warmup 0 --operations 5';
    const refused = await run(args).ended;
    expect(refused.err).toContain('@simple-redis-mutex:fencing-tokens');
    expect(refused.code).toBe(2);
    const { code, out } = await run(`${args} --allow-global-keys`).ended;
    expect(code, out).toBe(0);
  });
});
