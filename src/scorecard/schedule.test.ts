import { expect, it } from 'vitest';
import { delay } from '../base/clock.js';
import { withHeartbeat } from '../base/heartbeat.js';
import { silent } from '../base/observer.js';
import { openCatalogue } from '../plan/catalogue.js';
import { resolvePlan } from '../plan/resolve.js';
import { emptyCell, interrupted, type ScorecardCell } from './cell.js';
import { tryMitigations } from './mitigations.js';
import { folderNameOf } from './measure-cell.js';
import type { ScorecardRow } from './row.js';
import { priorityOf, Schedule } from './schedule.js';
import type { Resolve } from './set-up.js';
import { TestQueue } from './test-queue.js';
import { eventTestsOf, testsOf, type Test } from './tests.js';

const catalogue = await openCatalogue({});
const resolve: Resolve = (options) => resolvePlan(options, catalogue, 1);
const planner = { faults: catalogue.faults, resolve, trials: 1 };
const [lagging] = testsOf('failover', [['promote-lagging']], catalogue.faults, resolve, 1);
const cellOf = (test: Test, outcome: ScorecardCell['outcome']): ScorecardCell => ({ ...emptyCell(test, ''), outcome });

it('starts the highest priority first, and never more tests than it has slots', async () => {
  const queue = new TestQueue(() => 2, 0, new AbortController().signal);
  const started: number[] = [];
  let running = 0;
  const work = async (priority: number): Promise<number> => {
    started.push(priority);
    const alongside = (running += 1);
    await delay(20);
    running -= 1;
    return alongside;
  };
  const counts = await Promise.all([1, 4, 2, 3].map((priority) => queue.run(priority, () => work(priority))));
  expect(started).toEqual([4, 3, 2, 1]);
  expect(Math.max(...counts)).toBeLessThanOrEqual(2);
});

it('ranks the longest tests first, and names their folders by lock and fault', () => {
  const tests = [...eventTestsOf('single', planner).slice(0, 2), lagging];
  const ranked = tests.toSorted((one, other) => priorityOf({ test: other }) - priorityOf({ test: one }));
  expect(ranked.map(folderNameOf)).toEqual([
    'failover-promote-lagging',
    'single-failover-crash',
    'single-crash-holder',
  ]);
});

it('runs one simulation at a time alongside a wall-clock test, and otherwise one for each core', async () => {
  const schedule = new Schedule(silent, new AbortController().signal, 2);
  const ends: (() => void)[] = [];
  const started: string[] = [];
  const queue = (title: string): Promise<ScorecardCell> =>
    schedule.run({
      test: lagging,
      title,
      isTimed: title === 'timed',
      run: () => {
        started.push(title);
        return new Promise((done) => ends.push(() => done(cellOf(lagging, 'held'))));
      },
    });
  const cells = ['timed', 'first', 'second', 'third', 'fourth'].map(queue);
  const expectStarted = async (titles: readonly string[]): Promise<void> => {
    await expect.poll(() => started.length, { timeout: 30_000 }).toBeGreaterThanOrEqual(titles.length);
    await delay(20);
    expect(started).toEqual(titles);
  };
  await expectStarted(['timed', 'first']);
  for (const end of ends.splice(0)) end();
  await expectStarted(['timed', 'first', 'second', 'third']);
  // A wall-clock test that is added now waits until only one simulation runs.
  cells.push(queue('timed'));
  await expectStarted(['timed', 'first', 'second', 'third']);
  ends.shift()!();
  await expectStarted(['timed', 'first', 'second', 'third', 'timed']);
  for (const end of ends.splice(0)) end();
  await Promise.all(cells.slice(0, 4));
});

it('discards the result of an interrupted test, and starts no further one', async () => {
  const stop = new AbortController();
  const phases: string[] = [];
  const schedule = new Schedule({ ...silent, phase: (text) => phases.push(text) }, stop.signal);
  const run = async (): Promise<ScorecardCell> => {
    stop.abort();
    return cellOf(lagging, 'held');
  };
  const cells = await Promise.all(['first', 'second'].map((title) => schedule.run({ test: lagging, title, run })));
  expect(cells.map(({ why }) => why)).toEqual([interrupted, interrupted]);
  expect(phases).toEqual(['0 done, 2 to go: first']);
});

it.each([
  ['BROKEN', 'held', false, ['WAIT']],
  ['held', 'held', false, []],
  ['BROKEN', 'not tested', true, []],
  ['BROKEN', 'not tested', false, ['WAIT']],
  ['BROKEN', 'held', true, ['WAIT']],
] as const)(
  'a mitigation waits for its fault, which ends as %s (its price: %s, interrupted: %s)',
  async (outcome, price, isCut, names) => {
    const cells: ScorecardRow['cells'] = [emptyCell(lagging, interrupted)];
    const row = { strategy: 'failover', backend: 'redis', topology: 'replicated', cells } as ScorecardRow;
    const measure = async (test: Test) => cellOf(test, test.fault === 'failover' ? price : 'held');
    const tools = { ...planner, measure, measureInRealTime: measure, resultOf: async () => cellOf(lagging, outcome) };
    const signal = isCut ? AbortSignal.abort() : new AbortController().signal;
    const mitigations = await tryMitigations(row, lagging.plan.strategies[0], () => tools, signal);
    expect(mitigations.map(({ name }) => name)).toEqual(names);
  },
);

it('repeats the last phase while nothing else is printed', async () => {
  const phases: string[] = [];
  let finish = (): void => {};
  const observer = { ...silent, phase: (text: string) => phases.push(text) === 3 && finish() };
  await withHeartbeat(
    observer,
    (beating) =>
      new Promise<void>((done) => {
        finish = done;
        beating.phase('a long test');
      }),
    1,
  );
  expect(phases[2]).toMatch(/^a long test \(\d+ s so far\)$/);
});
