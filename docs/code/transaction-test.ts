// oxlint-disable no-floating-promises -- the test runner awaits the tests
import { strict as assert } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import type { PoolClient } from 'pg';
import { close, CommitUnknown, setup } from './unique-key.js';
import { onPostgres, run } from './unique-key-test.js';

const table = `charges_${randomUUID().slice(0, 8)}`;
const charge = (client: PoolClient, id: string) => client.query(`INSERT INTO ${table} VALUES ($1)`, [id]);
const ignore = () => {};

async function countCharges(id: string) {
  let count: unknown;
  await run(async (client) => (count = (await client.query(`SELECT FROM ${table} WHERE id = $1`, [id])).rowCount));
  return count;
}

/** Makes the server run `statement` during the COMMIT. */
function atCommit(client: PoolClient, statement: string) {
  const name = `at_commit_${randomUUID().slice(0, 8)}`;
  return client.query(`CREATE TEMP TABLE ${name} (id int);
    CREATE FUNCTION pg_temp.${name}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${statement}; RETURN NULL; END $$;
    CREATE CONSTRAINT TRIGGER run AFTER INSERT ON ${name} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pg_temp.${name}();
    INSERT INTO ${name} VALUES (1)`);
}
const endConnection = 'PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(5)';

before(async () => {
  if (onPostgres.skip) return;
  await Promise.all([setup(), setup()]);
  await run((client) => client.query(`CREATE TABLE ${table} (id text)`));
});

after(async () => {
  if (!onPostgres.skip) await run((client) => client.query(`DROP TABLE IF EXISTS ${table}`));
  await close();
});

// What a job does after its first charge. `again` makes a second charge, such as a fallback to another account.
type Step = (client: PoolClient, again: () => Promise<unknown>) => Promise<unknown>;
const failures: [what: string, error: RegExp, step: Step, limitMs?: number][] = [
  ['throws', /declined/, () => Promise.reject(new Error('declined'))],
  ['swallows an SQL error', /division by zero/, (client) => client.query('SELECT 1 / 0').catch(ignore)],
  ['sends ROLLBACK', /must not send/, (client, again) => client.query('ROLLBACK').then(again)],
  ['sends COMMIT', /must not send/, (client, again) => client.query('COMMIT').catch(again)],
  ['hangs', /more than 1000 ms/, () => new Promise(ignore), 1_000],
  ['is too slow', /more than 1000 ms/, (client, again) => client.query('SELECT pg_sleep(5)').catch(again), 1_000],
  ['loses its connection', /terminat|crash/, (client) => client.query(`DO $$ BEGIN ${endConnection}; END $$`)],
  ['is refused at the COMMIT', /^error: overdrawn/, (client) => atCommit(client, "RAISE 'overdrawn'")],
];
for (const [what, error, step, limitMs] of failures)
  test(`a job that ${what} fails, and commits nothing`, onPostgres, async () => {
    const id = randomUUID();
    const job = (client: PoolClient) => charge(client, id).then(() => step(client, () => charge(client, id)));
    await assert.rejects(run(job, limitMs), error);
    assert.equal(await countCharges(id), 0);
  });

test('a job can continue after rolling back to a savepoint', onPostgres, async () => {
  const id = randomUUID();
  await run(async (client) => {
    await client.query('SAVEPOINT first');
    await charge(client, id);
    await client.query('SELECT 1 / 0').catch(() => client.query('ROLLBACK TO first'));
    await charge(client, id);
  });
  assert.equal(await countCharges(id), 1);
});

test('the client refuses statements after its job', onPostgres, async () => {
  let kept: PoolClient | undefined;
  await run(async (client) => (kept = client));
  await assert.rejects(charge(kept!, randomUUID()), /used after its job/);
});

test('a COMMIT without a reply throws CommitUnknown', onPostgres, async () => {
  const call = run((client) => atCommit(client, endConnection));
  await assert.rejects(call, CommitUnknown);
});
