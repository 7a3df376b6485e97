/** Tries a timer, a cron job or a marked handler beside one call: in one process, and then in both. */
import { formatMs } from '../../base/units.js';
import type { HandlerFacts } from './app/protocol.js';
import { findEarlyRelease, stepsOfTick, takesLock, type EarlyRelease } from './early-release.js';
import { Undecided } from './gates/gate.js';
import { replayed, type Confirmed } from './pair.js';
import type { AppRunner, TestCaseOptions } from './app-runner.js';
import { hangText, type Run, type Step } from './record.js';
import { differenceOf } from './rule/difference.js';
import { effectItem, type Item } from './rule/items.js';
import { onlyTexts, type Noise } from './rule/noise.js';
import { kindOf, writesIn } from './rule/refusals.js';
import type { Suspicion } from './rule/suspicion.js';
import { shownStep } from './step-lines.js';
import type { AppTestCase } from './test-case.js';

/** The clocks of two machines can differ by this time in ms. */
const longestLagMs = 10_000;

const causes =
  (effect: Item) =>
  ({ server, text }: Step): boolean =>
    server === null && effectItem(text).source === effect.source;

/** Returns the effect that the second process repeats, if it gets the same replies as the first, and uses up nothing. */
function repeatedEffect(once: Run, twice: Run, noise: Noise): Item | undefined {
  const [first, second] = [stepsOfTick(twice, 'A'), stepsOfTick(twice, 'B')];
  const repliesOf = (steps: readonly Step[]): string =>
    JSON.stringify(
      steps.flatMap(({ access, result }) => (access.queries.length > 0 ? [result?.text, ...(result?.row ?? [])] : [])),
    );
  const usual = noise.outcomeOf(once).items;
  const { extra } = differenceOf(noise.outcomeOf(twice).items, usual);
  const usesUp = extra.some(({ kind, change }) => kind === 'key' || change !== 'added');
  if (usesUp || repliesOf(first) !== repliesOf(second)) return undefined;
  return extra.find(
    (one) => one.kind === 'effect' && differenceOf([one], usual).extra.length === 0 && first.some(causes(one)),
  );
}

/** Returns why a repeat by a job with a lock is only a warning. Null if it is a bug. */
function whyOnlyWarning(facts: HandlerFacts, lagMs: number): string | null {
  if (facts.kind === 'timer') return 'the timers of two processes share no tick, so the repeat may be intended';
  if (facts.kind !== 'cron') return 'lockbench does not know the schedule of this job, so the repeat may be intended';
  if (lagMs <= Math.min(longestLagMs, facts.everyMs / 4)) return null;
  return `the second process has to fire ${formatMs(lagMs)} after the first one`;
}

/** Returns a suspicion about a repeated effect. A function of `jobs` gets one only if its lock was released early. */
function repeatSuspicion(twice: Run, effect: Item, facts: HandlerFacts, early: EarlyRelease | null): Suspicion | null {
  if (facts.kind !== 'cron' && facts.kind !== 'timer' && early === null) return null;
  const [first, second] = [stepsOfTick(twice, 'A'), stepsOfTick(twice, 'B')];
  const lock = early === null ? first.find(takesLock) : first[early.acquire];
  const release = early === null ? undefined : first[early.release];
  const why = whyOnlyWarning(facts, second[0]!.atMs - first[0]!.atMs);
  const isBug = lock !== undefined && why === null;
  const suspicion: Suspicion = {
    name: isBug ? 'race' : 'leftovers',
    harm: 'effects',
    harms: [`the effect ${effect.source}`],
    subject: 'one tick',
    atOnce: `causes "${effect.name}" once with one process, and twice with two`,
    focus: [effect.source],
    ignore: [effect.source],
  };
  if (lock === undefined || (release === undefined && !isBug)) return suspicion;
  const atOnce = `${suspicion.atOnce}, although it acquires a lock (${shownStep(lock)})`;
  if (release === undefined)
    return { ...suspicion, atOnce: `${atOnce}. A process that ticks a moment later acquires that lock too` };
  const acquires = [lock, second.find((step) => kindOf(step) === kindOf(lock)) ?? []].flat();
  return {
    ...suspicion,
    atOnce,
    earlyRelease: { release, acquires },
    ...(why !== null && { note: `This is only a warning, because ${why}` }),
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
  const repeated = await twice({});
  const effect = repeatedEffect(once, repeated, noise);
  if (effect === undefined) return { steps, confirmed: null };
  const early = await findEarlyRelease(repeated, testCase, causes(effect), (one) =>
    appRunner.runTestCase(one, { skipsCheck: true }),
  );
  const facts = appRunner.stage.jobs.handlers[testCase.tick!]!;
  const evaluate = (run: Run): Promise<Suspicion | null> => {
    const again = repeatedEffect(once, run, noise);
    return Promise.resolve(again === undefined ? null : repeatSuspicion(run, again, facts, early));
  };
  const suspicion = await evaluate(repeated);
  return { steps, confirmed: suspicion && (await replayed(testCase, suspicion, twice, evaluate)) };
}
