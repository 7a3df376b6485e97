import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { CancelSource, noCancel } from '../../base/cancel.js';
import { delay } from '../../base/clock.js';
import { etcd, runsEtcd, keyPrefix, skipped } from './etcd.testing.js';
import { openBackend, type BackendClient } from '../open-client.js';

const longMs = 5_000;
const shortMs = 200;
type Opened = Extract<BackendClient, { name: 'etcd' }>;

describe.skipIf(!runsEtcd)(`etcd${skipped}`, { timeout: 90_000 }, () => {
  let own: Awaited<ReturnType<typeof etcd>>;
  let opened: Opened;
  let leases = 0n;
  let names = 0;
  const freshLease = (): bigint => (leases += 1n);
  const freshPrefix = (): string => `${keyPrefix}${(names += 1)}/`;

  async function create(prefix: string, name: string): Promise<bigint> {
    const lease = freshLease();
    expect((await opened.client.grant(lease, 60, longMs)).failure).toBeNull();
    const { failure, reply } = await opened.client.create(prefix + name, lease, prefix, longMs);
    expect(failure).toBeNull();
    expect(reply?.created).toBe(true);
    return lease;
  }

  beforeAll(async () => void (own = await etcd(3)));
  afterAll(() => own.close());
  beforeEach(async () => {
    const settings = { connectTimeoutMs: 1_000, readyWaitMs: longMs, clientName: 'test', scripts: [] };
    opened = (await openBackend(
      { backend: 'etcd', library: null, client: null },
      own.servers.endpoints,
      settings,
    )) as Opened;
    expect(opened.isUp()).toBe(true);
  });
  afterEach(() => opened.close());

  it('grants, extends and revokes leases', async () => {
    const { client, meter } = opened;
    const lease = freshLease();
    expect((await client.grant(lease, 60, longMs)).reply).toEqual({ ttlSeconds: 60 });
    expect((await client.grant(lease, 60, longMs)).failure).toMatchObject({ code: 'ERR', fate: 'not-executed' });
    const kept = await client.keepAlive(lease, longMs);
    expect(kept.reply).toMatchObject({ ttlSeconds: 60 });
    expect(kept.reply!.term).toBeGreaterThan(0n);
    expect((await client.revoke(lease, longMs)).reply).toEqual({ existed: true });
    expect((await client.revoke(lease, longMs)).reply).toEqual({ existed: false });
    expect((await client.keepAlive(lease, longMs)).reply).toMatchObject({ ttlSeconds: 0 });
    expect(meter).toEqual({ commands: 6, roundTrips: 6 });
  });

  it('creates a key only once, and lists the newest keys up to a revision', async () => {
    const { client } = opened;
    const prefix = freshPrefix();
    const [one] = [await create(prefix, 'one'), await create(prefix, 'two')];
    const lease = freshLease();
    await client.grant(lease, 60, longMs);
    const { reply } = await client.create(`${prefix}three`, lease, prefix, longMs);
    expect(reply?.youngest.map(({ key }) => key)).toEqual([`${prefix}three`, `${prefix}two`]);
    expect(reply?.youngest[0]).toMatchObject({ createRevision: reply!.revision, lease });
    expect((await client.create(`${prefix}three`, lease, prefix, longMs)).reply?.created).toBe(false);
    const second = reply!.youngest[1].createRevision;
    const { reply: found } = await client.range(prefix, second, 9, longMs);
    expect(found?.keys.map(({ key, lease: of }) => [key, of])).toEqual([
      [`${prefix}two`, expect.anything()],
      [`${prefix}one`, one],
    ]);
  });

  it('creates no key for a lease that does not exist', async () => {
    const prefix = freshPrefix();
    const { failure } = await opened.client.create(`${prefix}x`, freshLease(), prefix, longMs);
    expect(failure).toMatchObject({
      code: 'ERR',
      fate: 'not-executed',
      message: expect.stringMatching(/lease not found/),
    });
  });

  it('reports later and earlier deletions, but not to cancelled watches', async () => {
    const { client } = opened;
    const prefix = freshPrefix();
    const lease = await create(prefix, 'x');
    const { revision } = (await client.range(prefix, 0n, 1, longMs)).reply!;
    const cancelSource = new CancelSource();
    const cancelledWatch = client.deleted(`${prefix}x`, revision + 1n, cancelSource);
    const activeWatch = client.deleted(`${prefix}x`, revision + 1n, noCancel);
    cancelSource.cancel();
    expect(await cancelledWatch).toBe('cancelled');
    await client.revoke(lease, longMs);
    expect(await activeWatch).toBe('deleted');
    expect(await client.deleted(`${prefix}x`, revision + 1n, noCancel)).toBe('deleted');
    expect(await client.deleted(`${prefix}x`, revision + 1n, cancelSource)).toBe('cancelled');
  });

  it('skips a killed node, ends its watches, and reconnects after its restart', async () => {
    const { client } = opened;
    const prefix = freshPrefix();
    await create(prefix, 'x');
    const watching = client.deleted(`${prefix}x`, 1n, noCancel);
    await own.servers.controls[0].kill();
    expect(await watching).toBe('gap');
    let failure = (await client.range(prefix, 0n, 1, longMs)).failure;
    for (let i = 0; i < 100 && failure !== null; i += 1, await delay(20))
      failure = (await client.range(prefix, 0n, 1, longMs)).failure;
    expect(failure).toBeNull();
    expect(opened.failures().some(({ node }) => node === 0)).toBe(true);
    await own.servers.controls[0].start('kept');
    for (let i = 0; i < 100 && !opened.isUp(); i += 1) await delay(20);
    expect(opened.isUp()).toBe(true);
  });

  it('times out on a frozen node, and sends the next request to another one', async () => {
    const { client } = opened;
    const prefix = freshPrefix();
    await client.range(prefix, 0n, 1, longMs);
    const watching = client.deleted(`${prefix}x`, 1n, noCancel);
    await own.servers.controls[0].freeze();
    const { failure } = await client.range(prefix, 0n, 1, shortMs);
    expect(failure).toMatchObject({ code: 'TIMEOUT', fate: 'maybe-executed' });
    expect(await watching).toBe('gap');
    let next = await client.range(prefix, 0n, 1, longMs);
    for (let i = 0; i < 100 && next.failure !== null; i += 1) next = await client.range(prefix, 0n, 1, longMs);
    expect(next.failure).toBeNull();
    await own.servers.controls[0].thaw();
  });

  it('fails at once, and sends nothing, if all nodes are down', async () => {
    for (const control of own.servers.controls) await control.kill();
    for (let i = 0; i < 100 && opened.failures().length === 0; i += 1) await opened.client.keepAlive(1n, longMs);
    expect((await opened.client.keepAlive(1n, longMs)).failure).toMatchObject({ code: 'DOWN', fate: 'not-executed' });
    await Promise.all(own.servers.controls.map((control) => control.start('kept')));
  });
});
