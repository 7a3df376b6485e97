// oxlint-disable no-floating-promises, no-unused-vars -- `init` inserts transaction-test.ts at the comment with its name
// Needs a test database in DATABASE_URL. The tests use random keys, and create and drop their own table.
import { strict as assert } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PoolClient } from 'pg';
import { close, CommitUnknown, once, setup } from './unique-key.js';

export const onPostgres = { skip: false, timeout: 30_000 };
export const run = (work: (client: PoolClient) => Promise<unknown>, limitMs?: number) =>
  once(randomUUID(), work, limitMs);

// transaction-test.ts

test('of many calls with one key, one does the work, and the others wait for it', onPostgres, async () => {
  const key = randomUUID();
  const slowCharge = (client: PoolClient) => charge(client, key).then(() => sleep(300));
  const results = await Promise.all(Array.from({ length: 40 }, () => once(key, slowCharge)));
  assert.equal(results.filter(Boolean).length, 1);
  assert.equal(await once(key, slowCharge), false);
  assert.equal(await countCharges(key), 1);
});

test('a duplicate does the work if the first call fails', onPostgres, async () => {
  const key = randomUUID();
  let duplicate: Promise<boolean> | undefined;
  const first = once(key, async (client) => {
    await charge(client, key);
    duplicate = once(key, (other) => charge(other, key));
    await sleep(100);
    throw new Error('declined');
  });
  await assert.rejects(first, /declined/);
  assert.equal(await duplicate, true);
  assert.equal(await countCharges(key), 1);
});

test('a duplicate that cannot wait gets an error, because the first call can still fail', onPostgres, async () => {
  const key = randomUUID();
  const duplicate = () => once(key, async () => assert.fail('the duplicate must not run'), 1_000);
  await once(key, () => assert.rejects(duplicate, /another call with the key .* is still running/));
});

test('after CommitUnknown, the same key can be sent again', onPostgres, async () => {
  const key = randomUUID();
  const first = once(key, (client) => charge(client, key).then(() => atCommit(client, endConnection)));
  await assert.rejects(first, CommitUnknown);
  await once(key, (client) => charge(client, key));
  assert.equal(await countCharges(key), 1);
});

test('an empty key is rejected, because all jobs would share it', async () => {
  await assert.rejects(
    once('', async () => {}),
    TypeError,
  );
});
