/** `lockbench simulate`: searches for bugs in a lock, or in the calls of an app, with simulated test runs. */
import { layoutOf, LockbenchError, type Simulation } from '../contract/index.js';
import { isCallsFile } from '../user-code/calls-file.js';
import { commandLine } from '../base/command-line.js';
import { nowMs } from '../base/clock.js';
import { formatCount, formatSettingMs } from '../base/units.js';
import { withEnvHint } from '../verify/own-lock/env-hint.js';
import { realTimePhase } from '../verify/own-lock/lock-test.js';
import { simulationPage } from '../reports/simulation/page.js';
import { scorecardCommand, planSimulation, runSimulation, simulateCommand } from './simulate-options.js';
import { chooseReports, saveAndPublish } from './write-reports.js';
import type { Args } from './args.js';
import { planCalls } from './calls-options.js';
import type { Progress } from './progress.js';
import type { Interruption, PrepareCommand, PreparedCommand } from './step.js';
import { callsPage } from '../apps/reports/simulation/calls-page.js';
import { codeHint } from '../reports/shared/lock-findings.js';
import { simulationExitCode } from '../reports/simulation/common.js';
import { lockInCommand } from '../rules/lock-in-command.js';

export const prepareSimulation: PrepareCommand = async (args) => {
  const [, lock] = args._;
  if (lock === undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'the lock is missing',
      `Pass your adapter, or the name of a built-in lock: ${commandLine('simulate ./our-lock.mjs')}`,
    );
  const reports = await chooseReports(args, false);
  if (isCallsFile(lock)) return prepareCalls(lock, args, reports);
  const plan = await planSimulation(lock, args);
  return {
    plan,
    locks: [plan.strategy],
    isVirtual: plan.isRealTime !== true,
    async run(progress, interruption) {
      const { strategy, story, forMs } = plan;
      const what =
        story !== undefined
          ? 'replaying one test case'
          : plan.isRealTime
            ? realTimePhase
            : 'injecting faults on a simulated clock';
      progress.phase(`${strategy.label}: ${what}${forMs === undefined ? '' : ` for ${formatSettingMs(forMs)}`}`);
      const simulation = await runSimulation(
        {
          ...plan,
          signal: interruption.signal,
          onPhase: (text) => progress.phase(`${strategy.label}: ${text}`),
        },
        progress,
      ).catch(async (error: unknown) => {
        throw plan.isRealTime === true ? error : await withEnvHint(error, strategy, true);
      });
      progress.end();
      const exitCode = exitCodeOf(simulation, interruption);
      const wayOut =
        strategy.env === undefined || plan.asked != null ? [] : codeHint(strategy.backend, layoutOf(strategy));
      const page = simulationPage(
        simulation,
        exitCode,
        simulateCommand(lockInCommand(lock, strategy), args),
        wayOut,
        plan.asked == null ? scorecardCommand(strategy) : null,
      );
      return saveAndPublish(reports, page, exitCode, (text) => progress.note(text));
    },
  };
};

export function prepareCalls(
  file: string,
  args: Args,
  reports: Awaited<ReturnType<typeof chooseReports>>,
): PreparedCommand {
  const plan = planCalls(file, args);
  return {
    plan,
    locks: [],
    async run(progress, interruption) {
      const { simulateCalls } = await import('../apps/simulation/simulate-calls.js');
      const onNote = (text: string): void => progress.note(text);
      progress.phase(
        `${plan.label}: ${plan.story === undefined ? 'testing interleavings of the calls' : 'replaying one test case'}, on temporary servers`,
      );
      const simulation = await simulateCalls({
        ...plan,
        signal: interruption.signal,
        onNote,
        onProgress: showProgress(progress),
      });
      progress.end();
      const exitCode = exitCodeOf(simulation, interruption);
      return saveAndPublish(reports, callsPage(simulation, exitCode, simulateCommand(file, args)), exitCode, onNote);
    },
  };
}

export function exitCodeOf(simulation: Simulation, interruption: Interruption): number {
  return interruption.signal.aborted ? interruption.exitCode() : simulationExitCode(simulation);
}

const progressEveryMs = 5_000;

/** Returns a function that shows the number of test cases, at most once per `progressEveryMs`. */
export function showProgress(progress: Progress): (finished: number, leftMs: number) => void {
  let shownMs = nowMs();
  return (finished, leftMs) => {
    if (finished < 2 || nowMs() < shownMs + progressEveryMs) return;
    shownMs = nowMs();
    const left = leftMs === Infinity ? '' : `, ${Math.max(0, Math.round(leftMs / 1000))} s left`;
    progress.phase(`${formatCount(finished)} test cases${left}`);
  };
}
