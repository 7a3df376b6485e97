/**
 * Cuts off one ZooKeeper follower and its clients from the rest of the cluster. The follower keeps answering its
 * clients for a while (the setting `syncLimit`). Meanwhile, the rest of the cluster expires their sessions and grants
 * their locks to other clients.
 */
import type { AffectedContender, Fault, FaultLab, FaultLink, FaultServer } from '../contract/index.js';
import { describeHolder } from './shared/held-lock.js';
import { noSuitableHolder } from './shared/missed-event.js';
import { clientsOf, passing } from './shared/links.js';
import { findHeldNode, hasSession, type LockNode } from '../backends/zookeeper/zookeeper-locks.js';

/**
 * The client holds the lock for at most this many lease durations. One would be too few, because the isolated follower
 * can still extend the lease.
 */
const leasesInside = 4;
const retryMs = 20;

interface Holder {
  readonly contender: AffectedContender;
  readonly node: LockNode;
  readonly follower: FaultServer;
}

function separate(lab: FaultLab, links: readonly FaultLink[]): Promise<unknown> {
  lab.onHeal(() => Promise.all(links.map((link) => link.set(passing))));
  return Promise.all(links.map((link) => link.set({ requests: 'hold', replies: 'hold' })));
}

/** Waits until a client of the affected worker holds a lock and is connected to a follower. */
async function findHolder(lab: FaultLab, leader: FaultServer): Promise<Holder> {
  const toLeader = lab.links([leader]);
  const worker = clientsOf(toLeader);
  const untilMs = lab.nowMs() + lab.eventTimeoutMs;
  const action = { kind: 'keep-inside', share: leasesInside, mostMs: lab.ttlMs } as const;
  let isMoved = false;
  let rejected = 0;
  while (lab.nowMs() < untilMs) {
    const contender = await lab.contenders.affectAt('granted', 1, action, untilMs - lab.nowMs());
    if (contender !== null && worker === `worker ${contender.worker}`) {
      const node = await findHeldNode(leader, lab.keyPrefix + contender.key);
      for (const follower of lab.servers)
        if (follower !== leader && (await hasSession(follower, node.session))) return { contender, node, follower };
      // The client is connected to the leader. Closes that connection, so that the client reconnects to a follower.
      if (!isMoved) await separate(lab, toLeader);
      isMoved = true;
      await Promise.all(toLeader.map((link) => link.reset()));
    }
    if (contender !== null) rejected += 1;
    contender?.letGo();
    await lab.sleep(retryMs);
  }
  throw noSuitableHolder(rejected, lab.eventTimeoutMs, `was in ${worker} and connected to a follower`);
}

export default {
  name: 'isolate-follower',
  help: 'partitions one ZooKeeper follower and the holder from all other servers',
  hits: 'replication',
  defaultTarget: 'follower',
  clients: 'one',
  options: {},
  backends: ['zookeeper'],
  scorecard: {
    options: { ttl: '1s', duration: '5s' },
    predictions: [
      { outcome: 'held', why: 'The client stops before the other servers end its session and release its lock.' },
    ],
  },
  needs: { ownServers: true, relay: true, peerRelay: true },
  refuses: ({ topology }) =>
    topology.nodes < 3 ? 'a cluster needs at least 3 servers to work without one of them' : null,
  async strike(lab) {
    const roles = await Promise.all(lab.servers.map((server) => server.call('ROLE')));
    const leader = lab.servers[roles.indexOf('leader')];
    if (leader === undefined) throw new Error('the servers had no leader');
    const { contender, node, follower } = await findHolder(lab, leader);
    const others = lab.servers.filter((server) => server !== follower);
    const atMs = lab.nowMs();
    await separate(lab, [...lab.peerLinks(follower), ...lab.links(others), ...lab.links([follower], 'others')]);
    return {
      what: `lockbench disconnected ${follower.name} and worker ${contender.worker} from the other servers, while its ${describeHolder(contender)}`,
      atMs,
      hit: [follower],
      probe: async () =>
        (await leader.call('OWNER', node.path)) === null
          ? null
          : 'the other servers did not release the lock before the fault ended',
    };
  },
} satisfies Fault;
