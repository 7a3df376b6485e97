/** Tests that code which starts a program while it loads needs consent in every command, and that correct code runs. */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { openCatalogue, resolvePlan, runBenchmark, simulate } from '../../index.js';
import { bench, makeTempFolder, program, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

/** Creates a folder with an upload and an adapter. `top` runs at the import, `open` in its function, and `each` in a job. */
function project({ top = '', open = '', each = '' }): string {
  const room = makeTempFolder();
  const head = `import { execSync } from 'node:child_process'; import Redis from 'ioredis';
const clean = () => { try { execSync('rm -f ' + import.meta.dirname + '/upload'); } catch {} };
${top}`;
  const files = {
    upload: 'precious',
    'bench.config.json': '{ "run": { "strategy": "./lock.mjs", "keys": 1, "duration": "300ms" } }',
    'app.calls.mjs': `${head} const redis = new Redis(process.env.REDIS_URL); export default { calls: { add: () => redis.incr('n') } };`,
    'lock.mjs': `${head}
const onlyMine = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
export default async ({ urls }) => {
  const redis = new Redis(urls[0], { commandTimeout: 1000 }).on('error', () => {});
  ${open}
  return {
    async acquire(key, ttlMs) {
      ${each}
      const token = crypto.randomUUID();
      return (await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK' && { key, token };
    },
    release: ({ key, token }) => redis.eval(onlyMine, 1, key, token),
  };
};`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(room, name), text);
  return room;
}

const atImport = { top: 'clean();' };
/** The stub servers of the first look store nothing, so only the test itself meets this program. */
const onRealServer = { open: "await redis.set('ready', 'yes'); if ((await redis.get('ready')) === 'yes') clean();" };
const shortRun = '--strategy ./lock.mjs --keys 1 --duration 300ms';
const hasUpload = (room: string): boolean => existsSync(join(room, 'upload'));

eachCase(
  [
    ['simulate ./lock.mjs', atImport],
    [`${shortRun} --dry-run`, { open: 'clean();' }],
    ['simulate ./lock.mjs', onRealServer],
    [`${shortRun} --allow-other-servers`, onRealServer],
    ['simulate ./app.calls.mjs --env REDIS_URL', atImport],
    ['--strategy ./app.calls.mjs --env REDIS_URL --duration 300ms', atImport],
    ['scorecard ./lock.mjs', onRealServer],
    long(['ci', onRealServer]),
    long(['conform --strategy ./lock.mjs', onRealServer]),
    long(['compare --baseline single --candidate ./lock.mjs', onRealServer]),
    long([`${shortRun} --ttl 1s,2s`, onRealServer]),
  ] as const,
  'stops before the program starts: %s',
  async (args, code) => {
    const room = project(code);
    const ended = await bench(args.split(' '), { room }).ended;
    expect([ended.code, hasUpload(room)], ended.err).toEqual([2, true]);
    expect(ended.err).toMatch(/the program `rm -f [^]*--allow-programs/);
  },
);

eachCase(
  [[`${shortRun} --dry-run`], long([shortRun]), long(['simulate ./app.calls.mjs --env REDIS_URL']), long(['ci'])],
  'runs the program with --allow-programs: %s',
  async (args) => {
    const room = project(atImport);
    const { code, err } = await bench([...args.split(' '), '--allow-programs'], { room }).ended;
    expect([code, hasUpload(room)], err).toEqual([0, false]);
  },
);

eachCase([['n'], ['y']], 'asks in a terminal: %s', async (answer) => {
  const room = project(atImport);
  const terminal = spawn('script', ['-qec', `'${process.execPath}' '${program}' ${shortRun} --dry-run`, '/dev/null'], {
    cwd: room,
  });
  let screen = '';
  terminal.stdout.on('data', (data: Buffer) => (screen += data.toString()));
  const ended = new Promise((resolve) => terminal.on('close', resolve));
  await expect.poll(() => screen, { timeout: 60_000 }).toMatch(/`rm -f [^]*\[y\/N\]/);
  expect(hasUpload(room)).toBe(true);
  terminal.stdin.write(`${answer}\n`);
  expect([await ended, hasUpload(room)], screen).toEqual(answer === 'y' ? [0, false] : [2, true]);
});

it('needs allowPrograms in each function of the API that loads the code', async () => {
  const room = project(atImport);
  const options = { strategy: join(room, 'lock.mjs'), keys: '1', duration: '300ms' };
  const refused = { code: 'NO_CONSENT' };
  await expect(openCatalogue(options)).rejects.toMatchObject(refused);
  await expect(simulate(options.strategy)).rejects.toMatchObject(refused);
  expect(hasUpload(room)).toBe(true);
  const allowed = { ...options, allowPrograms: true };
  const plan = resolvePlan(allowed, await openCatalogue(allowed), 1);
  await expect(runBenchmark(plan, { out: room, searches: false })).rejects.toMatchObject(refused);
  expect((await runBenchmark(plan, { out: room, searches: false, allowPrograms: true })).exitCode).toBe(0);
  const app = await simulate(join(room, 'app.calls.mjs'), { env: 'REDIS_URL', allowPrograms: true });
  expect(app.isBroken).toBe(false);
});

it('simulates a lock that asks git for its version and sends metrics by UDP', async () => {
  const room = project({
    top: "execSync('git rev-parse HEAD 2>/dev/null || true'); const udp = (await import('node:dgram')).createSocket('udp4');",
    each: "udp.send('locks:1|c', 9, '127.0.0.1');",
  });
  const { code, out, err } = await bench(['simulate', './lock.mjs', '--stories', '30'], { room }).ended;
  expect(code, err).toBe(0);
  expect(out).toMatch(/on a simulated clock[^]*a UDP server/);
});

it('keeps recorded traffic from a report, and its secrets from the results', async () => {
  const room = makeTempFolder();
  const traffic =
    'time_ms,key\n0,login password=made-up-one\n100,login password=made-up-two\n200,sk_made_up_0123456789\n';
  mkdirSync(join(room, 'logs'));
  writeFileSync(join(room, 'logs/mine.csv'), traffic);
  const args = ['--strategy', 'single', '--load', 'logs/mine.csv', '--hold', '2ms'];
  const env = { STRIPE_KEY: 'sk_made_up_0123456789' };
  expect((await bench([...args, '--report', 'logs/mine.csv'], { room }).ended).code).toBe(2);
  expect((await bench(args, { room, env }).ended).code).toBe(0);
  const [folder] = runFolders(room);
  const plan = readFileSync(join(folder, 'plan.json'), 'utf8');
  expect(plan + readFileSync(join(folder, 'summary.json'), 'utf8')).not.toMatch(/made.up/);
  expect(JSON.parse(plan)).toMatchObject({ keys: 3 });
  expect((await bench(['--plan', folder, '--report', 'logs/mine.csv'], { room }).ended).code).toBe(2);
  expect((await bench(['--plan', folder, '--dry-run'], { room }).ended).code).toBe(0);
  expect(readFileSync(join(room, 'logs/mine.csv'), 'utf8')).toBe(traffic);
});
