// @module-tag long
/** Pull requests for the app in `test-data/shop/`. A model wrote and labelled them. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import type { CallsAgainstDocument } from '../../apps/compare/document.js';
import { Repository } from '../../plan/revisions/app.testing.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

type Edit = readonly [old: string | RegExp, text: string, file?: string];

const beforeWrite = (code: string): Edit => [/(?= +await rowsOf\('update accounts set balance)/, `${code}\n`];
const eachItem = "rowsOf('select * from items where id = $$1', item.id)";
const oneByOne = beforeWrite(`for (const item of items) await ${eachItem};`);
const movedProvider: readonly Edit[] = [['  await charge();\n', ''], beforeWrite('await charge();')];
const readBefore: Edit = [/(.*await withLock.*\n)(.*\n)/, '$2$1'];
const lostVisit: Edit = [
  /visits \+ 1 where id = \$1', id/,
  "$$2 where id = $$1', id, (await rowsOf('select visits from accounts where id = $$1', id))[0].visits + 1",
];
const newColumn: readonly Edit[] = [
  ['visits int', 'version int default 0, visits int', 'schema.sql'],
  ['set balance', 'set version = version + 1, balance'],
];

const ledger: Edit = [/$/, 'create table ledger (id serial primary key, amount int);', 'schema.sql'];
const update = /'(update accounts set balance.*)', id/;
const oneWrite: readonly Edit[] = [ledger, [update, "'with a as ($1) insert into ledger (amount) values (8)', id"]];
const twoWrites: readonly Edit[] = [ledger, beforeWrite("await rowsOf('insert into ledger (amount) values (8)');")];
const failsOpen: Edit = ["'NX')", "'NX').catch(() => true)"];
const noLock: Edit = [/ {2}while .*\n.*\n/, '  return job();\n'];
const renewal: Edit = [
  'return job().finally(',
  'const timer = setInterval(() => redis.expire(key, 60).catch(() => {}), 20);\nreturn job().finally(() => clearInterval(timer)).finally(',
];
const countedRows: readonly Edit[] = [
  [/$/, 'alter table ledger add attempt int;', 'schema.sql'],
  ['(amount) values (8)', "(amount, attempt) values (8, ' + (await redis.incr('attempts')) + ')"],
];

function shopWith(onMain: readonly Edit[], now: readonly Edit[]): string {
  const shop = new Repository(makeTempFolder());
  const write = (edits: readonly Edit[]): void => {
    cpSync(join(import.meta.dirname, '../../../../test-data/shop'), shop.folder, { recursive: true });
    for (const [old, text, file = 'app.mjs'] of edits) shop.replace(old, text, file);
  };
  write(onMain);
  shop.write({
    'bench.config.json': JSON.stringify({
      compare: {
        candidate: './shop.calls.mjs',
        against: 'main',
        sql: 'schema.sql',
        accept: 'cost.sharedLocks:pay',
        threshold: 'pay:cost.hold<12ms',
      },
    }),
  });
  shop.git('init', '--initial-branch=main');
  shop.commit('the shop');
  write(now);
  return shop.folder;
}

const words = 'compare ./shop.calls.mjs --against main --sql schema.sql'.split(' ');

describe.skipIf(!runsPostgres)('a pull request', () => {
  eachCase<
    readonly [what: string, exitCode: number, found: readonly string[], now: readonly Edit[], onMain?: readonly Edit[]]
  >(
    [
      long(['moves the provider into the lock', 4, ['cost.heldEffects', 'cost.hold'], movedProvider]),
      long(['has one lock for all accounts', 4, ['cost.sharedLocks'], [['`account:${id}`', "'accounts'"]]]),
      long(['sleeps in the lock', 4, ['cost.hold'], [beforeWrite('await sleep(50);')]]),
      long([
        'charges inside a transaction',
        4,
        ['cost.heldEffects'],
        [
          [
            'await charge();',
            "const one = await db.connect(); await one.query('begin'); await charge(); await one.query('commit'); one.release();",
          ],
        ],
      ]),
      ['adds a race beside an old one', 5, ['accounts.balance'], [lostVisit, readBefore], [lostVisit]],
      long(['splits one write into two', 5, ['accounts.balance'], twoWrites, oneWrite]),
      long(['carries on without its lock', 5, ['accounts.balance'], [failsOpen]]),
      long(['edits a call that already carried on without its lock', 0, [], [failsOpen, ...newColumn], [failsOpen]]),
      long(['adds a lock', 0, [], oneWrite, [...oneWrite, noLock]]),
      long(['adds a renewal', 0, [], [...oneWrite, renewal], oneWrite]),
      long(['adds a mail', 0, [], [...oneWrite, ['await charge();', 'await charge(); await charge();']], oneWrite]),
      long(['adds a counter, and stores it in each new row', 0, [], [...oneWrite, ...countedRows], oneWrite]),
      long(['adds a second write, to a new table', 0, [], twoWrites]),
      long(['swaps two independent reads', 0, [], [...twoWrites, [/(.*select balance.*\n)(.*\n)/, '$2$1']], twoWrites]),
      long([
        'renames a function and the lock',
        0,
        [],
        [
          [/withLock/g, 'exclusively'],
          ['account:', 'wallet:'],
        ],
      ]),
      long(['adds a column, beside an old race', 0, [], [readBefore, ...newColumn], [readBefore]]),
      long([
        'adds a call',
        0,
        [],
        [
          [
            'calls: {',
            "calls: { count: async () => (await db.query('select * from items')).rowCount,",
            'shop.calls.mjs',
          ],
        ],
      ]),
      long([
        'sends more queries, but at once',
        0,
        [],
        [beforeWrite(`await Promise.all(items.map((item) => ${eachItem}));`)],
      ]),
      long([
        'repairs a race by a longer hold',
        0,
        ['repair'],
        [oneByOne],
        [oneByOne, [/(.*await withLock.*\n)((.*\n){3})/, '$2$1']],
      ]),
    ],
    'that %s ends with %i',
    async (_, exitCode, found, now, onMain = []) => {
      const { code, out, err } = await bench([...words, '--format', 'json'], { room: shopWith(onMain, now) }).ended;
      expect(code, err + out).toBe(exitCode);
      const { regressions, newMistakes } = JSON.parse(out) as CallsAgainstDocument;
      expect([
        ...regressions.map(({ cost, excuse }) => excuse ?? cost),
        ...newMistakes.flatMap(({ harms }) => harms),
      ]).toEqual(found);
    },
  );

  it('that loses protection prints a replay that fails, and passes with the --accept that it suggests', async () => {
    const room = shopWith(oneWrite, twoWrites);
    const { code, out } = await bench(words, { room }).ended;
    const [replay, accept] = [/simulate .*--story \S+/, /--accept half-done\S+/].map(
      (one) => one.exec(out)?.[0].split(' ') ?? [],
    );
    const replayed = await bench(replay, { room }).ended;
    const accepted = await bench([...words, ...accept], { room }).ended;
    expect([code, replayed.code, accepted.code], out).toEqual([5, 5, 0]);
  }, 240_000);

  it('that adds the application test fails for a race', async () => {
    const shop = new Repository(makeTempFolder());
    shop.write({ 'README.md': 'the shop' });
    shop.git('init', '--initial-branch=main');
    shop.commit('no test yet');
    cpSync(shopWith([], [readBefore]), shop.folder, { recursive: true, filter: (path) => !path.endsWith('.git') });
    const { code, out, err } = await bench(words, { room: shop.folder }).ended;
    expect([code, out + err]).toEqual([5, expect.stringMatching(/FAIL .*: 1 bug[^]*main does not have/)]);
  });

  it('with a query for each item, under a lock for all, fails ci, with its line in the summary and in the stored result', async () => {
    const room = shopWith([], [oneByOne, ['`account:${id}`', "'accounts'"], ...newColumn]);
    const env = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: join(makeTempFolder(), 'summary.md') };
    const { code, out, err } = await bench(['ci'], { room, env }).ended;
    expect([code, out + err]).toEqual([4, expect.stringMatching(/::error file=\S*app\.mjs,line=20/)]);
    expect(readFileSync(env.GITHUB_STEP_SUMMARY, 'utf8')).toContain('app.mjs:20');
    const stored = await bench(['report', runFolders(room)[0], '--format', 'json']).ended;
    expect(JSON.parse(stored.out)).toMatchObject({
      baseline: [{ roundTrips: 6, connections: 1, holds: [{ name: 'account:*', roundTrips: 3, blocks: [] }] }],
      candidate: [{ roundTrips: 14, holds: [{ roundTrips: 11, sleepMs: 0, blocks: ['pay'] }] }],
      regressions: [{ cause: { count: 8 }, excuse: null }, { excuse: 'accepted' }],
      thresholds: [{ observed: 11_000, ok: true }],
    });
  });
});
