/**
 * Creates a `FaultLab` for each fault: the object through which the fault controls servers, connections and clients.
 */
import {
  LockbenchError,
  type AffectedContender,
  type Fault,
  type FaultContenders,
  type FaultLab,
  type FaultLink,
  type FaultPlan,
  type FaultServer,
  type InjectedFault,
  type TestedLock,
} from '../../contract/index.js';
import { delay, nowMs, sleep, backgroundDelay } from '../../base/clock.js';
import type { CancelSource } from '../../base/cancel.js';
import { seededRandom, shuffled } from '../../base/random.js';
import { targetTextOf } from '../../rules/failover-runs.js';
import { persistenceOf } from './fault-needs.js';
import { shardsInUse } from './held-lock.js';
import { targetOf, type Target } from './targets.js';
import type { RunningServers } from '../../backends/open-servers.js';
import type { ServerLinks } from './server-links.js';
import { longestJobMs } from '../../rules/hold.js';
import type { RoundPlan } from '../../rules/round-plan.js';
import { errorText } from '../../base/error-text.js';

export interface World {
  readonly plan: RoundPlan;
  readonly strategy: TestedLock;
  readonly round: number;
  readonly servers: RunningServers;
  readonly serverLinks: ServerLinks;
  readonly contendersFor: (random: () => number) => FaultContenders;
  readonly attempts: FaultLab['attempts'];
  readonly isHeld: FaultLab['isHeld'];
  readonly ending: CancelSource;
  readonly onInjected?: (fault: FaultPlan, injected: InjectedFault) => void;
}

/**
 * After a fault, the run must continue for at least 1.2 times the lease duration (TTL). Otherwise a broken lock would
 * not be noticed.
 */
const ttlsToShow = 1.2;
const pollMs = 10;

export interface PreparedFault {
  readonly fault: Fault;
  readonly plan: FaultPlan;
  /**
   * Selects the target servers and creates the context of the fault. Call this only when the fault begins, because the
   * cluster leader can change. Rejects if the fault targets the leader but no leader exists.
   */
  createRun(eventTimeoutMs: number, leftMs: number): Promise<FaultRun>;
}

interface KeptHolder extends Pick<AffectedContender, 'name' | 'key' | 'contender'> {
  readonly fromMs: number;
  readonly untilMs: number | null;
}

export interface FaultRun {
  readonly lab: FaultLab;
  readonly undo: Undo;
  /** Returns the names of the workers or contenders that the fault affected. */
  clients(): readonly string[];
  /** Returns the last client that the fault forced to keep its lock, or null if there was none. */
  kept(): KeptHolder | null;
}

