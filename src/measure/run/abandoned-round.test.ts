import { afterAll, expect, it } from 'vitest';
import { yieldTurn } from '../../base/clock.js';
import { silent, type Tick } from '../../base/observer.js';
import { bench, makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import type { Plan, Result, RunResult, Verdict } from '../../contract/index.js';
import { passed } from '../../reports/benchmark/testing.js';
import { readRounds } from '../../stored/round.js';
import { Batches } from '../sweeps/batch.js';
import { runBenchmark, testAdapters } from './benchmark.js';
import { roundSpecOf } from './by-turns.js';
import { CpuWatch } from './cpu-watch.js';
import { summaryOf } from './evaluated.testing.js';
import { allRoundsOf, noRounds, withRound, type EvaluatedRound } from './lock-rounds.js';
import { RunClock } from './run-clock.js';
import type { InLongRound } from './run-options.js';
import { scriptedPlan } from './scripted.testing.js';
import type { WorkerSet } from './worker-set.js';

afterAll(removeTempFolders);

/** This lock grants every request, so each of its rounds has violations. */
const load = { client: 'pipelined', workers: 1, clients: 4, keys: 1, rate: 100, hold: '30ms', wait: '300ms' };
const oneLock = scriptedPlan({ ...load, warmup: '300ms', duration: '300ms' });
const twoLocks: Plan = {
  ...oneLock,
  strategies: ['a', 'b'].map((label) => ({ ...oneLock.strategies[0], label })),
  measurements: oneLock.measurements.map((one) => ({ ...one, isConcurrent: true })),
};

/** Returns a watch that sees a second with this load whenever it looks. */
function watchSeeing(share: number): CpuWatch {
  let seconds = 0;
  const watch = new CpuWatch(() => ({ totalMs: 100 * seconds, busyMs: 100 * seconds * share, ownMs: null }));
  const look = watch.look.bind(watch);
  watch.look = () => [1, 2].forEach(() => look(1000 * ++seconds));
  return watch;
}

/** The CPU has this load only when both rounds have ended, so that a lock that starts late has violations too. */
async function measure(share: number) {
  const notes: string[] = [];
  const observer = { ...silent, note: (text: string) => notes.push(text) };
  const cpuWatch = watchSeeing(share);
  const look = cpuWatch.look.bind(cpuWatch);
  cpuWatch.look = () => {};
  const inLongRound: InLongRound = (measureRound) => measureRound().finally(() => look(0));
  const options = { out: makeTempFolder(), control: false, observer, cpuWatch, inLongRound };
  const result = await runBenchmark(twoLocks, options);
  return { result, notes, rounds: readRounds(result.folder!).map(({ round }) => round) };
}

const overlapsOf = ({ verdicts }: RunResult): number =>
  verdicts.find(({ check }) => check === 'mutual-exclusion')!.violations;

it('keeps the shared round on an idle CPU', async () => {
  const { result, notes, rounds } = await measure(0.1);
  expect(result.runs.map(({ isConcurrent }) => isConcurrent)).toEqual([true, true]);
  expect([notes, rounds.length]).toEqual([[], 2]);
});

it('measures the locks one after another on a busy CPU, and keeps only the violations of the shared round', async () => {
  const { result, notes, rounds } = await measure(0.8);
  expect(notes).toEqual([expect.stringMatching(/CPU was 80 % busy.* one after another.* takes 1 to 5 s$/)]);
  const [first, second] = rounds.filter(({ sharing }) => sharing === undefined).map(({ history }) => history.windowNs);
  expect([rounds.length, first[1] < second[0] || second[1] < first[0], result.partial]).toEqual([4, true, false]);
  for (const run of result.runs) {
    expect([run.isConcurrent, run.repeats.length, run.requests.asked]).toEqual([undefined, 1, 30]);
    expect(overlapsOf(run)).toBeGreaterThan(run.repeats[0].violations);
    expect(run.incidents).toContainEqual(expect.stringContaining('abandoned'));
  }
  const { out } = await bench(['check', result.folder!, '--format', 'json']).ended;
  expect((JSON.parse(out) as Result).runs.map(overlapsOf)).toEqual(result.runs.map(overlapsOf));
});

it('ends a busy round at once, and keeps the violations of its warm-up after Ctrl-C', async () => {
  const stop = new AbortController();
  const { runs } = await runBenchmark(scriptedPlan({ ...load, warmup: '500ms', duration: '300s' }), {
    out: makeTempFolder(),
    observer: { ...silent, note: () => stop.abort() },
    signal: stop.signal,
    cpuWatch: watchSeeing(0.8),
    inLongRound: (measureRound) => measureRound(),
  });
  expect(runs.map((run) => [run.repeats.length, overlapsOf(run) > 0])).toEqual([[0, true]]);
});

it('lets the settings of a sweep go on one at a time after their round is abandoned, each with its progress', async () => {
  const events: string[] = [];
  const watches = new Set<CpuWatch | undefined>();
  const tick = { label: 'lock', elapsedMs: 0, totalMs: 1, grants: 0, rateHz: 0, p99Us: null, violations: 0 };
  const benchmark: typeof runBenchmark = async (_, { cpuWatch, inLongRound, observer }) => {
    watches.add(cpuWatch);
    await inLongRound!(async () => {
      observer!.tick({ ...tick, doneShare: 0.5 });
      await yieldTurn();
      Object.defineProperty(cpuWatch, 'signal', { value: AbortSignal.abort() });
    });
    observer!.tick({ ...tick, doneShare: 1 });
    await yieldTurn();
    events.push('ended');
    return { runs: [], exitCode: 0 } as unknown as Result;
  };
  const runs = ['1', '2'].map((keys) => ({ settings: { keys }, plan: oneLock }));
  const observer = { ...silent, tick: ({ label, doneShare }: Tick) => events.push(`${label}: ${doneShare}`) };
  await new Batches({ benchmark, testAdapters }, { out: '' }, []).measure(runs, observer);
  expect(watches.size).toBe(1);
  expect(events.join()).toMatch(/^all 2 runs: 0.5,--keys (.): 0.75,ended,--keys (?!\1).: 1,ended$/);
});

it('repeats a round with other keys, because the abandoned one may have left locks behind', () => {
  const store = { where: '', historyFolder: () => '' };
  const locks = [{ strategy: oneLock.strategies[0], keyPrefix: 'a:' }];
  const set = {
    plan: oneLock,
    repeat: 1,
    index: 0,
    phases: oneLock.measurements,
    clock: new RunClock(oneLock),
    observer: silent,
    store,
    workers: [],
    watch: { isNeeded: false },
    locks,
  };
  const prefixOf = (isRetry: boolean): string =>
    roundSpecOf({ ...set, isRetry } as unknown as WorkerSet, oneLock.measurements[0], 0, 0).plan.keyPrefix;
  expect(prefixOf(true)).not.toBe(prefixOf(false));
});

it('ignores the other verdicts of an abandoned round', () => {
  const verdicts = [
    { check: 'assumptions', verdict: 'fail', claimed: true },
    { check: 'mutual-exclusion', verdict: 'undecided', claimed: true },
  ] as Verdict[];
  const abandoned = { round: { sharing: 'abandoned' }, verdicts } as unknown as EvaluatedRound;
  expect(allRoundsOf(withRound(noRounds, abandoned))).toEqual([]);
});

it('counts the harm of an abandoned round', () => {
  const overlap = { ...passed('mutual-exclusion'), verdict: 'fail', violations: 1 } as const;
  const shared = { sharing: 'abandoned', evaluated: { harm: 2, verdicts: [overlap] } } as const;
  expect(summaryOf([shared, { evaluated: { harm: 1 } }]).harm).toMatchObject({ count: 3 });
});

it('counts the repeated rounds in the progress', () => {
  const clock = new RunClock(oneLock);
  const progress = (): { leftMs: number; doneShare: number } => {
    const seen: { leftMs: number; doneShare: number }[] = [];
    const observer = clock.observe(
      { ...silent, tick: (one) => seen.push({ leftMs: one.totalMs! - one.elapsedMs, doneShare: one.doneShare! }) },
      'late',
    );
    observer.tick({ label: '', elapsedMs: 0, totalMs: 1, grants: 0, rateHz: 0, p99Us: null, violations: 0 });
    return seen[0];
  };
  const before = progress();
  clock.add('chosen', 2);
  const [leastMs, mostMs] = clock.timeOf('chosen');
  expect(progress()).toEqual({ leftMs: expect.closeTo(before.leftMs + leastMs + mostMs), doneShare: 0 });
});
