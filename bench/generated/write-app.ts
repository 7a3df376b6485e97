/** Writes an app of the model as a file of calls, with choices that must not change its verdict. */
import { shuffled, type Random } from '../../src/base/random.js';
import { highest, leaseTime, pick, sleepTime, type Action, type ModelApp, type ModelCall } from './model.js';

/** Code for the state of the thing `id`. `v` is a value or an amount. A store lacks the writes that it cannot do. */
interface Store {
  readonly table?: string;
  readonly create: string;
  readonly read: string;
  readonly set?: string;
  readonly add?: string;
}

// Many of these would mislead a rule that reads names.
const names =
  'cache hits attempts entries retries audit_log lock_state stats balance orders x9 misses rate_limit status code error waited t2 ledger'.split(
    ' ',
  );

function storesOf(random: Random, table: string, column: string): readonly Store[] {
  const touch = pick(random, [
    '',
    ', updated_at = now()',
    ', updated_at = current_timestamp',
    ', etag = gen_random_uuid()',
  ]);
  const inRow = (type: string, stored: (number: string) => string, number: string): Store => ({
    table: `${table} (id text primary key, ${column} ${type}, updated_at timestamptz${pick(random, ['', '(0)'])} default now(), etag uuid)`,
    create: `sql("insert into ${table} values ($1, ${stored('$2::int')})", id, v)`,
    read: `(await sql("select ${number} as n from ${table} where id = $1", id)).n`,
    set: `sql("update ${table} set ${column} = ${stored('$2::int')}${touch} where id = $1", id, v)`,
    add: `sql("update ${table} set ${column} = ${stored(`(${number} + $2::int)`)}${touch} where id = $1", id, v)`,
  });
  const book = `sql("insert into ${table} (owner, ${column}) values ($1, $2)", id, v)`;
  const key = `'${table}:' + id`;
  const ttl = pick(random, ['', ", 'EX', 3600"]);
  const inKey = (set: string, read: string, add?: string): Store => ({ create: set, set, read, ...(add && { add }) });
  const stamp = pick(random, ['new Date()', 'Date.now()', 'Math.floor(Date.now() / 1000)', 'randomUUID()']);
  return [
    inRow(pick(random, ['int', 'numeric(9, 2)']), (n) => n, column),
    inRow('bigint', (n) => `${n} + 1800000000`, `${column} - 1800000000`),
    inRow('jsonb', (n) => `jsonb_build_object('${table}', ${n})`, `(${column} ->> '${table}')::int`),
    inRow(
      'timestamptz',
      (n) => `now() + ${n} * interval '1 hour'`,
      `round(extract(epoch from ${column} - now()) / 3600)::int`,
    ),
    {
      table: `${table} (id ${pick(random, ['serial', 'uuid default gen_random_uuid()'])} primary key, owner text, ${column} int)`,
      create: book,
      add: book,
      read: `(await sql("select sum(${column}) as n from ${table} where owner = $1", id)).n`,
    },
    inKey(`redis.set(${key}, v${ttl})`, `await redis.get(${key})`, `redis.incrby(${key}, v)`),
    inKey(
      `redis.hset(${key}, '${column}', v)`,
      `await redis.hget(${key}, '${column}')`,
      `redis.hincrby(${key}, '${column}', v)`,
    ),
    inKey(`redis.zadd('${table}', v, id)`, `await redis.zscore('${table}', id)`, `redis.zincrby('${table}', v, id)`),
    inKey(
      `redis.set(${key}, JSON.stringify({ ${column}: v, stamp: ${stamp} })${ttl})`,
      `JSON.parse(await redis.get(${key})).${column}`,
    ),
    inKey(
      `redis.set(${key}, Date.now() + v * 3.6e6${ttl})`,
      `Math.round((await redis.get(${key}) - Date.now()) / 3.6e6) + 0`,
    ),
  ];
}

/** Bodies of `acquire(name, waits, ttlMs)`, which returns the function that releases the lock, or nothing. */
const locks = [
  `const token = randomUUID();
  while (!(await redis.set(name, token, 'PX', ttlMs, 'NX'))) if (waits) await sleep(pollMs * (1 + Math.random())); else return;
  return () => redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])", 1, name, token);`,
  `while (!(await sql('insert into mutexes values ($1) on conflict do nothing returning 1', name))) if (waits) await sleep(pollMs); else return;
  return () => sql('delete from mutexes where name = $1', name);`,
  `const client = await waiters.connect();
  const { rows } = await client.query('select pg_' + (waits ? '' : 'try_') + 'advisory_lock(hashtext($1)) as got', [name]);
  if (rows[0].got === false) return client.release();
  return () => client.query('select pg_advisory_unlock(hashtext($1))', [name]).finally(() => client.release());`,
];

