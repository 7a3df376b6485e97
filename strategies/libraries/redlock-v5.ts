/**
 * The lock library redlock 5.0.0-beta.2. Its leases start at the first attempt to get the lock, even if only a later
 * attempt succeeds. Source: the library's README, sections "Usage" and "Configuration".
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { importPackage } from '../../src/base/packages.js';
import {
  redlock5Guarantees,
  openRedlock5,
  redlock5Options,
  type Redlock5Options,
  type RedlockConstructor,
} from './redlock5-like.js';

export default {
  name: 'redlock-v5',
  help: 'npm package redlock 5.0.0-beta.2: contacts all masters in parallel, waits for a quorum of replies',
  backend: 'redis',
  topology: 'quorum',
  topologies: ['replicated', 'sentinel', 'redis-cluster'],
  library: 'redlock-v5',
  clients: ['ioredis'],
  options: redlock5Options,
  guarantees: redlock5Guarantees,
  async open(servers, env, options) {
    const library = await importPackage<{ readonly default: RedlockConstructor }>('redlock-v5');
    return openRedlock5(servers, env, options, library.default);
  },
} satisfies LockStrategy<'library', Redlock5Options>;
