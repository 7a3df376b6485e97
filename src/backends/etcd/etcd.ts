import type { Backend } from '../shared/backend.js';
import { readEtcdNodes } from './etcd-url.js';
import { failureTimer } from './failure-timer.js';

export default {
  product: 'etcd',
  addressHelp: 'addresses of your own etcd nodes, such as host1:2379,host2:2379 or https://host:2379',
  variableNames: /ETCD/i,
  ownLockTopologies: ['cluster'],
  alwaysWritesToDisk: true,
  failureTimers: [failureTimer],
  url: ({ tls }, hostAndPort) => `${tls ? 'https' : 'http'}://${hostAndPort}`,
  parseAddresses: readEtcdNodes,
  servers: async () => (await import('./etcd-servers.js')).etcdServers,
  client: async () => (await import('./etcd-client.js')).openEtcdClient,
  installation: async () => (await import('./apt-etcd.js')).etcdInstallation,
} satisfies Backend<'etcd'>;
