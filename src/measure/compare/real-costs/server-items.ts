/** Lists everything that a lock can leave on a server. It reads all data, so use it only on lockbench's own servers. */
import { nowMs } from '../../../base/clock.js';
import type { BackendName, Leak } from '../../../contract/index.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';

export interface ServerItem {
  readonly what: Leak['what'];
  readonly id: string;
  /** The monotonic time in ms at which the item expires. Infinity if it never does. */
  readonly endMs: number;
}

type Lister = (endpoint: NodeEndpoint) => Promise<readonly ServerItem[]>;

const limitMs = 10_000;

/** A counter for fencing tokens has to stay, so it is not listed. A longer number is a time or an ID. */
const isCounter = (value: unknown): boolean => typeof value === 'string' && /^\d{1,9}$/.test(value);

async function redisItems(endpoint: NodeEndpoint): Promise<readonly ServerItem[]> {
  const { openAdmin } = await import('../../../backends/redis/admin.js');
  const admin = await openAdmin(endpoint, limitMs);
  const itemOf = async (id: string): Promise<readonly ServerItem[]> => {
    const ms = Number(await admin.call('PTTL', id));
    const isLastingText = ms === -1 && (await admin.call('TYPE', id)) === 'string';
    if (isLastingText && isCounter(await admin.call('GET', id))) return [];
    return [{ what: 'keys', id, endMs: ms === -1 ? Infinity : nowMs() + ms }];
  };
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => admin.close());
  const keys = (await admin.call('KEYS', '*')) as readonly string[];
  return (await Promise.all(keys.map(itemOf))).flat();
}

async function postgresItems(endpoint: NodeEndpoint): Promise<readonly ServerItem[]> {
  const { postgresAdminCommands } = await import('../../../backends/postgres/postgres-admin-commands.js');
  const admin = await postgresAdminCommands.openAdmin(endpoint, limitMs);
  const sql = "SELECT concat_ws(' ', pid, classid, objid, objsubid) FROM pg_locks WHERE locktype = 'advisory'";
  const rows = (await admin.call(sql).finally(() => admin.close())) as readonly (readonly string[])[];
  return rows.map(([id]) => ({ what: 'advisory locks', id, endMs: Infinity }));
}

async function etcdItems(endpoint: NodeEndpoint): Promise<readonly ServerItem[]> {
  const { openEtcdAdmin } = await import('../../../backends/etcd/etcd-admin.js');
  const admin = await openEtcdAdmin(endpoint, limitMs);
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => admin.close());
  const keys = (await admin.allKeys()).filter(({ lease, value }) => lease !== 0n || !isCounter(value));
  const endOf = async (lease: bigint): Promise<readonly [bigint, number]> => [
    lease,
    1000 * (await admin.secondsLeft(lease)) + nowMs(),
  ];
  const ends = new Map(await Promise.all((await admin.leases()).map(endOf)));
  const keyEndMs = (lease: bigint): number => (lease === 0n ? Infinity : (ends.get(lease) ?? nowMs()));
  return [
    ...[...ends].map(([lease, endMs]): ServerItem => ({ what: 'leases', id: String(lease), endMs })),
    ...keys.map(({ key, lease }): ServerItem => ({ what: 'keys', id: key, endMs: keyEndMs(lease) })),
  ];
}

export const itemListers: Readonly<Partial<Record<BackendName, Lister>>> = {
  redis: redisItems,
  postgres: postgresItems,
  etcd: etcdItems,
};