/** Prepares all faults that the benchmark settings list. Faults that choose servers at random get different servers. */
export function openLabs(world: World, faults: readonly Fault[]): PreparedFault[] {
  const { plan, strategy, round, servers } = world;
  const targets = new Map<FaultPlan, Target['servers']>();
  const chosenTargets = (): readonly (readonly [FaultPlan, readonly number[]])[] =>
    [...targets].map(([fault, servers]) => [fault, servers === 'leader' ? [] : servers]);
  const takenServers = (): Set<number> => new Set(chosenTargets().flatMap(([, indices]) => indices));
  return plan.faults.flatMap((fault, i) => {
    const random = (what: string): (() => number) =>
      seededRandom(plan.seed, `${strategy.label}, round ${round}, fault ${i} ${fault.text}, ${what}`);
    const kind = faults.find(({ name }) => name === fault.name)!;
    if (kind.hits !== 'contender' && strategy.topology.kind === 'none') return [];
    const serverless = kind.hits === 'contender' || kind.hits === 'replication';
    // An etcd client uses only the first working node, so a network fault must target that node.
    const isFirstNodeOnly = kind.hits === 'network' && strategy.backend === 'etcd';
    const order = (indices: readonly number[]): readonly number[] =>
      isFirstNodeOnly ? indices : shuffled(indices, random('targets'));
    const target: ReturnType<typeof targetOf> = serverless
      ? { servers: [], clients: null }
      : targetOf(
          targetTextOf(fault, strategy.topology),
          strategy.topology,
          takenServers(),
          order,
          plan.zonesMs?.length,
        );
    if ('wrong' in target) throw new LockbenchError('BAD_PLAN', `--fault ${fault.text}: expected ${target.wrong}`);
    targets.set(fault, target.servers);
    const hitsOneClient = target.zone === undefined && (target.clients ?? kind.clients) === 'one';
    const workers = hitsOneClient
      ? [Math.floor(random('client')() * plan.workers)]
      : Array.from({ length: plan.workers }, (_, worker) => worker);
    const disturbs = kind.clients !== undefined;
    const serversOfOtherFaults = (): FaultServer[] =>
      chosenTargets().flatMap(([other, indices]) =>
        other === fault ? [] : indices.flatMap((at) => servers.controls[at] ?? []),
      );
    return {
      fault: kind,
      plan: fault,
      async createRun(eventTimeoutMs, leftMs) {
        const indices = target.servers === 'leader' ? [await leaderOf(servers, eventTimeoutMs)] : target.servers;
        const scope = { zone: target.zone, workers, serversOfOtherFaults, disturbs };
        const runOn = (chosen: readonly number[]): FaultRun =>
          newFaultRun(world, fault, { ...scope, targets: chosen }, random, eventTimeoutMs, leftMs);
        if (strategy.claims.isSharded !== true || indices.length !== 1 || leftMs === 0) return runOn(indices);
        return runOn((await shardsInUse(runOn(indices).lab)).map(({ index }) => index));
      },
    };
  });
}

/**
 * Returns the index of the leader. If there is no leader, waits for a new one, because another fault may have caused an
 * election.
 */
async function leaderOf(servers: RunningServers, eventTimeoutMs: number): Promise<number> {
  const untilMs = nowMs() + eventTimeoutMs;
  for (;;) {
    const leader = await servers.leader();
    if (leader !== null) return leader;
    if (nowMs() >= untilMs) throw new Error(`the servers had no leader for ${Math.round(eventTimeoutMs)} ms`);
    await delay(pollMs);
  }
}

interface FaultScope {
  readonly targets: readonly number[];
  readonly zone: number | undefined;
  readonly workers: readonly number[];
  serversOfOtherFaults(): readonly FaultServer[];
  readonly disturbs: boolean;
}

