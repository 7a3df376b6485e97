// @module-tag long
/** Tests what `bench conform` says about a user's lock file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { ConformDocument } from '../../verify/conform/results.js';
import { bench, makeTempFolder, removeTempFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);
// Enough for most faults.
beforeEach(() => void vi.stubEnv('BENCH_STORIES', '90'));
afterEach(() => vi.unstubAllEnvs());

const mine = (command: string): string =>
  `"return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(${command}) or 0"`;

/** A lock with the functions `acquire` and `release`. `take` must return whether the client got the lock. */
const lockFile = (take: string, client = 'new Redis(urls[0], { commandTimeout: 1000 })'): string => `
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = ${client};
  redis.on('error', () => {});
  return {
    async acquire(key, ttlMs) {
      const token = \`\${Date.now() + ttlMs}:\${randomUUID()}\`;
      return (${take}) && { key, token };
    },
    release: ({ key, token }) => redis.eval(${mine("'del', KEYS[1]")}, 1, key, token),
    close: () => redis.quit(),
  };
};`;
const correctTake = "(await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK'";
const correct = lockFile(correctTake);

/** Compares the time of the client with the end of the lease, which begins the value of the key. */
const takeByClock = `local old = redis.call('get', KEYS[1])
if old and tonumber(string.match(old, '^(%d+):')) > tonumber(ARGV[1]) then return 0 end
redis.call('set', KEYS[1], ARGV[2], 'PX', ARGV[3]) return 1`.replaceAll('\n', ' ');

/** A lock that a client has if `needed` of its servers agree. */
const onSeveralServers = (needed: number): string => `
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
export default ({ urls }) => {
  const servers = urls.map((url) => new Redis(url, { commandTimeout: 300 }));
  for (const server of servers) server.on('error', () => {});
  const release = ({ key, token }) =>
    Promise.allSettled(servers.map((server) => server.eval(${mine("'del', KEYS[1]")}, 1, key, token)));
  return {
    async acquire(key, ttlMs) {
      const token = randomUUID();
      const answers = await Promise.allSettled(servers.map((server) => server.set(key, token, 'PX', ttlMs, 'NX')));
      if (answers.filter(({ value }) => value === 'OK').length >= ${needed}) return { key, token };
      await release({ key, token });
      return null;
    },
    release,
    close: () => Promise.all(servers.map((server) => server.quit())),
  };
};`;

/** A lock that extends its lease, and stays for a moment after the job. */
const keptAfterJob = `
import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  redis.on('error', () => {});
  return {
    async withLock(key, ttlMs, job) {
      const token = randomUUID();
      while ((await redis.set(key, token, 'PX', ttlMs, 'NX')) !== 'OK') await new Promise((end) => setTimeout(end, 20));
      const extend = (ms) => redis.eval(${mine("'pexpire', KEYS[1], ARGV[2]")}, 1, key, token, ms);
      const timer = setInterval(() => extend(ttlMs).catch(() => {}), ttlMs / 3);
      try {
        await job();
      } finally {
        clearInterval(timer);
        await extend(700);
      }
    },
    close: () => redis.quit(),
  };
};`;

function conform(source: string, ...args: readonly string[]): Promise<Ended> {
  const room = makeTempFolder();
  writeFileSync(join(room, 'mine.mjs'), source);
  return bench(['conform', '--strategy', './mine.mjs', ...args], { room }).ended;
}

describe('bench conform with a lock file', () => {
  it('finds no bug in a correct lock, and names its limits', async () => {
    const { code, out, err } = await conform(correct, '--case', 'never-has-two-holders,refuses-a-held-lock');
    expect(code, out + err).toBe(0);
    expect(out).toMatch(/^mine: no bugs found in 2 tests\.\n[^]*Simulation of mine: no bugs found\n +Tested /);
    expect(out).toContain('warning [no-renewal] in mine');
    expect(out).toContain('1 skipped (1 of them');
    expect(err).toMatch(/running 3 test cases \(about /);
  });

  it('begins with the bug of a broken lock, and does not run the other tests', async () => {
    const { code, out, err } = await conform(lockFile('(await redis.setnx(key, token)) === 1'), '--format', 'json');
    expect(code, out + err).toBe(5);
    const { results } = JSON.parse(out) as ConformDocument;
    expect(results[0]!.cases.filter(({ verdict }) => verdict !== 'not-applicable')).toMatchObject([
      { case: 'real-jobs', verdict: 'fail', evidence: expect.stringMatching(/left the key without an expiry/) },
    ]);
  });

  it('does not run tests for lock files with a strategy of lockbench', async () => {
    const args = ['conform', '--strategy', 'single', '--client', 'ioredis', '--case', 'real-jobs'];
    const { code, out } = await bench(args).ended;
    expect(code).toBe(0);
    expect(out).toContain('this test is only for adapters: real-jobs');
  });

  it.each([['waits by itself, extends its lease, and stays for a moment after the job', keptAfterJob]])(
    'passes all tests if the lock %s',
    async (_, source) => {
      vi.stubEnv('BENCH_STORIES', undefined);
      const { code, out, err } = await conform(source);
      expect(code, out + err).toBe(0);
      expect(out).toMatch(/^mine: no bugs found in 8 tests\.\n/);
    },
  );

  it('passes all tests if the lock uses several servers correctly', async () => {
    vi.stubEnv('BENCH_STORIES', undefined);
    const { code, out, err } = await conform(onSeveralServers(2), '--nodes', '3');
    expect(code, out + err).toBe(0);
    expect(out).toMatch(/^mine: no bugs found in 10 tests\.\n/);
  });

  it.each([
    [
      'expires by the clock of the client',
      lockFile(`(await redis.eval("${takeByClock}", 1, key, Date.now(), token, ttlMs)) === 1`),
      /^mine: 1 bug found\. .*bug \[client-clocks\] in mine: two clients held the lock .* > +\d+ \| .* \w's clock is \S+ (fast|slow)/,
    ],
  ])('fails if the lock %s', async (_, source, bug) => {
    const { code, out, err } = await conform(source);
    expect(code, out + err).toBe(5);
    expect(out.replaceAll('\n', ' ')).toMatch(bug);
  });

  it('fails if a minority of the servers is enough to get the lock', async () => {
    const { code, out } = await conform(onSeveralServers(1), '--nodes', '3', '--case', 'grants-only-with-a-quorum');
    expect(code, out).toBe(5);
  });
});
