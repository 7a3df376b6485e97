import type { Backend } from '../shared/backend.js';
import { readHostPorts } from './zookeeper-url.js';
import { failureTimer } from './failure-timer.js';

export default {
  product: 'ZooKeeper',
  addressHelp: 'addresses of your own ZooKeeper servers, such as host1:2181,host2:2181',
  variableNames: /ZOOKEEPER|(^|_)ZK(_|$)/i,
  ownLockTopologies: ['cluster'],
  alwaysWritesToDisk: true,
  failureTimers: [failureTimer],
  url: (_, hostAndPort) => hostAndPort,
  parseAddresses: readHostPorts,
  servers: async () => (await import('./zookeeper-servers.js')).zookeeperServers,
  client: async () => (await import('./zookeeper-pool.js')).openZookeeperClient,
  installation: async () => (await import('./apt-zookeeper.js')).zookeeperInstallation,
} satisfies Backend<'zookeeper'>;