function newFaultRun(
  { plan, strategy, servers, serverLinks, contendersFor, attempts, isHeld, ending }: World,
  fault: FaultPlan,
  scope: FaultScope,
  random: (what: string) => () => number,
  eventTimeoutMs: number,
  leftMs: number,
): FaultRun {
  const { controls } = servers;
  const { targets, zone, serversOfOtherFaults, disturbs } = scope;
  const undo = new Undo();
  let kept: KeptHolder | null = null;
  const contenders = contendersFor(random('who is struck'));
  const stopped: string[] = [];
  let workers = scope.workers;
  const catchOne = async (...[event, nth, action, timeoutMs]: CatchArgs): Promise<AffectedContender | null> => {
    const found = await contenders.affectAt(event, nth, action, timeoutMs);
    if (found === null) return null;
    // For a user's own lock, lockbench does not know the token that is stored on the servers.
    const caught =
      strategy.file !== null && (strategy.library !== null || strategy.env !== undefined)
        ? { ...found, token: null }
        : found;
    if (action.kind !== 'keep-inside') {
      stopped.push(caught.name);
      return caught;
    }
    const { name, key, contender } = caught;
    const current = { name, key, contender, fromMs: nowMs(), untilMs: null };
    kept = current;
    void caught.over.then(() => {
      if (kept === current) kept = { ...current, untilMs: nowMs() };
    });
    return caught;
  };
  const lab: FaultLab = {
    fault,
    backend: strategy.backend,
    ...(strategy.env === undefined ? {} : { isModule: true }),
    topology: strategy.topology,
    claims: strategy.claims,
    ttlMs: plan.ttlMs,
    lease: servers.leaseFor(plan.longestLeaseMs ?? plan.ttlMs),
    persistence: persistenceOf(strategy.backend, plan.persistence),
    keyPrefix: plan.keyPrefix,
    keyParts: strategy.keyParts ?? [strategy.redisKeys.prefix ?? '', ''],
    eventTimeoutMs,
    holderTimeoutMs: Math.max(eventTimeoutMs, leftMs - plan.ttlMs * ttlsToShow),
    jobMs: longestJobMs(plan),
    servers: controls,
    targets: targets.map((index) => [...controls, ...servers.sentinels][index]),
    ...(zone !== undefined && { zone }),
    serversOfOtherFaults: serversOfOtherFaults(),
    onHeal: (step) => undo.add(step),
    sentinels: servers.sentinels,
    leader: async () => controls.at((await servers.leader()) ?? controls.length) ?? null,
    links: (to, whose) =>
      Array.from({ length: plan.workers }, (_, worker) => worker)
        .filter((worker) => workers.includes(worker) === (whose === undefined))
        .flatMap((worker) => to.map((server) => requireLink(serverLinks.link(worker, server.index)))),
    movePrimary: (to, oldConnections) => serverLinks.movePrimary(to.index, oldConnections),
    follow: async (replica, leader) => {
      const { host, port } = serverLinks.addressForPeers(leader.index);
      await replica.call('REPLICAOF', host, port);
    },
    async bypassProxy(replica) {
      const [{ host, port }] = servers.endpoints;
      // In zones, a replica connects from a loopback address of its own, which Redis takes for another machine.
      if (plan.zonesMs !== undefined) await controls[0].call('CONFIG', 'SET', 'protected-mode', 'no');
      await replica.call('REPLICAOF', host, port);
      const isFollowing = async () => String(await replica.call('INFO', 'replication')).includes('link_status:up');
      while (!ending.cancelled && !(await isFollowing())) await delay(pollMs);
    },
    peerLinks: (server) => serverLinks.peerLinks(server.index),
    replicationLink: (replica: FaultServer) => requireLink(serverLinks.replicationLink(replica.index)),
    chooseWorker(worker) {
      if (workers.length === 1) workers = [worker];
    },
    workerCount: plan.workers,
    contenders: { ...contenders, affectAt: catchOne },
    attempts,
    isHeld,
    hasEnded: () => ending.cancelled,
    nowMs,
    sleep: (ms) => sleep(ms, ending),
    random: random('chance'),
  };
  const clients = (): readonly string[] => (disturbs ? workers.map((worker) => `worker ${worker}`) : stopped);
  return { lab, undo, clients, kept: () => kept };
}

type CatchArgs = Parameters<FaultContenders['affectAt']>;

function requireLink(link: FaultLink | null): FaultLink {
  if (link !== null) return link;
  throw new LockbenchError(
    'INTERNAL',
    'a fault tried to change a connection that has no proxy',
    'Set needs.relay or needs.replicationRelay in the code of the fault.',
  );
}

const limitMs = 10_000;

/**
 * Undoes the changes that a fault has made, in reverse order. If one change cannot be undone, continues with the next
 * one.
 */
class Undo {
  readonly #steps: (() => Promise<unknown>)[] = [];
  #over = false;

  /** Registers an undo step. If the fault has already been undone, runs the step immediately. */
  add(step: () => Promise<unknown>): void {
    if (this.#over) void attempt(step);
    else this.#steps.push(step);
  }

  /** Undoes all changes. Returns an error text if some changes could not be undone, or null if there was no problem. */
  async run(): Promise<string | null> {
    this.#over = true;
    const all = async (): Promise<string | null> => {
      const failures: string[] = [];
      for (const step of this.#steps.splice(0).reverse()) failures.push(...((await attempt(step)) ?? []));
      return failures.length === 0 ? null : failures.join(', ');
    };
    return Promise.race([
      all(),
      backgroundDelay(limitMs).then(() => `lockbench could not undo the fault within ${limitMs / 1000} s`),
    ]);
  }
}

async function attempt(step: () => Promise<unknown>): Promise<readonly string[] | null> {
  try {
    await step();
    return null;
  } catch (error) {
    return [errorText(error)];
  }
}
