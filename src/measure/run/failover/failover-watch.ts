/** Follows each worker through the fault `failover`, and connects one more worker after the switch. */
import { nowMs } from '../../../base/clock.js';
import { isFailover, recoveryLimitMs, startsNewProcess } from '../../../rules/failover-runs.js';
import { shortestOutageMs, type GrantGap } from '../../../rules/outages.js';
import type { FaultPlan, InjectedFault, Topology } from '../../../contract/index.js';
import { probePauseMs } from '../../worker/own-key-probe.js';
import type { Probed } from '../../worker/protocol.js';
import type { WorkerPool } from '../../worker/worker-pool.js';
import type { RoundSpec } from '../round-spec.js';
import type { LateWorker } from './late-worker.js';
import type { FailoverRecords, ProcessRecord } from './recovery-verdict.js';
import type { RoundPlan } from '../../../rules/round-plan.js';

/** Keeps the end of a run clear of the limit at which it would not be decided. */
const marginMs = 1000;

/** Selects the kind of failover for a round. In a Redis Cluster, a hash tag puts all keys on the primary that fails. */
export function withFailover(spec: RoundSpec): RoundSpec {
  const { plan, strategy } = spec;
  const how = strategy.failover?.how;
  if (how === undefined || plan.faults.length === 0) return spec;
  const faults = plan.faults.map((fault) =>
    isFailover(fault) ? { ...fault, options: { ...fault.options, how } } : fault,
  );
  const tag = strategy.topology.kind === 'redis-cluster' ? '{failover}' : '';
  return { ...spec, plan: { ...plan, faults, keyPrefix: plan.keyPrefix + tag }, endsDuringFault: true };
}

function recordOf(probes: readonly Probed[], openMs: number, closeMs: number): ProcessRecord {
  const inWindow = probes.filter(({ atMs }) => atMs > openMs && atMs < closeMs);
  const grantsMs = inWindow.filter(({ isGranted }) => isGranted).map(({ atMs }) => atMs - openMs);
  const edgesMs = [0, ...grantsMs, closeMs - openMs];
  const gaps = edgesMs.slice(1).flatMap((untilMs, at): GrantGap[] => {
    const fromMs = edgesMs[at];
    if (untilMs - fromMs <= shortestOutageMs) return [];
    const demand = { fromMs: fromMs + probePauseMs, untilMs, heldUntilMs: -Infinity, hasFailed: false };
    return [{ fromMs, untilMs, isLast: at === grantsMs.length, demands: [demand] }];
  });
  const last = inWindow.at(-1);
  return { gaps, lastError: last?.error ?? null, unansweredMs: closeMs - (last?.atMs ?? openMs) };
}

export class FailoverWatch {
  readonly #probes: Probed[][];
  readonly #grantedMs: number[];
  readonly #endedMs: number[];
  #readyMs = Infinity;

  constructor(
    private readonly plan: RoundPlan,
    workerPool: WorkerPool,
    readonly lateWorker: LateWorker,
    private readonly topology: Topology,
  ) {
    this.#probes = workerPool.tasks.map(() => []);
    this.#grantedMs = workerPool.tasks.map(() => -Infinity);
    this.#endedMs = workerPool.tasks.map(() => Infinity);
    workerPool.listen((worker, message) => {
      if (message === null) this.#endedMs[worker] = nowMs();
      if (message?.kind !== 'probed') return;
      this.#probes[worker].push(message);
      if (message.isGranted) this.#grantedMs[worker] = message.atMs;
    });
  }

  onInjected(fault: FaultPlan, { steps = [] }: InjectedFault): void {
    if (!isFailover(fault) || steps.length === 0) return;
    this.#readyMs = nowMs();
    if (startsNewProcess(this.topology)) void this.lateWorker.connect();
  }

  /** True if the run has no fixed length, the new worker works, and each other one works or has failed for long enough. */
  get mayEnd(): boolean {
    const sinceMs = nowMs() - recoveryLimitMs(this.plan.ttlMs, this.topology) - marginMs;
    if (this.plan.endsWhenDecided !== true || this.#readyMs > sinceMs) return false;
    if (startsNewProcess(this.topology) && this.lateWorker.grantedMs === null) return false;
    return this.#grantedMs.every((ms) => ms < sinceMs || ms > nowMs() - 2 * shortestOutageMs);
  }

  records(openMs: number, closeMs: number): FailoverRecords {
    const { grantedMs } = this.lateWorker;
    const alive = this.#probes.filter((_, worker) => this.#endedMs[worker] >= closeMs);
    return {
      processes: alive.map((probes) => recordOf(probes, openMs, closeMs)),
      newProcessMs: grantedMs === null || grantedMs > closeMs ? null : grantedMs - openMs,
      closeMs: closeMs - openMs,
    };
  }
}
