/** The verdicts about the lock files in `test-data/locks/`. `npm run bench:mistakes` gives them to whole searches. */
import { describe, expect, it } from 'vitest';
import { eachCase } from '../base/slow.testing.js';
import { isMistakeName, mistakeRules } from '../contract/finding-names.js';
import { firstMistake, lockFiles } from './locks.testing.js';
import { simulateLock } from '../api/simulate.js';

const broken = lockFiles('broken');

describe('the test locks', { timeout: 180_000 }, () => {
  const mistakes = broken.flatMap((lock) =>
    lock.expected !== null && isMistakeName(lock.expected)
      ? [[lock.name, lock, mistakeRules[lock.expected]] as const]
      : [],
  );
  const firsts = mistakes.filter((one) => one === mistakes.find(([, { expected }]) => expected === one[1].expected));
  const others = mistakes.filter((one) => !firsts.includes(one));
  eachCase([0, firsts.length], [...firsts, ...others], '%s has a mistake', async (_, { path, options }, rule) => {
    const { story, text } = await firstMistake(path, options);
    expect(story?.mistake, text).toBe(rule);
  });

  eachCase(
    0,
    [
      ['broken/pexpire-renewal', 'ttl=1000,p1@0+3000,p2@rival,pause-holder@p1.2+1250', 'false-extension'],
      ['correct/pexpire-renewal-repaired', 'ttl=1000,p1@0+3000,p2@rival,pause-holder@p1.2+1250', undefined],
      ['broken/release-retries-for-ever', 'ttl=1000,p1@0+1250', 'never-returns'],
      ['correct/release-retries-for-ever-repaired', 'ttl=1000,p1@0+1250', undefined],
      ['broken/redlock-using', 'ttl=1000,p2@0+1500,p1@100+2500', 'renewal-missing-after-wait'],
      ['correct/renewing-late-answer', 'ttl=1000,p1@0+3000,p1@rival,late-answer@p1.1+1250', undefined],
      ['correct/crlf-shebang', 'ttl=1000,p1@0+400,p2@100+400', undefined],
      ['correct/many-connections', 'ttl=1000,p1@0+400,p2@0+400,p3@0+400,p4@0+400', undefined],
    ] as const,
    '%s in the story %s has the mistake %s',
    async (name, story, mistake) => {
      const { path, options } = [...broken, ...lockFiles('correct')].find((lock) => lock.name === name)!;
      const found = await firstMistake(path, { ...options, story });
      expect(found.name, found.text).toBe(mistake);
    },
  );

  it('an accepted mistake keeps its name if both holders share a process', { tags: ['slow'] }, async () => {
    const { path } = broken.find(({ name }) => name === 'broken/fails-open')!;
    const story = 'ttl=1000,seed=879250,p3@0+469,p3@0+351,errors-for-good@p3.2+35000';
    const { isBroken, findings, message } = await simulateLock(path, { story, accept: 'fails-open' });
    expect(isBroken, message).toBe(false);
    expect(findings).toContainEqual(expect.objectContaining({ name: 'fails-open', isAccepted: true }));
  });

  const notes = broken.filter(({ expected }) => expected !== null && !isMistakeName(expected));
  eachCase(
    0,
    notes.map((lock) => [lock.name, lock] as const),
    '%s gets a note',
    async (_, { path, options, expected }) => {
      // A job that fails needs no fault, so a short search shows whether its lock stays.
      const stories = expected === 'kept-after-failure' ? 22 : 300;
      const { findings, isBroken, message } = await simulateLock(path, { env: options.env ?? [], stories });
      expect(findings.map(({ name }) => name)).toContain(expected);
      expect(isBroken, message).toBe(false);
    },
  );

  eachCase(
    [1, 0],
    lockFiles('correct')
      .toSorted((a, b) => Number(a.name.endsWith('-repaired')) - Number(b.name.endsWith('-repaired')))
      .map((lock) => [lock.name, lock] as const),
    '%s is not blamed',
    async (_, { path, options }) => {
      const { name, text } = await firstMistake(path, { ...options, stories: '60' });
      expect(name, text).toBeUndefined();
    },
  );
});
