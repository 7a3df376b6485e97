import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ConformDocument } from '../../verify/conform/results.js';
import { bench, makeTempFolder, processesLeftIn } from '../testing.js';
import { eachCase, long } from '../../base/cases.testing.js';

const oneCase = ['--case', 'second-release-does-not-affect-others'];

describe('bench conform', () => {
  it('exits with 0 if a design keeps its promises on every client', async () => {
    const { code, out, err } = await bench(['conform', '--strategy', 'single', '--format', 'json', ...oneCase]).ended;
    expect(code, err).toBe(0);
    const { schemaVersion, exitCode, results } = JSON.parse(out) as ConformDocument;
    expect({ schemaVersion, exitCode }).toEqual({ schemaVersion: 1, exitCode: 0 });
    expect(results.map(({ strategy, client }) => [strategy, client])).toEqual([
      ['single', 'ioredis'],
      ['single', 'node-redis'],
      ['single', 'pipelined'],
    ]);
    expect(results[0].cases).toMatchObject([{ case: oneCase[1], verdict: 'pass', fails: false, missingClaims: [] }]);
  });

  it('exits with 0 if a behaviour fails that the design does not promise', async () => {
    const args = ['conform', '--strategy', 'single-del', '--client', 'ioredis', ...oneCase];
    const { code, out } = await bench(args).ended;
    expect(code).toBe(0);
    expect(out).toMatch(
      /does\s+not\s+promise\s+this\s+behaviour\s+\(ownerRelease\),\s+and\s+fails\s+the\s+test:\s+acquire\(\)\s+succeeded/,
    );
  });

  it('exits with 5 if a promised behaviour fails', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const claims = '{ exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 }';
    const code = `export default { name: 'mine', help: 'grants nothing', backend: 'redis', topology: 'single', options: {},
      guarantees: () => ({ claims: ${claims}, ttl: { minMs: 1, maxMs: 1e8 } }),
      open: async () => ({ acquire: () => new Promise(() => {}), release: async () => ({ kind: 'lost' }) }) };`;
    writeFileSync(join(room, 'package.json'), '{"type":"module"}');
    writeFileSync(join(room, 'mine.js'), code);
    const args = ['conform', '--strategy', './mine.js', '--case', 'grants-a-free-lock', '--format', 'markdown'];
    const ended = await bench([...args, '--client', 'ioredis'], { room }).ended;
    expect(ended.code, ended.err).toBe(5);
    expect(ended.out).toMatch(/\| `grants-a-free-lock`.*\*\*FAIL\*\*\[\^1\]/);
    expect(ended.out).toContain('[^1]: acquire() did not finish within');
  });

  it.each([
    [['--case', 'no-such-case'], 'there is no test case "no-such-case"'],
    [['--format', 'hlog'], 'the report format hlog needs recorded latencies'],
    [['--ttl', '1s'], 'lockbench conform does not support --ttl'],
    [['--redis', 'localhost:6379'], 'lockbench conform does not support --redis, because it stops servers'],
    [['--servers', 'external'], 'lockbench conform cannot use your own servers'],
    [['--client', 'other'], 'ioredis'],
  ])('exits with 2 and says why: %s', async (args, words) => {
    const { code, err } = await bench(['conform', ...args]).ended;
    expect(code).toBe(2);
    expect(err).toContain(words);
  });

  it('exits with 3 if no Redis server is installed', async () => {
    const env = { PATH: '/nowhere', XDG_CACHE_HOME: '/nowhere', DOCKER_HOST: 'tcp://127.0.0.1:1' };
    const { code, err } = await bench(['conform', ...oneCase], { env }).ended;
    expect(code, err).toBe(3);
  });

  eachCase(
    [['SIGINT', 130], ['SIGKILL', null], long(['SIGTERM', 143])] as const,
    'leaves neither servers nor processes behind after %s',
    async (signal, expected) => {
      const running = bench(['conform', '--strategy', 'redlock,failover']);
      await running.says(' cases');
      running.kill(signal);
      expect((await running.ended).code).toBe(expected);
      expect(await processesLeftIn(running.room)).toEqual([]);
    },
  );
});

it('a fair lock passes the test of its order, even if one of the processes is slow', { tags: ['long'] }, async () => {
  const room = makeTempFolder();
  const source = `import fair from '${new URL('../../../strategies/single-fair.js', import.meta.url).href}';
    export default { ...fair, name: 'slow', async open(...given) {
      const session = await fair.open(...given);
      const acquire = session.acquire.bind(session);
      if (process.argv[1].endsWith('holder-main.js'))
        session.acquire = (...request) => {
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
          return acquire(...request);
        };
      return session;
    } };`;
  writeFileSync(join(room, 'slow.mjs'), source);
  const words = 'conform --strategy ./slow.mjs --client ioredis --case grants-in-order-of-requests --format json';
  const { out, err } = await bench(words.split(' '), { room }).ended;
  expect(JSON.parse(out), err).toMatchObject({ results: [{ cases: [{ verdict: 'pass' }] }] });
});
