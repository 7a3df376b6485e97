import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../backends/redis/client/testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';
import { benchUntilHit } from '../../faults/missed.testing.js';

afterAll(removeTempFolders);

/** `address`: code for the address of the server. */
const correctLock = (address: string): string => `import { randomUUID } from 'node:crypto';
      import Redis from 'ioredis';
      const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
      export default ({ urls }) => {
        const redis = new Redis(${address});
        return {
          async acquire(key, ttlMs) {
            const token = randomUUID();
            return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
          },
          release: ({ key, token }) => redis.eval(free, 1, key, token),
          close: () => redis.quit(),
        };
      };`;

describe('bench scorecard', () => {
  it('fails if your own lock has a bug, and does not recommend it', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const code = `import Redis from 'ioredis';
      export default ({ urls }) => {
        const redis = new Redis(urls[0]);
        return {
          acquire: async (key, ttlMs) => (await redis.set(key, 'x', 'PX', ttlMs, 'NX')) === 'OK' && { key },
          release: ({ key }) => redis.del(key),
          close: () => redis.quit(),
        };
      };`;
    writeFileSync(join(room, 'del-lock.mjs'), code);
    const ended = await bench(['scorecard', './del-lock.mjs', '--strategy', 'single', '--quiet'], { room }).ended;
    expect(ended.code, ended.err).toBe(5);
    expect(ended.out).toMatch(/^FAIL [^]*\[late-release\][^]* use +single/);
    // Only the terminal of the run itself shows source code.
    const folder = runFolders(room).find((one) => one.includes('scorecard')) ?? '';
    const saved = ['report.md', 'report.html'].map((file) => readFileSync(join(folder, file), 'utf8'));
    const outputs = [ended.out, (await bench(['report', folder], { room }).ended).out, ...saved];
    expect(outputs.map((text) => text.includes('redis.del(key)'))).toEqual([true, false, false, false]);
  });

  it('ends with 6 if your own lock uses only a server of its own', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const server = await startServer();
    onTestFinished(() => server.stop());
    writeFileSync(join(room, 'own.mjs'), correctLock(`${server.endpoint.port}, '127.0.0.1'`));
    const args = ['scorecard', './own.mjs', '--strategy', 'single', '--quiet'];
    const refused = await bench(args, { room }).ended;
    expect([refused.code, refused.err]).toEqual([2, expect.stringContaining('--allow-other-servers')]);
    const { code, err, out } = await bench([...args, '--allow-other-servers'], { room }).ended;
    expect(code, err).toBe(6);
    expect(out).toMatch(/^INCONCLUSIVE [^]*\[other-servers\]/);
  });

  it('tests your own lock on all its servers, and shows what breaks another one', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'own.mjs'), correctLock('urls[0]'));
    const args = ['scorecard', './own.mjs', '--nodes', '3', '--strategy', 'single', '--format', 'json', '--quiet'];
    const ended = await bench(args, { room }).ended;
    expect(ended.code, ended.err).toBe(0);
    const [own, single] = (JSON.parse(ended.out) as Scorecard).rows;
    expect(own.servers).toBe(3);
    expect(own.lockTest?.findings.map(({ name }) => name)).toContain('unused-servers');
    expect(own.cells.find(({ fault }) => fault === 'kill')?.outcome).toBe('not decided');
    expect(single.freeLockUs).toBeGreaterThan(0);
    expect(single.cells.filter(({ event }) => !event).map(({ fault, outcome }) => [fault, outcome])).toEqual([
      ['kill', 'no lock'],
      ['restart-empty', 'BROKEN'],
      ['clock-jump', 'BROKEN'],
      ['pause-before-write', 'late write'],
    ]);
  });

  it('answers for a load, with settings, and names its page', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const load = '--clients 10 --hold 10ms..30ms --load random --rate 100 --keys 5 --latency 1ms'.split(' ');
    const { code, err, out } = await bench(['scorecard', '--strategy', 'single', ...load, '--quiet'], { room }).ended;
    expect(code, err).toBe(0);
    expect(out).toMatch(/^PASS /);
    const page = join(room, /\S+report\.html/.exec(out)![0]);
    expect(readFileSync(page, 'utf8')).toMatch(/single: a primary restarts empty[^]*restarts without its data/);
    const { rows, tuning } = JSON.parse(readFileSync(join(dirname(page), 'scorecard.json'), 'utf8')) as Scorecard;
    expect(tuning?.ttlMs).toBe(2000);
    expect(out).toContain(`--like single --retry ${tuning?.retryMs}ms`);
    // These figures come from virtual time. Five keys allow at most 5 / 21 ms.
    expect(rows[0].underLoad?.mostHz).toSatisfy((hz: number) => hz > 120 && hz < 238);
    expect(tuning?.delays.at(-1)?.waitUs.p99).toBeGreaterThan(tuning!.delays[0].waitUs.p99);
    const written = readFileSync(join(dirname(page), 'single-code.mjs'), 'utf8');
    expect(written).toContain(`const retryMs = ${tuning!.retryMs};`);
    expect(tuning!.inRealTime.jobs?.[0]).toBeGreaterThan(0);
    expect(tuning?.afterCrash?.waitUs.max).toBeGreaterThan(1_500_000);
  });

  it('answers a load that no lock can sustain by arithmetic', async () => {
    const { code, out } = await bench(['scorecard', '--hold', '20ms', '--rate', '300'], { env: { PATH: '' } }).ended;
    expect([code, out.replace(/\s+/g, ' ')]).toEqual([
      4,
      expect.stringMatching(/^FAIL No lock can sustain .* at most 50.* at least 7 keys,/),
    ]);
  });

  it('ends with 4 if the key allows a load, but no lock sustains it', { tags: ['long'] }, async () => {
    // The key allows 100 jobs per second, but each hand-over takes two round trips of 5 ms.
    const args = 'scorecard --strategy single --clients 4 --hold 10ms --rate 90 --latency 5ms --format json --quiet';
    const room = makeTempFolder();
    const { code, err, out } = await bench(args.split(' '), { room }).ended;
    expect(code, err).toBe(4);
    expect((JSON.parse(out) as Scorecard).rows[0].underLoad).toMatchObject({ time: 'virtual', carries: false });
    const folder = runFolders(room).find((one) => one.includes('scorecard')) ?? '';
    expect((await bench(['report', folder]).ended).out).toMatch(
      /^FAIL [^]*Holder crashes +down .*\n.*\n.* dies permanently +blocked\n/,
    );
  });

  it('--full continues after the finished tests', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const args = ['scorecard', '--full', '--strategy', 'single', '--format', 'json'];
    const first = bench(args, { room });
    // The first tests to finish can be mitigations, which fill no cell.
    await first.says(/^([6-9]|\d\d) done, /m);
    first.kill('SIGINT');
    const { code, err, out } = await first.ended;
    expect(code).toBe(130);
    expect(err).toContain('run the same command again');
    const finished = (text: string): readonly string[] =>
      (JSON.parse(text) as Scorecard).rows[0].cells.flatMap(({ fault, outcome }) =>
        outcome === 'not tested' ? [] : fault,
      );
    expect(finished(out)).not.toEqual([]);
    const second = bench(args, { room });
    await second.says(' to go: ');
    second.kill('SIGINT');
    expect(finished((await second.ended).out)).toEqual(expect.arrayContaining([...finished(out)]));
  });

  eachCase(
    [
      long(['setnx:clock-jump', 0, 'lockbench set the clock of']),
      long(['simple-redis-mutex:pause-acquire', 5, '[granted-late]']),
      long(['single-fair:pause-acquire', 0, 'no bugs found']),
    ] as const,
    '%s gets its result for the right reason',
    async (cell, exitCode, text) => {
      const { code, out } = await bench(['scorecard', '--explain', cell, '--quiet']).ended;
      expect([code, out.replace(/\s+/g, ' ')]).toEqual([exitCode, expect.stringContaining(text)]);
    },
  );

  it('repeats one cell and explains it', async () => {
    const { code, out } = await benchUntilHit(['scorecard', '--explain', 'single:server-restarts', '--quiet']);
    expect(code).toBe(5);
    expect(out).toContain('restart-empty');
  });

  it.each([
    [['--explain', 'single:earthquake'], 'expected a lock and a fault'],
    [['--explain', 'single:replica-promoted'], 'does not apply to single'],
    [['--ttl', '5s'], 'does not support --ttl'],
    [['--persistence', 'always'], 'npx lockbench --persistence always --strategy redlock'],
    [['--hold', '20ms'], 'also needs --rate'],
    [['--rate', '100..500'], 'expected one number'],
    [['--rate', '100', '--clients', 'many'], 'expected a whole number'],
    [['--nodes', '5'], 'does not support --nodes'],
  ])('refuses %s', async (args, words) => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'empty'), '');
    const { code, err, out } = await bench(['scorecard', ...args], { room }).ended;
    expect(`${err}${out}`).toContain(words);
    expect(code).toBe(2);
  });
});
