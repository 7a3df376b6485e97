/** Tests the command line for files with calls. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { searchCalls, type Searched } from './calls.testing.js';
import { bench, makeTempFolder, removeTempFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const pathOf = (name: string): string => fileURLToPath(new URL(`../../../../${name}`, import.meta.url));
const example = readFileSync(pathOf('docs/payments.calls.mjs'), 'utf8');
const flat = (text: string): string => text.replace(/\s+/g, ' ');

function run(code: string, ...words: readonly string[]): Promise<Ended> {
  const room = makeTempFolder();
  writeFileSync(join(room, 'app.mjs'), code);
  return bench(['simulate', './app.mjs', '--quiet', ...words], { room }).ended;
}

/** Like `run`, but without the whole program. */
function search(code: string, options: string): Promise<Searched> {
  const file = join(makeTempFolder(), 'app.mjs');
  writeFileSync(file, code);
  return searchCalls(file, options);
}

/** Returns an app on Redis with one call. */
const appWith = (call: string, top = '', more = ''): string => `import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
${top}
export default { calls: { async work({ id, effect }) { ${call} } }, ${more} };`;

const failedLogin = `import pg from 'pg';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
export default { calls: { async logIn() {
  const { rows } = await db.query('select failures from users');
  await db.query('update users set failures = $1', [rows[0].failures + 1]);
  throw new Error('wrong password');
} } };`;

const lockOnPool = `import pg from 'pg';
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 5 });
export default {
  async setup() { await db.query('create table counts (id int primary key, n int); insert into counts values (1, 0)'); },
  calls: { async add() {
    await db.query('select pg_advisory_lock(1)');
    const { rows } = await db.query('select n from counts');
    await db.query('update counts set n = $1', [rows[0].n + 1]);
    await db.query('select pg_advisory_unlock(1)');
} } };`;

describe.skipIf(!runsPostgres)('the calls of an app', () => {
  it('are written by init, and have the test case of the manual', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    const written = await bench(['init', 'payments.calls.mjs', '--calls'], { room }).ended;
    const words = /simulate .*/.exec(written.out)![0].split(' ');
    const { code, out, err } = await bench(words, { room, env: { LOCKBENCH_COMMAND: 'lockbench' } }).ended;
    expect(code, out + err).toBe(5);
    const [, shown] = /```text\n(FAIL[^]*?)```/.exec(readFileSync(pathOf('docs/calls.md'), 'utf8'))!;
    for (const line of shown!.replaceAll('\n...\n', '\n').split('\n')) expect(flat(out)).toContain(flat(line));
    const [, testCase] = /--story (\S+)/.exec(out)!;
    const again = await bench([...words, '--story', testCase!, '--accept', 'race:pay'], { room }).ended;
    expect([again.code, flat(again.out)]).toEqual([0, expect.stringContaining('accepted [race] in pay')]);
  });

  it('get their tables from --sql, and are evaluated although each of them throws', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    writeFileSync(
      join(room, 'schema.sql'),
      'create table users (id int primary key, failures int);\ninsert into users values (1, 0);',
    );
    writeFileSync(join(room, 'app.mjs'), failedLogin);
    const { code, out, err } = await bench(['simulate', './app.mjs', '--sql', 'schema.sql'], { room }).ended;
    expect([code, flat(out)], err).toEqual([5, expect.stringMatching(/failures = 1 .*Expected .*failures = 2/)]);
  });

  it.for([
    ["throw new Error('forbidden')", 0, /Not tested a successful call of other\. .*"forbidden"/],
    [
      "await db.query('select m from counts')",
      6,
      /^INCONCLUSIVE .* Reason: other always throws "column "m" does not exist"/,
    ],
  ] as const)('name a call that always fails in %s', { tags: ['long'] }, async ([call, exitCode, sentence]) => {
    const app = lockOnPool.replace('calls: {', `calls: { async other() { ${call} },`);
    const { code, out, err } = await run(app, '--story', 'add:1,other:1');
    expect([code, flat(out)], err).toEqual([exitCode, expect.stringMatching(sentence)]);
  });

  it('name the last line of a call that dies, and the effect that stays', async () => {
    const app = lockOnPool
      .replace('add()', 'add({ effect })')
      .replace("counts');\n", "counts');\nawait effect('mail'); await new Promise((go) => setTimeout(go, 50));\n");
    const { text } = await search(app, '--story add:1,add:1,crash-holder@A.3');
    expect(text).toMatch(/with n = 1, although they cause "mail" twice .* crashes at app\.mjs:8/);
  });

  it('keep their own lines while they wait in a full pool', { tags: ['long'] }, async () => {
    const { code, out, err } = await run(lockOnPool, '--story', 'add:1x25');
    expect(code, out + err).toBe(5);
    const lines = [...out.matchAll(/(select|update) counts →.*\(:(\d+)\)/g)].map(([, verb, line]) => `${verb} ${line}`);
    expect(new Set(lines), out).toEqual(new Set(['select 7', 'update 8']));
  });

  it('get a note for a pause, which is a bug with --fault, also in ci', { tags: ['long'] }, async () => {
    const repaired = example.replace(/( {2}const \{ rows \}.*\n)([^]*? {2}try \{\n)/, '$2$1');
    const testCase = 'pay:1,pay:1,pause-holder@A.3';
    const outcome = /"charge the card" twice .* stalls for 30.0s at app.mjs:18/;
    const { code, out, err } = await run(repaired, '--story', testCase);
    expect([code, flat(out)], err).toEqual([0, expect.stringMatching(/^PASS .*warning \S+ in pay: .* twice/)]);
    const room = makeTempFolder();
    writeFileSync(join(room, 'app.mjs'), example);
    writeFileSync(join(room, 'bench.config.json'), JSON.stringify({ conform: { strategy: './app.mjs' } }));
    expect((await bench(['ci'], { room }).ended).code).toBe(5);
    const asked = await run(repaired, '--fault', 'pause-holder', '--story', testCase);
    expect([asked.code, flat(asked.out)]).toEqual([5, expect.stringMatching(outcome)]);
  });
});

