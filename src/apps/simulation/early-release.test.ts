import { expect, it } from 'vitest';
import { findEarlyRelease } from './early-release.js';
import type { Run, Step } from './record.js';
import { parseAppTestCase } from './test-case.js';

/** Builds a run from steps such as "A insert locks". `!` marks a step without success, and `~` one that has to wait. */
function runOf(text: string): Run {
  const steps = [...text.matchAll(/([AB]) (\w+) (\w+)([!~]?)/g)].map(([, letter, verb, target, mark]) => {
    const writes = verb === 'select' || verb === 'effect' ? [] : [target];
    return {
      caller: Number(letter === 'B'),
      job: `${letter}.tick`,
      server: verb === 'effect' ? null : 'PostgreSQL',
      access: { verb, target, reads: [target], writes, changes: verb === 'lock' ? [] : writes },
      result: { isEmpty: mark === '!' },
      atMs: 0,
      ...(mark === '~' && { answeredAt: 9 }),
    } as unknown as Step;
  });
  return { steps, skipped: [], switchedAt: [2] } as unknown as Run;
}

/** @param early The steps of B if it fires before A's last step. `late` has those that follow that step. */
function find(acquire: string, early: string, late: string, afterwards: string): Promise<unknown> {
  const [job, release] = [`A ${acquire} locks, A effect mail`, 'A delete locks'];
  return findEarlyRelease(
    runOf(`${job}, ${release}`),
    parseAppTestCase('tick@1'),
    ({ server }) => server === null,
    ({ switches }) =>
      Promise.resolve(
        runOf(switches[0]?.step === 2 ? [job, early, release, late].join() : [job, release, afterwards].join()),
      ),
  );
}

const again = 'B insert locks, B effect mail';

it.each([
  ['is refused', 'insert', 'B insert locks!', '', again],
  ['is refused, and retries', 'insert', 'B insert locks!', again, again],
  ['reads the lock, and gives up', 'insert', 'B select locks', '', again],
  ['waits for a lock of PostgreSQL', 'lock', 'B lock locks~', 'B effect mail', 'B lock locks, B effect mail'],
])('finds the release if the second process %s', async (_, acquire, early, late, afterwards) => {
  expect(await find(acquire, early, late, afterwards)).toEqual({ acquire: 0, release: 2 });
});

it.each([
  ['is not kept out', again, '', again],
  ['has not started in time', '', again, again],
  ['only waits for a written row', 'B insert locks~', 'B effect mail', again],
  ['is kept out by something else', 'B insert others!', '', again],
  ['is still refused afterwards', 'B insert locks!', '', 'B insert locks!'],
  ['gets in only after further attempts', 'B insert locks!', '', `B insert locks!, ${again}`],
])('proves nothing if the second process %s', async (_, early, late, afterwards) => {
  expect(await find('insert', early, late, afterwards)).toBeNull();
});
