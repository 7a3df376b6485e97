/**
 * Runs a series of benchmarks. For example, `--contenders 1,16,64` runs three benchmarks, and `--rate max` searches for
 * the highest possible request rate.
 */
import { createHash } from 'node:crypto';
import { LockbenchError, type Plan, type VariedOption } from '../contract/index.js';
import { wallClock } from '../base/clock.js';
import { combinationsOf } from '../plan/sweep.js';
import { loadAppReport, runPage } from '../reports/benchmark/page.js';
import { pointPage } from '../reports/sweep/point-page.js';
import { resultsOf } from '../reports/sweep/measured.js';
import { readHistograms } from '../stored/run.js';
import { sweepPage } from '../reports/sweep/page.js';
import { firstHz, neededDurationMs, rateSearch } from '../measure/sweeps/rate-search.js';
import { allRuns, runSweep, type PlannedSweep, type Sweep, timeLeftOf } from '../measure/sweeps/sweep.js';
import { isInUse } from '../measure/sweeps/in-use.js';
import { findUnfinished, withFaultTextsOfRuns } from '../stored/sweep.js';
import { codeHash } from '../user-code/code-hash.js';
import { searchesOf, textOption, type Args } from './args.js';
import { estimateLines } from './progress.js';
import { withMachines } from './machines.js';
import { createPlan, type PlannedRun } from './make-plan.js';
import { chooseReports, saveAndPublish, saveReports } from './write-reports.js';
import type { PreparedCommand } from './step.js';
import { optionsOfRun } from '../plan/env-option.js';
import { settingsText } from '../measure/sweeps/runs.js';
import { variableOf } from '../rules/env-values.js';
import { checkVariablesAreRead } from '../verify/own-lock/unread-variables.js';
import { replayLines } from '../rules/replay-text.js';
import { decisiveRoundMs, needsDecisiveRound } from '../measure/sweeps/tuning.js';
import { inSweepTurns } from '../plan/measurements.js';

export async function prepareSweep(args: Args, options: readonly VariedOption[]): Promise<PreparedCommand> {
  if (args['rate'] === 'max') return prepareRateSearch(args, options);
  const combinations = combinationsOf(options);
  const planAll = async (defaults = {}): Promise<readonly PlannedRun[]> => {
    const all: PlannedRun[] = [];
    for (const settings of combinations) all.push(await createPlan(optionsOfRun(args, settings), defaults));
    return all;
  };
  const usual = await planAll();
  const isShort = needsDecisiveRound(
    options,
    usual.map(({ plan }) => plan),
  );
  const planned = isShort ? await planAll({ duration: `${decisiveRoundMs}ms` }) : usual;
  const plans = planned.map(({ plan }) => inSweepTurns(plan));
  const variables = options.flatMap(({ name }) => variableOf(name) ?? []);
  const unread = await checkVariablesAreRead(variables, plans[0].strategies);
  const { id, seed, unfinished } = identify(args, plans);
  const runs = combinations.map((settings, at) => ({ settings, plan: { ...plans[at], seed } }));
  const warned = planned.map((one) => ({ ...one, unused: [...one.unused, ...unread] }));
  return prepare(args, warned, unfinished, {
    sweep: allRuns({ id, seed, options }, runs),
    description: `${runs.length} runs, one for each combination of ${options.map(({ name, values }) => settingsText({ [name]: values.join(',') })).join(' and ')}`,
    plan: { id, seed, options, runs },
  });
}

async function planFirstRun(args: Args): Promise<PlannedRun> {
  const first = { ...args, rate: String(firstHz) };
  const planned = await createPlan(first);
  if (planned.plan.replay !== undefined) return createPlan({ ...args, rate: undefined });
  const neededMs = neededDurationMs(planned.plan);
  return neededMs > planned.plan.durationMs ? createPlan(first, { duration: `${neededMs}ms` }) : planned;
}

