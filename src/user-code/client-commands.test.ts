import { mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';
import { onClientCommands } from './client-commands.js';

afterAll(removeTempFolders);

it('sees the queries of the CommonJS build that postgres.js 3 has', async () => {
  const file = join(makeTempFolder(), 'node_modules/postgres/cjs/src/query.js');
  mkdirSync(dirname(file), { recursive: true });
  // Like the real class, it has `then`. The hooks of other tests in this process see the query too, and wrap that method.
  const members = "strings = ['DELETE FROM a WHERE b = ', '']; args = [7]; handle() {} then() {}";
  writeFileSync(file, `exports.Query = class { ${members} };`);
  const { Query } = createRequire(file)(file) as { Query: new () => { handle(): void } };
  const seen: unknown[] = [];
  await onClientCommands(file, ({ backend, read, go }) => {
    seen.push(backend, read().commands);
    return go();
  });
  new Query().handle();
  expect(seen).toEqual(['postgres', [['DELETE FROM a WHERE b = $1', '7']]]);
});

it('sees the queries of a client of pg that belongs to no pool', async () => {
  const { Client } = createRequire(import.meta.url)('pg') as { Client: new () => { query(...args: unknown[]): void } };
  const seen: unknown[] = [];
  await onClientCommands(import.meta.filename, ({ isPool, read, go }) => {
    seen.push(isPool, read().commands);
    return go();
  });
  new Client().query('DELETE FROM a WHERE b = $1', [Object.create(null)]);
  expect(seen).toEqual([false, [['DELETE FROM a WHERE b = $1', 'object']]]);
});
