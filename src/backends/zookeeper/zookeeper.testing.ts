import { privateServers, type PrivateServers } from '../../servers/private.testing.js';
import type { ServerSettings } from '../open-servers.js';
import { runsOn } from '../shared/required.testing.js';
import { findZookeeper } from './zookeeper-jars.js';

const found = findZookeeper();
const missing = 'missing' in found ? found.missing : null;
export const { runs: runsZookeeper, skipped } = runsOn('zookeeper', missing);

export function zookeeper(nodes: 1 | 3, settings: Partial<ServerSettings> = {}): Promise<PrivateServers> {
  return privateServers('zookeeper', { kind: 'cluster', nodes, replicas: 0 }, settings);
}
