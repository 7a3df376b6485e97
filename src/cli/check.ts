/**
 * `bench check RUN`: reads the records of an earlier run and checks again that the lock worked correctly. Starts no
 * servers.
 */
import { labelledSentenceOf } from '../measure/metrics/warnings/sentences.js';
import { join } from 'node:path';
import {
  LockbenchError,
  type Check,
  type CheckContext,
  type Verdict,
  type Warning,
  type Workload,
} from '../contract/index.js';
import { combineVerdicts, evaluateHistory } from '../verify/checks/shared/run-checks.js';
import { commandLine } from '../base/command-line.js';
import { shellQuoted } from '../base/shell-text.js';
import { nowMs } from '../base/clock.js';
import { listPlugins, loadPlugin } from '../user-code/plugins.js';
import { parseStoredPlan } from '../stored/plan.js';
import { checkedPage, loadAppReport } from '../reports/benchmark/page.js';
import { readStored } from '../stored/file.js';
import { readRounds, type StoredRound } from '../stored/round.js';
import { readHistograms, readResult } from '../stored/run.js';
import { contextOfRound } from '../measure/run/conclude.js';
import { countedVerdicts, isTimed } from '../measure/run/lock-rounds.js';
import { lockTestsOf, verdictOf, withTest } from '../measure/run/own-locks.js';
import { recordedRounds } from '../measure/run/round-spec.js';
import { isEvaluated } from '../measure/run/summarise.js';
import type { Args } from './args.js';
import type { Progress } from './progress.js';
import { runFolder } from './report.js';
import { chooseReports, noteOnStderr, publish } from './write-reports.js';
import { progressFor } from './step.js';
import { runsOfPlan } from '../rules/failover-runs.js';
import { exitCodeOf } from '../measure/metrics/assessment.js';
import { subjectOf } from '../rules/subject.js';

const progressEveryMs = 2000;

export async function checkCommand(args: Args): Promise<number> {
  const folder = runFolder(args, 'check');
  const reports = await chooseReports(args, true);
  const plan = readStored(join(folder, 'plan.json'), parseStoredPlan);
  if (subjectOf(plan.strategies[0]).hasOwnCheck)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `${folder} is an application load test, so it has no lock history to check`,
      `To print its report: ${commandLine(`report ${shellQuoted(folder)}`)}`,
    );
  const result = readResult(folder);
  const rounds = readRounds(folder);
  const checks = await listPlugins<Check>('check');
  const workload = await loadPlugin<Workload>('workload', plan.workload);
  const progress = progressFor(args);
  const lockTests = lockTestsOf(result.runs);
  const verdictsOf = new Map<string, readonly Verdict[]>();
  const missing: Warning[] = [];
  const lacks = (lock: string | null, text: string): number =>
    missing.push({ code: 'records-missing', lock, values: { text } });
  if (result.partial) lacks(null, 'the run ended early');
  for (const strategy of runsOfPlan(plan)) {
    const own = rounds.filter(({ round }) => round.strategy === strategy.label);
    const tested = withTest(strategy, lockTests);
    const expected = recordedRounds(plan, tested);
    const found = own.filter(({ round }) => isTimed(round)).length;
    if (found === 0) lacks(null, `${strategy.label} was not measured`);
    else if (found < expected && !result.partial)
      lacks(
        strategy.label,
        `${expected - found} of ${expected} rounds were not checked, because their records are missing`,
      );
    const evaluated = own
      .filter(({ round }) => isEvaluated(round))
      .map((stored) => evaluateRound(checks, stored, contextOfRound(plan, tested, workload, stored.round), progress));
    verdictsOf.set(strategy.label, combineVerdicts(evaluated));
  }
  progress.end();
  const runs = result.runs.map((run) => {
    // The simulation cannot be repeated from the records, but a bug that it found is still a bug.
    const simulated = run.lockTest === undefined ? [] : [verdictOf(run.lockTest)];
    return { ...run, verdicts: [...simulated, ...(verdictsOf.get(run.strategy) ?? [])] };
  });
  const withoutThresholds = runs.map((run) => ({ ...run, thresholds: [] }));
  const exitCode = exitCodeOf(withoutThresholds, missing.length > 0);
  const warnings = missing.map(labelledSentenceOf);
  const checked = { ...result, runs, exitCode, warnings, recordedWarnings: missing };
  const page = checkedPage(checked, { histograms: () => readHistograms(folder), appReport: await loadAppReport(runs) });
  return publish({ ...reports, brief: false }, page, exitCode, noteOnStderr);
}

function evaluateRound(
  checks: readonly Check[],
  { round, history: read }: StoredRound,
  context: CheckContext,
  progress: Progress,
): readonly Verdict[] {
  let nextMs = nowMs() + progressEveryMs;
  const reportRows = (textOf: (rows: string) => string) => (rows: number) => {
    if (nowMs() < nextMs) return;
    nextMs = nowMs() + progressEveryMs;
    progress.phase(`${round.strategy}, round ${round.round}: ${textOf(rows.toLocaleString('en'))}`);
  };
  const history = read(reportRows((rows) => `read ${rows} acquires`));
  const all = history.rows.count.toLocaleString('en');
  const verdicts = evaluateHistory(
    checks,
    history,
    context,
    reportRows((rows) => `checked ${rows} of ${all} acquires`),
  );
  return countedVerdicts(round, verdicts);
}
