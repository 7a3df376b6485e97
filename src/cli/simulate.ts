/** `bench simulate`: plays short stories with a lock in virtual time, until the lock breaks. */
import { isBreak, LockbenchError, exitCodes } from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { nowMs } from '../base/clock.js';
import { formatCount, formatSettingMs } from '../base/units.js';
import { simulationPage } from '../reports/simulation/page.js';
import { searchFor } from '../simulation/search.js';
import { simulate, StorySupply } from '../simulation/simulate.js';
import { parsedOption } from './args.js';
import { planSimulation, simulateWords } from './simulate-options.js';
import { chooseReports, publish } from './write-reports.js';
import type { PrepareCommand } from './step.js';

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
  const { strategy, firstStory, stories, troubles: asked } = plan;
  const forMs = args['story'] === undefined ? (parsedOption(args, 'for') as number | null) : null;
  return {
    plan,
    locks: [strategy],
    isVirtual: true,
    dispose: () => {},
    async run(progress, interruption) {
      const { signal } = interruption;
      const supply = new StorySupply(firstStory, forMs === null ? stories : Infinity);
      const request = { strategy, troubles: asked, supply, signal, explainsRefusals: true };
      const show = rarely((text) => progress.phase(text));
      const much =
        forMs !== null ? formatSettingMs(forMs) : stories === 1 ? 'one story' : `up to ${formatCount(stories)} stories`;
      progress.phase(`${strategy.label}: playing ${forMs === null ? '' : 'for '}${much}`);
      const simulation =
        forMs === null
          ? await simulate({
              ...request,
              onProgress: (played) => show(() => `${formatCount(played)} of ${formatCount(stories)} stories`),
            })
          : await searchFor({
              ...request,
              forMs,
              onProgress: (played, leftMs) =>
                show(() => `${formatCount(played)} stories, ${Math.max(0, Math.round(leftMs / 1000))} s left`),
            });
      progress.end();
      const exitCode = interruption.signal.aborted
        ? interruption.exitCode()
        : isBreak(simulation.found)
          ? exitCodes.violation
          : exitCodes.ok;
      const page = simulationPage(simulation, exitCode, commandLine(`simulate ${simulateWords(lock, args)}`));
      return publish(reports, page, exitCode, (text) => progress.note(text));
    },
  };
};

const progressEveryMs = 5_000;

/** Returns a function that prints the progress, but not too often. */
function rarely(print: (text: string) => void): (text: () => string) => void {
  let shownMs = nowMs();
  return (text) => {
    if (nowMs() < shownMs + progressEveryMs) return;
    shownMs = nowMs();
    print(text());
  };
}