/** Prepares the search for the highest rate that meets all thresholds. */
async function prepareRateSearch(args: Args, options: readonly VariedOption[]): Promise<PreparedCommand> {
  if (options.length > 0)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `--rate max cannot be combined with several values for --${options[0].name}`,
      'Run the command once for each value.',
    );
  const planned = await planFirstRun(args);
  const { thresholds } = planned.plan;
  // Rejects thresholds such as `throughput>100`. The search assumes that only a too high rate fails a threshold.
  const growing = thresholds.find(({ unit, operator }) => /^(hz|count)$/.test(unit) && operator.startsWith('>'));
  if (growing !== undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `cannot use --threshold ${growing.text} with --rate max, because ${growing.metric} is low at low rates too, which would be misread as overload`,
      "Example: --rate max --threshold 'wait.p99<10ms'",
    );
  const { id, seed, unfinished } = identify(args, [planned.plan], 'rate max');
  const plan = { ...planned.plan, seed };
  return prepare(args, [planned], unfinished, {
    sweep: rateSearch(id, plan, planned.contendersAt),
    description: `searching for the highest rate that ${thresholds.length === 0 ? 'is sustained' : `meets ${thresholds.map(({ text }) => text).join(' and ')}`}`,
    plan: { id, seed, search: 'rate', firstRun: plan },
  });
}

/**
 * Returns the ID and the random seed of a series of benchmarks. `unfinished` is an earlier, interrupted series with
 * this ID, or null.
 * @param kind Extra text for the ID, such as "rate max".
 */
function identify(
  args: Args,
  plans: readonly Plan[],
  kind = '',
): Pick<Sweep, 'id' | 'seed'> & { readonly unfinished: Sweep | null } {
  // The seed is part of the ID only if the user chose it. Otherwise, a restarted command would get a new ID.
  const identity = args['seed'] === undefined ? plans.map((plan) => ({ ...plan, seed: null })) : plans;
  const id = createHash('sha256')
    .update(searchesOf(args) === true ? '' : 'base cases')
    .update(kind + JSON.stringify(identity) + codeHash(plans.flatMap(({ strategies }) => strategies)))
    .digest('hex')
    .slice(0, 16);
  const unfinished = findUnfinished(textOption(args, 'out'), id);
  return { id, seed: unfinished?.seed ?? plans[0].seed, unfinished };
}

/** Returns the command that runs or resumes a series of benchmarks. `plan` is the object that --dry-run prints. */
async function prepare(
  args: Args,
  planned: readonly PlannedRun[],
  found: Sweep | null,
  { sweep, description, plan }: { readonly sweep: PlannedSweep; readonly description: string; readonly plan: unknown },
): Promise<PreparedCommand> {
  const reports = await chooseReports(args, false);
  const [{ external, plan: first }] = planned;
  const variesRate = planned.some((one) => one.plan.rateHz !== first.rateHz);
  const unused = planned[0].unused.filter((text) => planned.every((one) => one.unused.includes(text)));
  const warnings = [...new Set(planned.flatMap((one) => one.warnings)), ...unused];
  const opening = [
    `seed ${sweep.seed}: ${first.strategies.map(({ label }) => label).join(', ')}`,
    description,
    ...replayLines(first.replay && { ...first.replay, ...(variesRate && { speed: 1 }) }),
    ...estimateLines(
      found === null ? timeLeftOf(sweep.next(new Map()), searchesOf(args) === 'never' ? 'baseCases' : 'search') : null,
    ),
  ];
  return {
    plan,
    locks: first.strategies,
    warnings,
    opening,
    async run(progress, interruption) {
      const note = (text: string): void => progress.note(text);
      // Another copy of the command may have resumed the sweep while this one loaded the user's code.
      const unfinished = found !== null && isInUse(found.folder) ? null : found;
      progress.header(opening);
      warnings.forEach(note);
      if (unfinished !== null) note(`resuming the interrupted parameter sweep in ${unfinished.folder}`);
      const result = await withMachines(args, planned[0], progress, interruption, (machines) =>
        runSweep(sweep, unfinished, {
          searches: searchesOf(args),
          out: textOption(args, 'out'),
          observer: progress,
          signal: interruption.signal,
          external,
          machines,
          interruptedExitCode: () => interruption.exitCode(),
          startedAt: wallClock(),
          warnings: unused,
        }),
      );
      progress.end();
      if (result.partial) note(`completed runs are saved in ${result.folder}. To resume, run the same command again`);
      const shown = withFaultTextsOfRuns(result);
      const results = resultsOf(shown).map((one) => one.result);
      const appReport = await loadAppReport(results.flatMap(({ runs }) => runs));
      const page = sweepPage(shown, appReport);
      for (const { settings, result: one } of resultsOf(shown)) {
        const { folder } = one;
        if (folder === null) continue;
        const own = runPage(one, { histograms: () => readHistograms(folder), appReport });
        await saveReports(folder, pointPage(own, shown, settings), note);
      }
      return saveAndPublish(reports, page, result.exitCode, note);
    },
  };
}
