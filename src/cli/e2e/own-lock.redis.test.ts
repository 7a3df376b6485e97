// @module-tag long
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { bench, makeTempFolder, processesIn, removeTempFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const correct = `import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = new Redis(urls[0]);
  return {
    async acquire(key, ttlMs) {
      const token = randomUUID();
      return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
    },
    async release({ key, token }) {
      await redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, key, token);
    },
    close: () => redis.quit(),
  };
};`;
const job = `import Redis from 'ioredis';
import { Mutex } from 'redis-semaphore';
export default ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 });
  return {
    async withLock(key, ttlMs, run) {
      const mutex = new Mutex(redis, key, { lockTimeout: ttlMs, acquireTimeout: 5000 });
      await mutex.acquire();
      try {
        await run();
      } finally {
        await mutex.release();
      }
    },
    close: () => redis.quit(),
  };
};`;
const program = `
const net = require('node:net'), readline = require('node:readline');
const url = new URL(process.env.LOCKBENCH_URLS.split(' ')[0]);
const redis = net.connect(url.port, url.hostname).setNoDelay(), replies = [];
readline.createInterface({ input: redis }).on('line', (line) => replies.shift()(line));
const send = (...words) => new Promise((resolve) => { replies.push(resolve); redis.write(words.join(' ') + '\\r\\n'); });
const onlyMine = '"return redis.call(\\'get\\', KEYS[1]) == ARGV[1] and redis.call(\\'del\\', KEYS[1]) or 0"';
readline.createInterface({ input: process.stdin }).on('line', async (line) => {
  const { do: what, key, ttlMs } = JSON.parse(line);
  if (what === 'release') console.log(JSON.stringify({ gone: await send('EVAL', onlyMine, 1, key, process.pid) }));
  else console.log(JSON.stringify((await send('SET', key, process.pid, 'PX', ttlMs, 'NX')) === '+OK' ? { lock: 1 } : { busy: true }));
});`;

function run(source: string, ...more: string[]): Promise<Ended> {
  const room = makeTempFolder();
  writeFileSync(join(room, 'our-lock.mjs'), source);
  return bench(['--strategy', './our-lock.mjs', ...more], { room }).ended;
}

describe('a lock module', () => {
  it('passes with withLock', async () => {
    const { code, out, err } = await run(job, '--duration', '2s', '--format', 'json');
    expect(code, err).toBe(0);
    const [{ grants }] = (JSON.parse(out) as Result).runs;
    expect(grants).toBeGreaterThan(5);
  });

  it('holds on Redis Cluster when a primary fails and a replica has the lock', async () => {
    const onCluster = correct.replace('new Redis(urls[0])', 'new Redis.Cluster(urls)');
    const more = ['--topology', 'redis-cluster', '--ttl', '5s', '--fault', 'kill@500ms', '--duration', '8s'];
    const { code, out, err } = await run(onCluster, '--format', 'json', ...more);
    expect(code, err).toBe(0);
    const [{ topology, faults, verdicts }] = (JSON.parse(out) as Result).runs;
    expect(topology).toEqual({ kind: 'redis-cluster', nodes: 3, replicas: 3 });
    expect(faults[0].what).toMatch(
      /killed primary \d while client .* the cluster promoted replica \d .* stored the lock/,
    );
    expect(verdicts).toContainEqual(expect.objectContaining({ check: 'mutual-exclusion', verdict: 'pass' }));
  });

  it('is not evaluated by results which its functions do not return', async () => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'our-lock.mjs'), correct.replace('urls[0]', 'urls[0], { commandTimeout: 500 }'));
    const cases = 'release-after-expiry-returns-lost,release-without-answer-returns-unknown';
    const { code, out } = await bench(['conform', '--strategy', './our-lock.mjs', '--case', cases], { room }).ended;
    expect(code, out).toBe(0);
    expect(out).toContain('2 skipped');
  });

  it('is refused with the line of its error', async () => {
    const { code, err } = await run(correct.replace('const token', "throw new Error('oops'); const token"));
    expect([code, err]).toEqual([2, expect.stringMatching(/our-lock\.mjs:\d+: the lock threw an error: Error: oops/)]);
  });

  eachCase(
    [
      ['seconds instead of milliseconds', "'PX'", "'EX'", 'stays held far longer than its TTL', '[wrong-unit]'],
      long(['no expiry', ", 'PX', ttlMs", '', 'stays held far longer than its TTL', 'left the key without an expiry']),
      long([
        'a lock although it is busy',
        "=== 'OK'",
        "!== ''",
        'two clients held the lock at the same time',
        '[not-refused]',
      ]),
    ],
    'names its bug first: %s',
    async (_, from, to, message, cause) => {
      const { code, out } = await run(correct.replace(from, to), '--keys', '1', '--duration', '500ms');
      expect(code).toBe(5);
      const [, firstDiagnostic] = out.split('\n\n');
      expect(firstDiagnostic.replace(/\s+/g, ' ')).toContain(message);
      expect(out.replace(/\s+/g, ' ')).toContain(cause);
    },
  );

  it('runs a program in any language', async () => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'our-lock.cjs'), program);
    const args = ['--strategy', `exec:${process.execPath} our-lock.cjs`, '--keys', '1', '--duration', '1s'];
    const { code, out, err } = await bench([...args, '--format', 'json'], { room }).ended;
    expect(code, err).toBe(0);
    expect((JSON.parse(out) as Result).runs[0]).toMatchObject({ strategy: 'our-lock.cjs' });
  });
});

describe('Ctrl-C while a lock from a file is tested', () => {
  eachCase(
    [
      [['--strategy', './own.mjs'], 'injecting faults', 'before anything was measured'],
      long([['conform', '--strategy', './own.mjs'], 'running', 'The run was interrupted']),
    ] as const,
    'ends %j without an error',
    async (args, started, words) => {
      const room = makeTempFolder();
      writeFileSync(join(room, 'own.mjs'), correct);
      const running = bench(args, { room });
      await running.says(started);
      running.kill('SIGINT');
      const { code, err, out } = await running.ended;
      expect(err).not.toMatch(/bench:|bug|killed/);
      expect(code).toBe(130);
      expect(out).toContain(words);
      expect(processesIn(room)).toEqual([]);
    },
  );
});

it('prints no stack traces of ioredis while a server is dead', async () => {
  const { err } = await run(correct, '--fault', 'kill@100ms+700ms', '--duration', '1s', '--workers', '1');
  expect(err.match(/^the ioredis client of your lock reports: .*E[A-Z]+/gm), err).toHaveLength(1);
  expect(err).not.toMatch(/^ +at /m);
});
