/** Checks the fault `failover`, and chooses the length of its runs. */
import { commandLine } from '../base/command-line.js';
import {
  failoverTimerMs,
  isFailover,
  recoveryLimitMs,
  fullSyncDelayMs,
  failoverKindsOf,
  hasPlannedSwitch,
} from '../rules/failover-runs.js';
import { shellQuoted } from '../base/shell-text.js';
import type { FaultPlan, Plan, StrategyPlan } from '../contract/index.js';
import type { Problems } from './problems.js';
import type { GivenOptions } from './read-options.js';
import type { ChosenFault } from './resolve-faults.js';
import { isPath, parseStrategies } from './strategy-text.js';
import { envOptionsText } from '../rules/env-values.js';

/** Time for several elections, or for Sentinel to demote the old primary after a planned switch. */
const switchLimitMs = 15_000;

/** Returns the longest time that a verdict can need. */
export function failoverDurationMs({ startMs }: FaultPlan, strategies: readonly StrategyPlan[], ttlMs: number): number {
  const timerMs = Math.max(0, ...strategies.map(({ topology }) => failoverTimerMs(topology)));
  return startMs + 2 * timerMs + switchLimitMs + fullSyncDelayMs + recoveryLimitMs(ttlMs);
}

export function failoverEnding(
  { faults, rampToHz, operations }: Pick<Plan, 'faults' | 'rampToHz' | 'operations'>,
  { duration }: GivenOptions,
): Pick<Plan, 'endsWhenDecided'> {
  const hasLength = duration !== undefined || operations !== null || rampToHz !== undefined;
  return faults.length === 1 && isFailover(faults[0]) && !hasLength ? { endsWhenDecided: true } : {};
}

function workingCommand({ name, library, env, calls }: StrategyPlan, given: GivenOptions, fault: string): string {
  const file = parseStrategies(given.strategy ?? []).find((one) => isPath(one.name) && one.name.includes(name));
  if (env === undefined || file === undefined || calls !== undefined) {
    const lock = library === null ? 'failover' : `${name} --topology replicated`;
    return commandLine(`--strategy ${lock} --fault ${fault}`);
  }
  const topology = env.some((variable) => /SENTINEL/i.test(variable)) ? 'sentinel' : 'replicated';
  const tables = given.sql ? ` --sql ${shellQuoted(given.sql)}` : '';
  const variables = envOptionsText(given);
  return commandLine(
    `--strategy ${shellQuoted(file.name)}${variables}${tables} --topology ${topology} --fault ${fault}`,
  );
}

export function checkFailover(
  faults: readonly ChosenFault[],
  strategies: readonly StrategyPlan[],
  given: GivenOptions,
  problems: Problems,
): void {
  const failover = faults.find(({ plan }) => isFailover(plan));
  if (failover === undefined) return;
  const { text, target, durationMs, options } = failover.plan;
  const refuse = (reason: string): void => problems.refuse('--fault', text, reason);
  if (durationMs !== null) refuse('a failover is permanent. Remove the +DURATION');
  if (target !== 'primary' && target !== 'zone-1')
    refuse(`a failover can target only the primary or its zone, zone-1. Remove :${target}`);
  if (options['connections'] === 'closed' && !strategies.some(({ topology }) => topology.kind === 'replicated'))
    refuse('only a managed endpoint closes connections. Use --topology replicated, or remove connections=closed');
  for (const strategy of strategies) {
    const { topology, label, env, calls } = strategy;
    if (topology.kind === 'none') continue;
    if (topology.kind !== 'single' || (env ?? calls) === undefined) {
      if (failoverKindsOf(options['how']).join() === 'planned' && !hasPlannedSwitch(strategy))
        refuse(`lockbench does not support a planned switchover for ${label}. Use how=crash or how=silent`);
      continue;
    }
    const command = workingCommand(strategy, given, text);
    refuse(
      `${label} has no replica to promote. A failover needs the topology replicated (a managed endpoint)${strategy.backend === 'redis' ? ', sentinel or redis-cluster' : ''}: ${command}`,
    );
  }
}
