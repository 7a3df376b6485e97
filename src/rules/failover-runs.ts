/** Turns a plan with the fault `failover` into its runs: one for each lock and each kind of failover. */
import { failoverKinds, type FailoverKind } from '../contract/failover.js';
import type { FaultPlan, Options, Plan, ReplicaWait, StrategyPlan, TestedLock, Topology } from '../contract/index.js';

/** The default of `repl-diskless-sync-delay`: a primary waits this long before it copies all data to a replica. */
export const fullSyncDelayMs = 5000;
const hostedTimerMs = 3000;
/** A sentinel can need a second to connect to a new primary. With a shorter timer, it starts another failover. */
const electionTimerMs = 1200;

export const isFailover = ({ name }: Pick<FaultPlan, 'name'>): boolean => name === 'failover';

/** Returns how long a lock must fail before it counts as not recovered. With one server, there is no other to find. */
export function recoveryLimitMs(ttlMs: number, topology?: Pick<Topology, 'nodes' | 'replicas'>): number {
  return ttlMs + (topology?.nodes === 1 && topology.replicas === 0 ? 2000 : 10_000);
}

export function failoverTimerMs({ kind, timerMs }: Topology): number {
  return timerMs ?? (kind === 'replicated' ? hostedTimerMs : electionTimerMs);
}

/** Returns false if no other server can go on after the most important one is lost. */
export const hasSpareServer = ({ topology, claims }: Pick<StrategyPlan, 'topology' | 'claims'>): boolean =>
  topology.replicas > 0 || (topology.nodes >= 3 && claims.isSharded !== true);

/** Returns whether a new process connects after the switch. It can find another primary than the old processes use. */
export const startsNewProcess = ({ replicas }: Topology): boolean => replicas > 0;

/** Returns the options of a lock. The WAIT of a user's lock counts as the options with which a built-in lock sends it. */
export function optionsWithWait(options: Options, wait: ReplicaWait | undefined): Options {
  if (wait === undefined) return options;
  return { ...options, waitReplicas: wait.replicas, ...(wait.timeoutMs > 0 && { waitTimeout: wait.timeoutMs }) };
}

/** Returns whether every replica must confirm an acquire, so that the lock cannot work with one replica fewer. */
export function needsAllReplicas({ options, topology }: Pick<StrategyPlan, 'options' | 'topology'>): boolean {
  const { waitReplicas } = options;
  return topology.replicas > 0 && (waitReplicas === 'all' || Number(waitReplicas) >= topology.replicas);
}

/** Returns how many replicas a network partition leaves with the old primary. The other side keeps more of them. */
export const replicasOnOldSide = ({ replicas }: Topology): number => Math.max(0, Math.floor((replicas - 1) / 2));

/** Returns whether an acquire needs more replicas than a network partition leaves with the old primary. */
export function needsReplicasOfNewSide(lock: Pick<StrategyPlan, 'options' | 'topology'>): boolean {
  return needsAllReplicas(lock) || Number(lock.options['waitReplicas']) > replicasOnOldSide(lock.topology);
}

export function hasPlannedSwitch({ backend, topology }: Pick<StrategyPlan, 'backend' | 'topology'>): boolean {
  return backend === 'redis' && topology.replicas > 0;
}

/** Returns the target of a fault. A failover takes the most important server of each design. */
export function targetTextOf(fault: Pick<FaultPlan, 'name' | 'target'>, { kind, replicas }: Topology): string {
  if (!isFailover(fault) || fault.target !== 'primary' || replicas > 0) return fault.target;
  return kind === 'cluster' ? 'leader' : '1';
}

export function failoverKindsOf(how: unknown): readonly FailoverKind[] {
  if (how === 'kill') return ['crash'];
  if (how === 'command') return ['planned'];
  return failoverKinds.filter((kind) => how === 'all' || how === kind);
}

/** Returns the label that the user knows. It is the same in all runs of one lock. */
export function lockLabelOf({ label, failover }: Pick<TestedLock, 'label' | 'failover'>): string {
  return failover?.lock ?? label;
}

/** Returns one entry for each item of `Result.runs`. */
export function runsOfPlan({
  strategies,
  faults = [],
}: Pick<Plan, 'strategies'> & Partial<Plan>): readonly TestedLock[] {
  const fault = faults.find(isFailover);
  if (fault === undefined) return strategies;
  const kinds = failoverKindsOf(fault.options['how']);
  return strategies.flatMap((strategy) => {
    const { label, topology } = strategy;
    if (topology.kind === 'none') return strategy;
    const possible = kinds.filter((how) => how !== 'planned' || hasPlannedSwitch(strategy));
    return possible.map((how) => ({
      ...strategy,
      label: kinds.length === 1 ? label : `${label} (${how})`,
      topology: topology.replicas > 0 ? { ...topology, timerMs: failoverTimerMs(topology) } : topology,
      failover: { lock: label, how, ...(fault.options['connections'] === 'closed' && { closesConnections: true }) },
    }));
  });
}
