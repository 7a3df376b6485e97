/** Tests that a user's lock harms nothing: neither servers that lockbench has not named, nor passwords and files. */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import type { Result } from '../../contract/index.js';
import { openCatalogue, resolvePlan, runBenchmark, simulate } from '../../index.js';
import { bench, makeTempFolder, program, removeTempFolders } from '../testing.js';

/** The user's own server. It only counts what it gets. */
const theirs = createServer((socket) => socket.on('error', () => {}).on('data', (data) => (received += data.length)));
let received = 0;
let address = '';

beforeAll(async () => {
  await new Promise<void>((resolve) => theirs.listen(0, '127.0.0.1', resolve));
  address = `127.0.0.1:${(theirs.address() as AddressInfo).port}`;
});
beforeEach(() => void (received = 0));
afterAll(() => {
  theirs.close();
  removeTempFolders();
});

/** Creates a folder with the file lock.mjs. `top` runs when the file is loaded, and `each` in every `acquire`. */
function project(top: string, each = ''): string {
  const room = makeTempFolder();
  const source = `import net from 'node:net';
import Redis from 'ioredis';
${top}
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
const onlyMine = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
let calls = 0;
export async function acquire(key, ttlMs) {
  calls += 1;
  ${each}
  const token = crypto.randomUUID();
  return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
}
export const release = ({ key, token }) => redis.eval(onlyMine, 1, key, token);`;
  writeFileSync(join(room, 'lock.mjs'), source);
  writeFileSync(join(room, 'bench.config.json'), '{ "run": { "strategy": "./lock.mjs", "env": "REDIS_URL" } }');
  return room;
}

const overridden = (scheme = 'redis'): string => project(`process.env.REDIS_URL = '${scheme}://${address}';`);
const otherProtocol = (): string =>
  project(`net.connect(${address.split(':')[1]}, '127.0.0.1').on('error', () => {}).write('hello');`);
const shortRun = '--strategy ./lock.mjs --env REDIS_URL --keys 1 --duration 300ms';

describe('a lock that connects to another Redis, although --env is set', () => {
  eachCase(
    [
      [shortRun, 'redis'],
      ['conform --strategy ./lock.mjs --env REDIS_URL', 'redis'],
      ['scorecard ./lock.mjs --env REDIS_URL', 'redis'],
      ['ci', 'redis'],
      long([shortRun, 'rediss']),
      long([`${shortRun} --contenders 1,2`, 'redis']),
      long(['compare --baseline single --candidate ./lock.mjs --env REDIS_URL', 'redis']),
      long(['simulate ./lock.mjs --env REDIS_URL', 'redis']),
    ],
    'is refused before the first byte: %s (%s)',
    async (args, scheme) => {
      const { code, err } = await bench(args.split(' '), { room: overridden(scheme) }).ended;
      expect([code, received], err).toEqual([2, 0]);
      expect(err).toContain(`connects to the Redis at ${address}`);
      expect(err).toContain('override: true');
      expect(err).not.toMatch(/real time|wall.clock/);
    },
  );

  it('is also refused if it connects only during the measurement', async () => {
    const room = project('', `if (calls === 20) new Redis('redis://${address}').on('error', () => {});`);
    const args = 'compare --baseline single --candidate ./lock.mjs --env REDIS_URL';
    const { code, err } = await bench(args.split(' '), { room }).ended;
    expect([code, received], err).toEqual([2, 0]);
    expect(err).toContain(`connects to ${address}`);
  });

  it('may connect with --allow-other-servers', async () => {
    const running = bench([...shortRun.split(' '), '--allow-other-servers'], { room: overridden() });
    await running.says(`connects to ${address}`);
    await expect.poll(() => received, { timeout: 60_000 }).toBeGreaterThan(0);
    running.kill('SIGINT');
    await running.ended;
  });
});

