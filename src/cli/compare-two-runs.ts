/** `lockbench compare --baseline results/A --candidate results/B`: compares two stored runs, and changes neither. */
import { commandLine } from '../base/command-line.js';
import { exitCodes, LockbenchError, type Result, type RunResult } from '../contract/index.js';
import { withBaseline } from '../measure/compare/count-changes.js';
import { loadHeading, headingText } from '../reports/benchmark/loads.js';
import { loadAppReport, runPage } from '../reports/benchmark/page.js';
import type { Args } from './args.js';
import { isStoredRun, limitsOf, readStoredRun } from './compare-stored.js';
import { givenOptions } from './make-plan.js';
import type { PreparedCommand } from './step.js';
import { chooseReports, publish } from './write-reports.js';
import { exitCodeOf, hasFailed } from '../measure/metrics/assessment.js';
import { lacksRecords } from '../measure/metrics/status.js';
import { evaluateThreshold, thresholdsFor } from '../measure/metrics/thresholds.js';
import { Problems } from '../plan/problems.js';
import { readOptions } from '../plan/read-options.js';
import { resolveThresholds } from '../plan/resolve-thresholds.js';

function refuse(message: string): never {
  throw new LockbenchError(
    'BAD_ARGUMENT',
    message,
    `Example: ${commandLine('compare --baseline results/RUN-1 --candidate results/RUN-2')}`,
  );
}

const namesOf = (runs: readonly RunResult[]): string[] => runs.map(({ strategy }) => strategy);

/** Matches the locks by their names. Two runs with one lock each match in any case. */
function pairsOf(before: Result, now: Result): readonly (readonly [RunResult, RunResult])[] {
  if (before.runs.length === 1 && now.runs.length === 1) return [[before.runs[0], now.runs[0]]];
  const pairs = now.runs.flatMap((run) =>
    before.runs.filter(({ strategy }) => strategy === run.strategy).map((old) => [old, run] as const),
  );
  if (pairs.length === 0)
    refuse(
      `the runs have no lock in common: one has ${namesOf(before.runs).join(', ')}, and the other ${namesOf(now.runs).join(', ')}`,
    );
  return pairs;
}

/** Returns the exit code of a stored run, without the comparison that it may have been part of. */
function ownExitCode(result: Result): Result['exitCode'] {
  const { exitCode, runs, baseline } = result;
  if (runs.some(hasFailed)) return exitCodes.violation;
  if (exitCode >= exitCodes.interrupted) return exitCodes.invalid;
  if (exitCode === exitCodes.invalid && baseline !== undefined) return exitCodeOf(runs, lacksRecords(result));
  const meetsThresholds = runs.every(({ thresholds }) => thresholds.every(({ ok }) => ok));
  if (exitCode !== exitCodes.ok && exitCode !== exitCodes.threshold) return exitCode;
  return meetsThresholds ? exitCodes.ok : exitCodes.threshold;
}

/** Evaluates `--threshold` on a stored run, in addition to the thresholds that it was run with. */
function withThresholds(result: Result, args: Args): Result {
  const problems = new Problems();
  const texts = readOptions({ threshold: givenOptions(args)['threshold'] }, problems).threshold ?? [];
  const strategies = result.runs.map(({ strategy, failover, topology }) => ({
    label: failover?.lock ?? strategy,
    topology,
  }));
  // A metric that the stored run lacks fails its threshold with the reason, so none is refused here.
  const thresholds = resolveThresholds(texts, { strategies, trials: true, rateHz: 1, extendEveryMs: 1 }, problems);
  problems.throwIfAny();
  const runs = result.runs.map((run, at) => {
    const added = thresholdsFor({ thresholds }, strategies[at]).map((one, _, all) =>
      evaluateThreshold(one, run, [...all, ...run.thresholds]),
    );
    return { ...run, thresholds: [...run.thresholds.filter(({ text }) => !texts.includes(text)), ...added] };
  });
  return { ...result, runs };
}

export async function prepareTwoRuns(args: Args): Promise<PreparedCommand> {
  if (!isStoredRun(args['baseline'])) refuse('--candidate is a stored run, so --baseline must be one too');
  const options = [
    ...Object.keys(givenOptions(args)),
    ...['budget', 'build'].filter((name) => args[name] !== undefined),
  ];
  const unused = options.find((name) => !['accept', 'threshold', 'out', 'format', 'report'].includes(name));
  if (unused !== undefined) refuse(`--${unused} has no effect, because both runs are stored`);
  const plan = { baseline: String(args['baseline']), candidate: String(args['candidate']) };
  const [before, stored] = Object.entries(plan).map(([option, path]) => readStoredRun(path, option).result);
  const now = withThresholds(stored, args);
  const pairs = pairsOf(before, now);
  const [run, ...further] = pairs.map(([old]) => old);
  const unmatched = (result: Result): RunResult[] => result.runs.filter((one) => !pairs.flat().includes(one));
  const runs = [...pairs.map(([, one]) => one), ...unmatched(now)];
  const result = withBaseline(
    { ...now, runs, exitCode: ownExitCode(now) },
    {
      ...limitsOf(args),
      path: plan.baseline,
      result: before,
      run,
      further,
      unmatched: namesOf([before, now].flatMap(unmatched)),
      ...(headingText(loadHeading(run)) !== headingText(loadHeading(runs[0])) && {
        otherLoad: headingText(loadHeading(run)),
      }),
    },
  );
  const reports = await chooseReports(args, false);
  const appReport = await loadAppReport(result.runs);
  return {
    plan,
    locks: [],
    run(progress, _, onReport) {
      const page = runPage(result, { appReport });
      onReport?.(page);
      return publish(reports, page, result.exitCode, (text) => progress.note(text));
    },
  };
}
