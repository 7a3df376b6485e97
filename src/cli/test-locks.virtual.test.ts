/**
 * The verdicts about the lock files in `test-data/locks/`. Each broken lock must fail its story of `stories.json`, and
 * each correct lock must pass these stories and all plots. `npm run bench:mistakes` runs the whole searches.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { simulateLock } from '../api/simulate.js';
import { eachCase } from '../base/slow.testing.js';
import { isMistakeName, mistakeRules } from '../contract/finding-names.js';
import type { StrategyPlan } from '../contract/index.js';
import { faultsFor } from '../judge/stories/enumerate.js';
import { faultKinds } from '../judge/stories/faults.js';
import type { LockFacts } from '../judge/stories/history.js';
import { plotsFor } from '../judge/stories/plots.js';
import { parseStory, storyText, type StoryPlan } from '../judge/stories/story.js';
import { withRunner } from '../judge/virtual-time/simulate.js';
import { firstMistake, lockFiles, locksFolder, type LockFile } from './locks.testing.js';
import { planSimulation } from './simulate-options.js';

const broken = lockFiles('broken');
const lockNamed = (name: string): LockFile => [...broken, ...lockFiles('correct')].find((lock) => lock.name === name)!;
const stored = JSON.parse(readFileSync(join(locksFolder, 'stories.json'), 'utf8')) as Readonly<Record<string, string>>;

const planOf = (text: string): StoryPlan => parseStory(text, Object.keys(faultKinds));

const strategies = new Map<string, StrategyPlan>();

/** Locks with the same options share one plan, because making it starts a process, and takes as long as the stories. */
async function strategyOf({ name, path, options }: LockFile): Promise<StrategyPlan> {
  const key = JSON.stringify(options);
  if (!strategies.has(key)) strategies.set(key, (await planSimulation(path, options)).strategy);
  return { ...strategies.get(key)!, name, label: name, file: path };
}

/** Plays stories without a search. Returns the name of each broken rule, with its story. */
async function suspectsIn(
  lock: LockFile,
  choose: (facts: LockFacts) => readonly StoryPlan[],
): Promise<readonly { readonly name: string; readonly isMistake: boolean; readonly story: string }[]> {
  const strategy = await strategyOf(lock);
  let found: Awaited<ReturnType<typeof suspectsIn>> = [];
  await withRunner({ strategy, signal: new AbortController().signal }, async (runner) => {
    const stories = choose(runner.facts);
    expect(stories).not.toEqual([]);
    found = (await runner.play(stories, {})).flatMap(({ suspects }, at) =>
      suspects.map(({ name }) => ({ name, isMistake: isMistakeName(name), story: storyText(stories[at]!) })),
    );
  });
  return found;
}

/** Returns the plots of a lock, and the story of its broken twin. A lock without a twin gets all stories that fit it. */
function storiesFor({ name }: LockFile, facts: LockFacts): readonly StoryPlan[] {
  const ofTwin = stored[name.replace(/^correct(.*)-repaired$/, 'broken$1')];
  const texts = ofTwin === undefined ? [...new Set(Object.values(stored))] : [ofTwin];
  const kinds = faultsFor(facts, {});
  const fits = ({ ttlMs, faults, clients }: StoryPlan): boolean =>
    ttlMs === facts.ttlMs &&
    faults.every(({ kind }) => kinds.includes(kind)) &&
    clients.every((one) => one.jobMs < 20 * ttlMs && (one.extends === undefined || facts.canExtend));
  const others = texts.map((text) => planOf(text)).filter(fits);
  return [...plotsFor(facts).map(({ story }) => story), ...others];
}

describe('the test locks', { timeout: 180_000 }, () => {
  const mistakes = broken.filter(({ expected }) => expected !== null && isMistakeName(expected));
  it('every lock with a mistake has a stored story', () => {
    expect(mistakes.map(({ name }) => name).filter((name) => stored[name] === undefined)).toEqual([]);
  });

  eachCase(0, Object.entries(stored), '%s fails its story', async (name, story) => {
    const lock = lockNamed(name);
    const found = await suspectsIn(lock, () => [planOf(story)]);
    expect(found.map((one) => one.name)).toContain(lock.expected);
  });

  eachCase(
    1,
    lockFiles('correct').map((lock) => [lock.name, lock] as const),
    '%s is not blamed',
    async (_, lock) => {
      const found = await suspectsIn(lock, (facts) => storiesFor(lock, facts));
      expect(found.filter(({ isMistake }) => isMistake)).toEqual([]);
    },
  );

  const searched = ['broken/setnx-then-expire', 'broken/watch-without-multi', 'broken/stale-renewal-entry'];
  eachCase(
    [0, searched.length],
    [...new Set([...searched, ...mistakes.map(({ name }) => name)])],
    'the search finds the mistake of %s',
    async (name) => {
      const { path, options, expected } = lockNamed(name);
      const { story, text } = await firstMistake(path, options);
      expect(story?.mistake, text).toBe(isMistakeName(expected!) && mistakeRules[expected]);
    },
  );

  eachCase(
    [0, 2],
    [
      ['broken/heartbeat-by-set', 'owner-check', ''],
      // These two lists accepted all mistakes of the lock at af019056.
      ['broken/timestamp-as-owner', undefined, 'fails-open,shared-token'],
      ['broken/del-if-my-clock-says-valid', 'owner-check', 'deletes-lock,late-release'],
      ['broken/prefix-hides-missing-expiry', 'expiry', ''],
      ['broken/zero-is-true', undefined, ''],
    ] as const,
    '%s has one finding, with the cure %s',
    async (name, cure, accept) => {
      const { path, options, expected } = lockNamed(name);
      const { findings, isBroken, message } = await simulateLock(path, {
        env: options.env ?? [],
        stories: 200,
        ...(accept === '' ? {} : { accept }),
      });
      const told = findings.filter(({ isMistake, isAccepted }) => isMistake || isAccepted);
      expect(
        told.map((one) => one.name),
        message,
      ).toEqual([expected]);
      expect(isBroken, message).toBe(accept === '');
      if (accept === '') expect(told[0]!.cure?.kind, message).toBe(cure);
    },
  );

  it('an accepted mistake keeps its name if both holders share a process', { tags: ['slow'] }, async () => {
    const { path } = broken.find(({ name }) => name === 'broken/fails-open')!;
    const story = 'ttl=1000,seed=879250,p3@0+469,p3@0+351,errors-for-good@p3.2+35000';
    const { isBroken, findings, message } = await simulateLock(path, { story, accept: 'fails-open' });
    expect(isBroken, message).toBe(false);
    expect(findings).toContainEqual(expect.objectContaining({ name: 'fails-open', isAccepted: true }));
  });

  const notes = broken.filter(
    ({ name, expected }) => expected !== null && !isMistakeName(expected) && stored[name] === undefined,
  );
  eachCase(
    0,
    notes.map((lock) => [lock.name, lock] as const),
    '%s gets a note',
    async (_, { path, options, expected }) => {
      const { findings, isBroken, message } = await simulateLock(path, { env: options.env ?? [], stories: 22 });
      expect(findings.map(({ name }) => name)).toContain(expected);
      expect(isBroken, message).toBe(false);
    },
  );
});
