/**
 * `lockbench compare` measures whether one lock is faster than another. `lockbench calibrate` measures the smallest
 * difference in speed that this machine can detect.
 */
import { countOf } from '../base/words.js';
import { LockbenchError } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { holdText } from '../rules/lease-text.js';
import { formatSettingMs } from '../base/units.js';
import type { CompareDocument } from '../measure/compare/document.js';
import { runExperiment } from '../measure/compare/experiment.js';
import { confirmingDesign, designMs, type ComparePlan } from '../measure/compare/plan.js';
import { designOf } from '../measure/compare/comparison-run.js';
import { hasBugCheck } from '../measure/compare/new-bugs.js';
import { Revisions } from '../measure/compare/revision.js';
import { comparisonPage } from '../reports/comparison/page.js';
import type { Observer } from '../base/observer.js';
import { runOptions } from '../plan/options.js';
import { type Args, textOption } from './args.js';
import { chooseComparison, trafficOptions, type Comparison } from './compare-options.js';
import { planLoad } from './simulate-options.js';
import type { Interruption, PrepareCommand } from './step.js';
import { chooseReports, saveAndPublish } from './write-reports.js';
import { isStoredRun, prepareStored } from './compare-stored.js';

export const prepareComparison: PrepareCommand = async (args, onPhase) => {
  const stray = trafficOptions.find((option) => args[option] !== undefined);
  if (stray !== undefined && (args['against'] === undefined || args['load'] === undefined))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `lockbench compare takes --${stray} only with --against and --load FILE`,
      `Example: ${commandLine('compare ./our-lock.mjs --against main --load requests.csv')}. --budget sets the time of a comparison.`,
    );
  if (args['against'] !== undefined || args._[1] !== undefined)
    return (await import('./compare-against.js')).prepareAgainst(args, onPhase);
  if (isStoredRun(args['candidate'])) return (await import('./compare-two-runs.js')).prepareTwoRuns(args);
  return isStoredRun(args['baseline']) ? prepareStored(args) : prepare('compare', args, onPhase);
};
export const prepareCalibration: PrepareCommand = (args, onPhase) => prepare('calibrate', args, onPhase);

async function prepare(
  kind: CompareDocument['kind'],
  args: Args,
  onPhase: Parameters<PrepareCommand>[1],
): ReturnType<PrepareCommand> {
  const misplaced = ['build', 'threshold', 'accept'].find((option) => args[option] !== undefined);
  if (misplaced !== undefined || (kind === 'calibrate' && args['against'] !== undefined))
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `lockbench ${kind} does not support --${misplaced ?? 'against'} with these arguments`,
      `It needs a stored run as --baseline, or a git revision: ${commandLine('compare ./our-lock.mjs --against main')}`,
    );
  const reports = await chooseReports(args, false);
  const revisions = new Revisions();
  try {
    const comparison = await chooseComparison(kind, args, revisions, onPhase);
    // Create the header before any server starts, because `headerOf` throws if the time budget is too short.
    const header = headerOf(kind, comparison.plan);
    return {
      plan: comparison.plan,
      locks: comparison.benchmark.strategies,
      warnings: comparison.warnings,
      opening: header,
      temporary: { [Symbol.dispose]: () => revisions.remove() },
      async run(progress, interruption, onReport) {
        const note = (text: string): void => progress.note(text);
        progress.header(header);
        comparison.warnings.forEach(note);
        const document = await experiment(kind, args, comparison, { observer: progress, interruption });
        progress.end();
        const page = comparisonPage(document);
        onReport?.(page);
        return saveAndPublish(reports, page, document.exitCode, note);
      },
    };
  } catch (error) {
    revisions.remove();
    throw error;
  }
}

function experiment(
  kind: CompareDocument['kind'],
  args: Args,
  { plan, benchmark, external, inconclusiveFails }: Comparison,
  { observer, interruption }: { readonly observer: Observer; readonly interruption: Interruption },
): Promise<CompareDocument> {
  const out = textOption(args, 'out');
  return runExperiment(plan, {
    kind,
    benchmark,
    out,
    calibrations: [out, String(runOptions['out'].default)],
    inconclusiveFails,
    bugSearchLoad: kind === 'compare' ? planLoad : undefined,
    observer,
    signal: interruption.signal,
    external,
    interruptedExitCode: () => interruption.exitCode(),
  });
}

function wholeSeconds(ms: number): string {
  return formatSettingMs(Math.round(ms / 1000) * 1000);
}

function headerOf(kind: CompareDocument['kind'], plan: ComparePlan): string[] {
  const design = designOf(plan);
  const { baseline, candidate, contenders, keys } = plan;
  const what =
    kind === 'calibrate'
      ? `comparing ${baseline.label} with itself`
      : `comparing ${candidate.label} (candidate) with ${baseline.label} (baseline)`;
  const clients = `${contenders} ${contenders === 1 ? 'client' : 'clients'}`;
  const locks = keys === null ? 'one key each' : `${keys} shared ${keys === 1 ? 'key' : 'keys'}`;
  const work =
    plan.holdMs === 0 && plan.thinkMs === 0
      ? 'no hold or think time'
      : `hold ${holdText(plan)}, think ${formatSettingMs(plan.thinkMs)}`;
  const repetitions =
    kind === 'calibrate' ? `the lock ${2 * design.slices} times` : `both locks ${countOf(design.slices, 'time')}`;
  return [
    `seed ${plan.seed}: ${what}`,
    `${clients}, ${locks}, ${work}, TTL ${formatSettingMs(plan.ttlMs)}`,
    `this takes about ${wholeSeconds(designMs(design))}: ${design.generations} rounds with fresh workers, each of which measures ${repetitions} for ${formatSettingMs(design.sliceMs)}`,
    ...(kind === 'compare'
      ? [
          `if the candidate looks slower, a confirmation run adds about ${wholeSeconds(designMs(confirmingDesign(design)))}`,
        ]
      : []),
    ...(kind === 'compare' && hasBugCheck(plan) ? ['after that, the candidate is searched for bugs'] : []),
  ];
}
