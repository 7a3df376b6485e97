import { expect } from 'vitest';
import type { ClientName, OverlapEvidence, RunResult } from '../contract/index.js';
import type { RawOptions } from '../plan/options.js';
import * as postgres from '../backends/postgres/postgres.testing.js';
import * as zookeeper from '../backends/zookeeper/zookeeper.testing.js';
import { verdictOf, type Case } from './testing.js';

const skipped = { postgres: postgres.skipped, zookeeper: zookeeper.skipped } as const;

export function missing({ needs }: Case): string {
  return needs === undefined ? '' : skipped[needs];
}

/** Faults that are also tested with the client library ioredis, because ioredis reconnects in its own way. */
const alsoOnLibraries: readonly string[] = ['freeze', 'reset', 'restart'];

/** The usual case of these faults takes a few seconds, and needs only Redis. It runs in `npm test`. */
export const quickFaults = {
  servers: ['kill', 'freeze', 'restart-empty', 'delayed-restart', 'flushall', 'script-flush', 'evict', 'failover'],
  others: [
    'crash-holder',
    'pause-holder',
    'pause-before-write',
    'pause-acquire',
    'cut',
    'reset',
    'delay',
    'promote-lagging',
    'sentinel-failover',
  ],
} as const;

export function usualCaseOf(fault: string): Case {
  const cases = expectedCases[fault].filter(({ long }) => long !== true);
  return cases.find(({ fails }) => fails.some((check) => check !== null)) ?? cases[0];
}

/** Returns the cases of a fault that `npm test` does not run. */
export function furtherCasesOf(fault: string): readonly (readonly [Case, ClientName | null])[] {
  const isQuick = Object.values(quickFaults)
    .flat()
    .some((name) => name === fault);
  const all = expectedCases[fault].flatMap((one) => clientsUnder(fault, one).map((client) => [one, client] as const));
  return all.filter(([one, client]) => !isQuick || tagsOf(fault, one, client).length > 0);
}

/** CI runs one case of each fault, if possible one that breaks a lock. */
export function tagsOf(fault: string, one: Case, client: ClientName | null): string[] {
  return one === usualCaseOf(fault) && client !== 'ioredis' ? [] : ['long'];
}

/**
 * Returns the client libraries to test a case with. Returns `[null]` if there is no choice: the case sets its own
 * library, or it uses PostgreSQL or ZooKeeper.
 */
export function clientsUnder(fault: string, { needs, plan }: Case): readonly (ClientName | null)[] {
  if (needs !== undefined || plan.client !== undefined) return [null];
  return alsoOnLibraries.includes(fault) ? ['pipelined', 'ioredis'] : ['pipelined'];
}

const exclusion = 'mutual-exclusion';
const available = (runs: readonly RunResult[]): void => {
  for (const run of runs) expect(verdictOf(run, 'availability')).toBe('pass');
};
/**
 * Options for availability tests. The run is long enough to detect an outage. The retry delays are long, so that
 * contenders rarely collide. This helps them to get a majority while two of five servers are down.
 */
const watched: RawOptions = { duration: '2200ms', ttl: '300ms', retry: 'full-jitter:5ms-500ms' };
const minority = (says: string, fault: string, more: RawOptions = {}): Case => ({
  says,
  plan: { strategy: 'redlock', fault, ...watched, ...more },
  fails: [null],
  also: available,
});
/**
 * Ends a run about one second after a failover: few locks are granted before the failover, so the limit `operations` is
 * reached only afterwards. `duration` allows for a slow failover, which takes 6 s if the first election fails.
 */
