import { describePlan } from '../plan/describe.js';
import { variedOptions } from '../plan/sweep.js';
import { runBenchmark, type BenchmarkOptions } from '../measure/run/benchmark.js';
import { estimateLines } from './progress.js';
import { expectedTime } from '../measure/run/expected-time.js';
import type { LogLines } from '../reports/benchmark/errors.js';
import { searchesOf, textOption, type Args } from './args.js';
import { withMachines } from './machines.js';
import { createPlan } from './make-plan.js';
import { chooseReports, saveAndPublish } from './write-reports.js';
import type { PrepareCommand, PreparedCommand } from './step.js';
import type { Plan } from '../contract/index.js';

export const prepareRun: PrepareCommand = async (args) => {
  const varied = variedOptions(args);
  if (varied.length > 0 || args['rate'] === 'max') return (await import('./sweep.js')).prepareSweep(args, varied);
  return prepareBenchmark(args);
};

export async function prepareBenchmark(
  args: Args,
  comparison: Pick<BenchmarkOptions, 'amend' | 'countsCosts'> = {},
  adjust = (plan: Plan): Plan => plan,
): Promise<PreparedCommand> {
  const searches = searchesOf(args);
  const planned = await createPlan(args);
  const { external } = planned;
  const plan = adjust(planned.plan);
  const warnings = [...planned.warnings, ...planned.unused];
  const reports = await chooseReports(args, true);
  const opening = [
    ...describePlan(plan),
    ...estimateLines(expectedTime([plan], searches === 'never' ? 'baseCases' : 'search')),
  ];
  return {
    plan,
    locks: plan.strategies,
    warnings,
    opening,
    async run(progress, interruption, onReport) {
      const note = (text: string): void => progress.note(text);
      progress.header(opening);
      warnings.forEach(note);
      let logLines: LogLines | undefined;
      const result = await withMachines(args, { plan, external }, progress, interruption, (machines) =>
        runBenchmark(plan, {
          out: textOption(args, 'out'),
          observer: progress,
          signal: interruption.signal,
          external,
          machines,
          searches,
          ...comparison,
          onLogLines: (lines) => void (logLines = lines),
          warnings: planned.unused,
          interruptedExitCode: () => interruption.exitCode(),
        }),
      );
      progress.end();
      // Load the modules for the report after the run, so that the run starts faster.
      const [{ loadAppReport, runPage }, { readHistograms }, { withFaultTexts }] = await Promise.all([
        import('../reports/benchmark/page.js'),
        import('../stored/run.js'),
        import('../measure/record/fault-texts.js'),
      ]);
      const shown = withFaultTexts(result, planned.plan.faults);
      const appReport = await loadAppReport(shown.runs);
      const page = runPage(shown, { histograms: () => readHistograms(result.folder ?? '.'), appReport });
      onReport?.(page);
      const terminalBlocks = runPage(shown, { logLines, appReport }).blocks;
      return saveAndPublish({ ...reports, terminalBlocks }, page, result.exitCode, note);
    },
  };
}