const leaseInRow = `const token = randomUUID();
  const take = "insert into mutexes values ($1, $2, now() + $3 * interval '1 ms') on conflict (name) do update set token = $2, until = excluded.until where mutexes.until < current_timestamp returning 1";
  while (!(await sql(take, name, token, ttlMs))) if (waits) await sleep(pollMs); else return;
  return () => sql('delete from mutexes where name = $1 and token = $2', name, token);`;
const unitMs = 1000;

export function writeApp({ first, calls }: ModelApp, random: Random): string {
  const [table, column, log, field, lock, ...callNames] = shuffled(names, random) as [string, string, ...string[]];
  const canDoAll = (one: Store): boolean =>
    (['set', 'add'] as const).every((write) => write in one || calls.every(({ actions }) => !actions.includes(write)));
  const store = pick(random, storesOf(random, table, column).filter(canDoAll));
  const [success, refusal] = pick(random, [
    ["'done'", 'return why'],
    ['true', 'return false'],
    ['{ status: 200 }', "return { status: why === 'busy' ? 429 : 409 }"],
    ['{ ok: true, receipt: randomUUID() }', 'return { ok: false, why }'],
    ['undefined', 'throw new Error(why)'],
    ['1', 'return'],
  ]);
  const audit = pick(random, [
    'null',
    'null',
    `sql('insert into ${log} (id, what) values ($1, $2)', randomUUID(), what)`,
    `what === 'done' && sql('insert into ${log} (id, what) values (gen_random_uuid(), $1)', what)`,
    `redis.incr('${log}:' + what)`,
  ]);
  const unrelated = pick(random, ['', ` await sql("select $$it's$$ from settings");`, " await redis.get('flags');"]);
  const callText = ({ actions, amount, tellsValue, ...call }: ModelCall, at: number): string => {
    const acquire = (waits: boolean): string =>
      `release = await acquire('${lock}${['', '-b'][call.lock]}:' + id, ${waits}, ${call.hasShortLease ? leaseTime * unitMs : 30_000})`;
    const code: Record<Action, string> = {
      wait: `${acquire(true)};`,
      take: `${acquire(false)};`,
      try: `if (!(${acquire(false)})) return await refuse('busy');`,
      read: `seen = await read(id);${unrelated}`,
      guard: `if (seen + ${amount} < 0 || seen + ${amount} > ${highest}) return await refuse('no');`,
      set: `await set(id, seen + ${amount});`,
      add: `await add(id, ${amount});`,
      effect: `await effect('${callNames[at]} of ' + id);`,
      sleep: `await sleep(${sleepTime * unitMs});`,
      release: 'release = void (await release?.());',
    };
    return `  async ${callNames[at]}({ id: number, given, effect }) {
    const id = given[number];
    let seen, release;
    try {
      ${actions.map((action) => code[action]).join('\n      ')}
    } finally { await release?.(); }
    await audit('done');
    return ${tellsValue ? `{ ${field}: seen + ${amount} }` : success};
  },`;
  };
  const queue = `import { Queue, Worker } from 'bullmq';
import { effect } from 'lockbench';
const [connection, work] = [{ url: process.env.REDIS_URL }, calls.${callNames[0]}];
const queue = new Queue('work', { connection }).on('error', () => {});
new Worker('work', ({ data }) => work({ ...data, effect }), { connection, concurrency: ${calls[0]!.tellsValue ? 5 : 1} }).on('error', () => {});
calls.${callNames[0]} = async ({ id, given }) => void (await queue.add('one', { id, given }));`;
  return `import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
import pg from 'pg';

const [db, waiters] = [1, 2].map(() => new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {}));
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
const sql = async (text, ...values) => (await db.query(text, values)).rows[0];
const read = async (id) => Number(${store.read});
const set = (id, v) => ${store.set};
const add = (id, v) => ${store.add};
const audit = (what) => ${audit};
async function refuse(why) { await audit(why); ${refusal}; }
const pollMs = ${calls[0]!.actions.includes('sleep') ? 400 : 20};
async function acquire(name, waits, ttlMs) {
  ${pick(random, calls[0]!.hasShortLease ? [locks[0]!, leaseInRow] : locks)}
}

async function setup({ ids }) {
  await db.query('create table settings (n int); create table mutexes (name text primary key, token text, until timestamptz)');
  await db.query('create table ${log} (id uuid primary key, what text, at timestamptz default now())');
  ${store.table === undefined ? '' : `await db.query('create table ${store.table}');`}
  const [given, v] = [{}, ${first}];
  for (const number of ids) {
    const id = (given[number] = ${pick(random, ['String(number)', 'randomUUID()', "['ann', 'bob'][number - 1]"])});
    await ${store.create};
  }
  return given;
}

const calls = {
${calls.map(callText).join('\n')}
};
${calls[0]!.isQueued ? queue : ''}
export default { setup, calls };
`;
}
