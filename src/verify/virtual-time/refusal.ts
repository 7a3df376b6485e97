import { relative } from 'node:path';
import { consentWords } from '../../user-code/permission.js';
import { envAdvice } from '../../user-code/server-use.js';
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { LockbenchError, type StrategyPlan } from '../../contract/index.js';
import { backendOfVariables } from '../../backends/registry.js';
import { envValueWords } from '../../rules/env-values.js';

/**
 * Returns the error for a lock that cannot be simulated.
 * @param what Describes the lock, for example "a lock that starts threads".
 */
export function notSimulated(what: string): LockbenchError {
  return new LockbenchError('BAD_PLAN', `${what} cannot run on a simulated clock`);
}

/** Returns the error for a lock that connects to a server which does not belong to the simulation. */
export function otherServer(address: string): LockbenchError {
  return new LockbenchError(
    'OTHER_SERVER',
    `a lock that connects to ${address} cannot run on a simulated clock, because lockbench did not provide this server`,
    `Nothing was sent there. ${envAdvice}.`,
  );
}

/**
 * Returns the command-line options (`--env`, `--backend`, `--sql`) that connect a user's lock to its servers and
 * tables.
 */
export function setupWords({ env, backend, sql, ...variables }: StrategyPlan): readonly string[] {
  if (env === undefined) return [...envValueWords(variables), ...consentWords()];
  return [
    ...(env.length === 0 ? [] : ['--env', env.join(',')]),
    ...envValueWords(variables),
    ...(backend === (backendOfVariables(env) ?? 'redis') ? [] : ['--backend', backend]),
    ...(sql === undefined ? [] : ['--sql', relative('', sql)]),
    ...consentWords(),
  ];
}

/** Returns the command-line arguments that select a lock and its servers. */
export function lockWords(strategy: StrategyPlan): readonly string[] {
  const { file, revision, label, topology } = strategy;
  if (file === null) return [label];
  const own = revision?.file ?? file;
  const path = relative('', own);
  return [
    `${own.startsWith('exec:') || path.startsWith('..') ? own : `./${path}`}${revision ? `@git=${revision.name}` : ''}`,
    ...setupWords(strategy),
    ...(topology.kind === 'single' || topology.kind === 'cluster' ? [] : ['--topology', topology.kind]),
    ...(topology.nodes === 1 && topology.kind !== 'cluster' && !strategy.isLimitedToOneServer
      ? []
      : ['--nodes', String(topology.nodes)]),
    ...(topology.replicas === 0 ? [] : ['--replicas', String(topology.replicas / topology.nodes)]),
  ];
}

export function realTimeHint(strategy: StrategyPlan): string {
  const words = lockWords(strategy).map(shellQuoted).join(' ');
  return `Test it on the wall clock: ${commandLine(strategy.env === undefined ? `--strategy ${words}` : `simulate ${words} --real-time`)}`;
}

/**
 * If `error` says that a lock cannot be simulated, adds a hint on how to test the lock in real time. Returns other
 * errors unchanged.
 */
export function withWayOut(error: unknown, strategy: StrategyPlan): unknown {
  const isRefusal = error instanceof LockbenchError && error.code === 'BAD_PLAN';
  return isRefusal
    ? new LockbenchError(error.code, error.message, `${error.hint} ${realTimeHint(strategy)}`.trim())
    : error;
}
