/** `lockbench simulate`: searches for bugs in a lock by injecting faults into simulated test runs. */
import { LockbenchError, exitCodes } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { nowMs } from '../base/clock.js';
import { formatCount, formatSettingMs } from '../base/units.js';
import { withEnvHint } from '../judge/own-lock/env-hint.js';
import { realTimePhase } from '../judge/own-lock/lock-test.js';
import { simulationPage } from '../reports/simulation/page.js';
import { planSimulation, runSimulation, simulateCommand } from './simulate-options.js';
import { chooseReports, publish } from './write-reports.js';
import type { PrepareCommand } from './step.js';
import { codeHint, firstWords } from '../reports/shared/lock-findings.js';

export const prepareSimulation: PrepareCommand = async (args) => {
  const [, lock] = args._;
  if (lock === undefined)
    throw new LockbenchError(
      'BAD_ARGUMENT',
      'the lock is missing',
      `Add a file with your lock, or the name of a lock: ${commandLine('simulate ./our-lock.mjs')}`,
    );
  const reports = await chooseReports(args, false);
  const plan = await planSimulation(lock, args);
  return {
    plan,
    locks: [plan.strategy],
    isVirtual: plan.isRealTime !== true,
    dispose: () => {},
    async run(progress, interruption) {
      const show = rarely((text) => progress.phase(text));
      const { strategy, story, forMs } = plan;
      const what =
        story !== undefined
          ? 'playing one story'
          : plan.isRealTime
            ? realTimePhase
            : 'looking for mistakes in virtual time';
      progress.phase(`${strategy.label}: ${what}${forMs === undefined ? '' : ` for ${formatSettingMs(forMs)}`}`);
      const simulation = await runSimulation({
        ...plan,
        signal: interruption.signal,
        onMistake: (finding) => progress.note(`${strategy.label}: found ${firstWords(finding)}. The search goes on`),
        onProgress: (played, leftMs) =>
          show(
            () =>
              `${formatCount(played)} stories${leftMs === Infinity ? '' : `, ${Math.max(0, Math.round(leftMs / 1000))} s left`}`,
          ),
      }).catch(async (error: unknown) => {
        throw plan.isRealTime === true ? error : await withEnvHint(error, strategy, true);
      });
      progress.end();
      const isBroken = simulation.findings.some(({ isMistake }) => isMistake);
      const verdict = isBroken ? exitCodes.violation : simulation.isDecided ? exitCodes.ok : exitCodes.invalid;
      const exitCode = interruption.signal.aborted ? interruption.exitCode() : verdict;
      const wayOut =
        strategy.env === undefined || plan.asked != null ? [] : codeHint(strategy.backend, strategy.topology.kind);
      const page = simulationPage(simulation, exitCode, simulateCommand(lock, args), wayOut);
      return publish(reports, page, exitCode, (text) => progress.note(text));
    },
  };
};

const progressEveryMs = 5_000;

/** Returns a throttled version of `print`, which prints at most once per `progressEveryMs`. */
function rarely(print: (text: string) => void): (text: () => string) => void {
  let shownMs = nowMs();
  return (text) => {
    if (nowMs() < shownMs + progressEveryMs) return;
    shownMs = nowMs();
    print(text());
  };
}
