/** Plays stories with the locks of `test-data/locks/`, without the shortening and the proofs of a search. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { seededRandom } from '../base/random.js';
import { isMistakeName } from '../contract/finding-names.js';
import type { StrategyPlan } from '../contract/index.js';
import { faultsFor, singlesOf } from '../judge/stories/enumerate.js';
import { faultKinds } from '../judge/stories/faults.js';
import type { Outcome } from '../judge/stories/outcome.js';
import { plotsFor } from '../judge/stories/plots.js';
import { parseStory, storyText, type StoryPlan } from '../judge/stories/story.js';
import { withRunner } from '../judge/virtual-time/simulate.js';
import type { VirtualRunner } from '../judge/virtual-time/virtual-runner.js';
import { lockFiles, locksFolder, type LockFile } from './locks.testing.js';
import { planSimulation } from './simulate-options.js';

const locks = [...lockFiles('broken'), ...lockFiles('correct')];
export const lockNamed = (name: string): LockFile => locks.find((lock) => lock.name === name)!;
export const stored = JSON.parse(readFileSync(join(locksFolder, 'stories.json'), 'utf8')) as Readonly<
  Record<string, string>
>;

const planOf = (text: string): StoryPlan => parseStory(text, Object.keys(faultKinds));

const strategies = new Map<string, StrategyPlan>();

/** Locks with the same options share one plan, because making it starts a process, and takes as long as the stories. */
async function strategyOf({ name, path, options }: Omit<LockFile, 'expected'>): Promise<StrategyPlan> {
  const key = JSON.stringify(options);
  if (!strategies.has(key)) strategies.set(key, (await planSimulation(path, options)).strategy);
  return { ...strategies.get(key)!, name, label: name, file: path };
}

export async function withLock(
  lock: Omit<LockFile, 'expected'>,
  use: (runner: VirtualRunner) => Promise<void>,
): Promise<void> {
  await withRunner({ strategy: await strategyOf(lock), signal: new AbortController().signal }, use);
}

export async function expectStoredFinding(name: string): Promise<void> {
  const lock = lockNamed(name);
  let outcomes: readonly Outcome[] = [];
  await withLock(lock, async (runner) => void (outcomes = await runner.play([planOf(stored[name]!)], {})));
  expect(outcomes[0]!.suspects.map((one) => one.name)).toContain(lock.expected);
}

const sampledFaults = 6;

/** Plays the plots of a lock, the story of its broken twin, and a seeded sample of the stories with one fault. */
export async function expectNoMistake(lock: LockFile): Promise<void> {
  const played: (readonly [story: string, mistakes: readonly string[]])[] = [];
  await withLock(lock, async (runner) => {
    const { facts } = runner;
    const play = async (stories: readonly StoryPlan[]): Promise<readonly Outcome[]> => {
      const outcomes = await runner.play(stories, {});
      for (const [at, { suspects }] of outcomes.entries())
        played.push([storyText(stories[at]!), suspects.map(({ name }) => name).filter(isMistakeName)]);
      return outcomes;
    };
    const plots = plotsFor(facts);
    const outcomes = await play(plots.map(({ story }) => story));
    const kinds = faultsFor(facts, {});
    const singles = singlesOf(
      plots.map((plot, at) => ({ ...plot, steps: outcomes[at]!.steps })),
      kinds,
      facts,
      true,
    );
    const fits = ({ ttlMs, faults, clients }: StoryPlan): boolean =>
      ttlMs === facts.ttlMs &&
      faults.every(({ kind }) => kinds.includes(kind)) &&
      clients.every((one) => one.jobMs < 20 * ttlMs && (one.extends === undefined || facts.canExtend));
    const ofTwin = stored[lock.name.replace(/^correct(.*)-repaired$/, 'broken$1')];
    const random = seededRandom(1, lock.name);
    await play([
      ...(ofTwin === undefined ? [] : [planOf(ofTwin)].filter(fits)),
      ...Array.from({ length: sampledFaults }, () => singles[Math.floor(random() * singles.length)]!.story),
    ]);
  });
  expect(played.length).toBeGreaterThan(sampledFaults);
  expect(played.filter(([, mistakes]) => mistakes.length > 0)).toEqual([]);
}

/** The stories of `npm test`: the mistakes that people make most often. */
export const commonMistakes = [
  'fails-open',
  'plain-del-without-script',
  'setnx-then-expire',
  'heartbeat-by-set',
  'quorum-of-reachable',
  'random-fence',
  'zero-is-true',
  'pexpire-renewal',
].map((name) => `broken/${name}`);
