/** Load tests of `test-data/calls/timed.mjs`, an app that measures its own times. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import type { Result } from '../../contract/index.js';
import { bench, makeTempFolder, removeTempFolders, runFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const pathOf = (name: string): string => fileURLToPath(new URL(`../../../../${name}`, import.meta.url));
const timed = pathOf('test-data/calls/timed.mjs');
const flat = (text: string): string => text.replace(/\s+/g, ' ');

async function run(file: string, options: string, env = {}): Promise<Ended & { folder: string; result: Result }> {
  const room = makeTempFolder();
  const words = ['--strategy', file, '--workers', '1', '--warmup', '0', '--quiet', ...options.split(' ')];
  const ended = await bench(words, { room, env }).ended;
  const [folder] = runFolders(room);
  expect(folder, ended.err).toBeDefined();
  return {
    ...ended,
    folder: folder!,
    result: JSON.parse(readFileSync(join(folder!, 'summary.json'), 'utf8')) as Result,
  };
}

describe.skipIf(!runsPostgres)('a load test of calls', () => {
  it('splits the time as the app itself does, and names a job beyond its TTL first', async () => {
    const times = join(makeTempFolder(), 'times.jsonl');
    const { code, out, err, result, folder } = await run(
      timed,
      '--operations 100 --contenders 4 --keys 3 --threshold overruns==0 --threshold hold.max<1us',
      { APP: 'long-job', TIMES: times },
    );
    expect([code, flat(out)], err).toEqual([
      4,
      expect.stringMatching(/^timed: \d+ of \d+ calls held order:\* for longer than its TTL of 500ms\./),
    ]);
    expect(result.runs[0].thresholds[1]).toMatchObject({
      ok: false,
      observed: result.runs[0].calls!.locks[0].holdUs.max,
    });
    const rows = readFileSync(times, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, number>);
    const [{ partsUs, timeUs }] = result.runs[0].calls!.calls;
    // Both clocks have measured the same calls, so the speed of the machine does not matter.
    for (const [part, us] of Object.entries(partsUs)) {
      const ownUs = (1000 * rows.reduce((sum, row) => sum + row[part]!, 0)) / rows.length;
      expect(Math.abs(us - ownUs) / timeUs.mean!, `${part}: ${us} and ${ownUs}`).toBeLessThan(0.1);
    }
    for (const name of ['summary', 'plan']) {
      const [schema, stored] = [pathOf(`results/schema/${name}.schema.json`), join(folder, `${name}.json`)].map(
        (file) => JSON.parse(readFileSync(file, 'utf8')) as object,
      );
      const validate = new Ajv2020({ strict: false }).compile(schema!);
      expect([validate(stored), validate.errors]).toEqual([true, null]);
    }
    expect((await bench(['--plan', folder, '--dry-run']).ended).code).toBe(0);
  });

  it(
    'follows the weights, counts a status of 500 as an error, and evaluates each call',
    { tags: ['long'] },
    async () => {
      const file = join(makeTempFolder(), 'mix.mjs');
      const write = (weights: string): void =>
        writeFileSync(
          file,
          `import { Redis } from 'ioredis';
        const redis = new Redis(process.env.REDIS_URL);
        const pay = async ({ id }) => new Response(await redis.incr('paid'), { status: id > 2 ? 503 : 200 });
        export default { calls: { browse: () => redis.get('paid'), pay }, weights: ${weights} };`,
        );
      write('{ browse: 3 }');
      const limits = '--threshold browse:errors==0 --threshold pay:errors==0';
      const { code, result } = await run(file, `--env REDIS_URL --operations 400 --keys 4 ${limits}`);
      const [{ calls, thresholds, requests }] = result.runs;
      const pay = calls!.calls[1].requests!;
      expect([code, thresholds.map(({ ok }) => ok)]).toEqual([4, [true, false]]);
      const { asked } = requests!;
      expect([Math.round((4 * pay.asked) / asked), Math.round((2 * pay.failed) / pay.asked)]).toEqual([1, 1]);
      expect(requests).toEqual({ asked, succeeded: asked - pay.failed, gaveUp: 0, failed: pay.failed, open: 0 });
      write('{ brows: 3 }');
      const refused = await bench(['--strategy', file, '--env', 'REDIS_URL']).ended;
      expect([refused.code, refused.err]).toEqual([2, expect.stringContaining('brows,')]);
    },
  );

  it('names a pool that is too small, and fails if check throws', { tags: ['long'] }, async () => {
    const small = await run(timed, '--operations 200 --contenders 30 --keys 1000', { APP: 'small-pool' });
    expect(flat(small.out)).toMatch(/^timed: the pg pool \(1 connection in each worker\) is too small/);
    const wrong = await run(timed, '--operations 20', { APP: 'wrong' });
    expect([wrong.code, flat(wrong.out)]).toEqual([
      5,
      expect.stringMatching(/^timed: your check\(\) failed after the load test: a card was not/),
    ]);
  });

  it(
    'names the pool that holders wait for, and not the keys that they keep busy meanwhile',
    { tags: ['long'] },
    async () => {
      const file = join(makeTempFolder(), 'bills.mjs');
      writeFileSync(file, bills);
      const { out, err } = await run(file, '--operations 150 --contenders 60 --keys 20');
      expect(flat(out), err).toMatch(/^bills: the pg pool .* is too small .* lock hold time waiting for a connection/);
      expect(flat(out)).not.toContain('is hot');
    },
  );

  it(
    'names a hot advisory lock behind an HTTP server, and not the pool that its waiters fill',
    { tags: ['long'] },
    async () => {
      const file = join(makeTempFolder(), 'shop.mjs');
      writeFileSync(file, shop);
      const { out, err } = await run(
        file,
        '--env DATABASE_URL --operations 150 --contenders 20 --keys 50 --key-choice hot',
      );
      expect(flat(out), err).toMatch(/^shop: the advisory lock 1 is hot: .* in addition, calls spent .* pg pool/);
    },
  );

  it('names a row that UPDATE waits for, and a rate that was not reached', { tags: ['long'] }, async () => {
    const file = join(makeTempFolder(), 'stock.mjs');
    writeFileSync(file, stock);
    const { code, out, err } = await run(file, '--env DATABASE_URL --rate 50 --duration 3s --keys 1');
    expect(flat(out), err).toMatch(/^stock: calls wait for each other in PostgreSQL: .*"update stock .* in addition, /);
    expect([code, flat(out)]).toEqual([6, expect.stringMatching(/cannot sustain 50|reached only/)]);
  });

  it('knows locks that always expire, have several keys, or are left behind', { tags: ['long'] }, async () => {
    const file = join(makeTempFolder(), 'bank.mjs');
    writeFileSync(file, bank);
    const { out, err, result } = await run(
      file,
      '--env REDIS_URL --operations 200 --contenders 2 --keys 4 --threshold refused.busy==0',
    );
    const locks = Object.fromEntries(result.runs[0].calls!.locks.map((one) => [one.pattern, one]));
    expect(Object.keys(locks).sort(), err).toEqual(['account:*', 'bank', 'fenced:*', 'mail:*', 'ship:*']);
    expect(result.runs[0].thresholds).toMatchObject([{ ok: false, observed: null }]);
    expect(locks['mail:*'].overruns).toBe(locks['mail:*'].holdUs.count);
    expect(flat(out)).toMatch(/ended without releasing ship:\*\..* No lock was recognised in look\./);
    expect(['account:*', 'bank', 'mail:*'].map((pattern) => locks[pattern].unreleased)).toEqual([0, 0, 0]);
  });
});

const bills = `import { setTimeout } from 'node:timers/promises';
import Redis from 'ioredis';
import pg from 'pg';
const redis = new Redis(process.env.REDIS_URL);
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 1 });
export default { calls: { async bill({ id }) {
  while (!(await redis.set('bill:' + id, 1, 'EX', 60, 'NX'))) await setTimeout(50);
  await pool.query('select pg_sleep(0.02)');
  await redis.del('bill:' + id);
} } };`;

const stock = `import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 5 });
async function buy({ id }) {
  const client = await pool.connect();
  await client.query('begin');
  await client.query('update stock set n = n + 1 where id = $1', [id]);
  await client.query('select pg_sleep(0.04)');
  await client.query('commit');
  client.release();
}
export default { setup: async () => void (await pool.query('create table stock as select 1 id, 0 n')), calls: { buy } };`;

const bank = `import { setTimeout } from 'node:timers/promises';
import Redis from 'ioredis';
import { createClient } from 'redis';
const redis = new Redis(process.env.REDIS_URL, { enableAutoPipelining: true });
const other = await createClient({ url: process.env.REDIS_URL }).connect();
const take = "if redis.call('exists', unpack(KEYS)) > 0 then return 0 end for _, key in ipairs(KEYS) do redis.call('set', key, 1, 'PX', 60000) end return 1";
const names = ['', 'ann', 'bob', 'cleo', 'dan'];
export default { calls: {
  async mail({ id }) {
    if (!(await redis.set('mail:' + names[id], 1, 'PX', 10, 'NX'))) return;
    await setTimeout(30);
    if (await redis.get('mail:' + names[id])) await redis.del('mail:' + names[id]);
    else await redis.eval("return 0", 1, 'mail:' + names[id]);
  },
  async transfer({ id, caller }) {
    await redis.eval("redis.call('set', KEYS[1], 1) return redis.call('incr', KEYS[2])", 2, 'fenced:' + caller, 'fence');
    await redis.eval("return redis.call('del', KEYS[1])", 1, 'fenced:' + caller);
    if (await redis.eval(take, 2, 'account:' + id, 'bank')) await redis.eval("return redis.call('del', unpack(KEYS))", 2, 'account:' + id, 'bank');
  },
  async ship({ id }) {
    if ((await redis.set('ship:' + id, 1, 'PX', 5, 'NX')) && id < 3) await other.multi().incr('shipped').del('ship:' + id).exec();
  },
  look: ({ id }) => redis.get('name:' + id),
} };`;

const shop = `import { createServer } from 'node:http';
import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 5 });
createServer(async (request, response) => {
  const client = await pool.connect();
  await client.query('begin');
  await client.query('select pg_advisory_xact_lock($1)', [request.url.slice(1)]);
  await client.query('select pg_sleep(0.01)');
  await client.query('commit');
  client.release();
  response.end('sold');
}).listen(3000);
export default { calls: { buy: ({ id }) => fetch('http://localhost:3000/' + id) } };`;

it.each([
  ['--redis 127.0.0.1:1', /only on servers that lockbench starts/],
  ['--postgres postgres://127.0.0.1:1/app', /only on servers that lockbench starts/],
  ['--ttl 5s', /applies only to locks/],
  ['--fault pause-holder', /only the faults kill, /],
])('a load test of calls refuses %s', async (words, message) => {
  const { code, err } = await bench(['--strategy', timed, ...words.split(' ')]).ended;
  expect([code, flat(err)]).toEqual([2, expect.stringMatching(message)]);
});
