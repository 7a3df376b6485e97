// oxlint-disable no-floating-promises, no-unused-vars -- `init` inserts transaction-test.ts at the comment with its name
import { strict as assert } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PoolClient } from 'pg';
import { close, CommitUnknown, fenced, LockTimeout, setup, withLock } from './postgres-lease.js';

// Starts its own PostgreSQL. Runs the lock in several processes, with crashes, stalls and broken connections.
// Fails if two jobs overlap, or if the lock is never released.
test('the lock holds under faults', { timeout: 600_000 }, async () => {
  const { simulate } = await import('lockbench');
  const { isBroken, message } = await simulate('./postgres-lease.ts', { env: 'DATABASE_URL' });
  assert.equal(isBroken, false, message);
});

// The other tests need a test database in DATABASE_URL, and are skipped without it. They use random lock names, and
// create and drop their own table.
const onPostgres = { skip: !process.env['DATABASE_URL'], timeout: 30_000 };
const tryOnce = (name: string) => withLock(name, 10_000, async () => 'free', 0);
const run = (work: (client: PoolClient) => Promise<unknown>, limitMs?: number) =>
  withLock(randomUUID(), 10_000, (lease) => fenced(lease, work, limitMs));

// transaction-test.ts

test('jobs with the same name run one after the other, with increasing tokens', onPostgres, async () => {
  const name = `${randomUUID()} it's \\ $2`;
  const tokens: number[] = [];
  const job = async ({ fence }: { fence: bigint }) => {
    const position = tokens.length;
    await sleep(10);
    tokens[position] = Number(fence);
  };
  await Promise.all(Array.from({ length: 5 }, () => withLock(name, 10_000, job, 20_000)));
  assert.deepEqual(tokens, [1, 2, 3, 4, 5]);
});

test('a job keeps its lock beyond the TTL, even while all transactions are busy', onPostgres, async () => {
  const name = randomUUID();
  await withLock(name, 2_000, (lease) =>
    fenced(lease, async (client) => {
      await Promise.all([...Array.from({ length: 30 }, () => run(() => sleep(2_500))), charge(client, name)]);
      await assert.rejects(tryOnce(name), LockTimeout);
    }),
  );
  assert.equal(await countCharges(name), 1);
  assert.equal(await tryOnce(name), 'free');
});

test('a write is rejected if a newer holder acquired the lock before or during it', onPostgres, async () => {
  const name = randomUUID();
  // Keep a stale lease, like a process that has stalled for a long time.
  const old = await withLock(name, 10_000, async (lease) => lease);
  const overtaken = fenced(old, (client) => charge(client, name).then(() => tryOnce(name)));
  await assert.rejects(overtaken, /another client has had the lock/);
  const late = fenced(old, async () => assert.fail('the job must not run'));
  await assert.rejects(late, /another client has had the lock/);
  assert.equal(await countCharges(name), 0);
});

test('nobody acquires the lock between the last check of a write and the end of its COMMIT', onPostgres, async () => {
  const name = randomUUID();
  const old = await withLock(name, 10_000, async (lease) => lease);
  const gate = `pg_advisory_xact_lock(hashtext('${name}'))`;
  const waiters = 'SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))';
  let write: Promise<unknown> | undefined;
  await run(async (keeper) => {
    await keeper.query(`SELECT ${gate}`);
    write = fenced(old, (client) => atCommit(client, `PERFORM ${gate}`));
    while ((await keeper.query(waiters)).rowCount === 0) await sleep(10);
    await assert.rejects(tryOnce(name), LockTimeout);
  });
  await write;
  assert.equal(await tryOnce(name), 'free');
});

test('a hung job loses the lock, and can neither write nor free the lock of the next holder', onPostgres, async () => {
  const name = randomUUID();
  let wakeUp = () => {};
  let hung = Promise.resolve();
  await new Promise<void>((started, failed) => {
    const write = async (client: PoolClient) => {
      await charge(client, name);
      started();
      await new Promise<void>((resolve) => (wakeUp = resolve));
    };
    hung = withLock(name, 2_000, (lease) => fenced(lease, write), 5_000, 1_000);
    hung.catch(failed);
  });
  const next = async () => {
    wakeUp();
    await assert.rejects(hung);
    await assert.rejects(tryOnce(name), LockTimeout);
  };
  await withLock(name, 10_000, next, 20_000);
  assert.equal(await countCharges(name), 0);
});
