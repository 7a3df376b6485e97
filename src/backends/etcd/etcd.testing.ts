import { findEtcd } from './etcd-binary.js';
import { privateServers, type PrivateServers } from '../../servers/private.testing.js';
import type { ServerSettings } from '../open-servers.js';
import { runsOn } from '../shared/required.testing.js';

const missing = findEtcd() === null ? 'no etcd on PATH, in BENCH_ETCD or in the cache folder' : null;
export const { runs: runsEtcd, skipped } = runsOn('etcd', missing);

export { keyPrefix } from '../../servers/private.testing.js';

export function etcd(nodes: number, settings: Partial<ServerSettings> = {}): Promise<PrivateServers> {
  return privateServers('etcd', { kind: 'cluster', nodes, replicas: 0 }, settings);
}