describe('calls on Redis', () => {
  eachCase(
    [
      [
        'changes nothing',
        appWith("await redis.get('a')"),
        6,
        /^INCONCLUSIVE .* Reason: no call changes a row or a key/,
      ],
      ['hangs', appWith('await new Promise(() => {})'), 6, /^INCONCLUSIVE .* Reason: work never ends/],
      [
        'counts in memory',
        appWith('await effect(`mail ${++count}`)', 'let count = 0;'),
        6,
        /not deterministic.* memory/,
      ],
      ['fills a queue', appWith("await redis.lpush('jobs', id)"), 0, /Skipped: the work that work leaves in jobs/],
      [
        'fails its check',
        appWith(
          "await effect('mail')",
          '',
          "check({ effects }) { if (effects.length > 1) throw new Error('two mails') }",
        ),
        5,
        /\[check-fails] in work: two sequential calls fail the check: two mails/,
      ],
      [
        'writes a key that no call reads',
        appWith("if (!(await redis.get('a'))) await redis.incr('misses'); await redis.set('a', 1);"),
        0,
        /1 open question.*ignore: \["misses"].*"unread-key"/,
      ],
      long(['always throws', appWith("throw new Error('no table')"), 6, /no call succeeds\. work throws "no table"/]),
    ] as const,
    'evaluates a call that %s',
    async (_, app, exitCode, sentence) => {
      const { code, text } = await search(app, '--env REDIS_URL');
      expect([code, text]).toEqual([exitCode, expect.stringMatching(sentence)]);
    },
    { tags: ['long'] },
  );

  const locked = (work: string): string =>
    `if (!(await redis.set('lock', 1, 'PX', 5000, 'NX'))) return 'busy'; ${work}; await redis.del('lock'); return 'done';`;
  const window = "await redis.incr('window'); await redis.expire('window', 1); await redis.get('window')";
  eachCase(
    [
      [
        'a lost update',
        locked("await redis.set('n', Number(await redis.get('n')) + 1)"),
        'pause-holder@A.2',
        5,
        /\[race].* the key n with "1" .* Without the fault, they leave it with "2"/,
      ],
      [
        'a command that is sent twice',
        "await redis.get('n'); await redis.incr('n')",
        'cut-replies@A.1',
        5,
        /\[half-done].* the key n with "3"/,
      ],
      ['a window that has ended', locked(window), 'pause-holder@A.3', 0, /^PASS \S+ no bugs found/],
      [
        'a lock that stays until its TTL ends',
        locked("await redis.incr('n')"),
        'cut-replies@A.0',
        0,
        /^PASS \S+ no bugs found/,
      ],
    ] as const,
    'evaluate %s after a fault',
    async (_, call, fault, exitCode, sentence) => {
      const options = `--env REDIS_URL --fault ${fault.split('@')[0]} --story work:1,work:1,${fault}`;
      const { code, text } = await search(appWith(call), options);
      expect([code, text]).toEqual([exitCode, expect.stringMatching(sentence)]);
    },
    { tags: ['long'] },
  );

  it('are not blamed if a call dies before it has changed any data', async () => {
    const app = appWith(locked("await redis.incr('n')")).replace('calls: {', "calls: { read: () => redis.get('n'),");
    const options = '--env REDIS_URL --fault crash-holder --story work:1,read:1,crash-holder@A.1';
    const { code, text } = await search(app, options);
    expect(code, text).toBe(0);
  });

  it('are refused with a check whose name is misspelt', async () => {
    const { code, err } = await run(appWith('', '', 'checks() {}'), '--env', 'REDIS_URL');
    expect([code, flat(err)]).toEqual([2, expect.stringContaining('checks. Rename it to check')]);
  });

  it('are not called again by a stored test case if they were not refused', async () => {
    const app = appWith("await redis.setnx('count', 0); await redis.incr('count'); await effect('mail');");
    const { code, text } = await search(app, '--env REDIS_URL --story work:1,work:1,switch@A.1,retry');
    expect(code, text).toBe(0);
  });

  it('reach no other server', async () => {
    let connections = 0;
    const server = createServer((socket) => ((connections += 1), socket.destroy()));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { code, err } = await run(appWith(`await fetch('http://${address}').catch(() => {})`), '--env', 'REDIS_URL');
    const timer = `setTimeout(() => fetch('http://${address}').catch(() => {}), 50_000);`;
    const later = await run(appWith("await redis.incr('a')", timer), '--env', 'REDIS_URL');
    server.close();
    expect([code, later.code, connections]).toEqual([2, 0, 0]);
    expect(flat(later.out)).toMatch(
      `Skipped: the timer at app.mjs:3 and background work that got no connection to ${address}`,
    );
    expect(flat(err)).toMatch(`connects to ${address}`);
    expect(flat(err)).toMatch('with an effect');
  });

  it.each([
    ['--postgres postgres://127.0.0.1:1/app', /wipes/],
    ['--fault pause-holdr', /Did you mean pause-holder\?/],
    ['--nodes 3', /--nodes applies only to locks/],
    ['--story work:1', /needs two calls/],
  ])('refuse %s', async (words, message) => {
    const { code, err } = await run(appWith(''), ...words.split(' '));
    expect([code, flat(err)]).toEqual([2, expect.stringMatching(message)]);
  });
});
