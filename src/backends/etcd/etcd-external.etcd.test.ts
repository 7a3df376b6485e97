import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { keyPrefix, privateServers, type PrivateServers } from '../../servers/private.testing.js';
import { runsEtcd, skipped } from './etcd.testing.js';
import { witnessSuffix } from '../../base/run-keys.js';
import { openEtcdAdmin } from './etcd-admin.js';
import { etcdServers } from './etcd-servers.js';

const topology = { kind: 'cluster', nodes: 1, replicas: 0 } as const;
const claims = { exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 };
const strategies = [{ backend: 'etcd', label: 'etcd', claims }] as const;

describe.skipIf(!runsEtcd)(`a user's etcd${skipped}`, { timeout: 60_000 }, () => {
  let own: PrivateServers;
  beforeAll(async () => void (own = await privateServers('etcd', topology)), 60_000);
  afterAll(() => own.close());

  const use = (notes: string[] = []): Promise<PrivateServers> =>
    privateServers('etcd', topology, {
      external: { etcd: own.servers.endpoints },
      clients: { strategies, workers: 1, contenders: 1, ttlMs: 1_100 },
      keyPrefix,
      note: (text) => notes.push(text),
    });

  /** Sends a request to the JSON gateway of etcd. */
  async function post(path: string, body: object = {}): Promise<Record<string, unknown>> {
    const url = `http://127.0.0.1:${own.servers.endpoints[0]!.port}/v3/${path}`;
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) });
    expect(response.status).toBe(200);
    return (await response.json()) as Record<string, unknown>;
  }

  it('is said to grant a longer lease, and keeps no lease of lockbench', async () => {
    const notes: string[] = [];
    await (await use(notes)).close();
    expect(notes).toEqual([expect.stringContaining('grant a lease of 2s instead of --ttl 1.1s')]);
    expect((await post('lease/leases'))['leases']).toBeUndefined();
  });

  it('can be watched for lost data once for each node', async () => {
    const admin = await openEtcdAdmin(own.servers.endpoints[0]!, 10_000);
    const open = () => etcdServers.adminCommands.openChangeDetector(`${keyPrefix}${witnessSuffix}`, async () => admin);
    const detectors = [await open(), await open()];
    await detectors[0]!.remove();
    expect(await detectors[1]!.look(true)).toBeNull();
    await admin.removeKeysWith(keyPrefix);
    expect(await detectors[1]!.look(true)).toMatchObject({ kind: 'changes' });
    await detectors[1]!.remove();
    admin.close();
  });

  it('is refused before the run if it needs a login', async () => {
    await post('auth/user/add', { name: 'root', password: 'secret' });
    await post('auth/role/add', { name: 'root' });
    await post('auth/user/grant', { user: 'root', role: 'root' });
    await post('auth/enable');
    await expect(use()).rejects.toMatchObject({ code: 'NO_PERMISSION', hint: expect.stringContaining('log in') });
  });
});