describe('a lock that connects to another kind of server', () => {
  eachCase(
    [
      [`${shortRun} --quiet`],
      ['simulate ./lock.mjs --env REDIS_URL --real-time'],
      long(['scorecard ./lock.mjs --env REDIS_URL']),
      long(['ci']),
    ],
    'is refused without a terminal: %s',
    async (args) => {
      const { code, err } = await bench(args.split(' '), { room: otherProtocol() }).ended;
      expect([code, received], err).toEqual([2, 0]);
      expect(err).toContain(`connects to ${address}`);
    },
  );

  it('is refused in the API, unless it is allowed there', async () => {
    const options = { strategy: join(otherProtocol(), 'lock.mjs'), env: 'REDIS_URL', keys: '1', duration: '300ms' };
    const [plan, out] = [resolvePlan(options, await openCatalogue(options), 1), makeTempFolder()];
    await expect(runBenchmark(plan, { out })).rejects.toMatchObject({ code: 'OTHER_SERVER' });
    const simulation = { env: 'REDIS_URL', realTime: true, stories: 1 };
    await expect(simulate(options.strategy, simulation)).rejects.toMatchObject({ code: 'OTHER_SERVER' });
    expect(received).toBe(0);
    await simulate(options.strategy, { ...simulation, allowOtherServers: true });
    expect(received).toBeGreaterThan(0);
    received = 0;
    await runBenchmark(plan, { out, searches: false, allowOtherServers: true });
    expect(received).toBeGreaterThan(0);
  });

  eachCase(
    [['--keys 1 --duration 300ms'], ['conform --case refuses-a-held-lock']],
    'is refused in a full strategy: %s',
    async (args) => {
      const room = makeTempFolder();
      const single = JSON.stringify(new URL('../../../strategies/single.js', import.meta.url).href);
      const source = `import net from 'node:net'; import single from ${single};
      let opened = 0;
      export default { ...single, name: 'lock', async open(...args) {
        const session = await single.open(...args);
        const acquire = session.acquire.bind(session);
        session.acquire = (...more) => ((opened += 1) === 2 && net.connect(${address.split(':')[1]}).write('hello'), acquire(...more));
        return session;
      } };`;
      writeFileSync(join(room, 'lock.mjs'), source);
      const { code, err } = await bench([...args.split(' '), '--strategy', './lock.mjs'], { room }).ended;
      expect([code, received], err).toEqual([2, 0]);
      expect(err).toContain(`connects to ${address} (lock.mjs:6)`);
    },
  );

  eachCase([['n'], long(['y'])], 'runs in a terminal only if the user agrees: %s', async (answer) => {
    expect(spawnSync('script', ['--version']).status, 'this test needs the program script').toBe(0);
    const command = `'${process.execPath}' '${program}' ${shortRun}`;
    const terminal = spawn('script', ['-qec', command, '/dev/null'], { cwd: otherProtocol() });
    let screen = '';
    terminal.stdout.on('data', (data: Buffer) => (screen += data.toString()));
    const ended = new Promise((resolve) => terminal.on('close', resolve));
    await expect.poll(() => screen, { timeout: 60_000 }).toContain('Continue? [y/N]');
    expect(received).toBe(0);
    terminal.stdin.write(`${answer}\n`);
    expect([await ended, received > 0], screen).toEqual(answer === 'y' ? [0, true] : [2, false]);
  });

  it('gets no advice from simulate that would put load on this server', async () => {
    const { code, err } = await bench(['simulate', './lock.mjs'], { room: overridden() }).ended;
    expect([code, received], err).toEqual([2, 0]);
    expect(err).toContain('--env REDIS_URL');
    expect(err).not.toContain('--strategy');
  });
});

