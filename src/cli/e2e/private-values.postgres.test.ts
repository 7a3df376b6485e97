/** No command prints or stores the values that a user's lock exchanges with PostgreSQL. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres, skipped } from '../../backends/postgres/postgres.testing.js';
import { removeTempFolders } from '../testing.js';
import { reports, roomWith, runWithoutLeak } from './private-values.testing.js';

afterAll(removeTempFolders);

async function outputOf(command: string): Promise<string> {
  const room = roomWith('private-statements.mjs');
  writeFileSync(join(room, 'locks.sql'), 'create table locks (name text);');
  const words = command.replace('LOCK', './private-statements.mjs --env DATABASE_URL --sql locks.sql');
  return (await runWithoutLeak(room, `${words} --verbose ${reports}`)).out;
}

describe.runIf(runsPostgres)(`a made-up secret in SQL is in no output or file${skipped}`, { timeout: 180_000 }, () => {
  it('of a benchmark', async () => {
    // Only an overlap during the measurement gets an excerpt, and a busy machine can need a second for the first one.
    const out = await outputOf('LOCK --stories 0 --keys 1 --workers 2 --warmup 0 -d 3s');
    expect(out).toMatch(/select set_config\(<\d>, \$1, false\) with (<\d>) → \1/);
    expect(out).toContain('invalid input syntax for type integer: "?"');
  });

  it('of a simulation', { tags: ['long'] }, async () => {
    expect(await outputOf('simulate LOCK --story ttl=1000,p1@0+400,p2@0+400')).toMatch(
      /select <\d>, <\d>, <\d> → <\d>/,
    );
  });
});