const untilPromoted: RawOptions = { duration: '10s', operations: '150' };
const onPostgresReplica: RawOptions = {
  strategy: 'postgres-lease@topology=replicated,replicas=1',
  ttl: '3s',
  duration: '5s',
  retry: 'uniform:1ms-20ms',
};
/** The lease must be longer than the failover, which takes up to 2 s. */
const onRedisCluster: RawOptions = {
  strategy: 'redlock-v5@client=ioredis,topology=redis-cluster',
  ttl: '5s',
  duration: '6s',
};
/** A fault waits for its event for half of the run. On a busy machine, the first write can take a second. */
const untilFirstWrite: RawOptions = { duration: '2500ms' };
/** With a drift of 10 %, two leases overlap by about 90 ms. The second client must get a core in that time. */
const showsDrift: RawOptions = { retry: 'uniform:1ms-5ms', ttl: '1s', duration: '3500ms' };
/** The holder must still work when the other clients have reconnected, also on a busy machine. */
const outlastsRestart: RawOptions = { ttl: '1500ms', duration: '2s' };
/**
 * Options for a fault that hits a lock on three of five servers. The network partition (`cut`) can delay a release,
 * which leaves a stale lock on a server. The second fault starts after this stale lock has expired.
 */
const onBareMajority = (fault: string): RawOptions => ({
  ...outlastsRestart,
  fault: ['cut:2@20ms', `${fault}:1@1900ms`],
  contenders: '1',
  duration: '4s',
});
/**
 * Creates two test cases in which one of five servers loses its data:
 * 1. Only three servers have granted the lock, so the lock breaks.
 * 2. All five servers have granted the lock, so the lock stays safe.
 */
const breaksOne = (fault: string): readonly Case[] => [
  {
    says: 'breaks Redlock if one of the three nodes of a lock loses it',
    plan: { strategy: 'redlock', ...onBareMajority(fault) },
    fails: [exclusion],
  },
  {
    says: 'does not break a lock that all nodes granted',
    ...(fault === 'restart-empty' ? {} : { long: true }),
    plan: { strategy: 'redlock@quorum=all', fault: `${fault}:1@100ms`, ...outlastsRestart },
    fails: [null],
  },
];

