/** Comparisons of application tests on real servers, with the example of docs/stock. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import type { Result } from '../../contract/index.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

const shop = new URL('../../../docs/stock/shop.js', import.meta.url).href;
const redisLock = new URL('../../../docs/code/with-lock.js', import.meta.url).href;
const readJson = (path: string | URL): object => JSON.parse(readFileSync(path, 'utf8')) as object;

/** @param interruptAt Text of the progress line at which to press Ctrl-C. */
async function compare(words: readonly string[], files: Readonly<Record<string, string>> = {}, interruptAt?: RegExp) {
  const room = makeTempFolder();
  const paths = Object.entries(files).map(([name, sell]) => {
    const imports = `import { check, db, setup } from '${shop}';\nimport { withLock } from '${redisLock}';`;
    writeFileSync(
      join(room, `${name}.calls.mjs`),
      `${imports}\nexport default { setup, check, calls: { sell: ${sell} } };\n`,
    );
    return join(room, `${name}.calls.mjs`);
  });
  const strategy = paths.length === 0 ? [] : ['--strategy', paths.join()];
  const short = ['--duration', '500ms', '--warmup', '300ms', '--workers', '1'];
  const running = bench([...strategy, ...short, ...words], { room });
  if (interruptAt) await running.says(interruptAt).then(() => running.kill('SIGINT'));
  const ended = await running.ended;
  const [folder] = runFolders(room);
  expect(folder, ended.err).toBeDefined();
  for (const name of ['summary', 'plan']) {
    const ajv = new Ajv2020({ strict: false });
    const schema = readJson(new URL(`../../../../results/schema/${name}.schema.json`, import.meta.url));
    expect(ajv.validate(schema, readJson(join(folder, `${name}.json`))), ajv.errorsText()).toBe(true);
  }
  return { ...ended, result: readJson(join(folder, 'summary.json')) as Result };
}

describe.skipIf(!runsPostgres)('a comparison of application tests', () => {
  it('finds that only the Redis lock of the example loses an update, after a stall', async () => {
    const { code, out, result } = await compare(['--scenario', 'lock-or-database']);
    expect(code, out).toBe(0);
    expect(out).toMatch(/redis-lock .* after a stall\n +row-lock .* none found\n.* none found\n.* none found\n/);
    expect(out).not.toContain('Errors');
    expect(result.runs.map(({ verdicts }) => verdicts.map(({ verdict }) => verdict))).toEqual(
      Array(4).fill(['pass', 'pass']),
    );
  }, 240_000);

  it('fails a file with a race, delays both servers, and syncs only PostgreSQL', async () => {
    const { code, out, result } = await compare(['--latency', '40ms', '--keys', '1000'], {
      none: `async ({ id }) => {
        const { rows } = await db.query('select stock from items where id = $1', [id]);
        await db.query('update items set stock = $2 where id = $1', [id, rows[0].stock - 1]);
      }`,
      postgres: `async () => (await db.query('show fsync')).rows[0].fsync`,
      redis: `({ id }) => withLock('item:' + id, 10_000, async () => 'on')`,
    });
    expect([code, out]).toEqual([5, expect.stringContaining('bug [race] in none')]);
    const [, postgres, redis] = result.runs;
    expect(postgres.calls?.results?.frequent.map(({ text }) => text)).toEqual(['"on"']);
    expect(result.environment.servers.find(({ version }) => version.startsWith('Redis'))?.settings).toMatchObject({
      appendonly: 'no',
    });
    // These are lower bounds that the proxies enforce, so a busy machine cannot fail them.
    expect(postgres.waitUs.mean).toBeGreaterThan(35_000);
    expect(redis.waitUs.mean).toBeGreaterThan(70_000);
  }, 240_000);

  it('finds a file that oversells, and reports that after Ctrl-C during an earlier file', async () => {
    const files = {
      first: `async () => (await db.query('select 1')).rowCount`,
      oversell: `async ({ id }) => {
        const { rows } = await db.query('select stock from items where id = $1', [id]);
        if (rows[0].stock < 1) return 'sold out';
        await db.query('update items set stock = stock - 1 where id = $1', [id]);
        return 'sold';
      }`,
    };
    const { code, out, result } = await compare([], files, /first: starting its servers/);
    expect([code, out]).toEqual([130, expect.stringMatching(/oversell was not measured, but failed[^]*stock = -1/)]);
    expect(result.unmeasuredBugs?.map(({ strategy }) => strategy)).toEqual(['oversell']);
  }, 240_000);
});

it.skipIf(!runsPostgres)(
  'delays both servers of a single application test',
  async () => {
    const { out, result } = await compare(['--latency', '40ms', '--keys', '1000'], {
      both: `({ id }) => withLock('item:' + id, 10_000, async () => (await db.query('select 1')).rowCount)`,
    });
    expect(out).toContain('latency 40ms to PostgreSQL and Redis');
    // The proxies enforce this lower bound for three round trips, so a busy machine cannot fail it.
    expect(result.runs[0].waitUs.mean).toBeGreaterThan(110_000);
  },
  240_000,
);
