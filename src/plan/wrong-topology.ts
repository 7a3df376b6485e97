/** Messages for options that do not fit the topology. They end with a command that works. */
import type { StrategyPlan, TopologyKind } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import { isSentinelVariable } from '../user-code/server-variables.js';
import type { Problems } from './problems.js';
import type { GivenOptions } from './read-options.js';
import type { StrategyDescription } from './strategy-file.js';
import { strategyText, type StrategyText } from './strategy-text.js';
import { envOptionsText } from '../rules/env-values.js';

function commandOn(kind: TopologyKind, lock: string, given: GivenOptions = {}): string {
  return commandLine(`--strategy ${shellQuoted(lock)}${envOptionsText(given)} --topology ${kind}`);
}

export function whyNoTopology(kind: TopologyKind): string {
  const command = commandOn(kind, kind === 'quorum' ? 'redlock-v5' : 'redis-semaphore');
  return `none of the strategies supports this topology. Use your own lock, such as --strategy ./our-lock.mjs, or a library: ${command}`;
}

export function whyNoTimer(text: StrategyText, { topologies }: StrategyDescription, given: GivenOptions): string {
  const reason = 'these servers do not fail over automatically';
  if (topologies?.includes('replicated') !== true) return reason;
  const settings = text.settings.filter(([key]) => !['topology', 'nodes', 'replicas'].includes(key));
  const kind = given.env?.some(isSentinelVariable) === true ? 'sentinel' : 'replicated';
  const command = commandOn(kind, strategyText({ ...text, settings }), given);
  return `${reason}. Choose servers that do: ${command} --fault failover`;
}

/** Refuses variables such as `REDIS_SENTINELS` if no lock of the user has sentinels. */
export function checkSentinelVariables(given: GivenOptions, plans: readonly StrategyPlan[], problems: Problems): void {
  const { env = [], strategy = [] } = given;
  const name = env.find(isSentinelVariable);
  const own = plans.filter((plan) => plan.env !== undefined && plan.backend === 'redis');
  if (name === undefined || own.length === 0 || own.some(({ topology }) => topology.kind === 'sentinel')) return;
  const command = commandOn('sentinel', strategy.join(), given);
  problems.refuse('--env', name, `this variable needs sentinels, but these servers have none. Use: ${command}`);
}
