/** Pull requests that only a probe at a real server can evaluate. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres, skipped } from '../../backends/postgres/postgres.testing.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { git } from '../../plan/revisions/git.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

type Files = Readonly<Record<string, string>>;

async function compared(main: Files, change: Files, options: string): Promise<AgainstDocument> {
  const room = makeTempFolder();
  const write = (files: Files): void => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(room, name), text);
  };
  write({ ...main, 'package.json': '{}', '.gitignore': 'node_modules' });
  symlinkSync(resolve('node_modules'), join(room, 'node_modules'));
  for (const command of ['init -b main', 'add .', '-c user.name=x -c user.email=x@example.com commit -m main'])
    await git(room, command.split(' '));
  write(change);
  const { out, err } = await bench(`compare ./lock.mjs --against main --format json ${options}`.split(' '), { room })
    .ended;
  expect(out, err).toContain('"probes"');
  const [schema, ...schemas] = ['against', 'summary', 'compare'].map(
    (name) => JSON.parse(readFileSync(`results/schema/${name}.schema.json`, 'utf8')) as object,
  );
  const ajv = new Ajv2020({ allowUnionTypes: true, schemas });
  expect(ajv.validate(schema, JSON.parse(out)) || ajv.errors).toBe(true);
  return JSON.parse(out) as AgainstDocument;
}

const pool = `import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
pool.on('connect', (client) => client.on('error', () => {}));`;

const lease = (column: string, sweep = ''): Files => ({
  'tables.sql': `CREATE TABLE leases (name text PRIMARY KEY, ${column} uuid, ends timestamptz)`,
  'lock.mjs': `${pool}
const take = "INSERT INTO leases VALUES ($1, $2, now() + $3 * interval '1 ms') ON CONFLICT (name) " +
  'DO UPDATE SET ${column} = $2, ends = excluded.ends WHERE leases.ends < now()';
export default {
  async acquire(name, ttlMs) {
    const held = [name, crypto.randomUUID()];
    return (await pool.query(take, [...held, ttlMs])).rowCount === 1 && held;
  },
  release: (held) => pool.query('DELETE FROM leases WHERE name = $1 AND ${column} = $2 ${sweep}', held),
};`,
});

const advisory = (take: string): Files => ({
  'lock.mjs': `${pool}
export default {
  async withLock(name, ttlMs, job) {
    const client = await pool.connect();
    const ask = async (call) => (await client.query('SELECT ' + call + '(hashtext($1)) AS ok', [name])).rows[0].ok;
    try {
      ${take}
      return await job();
    } finally {
      await ask('pg_advisory_unlock').then(() => client.release(), () => client.release(true));
    }
  },
};`,
});

const onRedis = (send: string): Files => ({
  'lock.mjs': `import { pbkdf2Sync } from 'node:crypto';
import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
let last = Promise.resolve();
function send(set) {
  ${send}
}
export default {
  async acquire(name, ttlMs) {
    const held = [name, crypto.randomUUID()];
    return (await send(() => redis.set(...held, 'PX', ttlMs, 'NX'))) === 'OK' && held;
  },
  release: (held) => redis.eval("if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end", 1, ...held),
};`,
});

const failuresOf = ({ exitCode, probes = [] }: AgainstDocument): readonly unknown[] => [
  exitCode,
  ...probes.filter(({ verdict }) => verdict === 'worse'),
];

describe.runIf(runsPostgres)(`the probes of compare --against${skipped}`, { timeout: 360_000 }, () => {
  it(
    'give each version its own tables, and count the rows of a sweep without an index',
    { tags: ['long'] },
    async () => {
      const options = '--env DATABASE_URL --sql tables.sql --budget 0';
      const document = await compared(lease('owner'), lease('holder', 'OR ends < now()'), options);
      // A scan reads the 2,000 held locks and the job's own row.
      expect(failuresOf(document)).toMatchObject([
        4,
        { name: 'cost.rowsRead', candidate: expect.closeTo(2001, -1) as number },
      ]);
    },
  );

  it('fail polling instead of a blocking lock', { tags: ['long'] }, async () => {
    const polls = "while (!(await ask('pg_try_advisory_lock'))) await new Promise((done) => setTimeout(done, 1000));";
    const document = await compared(advisory("await ask('pg_advisory_lock');"), advisory(polls), '--env DATABASE_URL');
    expect(failuresOf(document)).toMatchObject([4, { name: 'cost.wakeUp' }]);
    expect(document.changedLines).toEqual({ 'lock.mjs': [9] });
  });

  const blocking = advisory("await ask('pg_advisory_lock');");
  const edited = (from: string, to: string): Files => ({ 'lock.mjs': blocking['lock.mjs'].replace(from, to) });

  it('fail 16 advisory ids for all names', { tags: ['long'] }, async () => {
    const change = edited('hashtext($1)', 'hashtext($1) & 15');
    // The versions use different ids, so they do not exclude each other either.
    const unaccepted = await compared(blocking, change, '--env DATABASE_URL --budget 0');
    expect([unaccepted.exitCode, ...unaccepted.exact.newMistakes.map(({ name }) => name)]).toEqual([
      5,
      'mixed-versions',
    ]);
    const document = await compared(blocking, change, '--env DATABASE_URL --budget 0 --accept mixed-versions');
    expect(failuresOf(document)).toMatchObject([4, { name: 'cost.blockedNames' }]);
  });

  it('only note a smaller pool', { tags: ['long'] }, async () => {
    const document = await compared(blocking, edited('Pool({', 'Pool({ max: 5,'), '--env DATABASE_URL --budget 0');
    expect(document).toMatchObject({
      exitCode: 0,
      answer: { verdict: 'worse' },
      jobsAtOnce: { baseline: 10, candidate: 5 },
    });
  });

  it('fail one queue for all names without evaluating a time', async () => {
    const queue = onRedis('return (last = last.then(set, set));');
    const document = await compared(onRedis('return set();'), queue, '--env REDIS_URL --budget 0');
    expect(failuresOf(document)).toMatchObject([4, { name: 'cost.manyNames' }]);
    expect(document.cpu).toBeUndefined();
    expect(document.jobsAtOnce).toEqual({ baseline: 50, candidate: 50, verdict: 'same' });
  });

  it('name the line that takes CPU time for each held lock', { tags: ['long'] }, async () => {
    const counting = (work: string): Files => ({
      'lock.mjs': onRedis(`all.add({ at: Date.now() }); ${work}; return set();`)
        ['lock.mjs'].replace('let last = Promise.resolve();', 'const all = new Set();')
        .replace('(held) => ', '(held) => all.delete(all.values().next().value) && '),
    });
    const copying = counting('globalThis.ages = [...all].map((one) => ({ ...one, age: Date.now() - one.at }))');
    const { exitCode, heldCpu } = await compared(counting(''), copying, '--env REDIS_URL');
    expect([exitCode, heldCpu?.grown[0]]).toMatchObject([4, { file: 'lock.mjs', line: 6 }]);
  });

  it('name the line that takes the CPU time', { tags: ['long'] }, async () => {
    const hash = onRedis("return pbkdf2Sync('', '', 2000, 16, 'sha256') && set();");
    const { exitCode, cpu } = await compared(onRedis('return set();'), hash, '--env REDIS_URL');
    expect([exitCode, cpu?.grown[0]]).toMatchObject([4, { name: 'send', file: 'lock.mjs', line: 6 }]);
  });
});
