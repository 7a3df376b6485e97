/**
 * The lock `kazoo.recipe.lock.Lock` of the Python package kazoo. Clients wait for the lock in a queue on ZooKeeper.
 * When the session of the holder ends, ZooKeeper releases the lock. Source: kazoo documentation, "kazoo.recipe.lock".
 */
import type { LockStrategy } from '../../src/contract/index.js';
import { openPythonLock } from '../shared/python-program.js';

const library = 'python3-kazoo';
/** Allowed session timeouts when lockbench starts ZooKeeper itself. Other servers usually allow 4 s to 40 s. */
const ttl = { minMs: 400, maxMs: 60_000 };

export default {
  name: 'kazoo',
  help: 'Python package kazoo, kazoo.recipe.lock.Lock: a queue on a ZooKeeper cluster',
  backend: 'zookeeper',
  topology: 'cluster',
  library,
  options: {},
  guarantees: (_, { nodes }) => ({
    claims: {
      exclusion: true,
      expires: true,
      ownerRelease: true,
      toleratesDown: Math.ceil(nodes / 2) - 1,
      toleratesLoss: 0,
      lease: 'session',
      honoursWaitTime: false,
    },
    ttl,
  }),
  async open(ensemble, env) {
    const urls = ensemble.endpoints.map(({ host, port }) => `${host}:${port}`);
    // ZooKeeper caps the session timeout, but kazoo does not report the granted value. A test session finds the cap.
    const session = await ensemble.openSession(ttl.maxMs);
    await session.close();
    return openPythonLock({ file: 'kazoo_lock.py', library, urls, canExtend: false, maxTtlMs: session.timeoutMs }, env);
  },
} satisfies LockStrategy<'zookeeper'>;
