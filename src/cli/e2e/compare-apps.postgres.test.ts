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

async function compare(words: readonly string[], files: Readonly<Record<string, string>> = {}) {
  const room = makeTempFolder();
  const paths = Object.entries(files).map(([name, sell]) => {
    const imports = `import { db, setup } from '${shop}';\nimport { withLock } from '${redisLock}';`;
    writeFileSync(join(room, `${name}.calls.mjs`), `${imports}\nexport default { setup, calls: { sell: ${sell} } };\n`);
    return join(room, `${name}.calls.mjs`);
  });
  const strategy = paths.length === 0 ? [] : ['--strategy', paths.join()];
  const short = ['--duration', '500ms', '--warmup', '300ms', '--workers', '1', '--quiet'];
  const ended = await bench([...strategy, ...short, ...words], { room }).ended;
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
});
