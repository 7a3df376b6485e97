/**
 * Refuses the settings that a run reads only after it has connected to its servers. A command calls these functions
 * for all of its runs before it starts the first, so that a wrong setting sends nothing to a user's server.
 */
import { backends } from '../../backends/registry.js';
import type { Plan, StrategyPlan } from '../../contract/index.js';
import { refuseTls } from '../../faults/proxy/proxy.js';
import { faultsOf } from '../../faults/shared/fault-needs.js';
import { needsProxies } from '../../faults/shared/server-links.js';
import { testCasesPerTest } from '../../verify/own-lock/lock-test.js';
import { refuseLatency } from '../../verify/own-lock/sentinel-hint.js';

export async function refuseBeforeContact(plan: Plan): Promise<void> {
  const { strategies, external, latencyMs } = plan;
  await refuseUnusableInputs(strategies);
  const needs = (await faultsOf(plan)).map((fault) => fault.needs);
  for (const strategy of strategies) {
    if (needsProxies(plan, strategy, needs)) external[strategy.backend]?.forEach(refuseTls);
    if (strategy.env !== undefined && latencyMs.some((ms) => ms > 0)) await refuseLatency(strategy);
  }
}

/** Throws if BENCH_STORIES is invalid, or if the file of `--sql` is not plain SQL. */
export async function refuseUnusableInputs(locks: readonly Pick<StrategyPlan, 'env' | 'sql'>[]): Promise<void> {
  if (locks.some(({ env }) => env !== undefined)) testCasesPerTest();
  for (const path of new Set(locks.flatMap(({ sql }) => sql ?? [])))
    (await import('../../backends/postgres/postgres-tables.js')).loadSqlFile(path);
}

/** Throws if a variable such as BENCH_ETCD does not name a server program. */
export async function refuseWrongPrograms(locks: readonly Pick<StrategyPlan, 'backend'>[]): Promise<void> {
  for (const name of new Set(locks.map(({ backend }) => backend)))
    (await backends[name].servers()).findProcesses('none');
}
