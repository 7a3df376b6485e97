/**
 * Runs each call alone. This shows which values differ from run to run (noise), and whether the outcome depends on
 * state inside the process.
 */
import { Undecided } from './gates/gate.js';
import { twoWays } from './pair.js';
import type { AppRunner, TestCaseOptions } from './app-runner.js';
import { failureOf, hangText, type Run } from './record.js';
import { onlyTexts, type Noise } from './rule/noise.js';
import { ids, type AppTestCase } from './test-case.js';
import { hideSecrets } from '../../base/passwords.js';

const rounds = 3;

/** Holds back the jobs of a call until it has ended. If it then hangs or takes longer, it needs them. */
async function waitsForJobs(appRunner: AppRunner, testCase: AppTestCase, usual: Run): Promise<boolean> {
  const [{ independent }, { name }] = [appRunner.stage.jobs, testCase.calls[0]!];
  independent.add(name);
  const { hanging, ms } = await appRunner.runTestCase(testCase, {
    order: [0],
    units: [],
    skipped: usual.jobs.map(({ unit }) => unit),
  });
  return (hanging !== null || ms > usual.ms) && independent.delete(name);
}

/** Runs the first call of a test case. Throws `Undecided` if it does not end. */
export async function runOneAlone(
  appRunner: AppRunner,
  testCase: AppTestCase,
  options: TestCaseOptions,
  process: number,
): Promise<Run> {
  const run = await appRunner.runTestCase(testCase, { ...options, order: [0] }, process);
  if (run.hanging === null) return run;
  const [{ endedAfterStop, awaiting }, { name }] = [appRunner.stage.jobs, testCase.calls[0]!];
  if (!endedAfterStop.has(name) || awaiting.has(name) || run.hanging !== name)
    throw new Undecided(`${hangText(run)}, even if it runs alone`);
  // A call that hangs without its stopped job waits for it, which gives that job the rights of the call.
  awaiting.add(name);
  return runOneAlone(appRunner, testCase, options, process);
}

/** Runs a call several times in each process, and learns which values differ from run to run. Returns the last run. */
export async function warmUp(appRunner: AppRunner, noise: Noise, name: string): Promise<Run> {
  const testCase = { calls: [{ name, id: ids[0] }], isOneProcess: true, switches: [], fault: null };
  const runTestCase = (process: number, seed?: number): Promise<Run> =>
    runOneAlone(appRunner, testCase, seed === undefined ? {} : { seed }, process);
  // The first call of each process has a seed of its own, because it may choose an id for the whole process.
  const runs: [Run, Run][] = [[await runTestCase(0, 1), await runTestCase(1, 2)]];
  if (runs[0]![1].jobs.some(({ isInCall }) => isInCall) && !(await waitsForJobs(appRunner, testCase, runs[0]![1])))
    runs[0] = [await runTestCase(0, 1), await runTestCase(1, 2)];
  while (runs.length < rounds) runs.push([await runTestCase(0), await runTestCase(1)]);
  const [first, ...others] = runs.slice(1).flat();
  const remembered = noise.followsMemory(runs);
  if (remembered !== null) throw twoWays(name, remembered, true);
  let unstable = others.map((run) => noise.learn(first!, run)).find((one) => one !== null) ?? null;
  // If other random numbers lead to other rows, the same numbers must lead to them again.
  for (const [process, run] of runs[0]!.entries())
    unstable ??= noise.learn(first!, run, onlyTexts) && noise.learn(run, await runTestCase(process, process + 1));
  if (unstable != null) throw twoWays(name, unstable);
  await noise.learnSequences(first!, () => appRunner.runTestCase(testCase, { order: [0], shiftsSequences: true }));
  return others.at(-1)!;
}

/** Says how the only call of a run has failed, such as `throws "no such user" (users.js:12)`. */
export function failureText({ answers: [answer] }: Run): string {
  if (answer!.thrown === undefined) return `returns ${hideSecrets(JSON.stringify(answer!.value)).slice(0, 200)}`;
  const { text, place } = answer!.thrown;
  return `throws "${text.replace(/\s+/g, ' ')}"${place === null ? '' : ` (${place})`}`;
}

/** Returns the reason if a call fails after PostgreSQL has rejected its SQL, as for a missing table (error class 42). */
export function whySqlFails(run: Run): string | null {
  const isRejected = run.steps.some(({ result }) => result?.error?.startsWith('42') === true);
  if (failureOf(run.answers[0]!) === null || !isRejected) return null;
  return `${run.calls[0]!.name} always ${failureText(run)}. Check its SQL, and the tables that setup or --sql creates`;
}
