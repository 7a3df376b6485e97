/** Simulates each application test of a comparison before it is measured, so that a design with a race cannot win. */
import { relative } from 'node:path';
import type { Observer } from '../../base/observer.js';
import { hideSecrets } from '../../base/passwords.js';
import {
  isGuardStop,
  LockbenchError,
  type AppTest,
  type Plan,
  type RunResult,
  type Simulation,
  type StrategyPlan,
  type Verdict,
} from '../../contract/index.js';
import { skippedParts } from '../simulation/skipped-parts.js';
import { envValueWords } from '../../rules/env-values.js';
import type { AppTests } from '../../measure/run/app-steps.js';

type AppPlan = StrategyPlan & { readonly file: string; readonly calls: NonNullable<StrategyPlan['calls']> };

const isApp = (strategy: StrategyPlan): strategy is AppPlan => strategy.file !== null && strategy.calls !== undefined;

/** Returns the arguments of `lockbench simulate` for an application test. */
function simulateWords({ file, calls: { redis, postgres }, envValues, dotenv, sql }: AppPlan): readonly string[] {
  const path = relative('', file);
  const variables = [...postgres, ...redis].join();
  const only = redis.length === 0 ? 'postgres' : 'redis';
  const needsBackend = (redis.length === 0 || postgres.length === 0) && !/^(DATABASE|REDIS)_URL$/.test(variables);
  return [
    path.startsWith('..') ? file : `./${path}`,
    ...(variables === 'DATABASE_URL,REDIS_URL' ? [] : ['--env', variables]),
    ...envValueWords({ envValues, dotenv }),
    ...(needsBackend ? ['--backend', only] : []),
    ...(sql === undefined ? [] : ['--sql', relative('', sql)]),
  ];
}

function appTestOf({ findings, calls }: Simulation, strategy: AppPlan): AppTest {
  if (calls === undefined) throw new Error(`${strategy.label} is not an application test`);
  const { whyUndecided = null, names, alwaysThrowing = [] } = calls;
  const allFail = alwaysThrowing.length === names.length && !findings.some(({ isMistake }) => isMistake);
  return {
    findings: findings.map((one) => ({ ...one, lockWords: simulateWords(strategy) })),
    whyUntested: whyUndecided ?? (allFail ? `every call failed: ${alwaysThrowing[0].error}` : null),
    skipped: skippedParts(calls),
  };
}

async function testApp(strategy: AppPlan, observer: Observer, signal: AbortSignal): Promise<AppTest> {
  const { simulateCalls } = await import('../simulation/simulate-calls.js');
  const { label, file, calls, envValues, sql = null, accepted = [] } = strategy;
  observer.phase(`${label}: searching for race conditions`);
  try {
    const request = { file, label, variables: calls, env: envValues, sql, faults: [], accepted, seed: 0, signal };
    const onNote = (text: string): void => observer.note(`${label}: ${text}`);
    return appTestOf(await simulateCalls({ ...request, onNote, sharesAccepted: true }), strategy);
  } catch (error) {
    if (!(error instanceof LockbenchError) || isGuardStop(error.code)) throw error;
    // If the load test cannot run the file either, it reports that itself.
    const [reason] = hideSecrets(error.message).split('\n');
    return { findings: [], whyUntested: reason, skipped: [] };
  }
}

/** Simulates one file after another, because two `setup` functions at once could damage the files that they write. */
export async function testApps(
  { strategies }: Plan,
  known: AppTests,
  observer: Observer,
  signal: AbortSignal,
): Promise<AppTests> {
  const tests = new Map(known);
  for (const strategy of strategies.filter(isApp))
    if (!tests.has(strategy.label) && !signal.aborted)
      tests.set(strategy.label, await testApp(strategy, observer, signal));
  return tests;
}

export function withAppTest(run: RunResult, appTest: AppTest | undefined): RunResult {
  if (appTest === undefined) return run;
  const bugs = appTest.findings.filter(({ isMistake }) => isMistake);
  const { whyUntested } = appTest;
  const common = { check: 'real-jobs', claimed: true, violations: bugs.length, samples: 1 };
  let verdict: Verdict = { ...common, verdict: 'pass', evidence: [] };
  if (whyUntested !== null)
    verdict = { ...common, verdict: 'undecided', evidence: [{ kind: 'text', text: whyUntested }] };
  if (bugs.length > 0)
    verdict = { ...common, verdict: 'fail', evidence: bugs.map((finding) => ({ kind: 'lock-finding', finding })) };
  return { ...run, appTest, verdicts: [verdict, ...run.verdicts] };
}
