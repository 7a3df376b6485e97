/** The findings about the broken locks in `test-data/locks/`. Each must fail its test case of `stories.json`. */
import { describe, expect, it } from 'vitest';
import { simulateLock } from '../../api/simulate.js';
import { eachCase, firstOfEach, long } from '../../base/cases.testing.js';
import { isBugName, bugRules } from '../../contract/finding-names.js';
import { firstBug, lockFiles } from './locks.testing.js';
import { commonBugs, expectStoredFinding, lockNamed, stored } from './stored-test-cases.testing.js';

const broken = lockFiles('broken');

describe('the test locks', () => {
  const bugs = broken.filter(({ expected }) => expected !== null && isBugName(expected));
  it('every lock with a bug has a stored test case', () => {
    expect(bugs.map(({ name }) => name).filter((name) => stored[name] === undefined)).toEqual([]);
  });

  const names = [...new Set([...commonBugs, ...Object.keys(stored)])];
  // `npm test` runs the common bugs.
  const others = firstOfEach(names, (name) => lockNamed(name).expected).slice(commonBugs.length);
  eachCase(others, '%s fails its test case', (name) => expectStoredFinding(name));

  eachCase(
    bugs.map(({ name }) => long(name)),
    'the search finds the bug of %s',
    async (name) => {
      const { path, options, expected } = lockNamed(name);
      const { story, text } = await firstBug(path, options);
      expect(story?.mistake, text).toBe(isBugName(expected!) && bugRules[expected]);
    },
  );

  eachCase(
    [
      long(['broken/heartbeat-by-set', 'owner-check', '']),
      // These two lists accepted all bugs of the lock at af019056.
      long(['broken/timestamp-as-owner', undefined, 'fails-open,shared-token']),
      long(['broken/del-if-my-clock-says-valid', 'owner-check', 'deletes-lock,late-release']),
      ['broken/prefix-hides-missing-expiry', 'expiry', ''],
      long(['broken/zero-is-true', undefined, '']),
    ] as const,
    '%s has one finding, with the fix %s',
    async (name, fix, accept) => {
      const { path, options, expected } = lockNamed(name);
      const { findings, isBroken, message } = await simulateLock(path, {
        env: options.env ?? [],
        stories: 200,
        ...(accept === '' ? {} : { accept }),
      });
      const printed = findings.filter(({ isMistake, isAccepted }) => isMistake || isAccepted);
      expect(
        printed.map((one) => one.name),
        message,
      ).toEqual([expected]);
      expect(isBroken, message).toBe(accept === '');
      if (accept === '') expect(printed[0]!.cure?.kind, message).toBe(fix);
    },
    { tags: ['long'] },
  );

  it('an accepted bug keeps its name if both holders share a process', async () => {
    const { path } = broken.find(({ name }) => name === 'broken/fails-open')!;
    const story = 'ttl=1000,seed=879250,p3@0+469,p3@0+351,errors-for-good@p3.2+35000';
    const { isBroken, findings, message } = await simulateLock(path, { story, accept: 'fails-open' });
    expect(isBroken, message).toBe(false);
    expect(findings).toContainEqual(expect.objectContaining({ name: 'fails-open', isAccepted: true }));
  });

  const notes = broken.filter(
    ({ name, expected }) => expected !== null && !isBugName(expected) && stored[name] === undefined,
  );
  eachCase(
    notes.map((lock) => [lock.name, lock] as const),
    '%s gets a note',
    async (_, { path, options, expected }) => {
      const { findings, isBroken, message } = await simulateLock(path, { env: options.env ?? [], stories: 22 });
      expect(findings.map(({ name }) => name)).toContain(expected);
      expect(isBroken, message).toBe(false);
    },
  );
});
