/**
 * Ends the ZooKeeper session of a client that has the lock. ZooKeeper then deletes the lock, but the client notices
 * this only after it has reconnected. Until then, a second client can get the lock.
 */
import type { Fault, FaultServer } from '../contract/index.js';
import { describeHolder, keepHolderInside } from './shared/held-lock.js';
import { eventTimeout } from './shared/missed-event.js';
import { findHeldNode, type LockNode } from '../backends/zookeeper/zookeeper-locks.js';

const attempts = 5;

/**
 * Ends the session of the lock holder. Tries several times, because the client may reconnect to the session. Returns
 * false if the lock still exists afterwards.
 */
async function expire(server: FaultServer, { path, session }: LockNode): Promise<boolean> {
  for (let i = 0; i < attempts; i += 1) {
    await server.call('EXPIRE', session);
    if ((await server.call('OWNER', path)) === null) return true;
  }
  return false;
}

export default {
  name: 'expire-session',
  help: "expires the holder's ZooKeeper session, so that ZooKeeper deletes the lock",
  hits: 'servers',
  defaultTarget: '1',
  instant: true,
  options: {},
  backends: ['zookeeper'],
  scorecard: {
    predictions: [
      { outcome: 'held', why: 'ZooKeeper tells the holder that its session has ended, and the holder stops.' },
    ],
  },
  needs: {},
  async strike(lab) {
    const { targets, servers, keyPrefix, nowMs } = lab;
    // Any ZooKeeper server can end the session, so the first one is used.
    const [server] = targets;
    const holder = await keepHolderInside(lab);
    if (holder === null) throw eventTimeout('granted', lab.eventTimeoutMs);
    const node = await findHeldNode(server, keyPrefix + holder.key);
    const atMs = nowMs();
    const ended = await expire(server, node);
    return {
      what: `lockbench ended the ZooKeeper session ${node.session} while its ${describeHolder(holder)}`,
      atMs,
      // An ended session counts as data loss, because the servers deleted a lock that they had granted.
      lost: ended ? servers : [],
      probe: () =>
        Promise.resolve(ended ? null : `the lock still existed after ${attempts} attempts to end the session`),
    };
  },
} satisfies Fault;
