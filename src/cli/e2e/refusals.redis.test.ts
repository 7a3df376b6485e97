import { existsSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { eachCase } from '../../base/cases.testing.js';
import { bench, makeTempFolder, removeTempFolders, type Ended } from '../testing.js';
import { commandOf } from '../../base/processes.testing.js';
import { adviceHere } from '../../servers/advice.testing.js';

const short = ['--duration', '600ms', '--warmup', '100ms'];
const run = (...args: string[]): Promise<Ended> => bench(args).ended;

afterAll(removeTempFolders);

describe('bench refuses', { timeout: 90_000 }, () => {
  const syntaxError = join(makeTempFolder(), 'broken.mjs');
  writeFileSync(syntaxError, 'export default {');

  eachCase(
    [
      [['--strategy', 'redlok'], 2, 'Did you mean redlock'],
      [['--strategy', syntaxError], 2, 'SyntaxError'],
      [['--strategy', './nowhere.js'], 2, 'nowhere.js'],
      [['--redis', '127.0.0.1:1', '--strategy', 'single'], 3, '127.0.0.1:1'],
      [['--redis', 'redis://:secret@localhost', '--strategy', 'single'], 2, 'other users of this machine could see it'],
      [['--redis', 'redis://localhost?password=secret', '--strategy', 'single'], 2, 'LOCKBENCH_REDIS_PASSWORD'],
      [['--etcd', 'http://localhost?password=secret', '--strategy', 'etcd'], 2, 'expected host:port'],
      [['check'], 2, 'needs the folder of a run'],
      [['report', 'nowhere'], 2, 'nowhere/summary.json cannot be read'],
      [['list', 'strategie'], 2, 'Did you mean strategies'],
      [['--out', '/dev/null/nowhere'], 3, 'cannot write to the results folder'],
    ],
    '%j',
    async (args, code, words) => {
      const ended = await run(...args);
      expect(ended.err).toContain(words);
      expect(ended.code).toBe(code);
      expect(ended.err).not.toMatch(/^\s+at /m);
      expect(ended.err).not.toContain('secret');
      expect(ended.out).toBe('');
    },
  );

  it('a server that is not Redis', async () => {
    const server = createServer((socket) => socket.on('error', () => {}).end('<html>no Redis</html>\n'));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const ended = await run('--redis', `127.0.0.1:${port}`, '--strategy', 'single');
    server.close();
    expect(ended.err).toContain('is not a Redis server');
    expect(ended.code).toBe(3);
  });

  it('to send a password in an address anywhere but to the server', async () => {
    let commandLine = '';
    const server = createServer((socket) => {
      commandLine ||= commandOf(running.pid);
      socket.on('error', () => {}).destroy();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const address = `postgres://user:topsecret@127.0.0.1:${port}/postgres`;
    const running = bench(['--strategy', 'postgres', '--postgres', address, ...short]);
    const { code, out, err } = await running.ended;
    server.close();
    expect(code).toBe(3);
    expect(err).toContain('--postgres contains a password');
    expect(err).toContain('PGPASSWORD');
    expect(commandLine).toContain('bench');
    expect(commandLine + out + err).not.toContain('topsecret');
  });

  it('to start without Redis, and says how to install it on each platform', async () => {
    const room = makeTempFolder();
    const env = {
      PATH: '',
      HOME: room,
      XDG_CACHE_HOME: room,
      BENCH_REDIS_SERVER: undefined,
      DOCKER_HOST: 'unix:///nowhere.sock',
    };
    const ended = await bench(short, { room, env }).ended;
    expect(ended.code).toBe(3);
    expect(ended.err).toMatch(adviceHere(/apt-get install[^]*brew install[^]*--redis/));
  });
});

describe('bench shows', { timeout: 90_000 }, () => {
  eachCase(
    [
      [['--strategy', 'single']],
      [['--strategy', 'single', '--keys', '1,2']],
      [['compare', '--baseline', 'single', '--candidate', 'single']],
    ],
    'warnings about the options without a run: %j',
    async (args) => {
      const { code, err } = await run(...args, '--ttl', '30', '--dry-run');
      expect(code, err).toBe(0);
      expect(err).toContain('--ttl 30 means 30 ms');
    },
  );

  it('that a lease is shorter than the work of its holder', { tags: ['long'] }, async () => {
    const load = ['--ttl', '200ms', '--hold', '5s', '--holder', 'guarded', '--keys', '1', '--format', 'json'];
    const { code, out, err } = await run('--strategy', 'single', ...load, ...short);
    expect(code, err).toBe(0);
    expect(err).toContain('hold 5s or until the lease expires');
    const advice = /^single: jobs run longer than their lease of 200ms.*--auto-extend/;
    expect((JSON.parse(out) as Result).warnings).toContainEqual(expect.stringMatching(advice));
  });

  it('every option with its default', async () => {
    const { code, out } = await run('run', '--help');
    expect(code).toBe(0);
    for (const words of ['--strategy', '[default: redlock]', '--nodes', '--retry', 'full-jitter:5ms-500ms'])
      expect(out).toContain(words);
  });

  it('every plug-in with its options', async () => {
    const { code, out } = await run('list');
    expect(code).toBe(0);
    for (const words of ['redlock', 'quorum=majority|all|K', 'counter', 'mutual-exclusion', 'markdown', 'hot-key'])
      expect(out).toContain(words);
  });

  it('which servers are available on this machine', async () => {
    const { code, out } = await run('doctor');
    expect(code).toBe(0);
    expect(out).toMatch(/ok +redis-server/);
  });

  it('how to install each missing server, if that is impossible here', async () => {
    const empty = makeTempFolder();
    const { out } = await bench(['doctor', '--install'], { env: { PATH: empty, XDG_CACHE_HOME: empty } }).ended;
    const installed = existsSync('/usr/share/java/zookeeper.jar');
    for (const name of ['Redis', 'etcd', ...(installed ? [] : ['ZooKeeper'])])
      expect(out).toContain(`lockbench found no ${name} on this machine`);
    expect(out).toContain('lockbench cannot look for newer servers');
  });
});