export const expectedCases: Readonly<Record<string, readonly Case[]>> = {
  blackhole: [minority('does not stop Redlock if a minority of nodes is hit', 'blackhole:2@50ms')],
  cut: [minority('does not stop Redlock if a minority of nodes is hit', 'cut:2/all@50ms')],
  kill: [
    minority('does not stop Redlock if a minority of nodes is hit', 'kill:2@50ms'),
    {
      says: 'makes sentinels promote a replica, which grants locks while the old primary is still down',
      plan: { strategy: 'failover-sentinel', fault: 'kill@100ms', ...untilPromoted },
      fails: [null],
      also: ([{ faults }]) => {
        expect(faults[0].longestGap?.untilMs).toBeLessThan(faults[0].healedMs!);
      },
    },
  ],
  'cluster-failover': [
    {
      says: 'breaks a lock that no replica has stored yet',
      plan: { ...onRedisCluster, fault: 'cluster-failover@100ms' },
      fails: [exclusion],
    },
    {
      says: 'does not break a lock that a replica has stored',
      long: true,
      plan: { ...onRedisCluster, fault: 'cluster-failover@100ms,how=kill' },
      fails: [null],
      also: ([{ faults }]) => expect(faults[0].what).toContain(' stored the lock'),
    },
  ],
  failover: [
    {
      says: 'moves a hosted address, and a client whose connection has broken follows it',
      plan: { strategy: 'failover@downAfter=500ms', fault: 'failover@300ms,how=kill', duration: '8s' },
      fails: [null],
      also: ([{ failover }]) => expect(failover).toMatchObject({ how: 'crash', recovery: 'recovered' }),
    },
  ],
  freeze: [minority('does not stop Redlock if a minority of nodes is hit', 'freeze:2@50ms')],
  'cut-replies': [
    { ...minority('does not break Redlock if a minority of nodes is hit', 'cut-replies:2/all@100ms'), also: () => {} },
  ],
  delay: [
    { ...minority('does not break Redlock if a minority of nodes is hit', 'delay:2@100ms,by=30ms'), also: () => {} },
  ],
  reset: [{ ...minority('does not break Redlock if a minority of nodes is hit', 'reset:2@100ms'), also: () => {} }],
  restart: [
    {
      says: 'does not break a lock on one server if every write is synced to disk',
      plan: { strategy: 'single', fault: 'restart@100ms', persistence: 'always' },
      fails: [null],
    },
  ],
  'restart-empty': [
    ...breaksOne('restart-empty'),
    {
      says: 'lets a previous holder write after a newer one, if one of the three nodes of a lock loses it',
      plan: { strategy: 'redlock-fenced', ...onBareMajority('restart-empty'), workload: 'counter' },
      fails: ['fencing-order'],
    },
    {
      says: 'makes nodes forget the newest fencing token, so that a later holder gets the same or an older one',
      // On one server, only a grant increases the token. So the first token after the restart is 1 again.
      plan: { strategy: 'single-fenced', fault: 'restart-empty@300ms', ...outlastsRestart, workload: 'counter' },
      fails: ['fencing-order'],
      also: ([{ verdicts }]) => {
        const { evidence } = verdicts.find(({ check }) => check === 'fencing-order')!;
        expect(evidence).toContainEqual(expect.objectContaining({ what: 'shared-token' }));
      },
    },
  ],
  'power-loss': [
    {
      says: 'does not break Redlock if every write is synced to disk',
      plan: {
        strategy: 'redlock',
        fault: ['cut:2@20ms', 'power-loss:1@500ms'],
        contenders: '1',
        duration: '1500ms',
        persistence: 'always',
      },
      fails: [null],
    },
    {
      says: 'breaks a lock that was not synced to disk, in at least one trial',
      // Redis can sync the run's first SET without its release. That key then comes back, and keeps other clients out
      // for one TTL. The fault is late enough for the holder to outlast it.
      plan: {
        strategy: 'single',
        fault: 'power-loss@600ms',
        persistence: 'everysec',
        trials: '3',
        ...outlastsRestart,
        duration: '2500ms',
      },
      fails: [exclusion],
    },
  ],
  'delayed-restart': [
    {
      says: 'does not break Redlock, because the server returns after all leases have ended',
      plan: {
        strategy: 'redlock',
        fault: ['cut:2@20ms', 'delayed-restart:1@500ms'],
        contenders: '1',
        duration: '2s',
      },
      fails: [null],
    },
    {
      says: 'breaks the order of fencing tokens, but not the locks, if all servers lose their data',
      long: true,
      // After the data loss, fencing tokens restart at a low number. The test can detect this only while the tokens
      // stay low. Each attempt to get the lock increases the token, so the retry delays are long.
      plan: {
        strategy: 'redlock-fenced',
        fault: 'delayed-restart:all@800ms',
        contenders: '1',
        retry: 'uniform:50ms-100ms',
        duration: '3s',
        workload: 'counter',
      },
      fails: ['fencing-order'],
      also: ([run]) => {
        expect(verdictOf(run, exclusion)).toBe('pass');
        expect(run.faults[0]).toMatchObject({ lost: [] });
        expect(run.faults[0].emptied).toHaveLength(5);
      },
    },
  ],
  flushall: breaksOne('flushall'),
  evict: breaksOne('evict'),
  'clock-jump': breaksOne('clock-jump'),
  'clock-drift': [
    {
      says: 'breaks Redlock if the clocks drift more than it allows',
      plan: { strategy: 'redlock', fault: 'clock-drift@50ms,rate=1.1', ...showsDrift },
      fails: [exclusion],
    },
    {
      says: 'does not break Redlock if the clocks drift by less than 1 %',
      plan: { strategy: 'redlock', fault: 'clock-drift@50ms,rate=1.005', ...showsDrift },
      fails: [null],
    },
  ],
  'client-clock-step': [
    {
      says: 'does not affect strategies that use the monotonic clock',
      plan: { strategy: 'redlock', fault: 'client-clock-step@100ms' },
      fails: [null],
    },
  ],
  'pause-holder': [
    {
      says: 'does no harm to a guarded holder, which stops when its lease ends',
      plan: { strategy: 'redlock', fault: 'pause-holder@granted', holder: 'guarded' },
      fails: [null],
    },
    {
      says: 'lets a naive holder work together with the next one',
      plan: { strategy: 'redlock', fault: 'pause-holder@granted', holder: 'naive' },
      fails: ['overstay'],
    },
    {
      says: 'does not blame a library that extends its leases by itself',
      plan: { strategy: 'redis-semaphore@profile=default', client: 'ioredis', fault: 'pause-holder@granted' },
      fails: [null],
    },
  ],
  'pause-acquire': [
    {
      says: 'does not break strategies that check the clock after the answers',
      plan: {
        strategy: 'redlock',
        fault: 'pause-acquire@acquire-sent',
        contenders: '1',
        think: '20ms',
        duration: '2500ms',
      },
      fails: [null],
    },
    {
      says: 'also finds the lock of the paused client in PostgreSQL',
      long: true,
      plan: {
        strategy: 'postgres',
        fault: 'pause-acquire@acquire-sent',
        contenders: '1',
        think: '20ms',
        duration: '2500ms',
      },
      fails: [null],
      needs: 'postgres',
    },
    {
      says: 'also finds the lock of the paused client in ZooKeeper',
      long: true,
      // On a busy machine, the first attempt to pause the client can fail, and a short session can expire. The run is
      // long enough for several attempts.
      plan: {
        strategy: 'zookeeper',
        fault: 'pause-acquire@acquire-sent',
        contenders: '1',
        think: '20ms',
        ttl: '1s',
        duration: '4s',
      },
      fails: [null],
      needs: 'zookeeper',
    },
  ],
  'pause-before-write': [
    {
      says: 'causes lost updates, although the locks are not broken',
      plan: { strategy: 'redlock', fault: 'pause-before-write@checked', ...untilFirstWrite, workload: 'counter' },
      fails: ['lost-updates'],
      also: ([run]) => {
        expect(verdictOf(run, exclusion)).toBe('pass');
        expect(run.harm?.count).toBeGreaterThan(0);
      },
    },
    {
      says: 'leaves a lock without a lease to its holder',
      long: true,
      plan: { strategy: 'postgres', fault: 'pause-before-write@checked', ...untilFirstWrite, workload: 'payments' },
      fails: [null],
      needs: 'postgres',
    },
    {
      says: 'causes no lost updates if the resource refuses old fencing tokens',
      plan: {
        strategy: 'single-fenced,redlock-fenced',
        fault: 'pause-before-write@checked',
        ...untilFirstWrite,
        workload: 'counter',
        fencing: 'reads+writes',
      },
      fails: [null, null],
      also: (runs) => {
        for (const run of runs) expect([run.harm?.count, verdictOf(run, 'fencing-order')]).toEqual([0, 'pass']);
      },
    },
  ],
  'pause-disconnected': [
    {
      says: 'releases a lock that never expires, by ending its session',
      plan: { strategy: 'postgres', fault: 'pause-disconnected@checked', ...untilFirstWrite, workload: 'payments' },
      fails: ['lost-updates'],
      needs: 'postgres',
    },
  ],
  'terminate-backend': [
    {
      says: 'releases the lock while its holder is inside, and the holder is told',
      // A `naive` holder ignores the end of its lease. Otherwise it might stop before the next client gets the lock,
      // and the two clients would not overlap.
      plan: { strategy: 'postgres', fault: 'terminate-backend@100ms', holder: 'naive' },
      fails: ['overstay'],
      needs: 'postgres',
    },
  ],
  'expire-session': [
    {
      says: 'releases the lock while its holder is inside, and the holder is told',
      // On a busy machine, ZooKeeper can be silent for seconds. The holder must still be inside when it learns of the
      // end of its session, and when the next client acquires the lock after that.
      plan: { strategy: 'zookeeper', fault: 'expire-session@100ms', holder: 'naive', ttl: '10s', duration: '12s' },
      fails: ['overstay'],
      needs: 'zookeeper',
    },
  ],
  'isolate-follower': [
    {
      says: 'does not break a lock whose holder stops early enough',
      plan: { strategy: 'zookeeper', fault: 'isolate-follower@100ms', ttl: '1s', duration: '4s' },
      fails: [null],
      needs: 'zookeeper',
    },
  ],
  'crash-holder': [
    {
      says: 'blocks a lock without expiry for ever, and a lock with a lease until it expires',
      plan: { strategy: 'setnx,single', fault: 'crash-holder@granted', duration: '3500ms' },
      fails: ['deadlock-freedom', null],
      also: (runs) => {
        expect(runs.map(({ orphans }) => orphans.count)).toEqual([1, 1]);
        expect(runs[1].orphans.longestMs).toBeLessThan(1000);
      },
    },
  ],
  'promote-lagging': [
    {
      says: 'breaks a lock that the promoted replica does not know, but not a lock that all replicas know',
      // The second lock is granted only before the fault, and its check needs a grant.
      plan: { strategy: 'failover,failover@waitReplicas=all', fault: 'promote-lagging@300ms', ...outlastsRestart },
      fails: [exclusion, null],
    },
    {
      says: 'breaks a lease that the promoted replica of PostgreSQL does not know',
      needs: 'postgres',
      plan: { ...onPostgresReplica, fault: 'promote-lagging@100ms' },
      fails: [exclusion],
    },
  ],
  'promote-synchronous': [
    {
      says: 'does not break a lease, because commits wait for the replica',
      needs: 'postgres',
      plan: { ...onPostgresReplica, fault: 'promote-synchronous@100ms' },
      fails: [null],
      also: ([{ faults }]) => {
        expect(faults[0].what).toContain('because commits waited for the replica');
        expect(faults[0].longestGap?.untilMs).not.toBeNull();
      },
    },
  ],
  'promote-current': [
    {
      says: 'does not break a lock that the promoted replica knows',
      plan: { strategy: 'failover', fault: 'promote-current@100ms' },
      fails: [null],
    },
  ],
  'sentinel-failover': [
    {
      says: 'breaks a lock that no replica knew',
      plan: { strategy: 'failover-sentinel', fault: 'sentinel-failover@100ms', ttl: '12s', ...untilPromoted },
      fails: [exclusion],
      also: ([{ faults, verdicts }]) => {
        const [promoted] = /(?<=the sentinels promoted )replica \d(?= after \d+ ms)/.exec(faults[0].what)!;
        expect(faults[0].lost).toEqual([promoted]);
        // The diagram shows that the old primary was killed, and that the replica granted the lock again.
        const [evidence] = verdicts.find(({ check }) => check === exclusion)!.evidence;
        const { servers, moments } = (evidence as OverlapEvidence).diagram!;
        expect(moments.flatMap(({ hit }) => hit).map((server) => servers[server])).toEqual(['primary']);
        const granting = moments.flatMap(({ answers }) => answers.filter(({ answer }) => answer === 'OK'));
        expect(granting.map(({ server }) => servers[server])).toEqual(['primary', promoted]);
      },
    },
    {
      says: 'breaks WAIT 1, because the replica that confirmed the lock is not the one that Sentinel promotes',
      plan: {
        strategy: 'failover-sentinel@waitReplicas=1',
        fault: 'sentinel-failover@100ms',
        ttl: '12s',
        ...untilPromoted,
      },
      fails: [exclusion],
      also: ([{ faults }]) => expect(faults[0].lost).toEqual(['replica 1']),
    },
    {
      says: 'breaks a lock across zones, where clients and replicas reach the primary through the same address',
      long: true,
      plan: {
        strategy: 'failover-sentinel',
        zones: '1ms,2ms,3ms',
        fault: 'sentinel-failover@100ms',
        ttl: '12s',
        duration: '10s',
      },
      fails: [exclusion],
    },
    {
      says: 'does not break a lock that the promoted replica knows, if an operator starts the failover',
      long: true,
      // The lease (`ttl`) is longer than the failover. Otherwise the lease would end before a second client could ask
      // the new primary for the lock.
      plan: {
        strategy: 'failover-sentinel',
        fault: 'sentinel-failover@100ms,how=command',
        ttl: '4s',
        ...untilPromoted,
      },
      fails: [null],
    },
  ],
  'split-brain': [
    {
      says: 'lets contenders on both sides get the lock',
      // The old primary grants locks until the failover. The long think time keeps the run from reaching its limit of
      // operations too early.
      plan: { strategy: 'failover-sentinel', fault: 'split-brain@100ms+500ms', think: '100ms', ...untilPromoted },
      fails: [exclusion],
    },
    ...['failover', 'failover-sentinel'].map((lock) => ({
      says: `breaks WAIT 1 on ${lock} if one of three replicas stays with the old primary`,
      plan: {
        strategy: `${lock}@waitReplicas=1`,
        replicas: '3',
        fault: 'split-brain@100ms+500ms',
        think: '100ms',
        duration: '6s',
      },
      fails: [exclusion],
    })),
  ],
  'cut-one-way': [
    {
      says: 'makes sentinels replace a working primary, so that a lock that no replica knows breaks',
      plan: { strategy: 'failover-sentinel', fault: 'cut-one-way@100ms', ttl: '12s', ...untilPromoted },
      fails: [exclusion],
    },
    {
      says: 'does not break a lock that a replica knows',
      long: true,
      // The old primary grants locks until the failover. A limit of operations would therefore end the run too early.
      plan: { strategy: 'failover-sentinel@waitReplicas=1', fault: 'cut-one-way@100ms', duration: '9s' },
      fails: [null],
    },
    {
      says: 'blocks a lock that waits for the replicas if their confirmations are lost, but no other lock',
      long: true,
      plan: {
        strategy: 'failover,failover@waitReplicas=all',
        fault: 'cut-one-way@100ms,from=replicas',
        duration: '2500ms',
        ttl: '300ms',
      },
      fails: [null, 'deadlock-freedom'],
    },
  ],
  'promote-restarted': [
    {
      says: 'breaks a lock that replicas have confirmed, if they save no data to disk',
      plan: { strategy: 'failover@waitReplicas=1', fault: 'promote-restarted@100ms', ttl: '4s', duration: '3s' },
      fails: [exclusion],
    },
    {
      says: 'does not break a lock if the replicas save it to disk',
      long: true,
      plan: {
        strategy: 'failover@waitReplicas=1',
        fault: 'promote-restarted@100ms',
        ttl: '4s',
        duration: '3s',
        persistence: 'always',
      },
      fails: [null],
    },
  ],
  'client-clock-drift': [
    {
      says: 'breaks locks if the clocks of the clients are much too slow',
      plan: { strategy: 'redlock', fault: 'client-clock-drift@50ms', ...showsDrift },
      fails: [exclusion],
    },
    {
      says: 'does not break Redlock if the clocks are less than 1 % too slow',
      long: true,
      plan: { strategy: 'redlock', fault: 'client-clock-drift@50ms,rate=0.995', ...showsDrift },
      fails: [null],
    },
    {
      says: 'breaks a lock whose waiters sleep until the lease expires',
      plan: { strategy: 'single-notify', fault: 'client-clock-drift@50ms', ...showsDrift, workers: 2 },
      fails: [exclusion],
    },
  ],
  'slow-fsync': [
    {
      says: 'makes a client use an expired lock, if it does not check the clock after the answers',
      plan: {
        strategy: 'redlock-v5@profile=default',
        client: 'ioredis',
        fault: 'slow-fsync@100ms,by=600ms',
        contenders: '1',
        duration: '2500ms',
      },
      fails: ['granted-in-time'],
    },
    {
      says: 'does not break locks that check the clock',
      long: true,
      plan: { strategy: 'redlock', fault: 'slow-fsync@100ms,by=450ms', contenders: '1', duration: '2500ms' },
      fails: [null],
    },
    {
      says: 'does not break ZooKeeper',
      long: true,
      // The lease (`ttl`) is much longer than the delay of each fsync, so that no session expires.
      plan: { strategy: 'zookeeper', fault: 'slow-fsync@100ms', ttl: '2s', duration: '1500ms' },
      fails: [null],
      needs: 'zookeeper',
    },
  ],
  'busy-script': [
    {
      says: 'blocks a lock without expiry for ever, because its release was refused',
      plan: { strategy: 'setnx', fault: 'busy-script@100ms', duration: '2800ms' },
      fails: ['deadlock-freedom'],
    },
    {
      says: 'does not block a lock with a lease',
      long: true,
      plan: { strategy: 'single', fault: 'busy-script@100ms', duration: '2800ms' },
      fails: [null],
    },
  ],
  'script-flush': [
    {
      says: 'does not affect locks',
      plan: { strategy: 'redlock', fault: 'script-flush@100ms', 'extend-every': '20ms', hold: '30ms' },
      fails: [null],
    },
  ],
};
