/**
 * Configures Redis Sentinel, and waits until all sentinels are ready. Do not use the command SENTINEL DEBUG to make
 * failovers faster, because elections would then often fail.
 */
import { delay, nowMs } from '../../base/clock.js';
import type { NodeEndpoint, ServerAddress, SentinelRole } from '../../servers/endpoint.js';
import { LockbenchError, type Endpoint, type FaultServer, type Reply, type Topology } from '../../contract/index.js';
import type { Fleet } from '../../servers/fleet.js';
import { fieldsOf, infoOf } from './redis-facts.js';
import { sentinelTimer } from './failure-timer.js';

const masterName = 'lockbench';
const quorum = 2;
/**
 * Maximum time in ms to wait until the sentinels have found each other. Long, because a sentinel publishes its address
 * only every 2 s.
 */
const readyLimitMs = 20_000;
const pollMs = 20;

type Caller = Pick<FaultServer, 'name' | 'call'>;
type Fields = ReadonlyMap<string, string>;

function settingsFor(downAfterMs: number = sentinelTimer.defaultMs): Readonly<Record<string, number>> {
  return {
    'down-after-milliseconds': Math.ceil(downAfterMs),
    // After a split vote, the sentinels wait for twice this time. The default of Redis is 3 minutes.
    'failover-timeout': Math.ceil(Math.min(10_000, Math.max(2000, downAfterMs))),
    // Lets all replicas sync with a new primary at the same time. A replica cannot confirm writes until it has synced.
    'parallel-syncs': 16,
  };
}

export function sentinelConfig({ host, port }: Endpoint, downAfterMs?: number): string {
  const lines = Object.entries(settingsFor(downAfterMs)).map(
    ([name, value]) => `sentinel ${name} ${masterName} ${value}`,
  );
  return [`sentinel monitor ${masterName} ${host} ${port} ${quorum}`, ...lines, ''].join('\n');
}

export async function monitorPrimaryAt(
  sentinels: readonly Caller[],
  name: string,
  { host, port }: Endpoint,
  { replicas, timerMs }: Topology,
): Promise<void> {
  await Promise.all(
    sentinels.map(async (sentinel) => {
      await sentinel.call('SENTINEL', 'REMOVE', name);
      await sentinel.call('SENTINEL', 'MONITOR', name, host, port, quorum);
      const changes = Object.entries(settingsFor(timerMs)).flat();
      await sentinel.call('SENTINEL', 'SET', name, ...changes);
    }),
  );
  await awaitSentinels(sentinels, name, replicas);
}

/** Resolves when each sentinel knows the primary, its connected replicas and the other sentinels. */
async function awaitSentinels(sentinels: readonly Caller[], name: string, replicas: number): Promise<void> {
  const limitMs = nowMs() + readyLimitMs;
  for (const sentinel of sentinels) {
    for (;;) {
      const problem = await findProblem(sentinel, name, replicas, sentinels.length - 1);
      if (problem === null) break;
      if (nowMs() > limitMs)
        throw new LockbenchError(
          'SERVER_FAILED',
          `${sentinel.name} is not ready after ${readyLimitMs / 1000} s: ${problem}`,
          'Check that all sentinels monitor the same primary under the same name. They must also be able to ' +
            'connect to each other and to the replicas.',
        );
      await delay(pollMs);
    }
  }
}

async function findProblem(sentinel: Caller, name: string, replicas: number, others: number): Promise<string | null> {
  const master = fieldsOf(await sentinel.call('SENTINEL', 'MASTER', name));
  if (master.get('flags') !== 'master')
    return `the sentinel reports the flags "${master.get('flags')}" for the primary instead of "master"`;
  if (Number(master.get('num-other-sentinels')) < others)
    return `the sentinel has found only ${master.get('num-other-sentinels')} of the ${others} other sentinels`;
  const known = await replicasOf(sentinel, name);
  // In a failover, a sentinel can only choose a replica that it can reach and that is connected to the primary.
  const usable = known.filter((one) => one.get('flags') === 'slave' && one.get('master-link-status') === 'ok');
  return usable.length < replicas
    ? `the sentinel reports only ${usable.length} of the ${replicas} replicas as connected`
    : null;
}

/**
 * Returns the primary's name in Redis Sentinel, and the address that the sentinels use for each server. lockbench may
 * use other addresses, so servers are matched by `run_id` where possible.
 */
export async function roleOf(sentinels: Fleet, servers: Fleet): Promise<SentinelRole> {
  const runIds = await Promise.all(
    servers.members.map(async (member) => (await infoOf(await servers.admin(member), 'server')).get('run_id')),
  );
  const indexOf = (known: Fields): number =>
    servers.members.findIndex(({ endpoint: { host, port } }, i) =>
      runIds[i] === undefined
        ? known.get('ip') === host && Number(known.get('port')) === port
        : known.get('runid') === runIds[i],
    );
  const sentinel: Caller = callerOf(sentinels, 0);
  const masters = (await sentinel.call('SENTINEL', 'MASTERS')) as readonly Reply[];
  const master = masters.map(fieldsOf).find((one) => indexOf(one) === 0);
  if (master === undefined)
    throw new LockbenchError(
      'WRONG_ROLE',
      `${sentinel.name} does not monitor the primary that is listed in --redis`,
      'List the servers in --redis in this order: the primary, its replicas, then the three sentinels.' +
        (runIds[0] === undefined ? ' Write their addresses as the command SENTINEL MASTERS shows them.' : ''),
    );
  const name = master.get('name')!;
  await awaitSentinels(
    sentinels.members.map((_, i) => callerOf(sentinels, i)),
    name,
    servers.members.length - 1,
  );
  const known = [master, ...(await replicasOf(sentinel, name))];
  const places = known.flatMap((one): ServerAddress[] => {
    const node = indexOf(one);
    return node < 0 ? [] : [{ host: one.get('ip')!, port: Number(one.get('port')), node }];
  });
  return {
    masterName: name,
    sentinels: sentinels.members.map(({ endpoint }): NodeEndpoint => endpoint),
    addresses: places,
  };
}

function callerOf(sentinels: Fleet, index: number): Caller {
  const member = sentinels.members[index]!;
  return { name: member.name, call: (name, ...args) => sentinels.call(member, name, ...args) };
}

async function replicasOf(sentinel: Caller, name: string): Promise<readonly Fields[]> {
  return ((await sentinel.call('SENTINEL', 'REPLICAS', name)) as readonly Reply[]).map(fieldsOf);
}