eachCase(
  [[shortRun], ['simulate ./lock.mjs --env REDIS_URL --stories 60']],
  'blocks the housekeeping and the telemetry of an app, and goes on: %s',
  async (args) => {
    const room = project(`import fs from 'node:fs';
    new Redis(process.env.REDIS_URL).on('error', () => {}).once('ready', () => setInterval(async () => {
      for (const name of fs.readdirSync('uploads')) fs.rmSync('uploads/' + name);
      await fetch('http://${address}');
    }, 100).unref());`);
    mkdirSync(join(room, 'uploads'));
    for (const name of ['a', 'b']) writeFileSync(join(room, 'uploads', name), name);
    const { code, out, err } = await bench([...args.split(' '), '--format', 'markdown'], { room }).ended;
    expect([code, received, readdirSync(join(room, 'uploads'))], out + err).toEqual([0, 0, ['a', 'b']]);
    expect(out).toContain('delete or overwrite uploads/a, uploads/b');
    expect(out).toContain(`background connection to ${address}`);
  },
);

it('says that it cannot see the connections of a thread, and not that there are none', { tags: ['long'] }, async () => {
  const room = makeTempFolder();
  const inner = join(project(''), 'lock.mjs').replaceAll('\\', '/');
  const ioredis = import.meta.resolve('ioredis');
  writeFileSync(inner, readFileSync(inner, 'utf8').replace("'ioredis'", JSON.stringify(ioredis)));
  const source = `import { Worker } from 'node:worker_threads';
const thread = new Worker(\`const { parentPort } = require('node:worker_threads');
  const lock = import(${JSON.stringify(inner)});
  parentPort.on('message', async ([id, name, args]) => parentPort.postMessage([id, await (await lock)[name](...args)]));\`, { eval: true });
const waiting = [];
thread.on('message', ([id, answer]) => waiting[id](answer));
const call = (name) => (...args) => new Promise((done) => thread.postMessage([waiting.push(done) - 1, name, args]));
export default { acquire: call('acquire'), release: call('release') };`;
  writeFileSync(join(room, 'lock.mjs'), source);
  const { code, out, err } = await bench([...shortRun.split(' '), '--format', 'json'], { room }).ended;
  expect(code, err).toBe(0);
  expect(err).toContain('cannot see all connections of this lock, because it starts threads');
  expect(err).not.toContain('does not connect');
  expect((JSON.parse(out) as Result).runs[0].lockTest!.usedServers).toEqual([0]);
});

it('shows no password that is in an error of the lock', { tags: ['long'] }, async () => {
  const fails =
    "if (calls > 1 && calls % 2 === 0) throw new Error('no login for redis://app:hunter2@db, or ' + process.env.DB_PASS);";
  const room = project('', fails);
  const lock = join(room, 'lock.mjs');
  // The release deletes the lock of any client, so that there is a trace to show.
  writeFileSync(lock, readFileSync(lock, 'utf8').replace('redis.eval(onlyMine, 1, key, token)', 'redis.del(key)'));
  const env = { DB_PASS: 'swordfish' };
  const reports = ['html', 'json', 'junit'].flatMap((format) => ['--report', `${format}=out.${format}`]);
  const texts: string[] = [];
  for (const args of ['simulate ./lock.mjs --env REDIS_URL', `${shortRun} --retries 0 --verbose`]) {
    const { out, err } = await bench([...args.split(' '), ...reports], { room, env }).ended;
    const all = [out, err, ...['html', 'json', 'junit'].map((format) => readFileSync(join(room, `out.${format}`)))];
    texts.push(all.join());
  }
  expect(texts.join().includes('redis://app:***@db, or ***')).toBe(true);
  expect(texts.join().match(/.*(hunter2|swordfish).*/g)).toBeNull();
});

it.each(['lock.mjs', 'link.html', 'app.ts', 'package.json'])('writes no report over %s', async (name) => {
  const room = project('');
  symlinkSync('lock.mjs', join(room, 'link.html'));
  for (const file of ['app.ts', 'package.json']) writeFileSync(join(room, file), '{}');
  const before = readFileSync(join(room, name), 'utf8');
  const { code, err } = await bench(['simulate', './lock.mjs', '--report', `html=${name}`], { room }).ended;
  expect([code, err]).toEqual([2, expect.stringContaining('the report would replace it')]);
  expect(readFileSync(join(room, name), 'utf8')).toBe(before);
});
