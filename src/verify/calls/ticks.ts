/** Tries a timer, a cron job or a marked handler beside one call: in one process, and then in both. */
import { Undecided } from './gates/gate.js';
import { replayed, type Confirmed } from './pair.js';
import type { AppRunner, TestCaseOptions } from './app-runner.js';
import { hangText, hasTakenEffect, type Run, type Step } from './record.js';
import { differenceOf } from './rule/difference.js';
import { effectItem } from './rule/items.js';
import { onlyTexts, type Noise } from './rule/noise.js';
import { writesIn } from './rule/refusals.js';
import type { Suspicion } from './rule/suspicion.js';
import type { AppTestCase } from './test-case.js';

/** The clocks of two machines can differ by this time in ms. */
const longestLagMs = 10_000;

const stepsOfTick = ({ steps }: Run, letter: string): readonly Step[] =>
  steps.filter(({ job }) => job?.startsWith(`${letter}.tick`));

function takesLock(step: Step): boolean {
  const { server, access, commands, result } = step;
  if (server !== 'Redis')
    return hasTakenEffect(step) && access.changes.length === 0 && access.writes.length > 0 && access.verb !== 'commit';
  return (
    !step.hasQueued &&
    hasTakenEffect(step) &&
    (typeof result!.change === 'object' || commands.flat().some((word) => /^(set)?nx$/i.test(word)))
  );
}

/** Returns a suspicion if the second process gets the same replies as the first, causes the same effect, and uses up nothing. */
function repeatSuspicion(
  once: Run,
  twice: Run,
  testCase: AppTestCase,
  appRunner: AppRunner,
  noise: Noise,
): Suspicion | null {
  const facts = appRunner.stage.jobs.handlers[testCase.tick!]!;
  const [first, second] = [stepsOfTick(twice, 'A'), stepsOfTick(twice, 'B')];
  const repliesOf = (steps: readonly Step[]): string =>
    JSON.stringify(
      steps.flatMap(({ access, result }) => (access.queries.length > 0 ? [result?.text, ...(result?.row ?? [])] : [])),
    );
  const usual = noise.outcomeOf(once).items;
  const { extra } = differenceOf(noise.outcomeOf(twice).items, usual);
  const effect = extra.find(
    (one) =>
      one.kind === 'effect' &&
      differenceOf([one], usual).extra.length === 0 &&
      first.some(({ server, text }) => server === null && effectItem(text).source === one.source),
  );
  const usesUp = extra.some(({ kind, change }) => kind === 'key' || change !== 'added');
  if (
    (facts.kind !== 'cron' && facts.kind !== 'timer') ||
    effect === undefined ||
    usesUp ||
    repliesOf(first) !== repliesOf(second)
  )
    return null;
  const lock = first.find(takesLock);
  const lagMs = second[0]!.atMs - first[0]!.atMs;
  // Timers of two processes share no tick.
  const isBug = facts.kind === 'cron' && lock !== undefined && lagMs <= Math.min(longestLagMs, facts.everyMs / 4);
  const end = isBug
    ? `, although it acquires a lock (${lock.access.verb} ${lock.access.target}). A process that ticks a moment later acquires that lock too`
    : '';
  return {
    name: isBug ? 'race' : 'leftovers',
    harm: 'effects',
    harms: [`the effect ${effect.source}`],
    subject: 'one tick',
    atOnce: `causes "${effect.name}" once with one process, and twice with two${end}`,
    focus: [effect.source],
    ignore: [effect.source],
  };
}

/**
 * Returns the steps of the tick, and a finding if each process repeats its effect. It runs after the call, or without it
 * if it then changes nothing.
 * Throws `Undecided` if its runs cannot be compared.
 */
export async function tryTick(
  appRunner: AppRunner,
  noise: Noise,
  testCase: AppTestCase,
): Promise<{ steps: readonly Step[]; confirmed: Confirmed | null }> {
  const calls = ['B'];
  const runTestCase = async (ticks: readonly string[], more: TestCaseOptions = {}): Promise<Run> => {
    const skipped = [...calls, 'A.tick', 'B.tick'].filter((unit) => !ticks.includes(unit));
    const run = await appRunner.runTestCase(testCase, { ...more, order: [0, 1], units: [], skipped });
    const { error } = run.jobs.find(({ unit }) => unit === ticks[0]) ?? {};
    if (run.hanging !== null || error != null)
      throw new Undecided(run.hanging === null ? `it throws "${error}"` : hangText({ ...run, hanging: 'it' }));
    return run;
  };
  let once = await runTestCase(['A.tick']);
  const isIdle = (): boolean => writesIn(stepsOfTick(once, 'A')).length === 0;
  if (isIdle()) {
    calls.push('A');
    once = await runTestCase(['A.tick']);
  }
  const steps = stepsOfTick(once, 'A');
  if (
    once.jobs.some(({ isJob }) => !isJob) &&
    (await appRunner.pendingTimers()).some(({ owner }) => appRunner.stage.jobs.of(owner))
  )
    throw new Undecided('it sleeps, and returns no promise');
  if (isIdle()) return { steps, confirmed: null };
  const unstable = noise.learn(once, await runTestCase(['A.tick']));
  if (unstable !== null) throw new Undecided(`it is not deterministic: two runs differ in ${unstable}`);
  noise.learn(once, await runTestCase(['B.tick']), onlyTexts);
  const twice = (options: TestCaseOptions): Promise<Run> => runTestCase(['A.tick', 'B.tick'], options);
  const evaluate = (run: Run): Promise<Suspicion | null> =>
    Promise.resolve(repeatSuspicion(once, run, testCase, appRunner, noise));
  const suspicion = await evaluate(await twice({}));
  return { steps, confirmed: suspicion && (await replayed(testCase, suspicion, twice, evaluate)) };
}
