/** The base case in which every waiting process is slow. */
import { expect, it } from 'vitest';
import { simulateLock } from '../../api/simulate.js';
import { baseCasesFor } from '../../verify/test-cases/base-cases.js';
import { firstGuess } from '../../verify/test-cases/facts.js';
import { parseTestCase, testCaseText } from '../../verify/test-cases/test-case.js';
import { lockNamed, stored, withLock } from './stored-test-cases.testing.js';

const story = stored['broken/queue-drops-slow-waiter']!;

it.each([
  [{}, [story]],
  [{ followsTtl: false }, []],
  [{ showsLease: false }, []],
  [{ servers: 3 }, []],
])('runs only for a visible key with a long TTL on one server: %j', (changes, expected) => {
  const guess = firstGuess({ servers: 1, mayBeDown: 0, canExtend: false, runsJobs: true });
  const baseCases = baseCasesFor({ ...guess, followsTtl: true, showsLease: true, ...changes });
  const found = baseCases.filter(({ name }) => name === 'busy-waiters');
  expect(found.map(({ testCase }) => testCaseText(testCase))).toEqual(expected);
});

it('reports a queue in which another slow waiter is always ahead', async () => {
  const { findings, message } = await simulateLock(lockNamed('broken/queue-drops-slow-waiter').path, { story });
  expect(findings.filter(({ isMistake }) => isMistake).map(({ name }) => name)).toEqual(['livelock']);
  expect(message.replaceAll(/\s+/g, ' ')).toMatch(/The lock was free for [\d.]+s, but was granted to none.* 600 ms/);
});

it('passes the same queue if a slow waiter may take a free lock out of turn', async () => {
  await withLock(lockNamed('correct/queue-keeps-dead-waiter-repaired'), async (runner) => {
    const outcomes = await runner.runTestCases([parseTestCase(story, ['busy-processes'])], {});
    expect(outcomes).toMatchObject([{ suspects: [], isUndecided: false, hasAllFaults: true }]);
  });
});
