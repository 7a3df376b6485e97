import { expect, it } from 'vitest';
import { grantOf, ManualEnv, ManualNode, oneAttempt, timedOut } from './manual.testing.js';
import { compareAndDelete, evalSha, setIfAbsent } from './scripts.js';
import { singleRedisLock, type SingleRedisLock } from './single-redis-lock.js';

const guarantees = { exclusion: true, expires: true, ownerRelease: true };
const lock: SingleRedisLock = {
  guarantees,
  acquire: setIfAbsent,
  release: (key, token) => evalSha(compareAndDelete, key, token),
};
const options = { timeout: 50, maxExtensions: 2 };

async function open(changes: Partial<SingleRedisLock>) {
  const node = new ManualNode();
  const session = await singleRedisLock({ ...lock, ...changes }).open([node], new ManualEnv(), options);
  return { session, connection: node.shared };
}

it('loads the scripts of its commands, and renews only with a command for that', async () => {
  expect(singleRedisLock(lock).scripts).toEqual([compareAndDelete]);
  expect((await open({})).session).toHaveProperty('extend', undefined);
  expect((await open({ extend: setIfAbsent })).session).toHaveProperty('extend', expect.any(Function));
});

it.each([
  ['EVAL', true, 1, () => ({ name: 'EVAL', args: [] })],
  ['EVALSHA', false, 0, lock.release],
])('after a lost reply, %s with ownerRelease: %s is sent %i times', async (_, ownerRelease, count, release) => {
  const { session, connection } = await open({ guarantees: { ...guarantees, ownerRelease }, release });
  const outcome = session.acquire('lock', oneAttempt(1000));
  await connection.answer(timedOut);
  expect([(await outcome).kind, session.backlog().pending]).toEqual(['unknown', count]);
});

it('passes on the error with which the server rejects a release', async () => {
  const { session, connection } = await open({});
  const acquired = session.acquire('lock', oneAttempt(1000));
  await connection.answer('OK');
  const released = session.release(grantOf(await acquired));
  const failure = { code: 'ERR', fate: 'maybe-executed', message: 'ERR unknown command' } as const;
  await connection.answer(failure);
  expect(await released).toEqual({ kind: 'unknown', failure });
});

it('reads a fencing token from the reply', async () => {
  const { session, connection } = await open({ fenceOf: Number });
  const outcome = session.acquire('lock', oneAttempt(1000));
  await connection.answer(7);
  expect(grantOf(await outcome).fence).toBe(7n);
});

it.each([
  [{ guarantees: { exclusion: true } }, 'guarantees.expires'],
  [{ renew: setIfAbsent }, 'no field renew'],
  [{ release: undefined }, 'function release'],
  [{ acquire: () => ['SET'] }, 'function acquire'],
  [{ acquire: async () => ({ name: 'SET', args: [] }) }, 'is not async'],
  [{ release: (key: string) => ({ name: 'DEL', args: [[key]] }) }, 'release command, but got an array'],
])('names what is wrong with %o', (changes, text) => {
  expect(() => singleRedisLock({ ...lock, ...changes } as unknown as SingleRedisLock)).toThrow(text);
});
