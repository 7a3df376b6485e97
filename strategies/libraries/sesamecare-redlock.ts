/**
 * The lock library @sesamecare-oss/redlock 1.4.0, a maintained fork of redlock 5. A lease begins with the successful
 * attempt, not with the first one. Source: the library's README, sections "Usage" and "Configuration".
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
  name: 'sesamecare-redlock',
  help: 'npm package @sesamecare-oss/redlock 1.4.0: a maintained fork of the package redlock 5',
  backend: 'redis',
  topology: 'quorum',
  topologies: ['replicated', 'sentinel', 'redis-cluster'],
  library: '@sesamecare-oss/redlock',
  clients: ['ioredis'],
  options: redlock5Options,
  guarantees: redlock5Guarantees,
  async open(servers, env, options) {
    const library = await importPackage<{ readonly Redlock: RedlockConstructor }>('@sesamecare-oss/redlock');
    return openRedlock5(servers, env, options, library.Redlock);
  },
} satisfies LockStrategy<'library', Redlock5Options>;
