import { delay, nowMs } from '../../base/clock.js';
import { freshSeed } from '../../base/random.js';
import { LockbenchError, type ZookeeperSession } from '../../contract/index.js';
import type { ClientRequest, BackendClient } from '../shared/client.js';
import { FailureCounts } from '../shared/failure-counts.js';
import { heartbeatShare, silenceShare } from './zookeeper-heartbeat.js';
import { ZkSession } from './zookeeper-session.js';
import { modeOf } from './zookeeper-four-letter-words.js';

const pollMs = 5;
/** Opening a session may take this many connection timeouts, so that the client can try several servers. */
const openTimeoutFactor = 3;

/** Name and settings of the ZooKeeper client, as shown in the report. */
const options = {
  library: 'node:net',
  version: process.versions.node,
  connections: 'our own',
  heartbeatShare,
  silenceShare,
  retries: 0,
  offlineQueue: false,
};

export async function openZookeeperClient(request: ClientRequest): Promise<BackendClient<'zookeeper'>> {
  const { endpoints, connectTimeoutMs, readyWaitMs } = request;
  if (endpoints.length === 0)
    throw new LockbenchError('BAD_PLAN', 'this lock needs ZooKeeper servers, but this run has none');
  const meter = { commands: 0, roundTrips: 0 };
  const counts = endpoints.map(() => new FailureCounts());
  const sessions = new Set<ZkSession>();
  // The first session connects to a random server, and each later session to the next server, so that the clients use
  // all servers equally. With zones, all begin at the first server, because a random one would make the times random.
  let first = freshSeed();
  let serving = false;

  const openSession = async (timeoutMs: number): Promise<ZookeeperSession> => {
    const session = new ZkSession({
      endpoints,
      first: endpoints[0].farthestZoneMs === undefined ? (first += 1) : 0,
      timeoutMs,
      connectTimeoutMs,
      meter,
      failed: (node, code) => (counts[node]!.unanswered[code] += 1),
      prohibited: (node, failure) => counts[node]!.add(failure),
    });
    sessions.add(session);
    session.onEvent((event) => {
      if (event === 'expired') sessions.delete(session);
    });
    await session.ready(openTimeoutFactor * connectTimeoutMs);
    return session;
  };

  const untilMs = nowMs() + readyWaitMs;
  while (!serving) {
    const modes = await Promise.all(endpoints.map((endpoint) => modeOf(endpoint, connectTimeoutMs).catch(() => null)));
    serving = modes.every((mode) => mode !== null);
    if (nowMs() > untilMs) break;
    if (!serving) await delay(pollMs);
  }
  return {
    name: 'zookeeper',
    client: { nodes: endpoints.length, endpoints, openSession },
    meter,
    options,
    isUp: () => (sessions.size === 0 ? serving : [...sessions].every(({ state }) => state === 'connected')),
    useFirstServer: () => sessions.forEach((session) => session.abandon()),
    answered: async () => {
      await Promise.all([...sessions].map((session) => session.answered()));
    },
    failures: () => counts.flatMap((count, node) => count.list(node)),
    async close() {
      for (const session of sessions) session.abandon();
      // Waits until Node has sent the requests that close the sessions.
      await delay(1);
    },
  };
}
