import { expect, it } from 'vitest';
import { LockbenchError } from '../../contract/index.js';
import type { TestCaseHistory } from '../test-cases/history.js';
import { Written } from '../test-cases/written.testing.js';
import { refuseUnusable } from './unusable-lock.js';

type Sent = readonly [command: string, answer: string, connection?: number];

/** Returns a history in which one acquire sends these commands, and then throws. */
function failedAcquire(...sent: readonly Sent[]): TestCaseHistory {
  const written = new Written({ runsJobs: false });
  for (const [at, [command, answer]] of sent.entries()) written.sends('A', 10 + at, command, answer);
  const { history } = written;
  const error = { text: 'Error: no quorum', place: null };
  history.calls.push({
    client: 'A',
    process: 1,
    lock: 0,
    isLast: false,
    calledMs: 5,
    returnedMs: 50,
    hasJob: false,
    error,
  });
  const requests = history.requests.map((one, at) => ({
    ...one,
    sender: { ...one.sender, connection: sent[at][2] ?? 1 },
  }));
  return { ...history, requests };
}

function hintFor(history: TestCaseHistory, seesCommands = true): string {
  try {
    refuseUnusable(history, seesCommands);
  } catch (error) {
    if (error instanceof LockbenchError) return error.hint;
  }
  throw new Error('the lock was not refused');
}

const set = 'SET the-lock token NX';

it('says that the acquire sent no command, but only if commands are recorded', () => {
  expect(hintFor(failedAcquire())).toMatch(/^The acquire sent no command to the server[^]*kind of client/);
  expect(hintFor(failedAcquire(), false)).not.toContain('no command');
});

it('shows the commands of the acquire with their replies, and counts repeats', () => {
  expect(hintFor(failedAcquire([set, '+OK'], [set, '$-1'], [set, '$-1'])).split('\n')).toEqual([
    'The first acquire sent and received:',
    '  SET the-lock <1> NX → OK (lock.mjs:3)',
    '  SET the-lock <1> NX → nil (lock.mjs:3) (2 times)',
    "The lock's own code had already written that key: SET the-lock <1> NX → OK (lock.mjs:3)",
  ]);
});

it.each<[string, Sent[], string | undefined]>([
  ['no command', [], undefined],
  [
    'a retry',
    [
      [set, '+OK'],
      [set, '$-1'],
    ],
    undefined,
  ],
  [
    'a retry on a new connection',
    [
      [set, '$-1'],
      [set, '$-1', 2],
    ],
    undefined,
  ],
  [
    'a conflict between its own connections',
    [
      [set, '+OK'],
      [set, '$-1', 2],
      [set, '$-1', 3],
    ],
    '--nodes 3',
  ],
  [
    'a WAIT without replicas',
    [
      [set, '+OK'],
      ['WAIT 1 100', ':0'],
    ],
    '--topology replicated',
  ],
  [
    'a confirmed WAIT',
    [
      [set, '+OK'],
      ['WAIT 1 100', ':1'],
    ],
    undefined,
  ],
])('suggests other servers only if the commands point to them: %s', (_, sent, option) => {
  expect(/--\w+ \w+/.exec(hintFor(failedAcquire(...sent)))?.[0]).toBe(option);
});

it.each<[Sent[], string | undefined]>([
  [[['SET the-lock 0', '+OK']], 'written that key: SET the-lock 0 → OK (lock.mjs:3)'],
  [[['EVAL code 1 the-lock', ':1']], 'run a script on that key: script() the-lock → 1 (lock.mjs:1)'],
  [[['SET other-key 0', '+OK']], undefined],
  [[['GET the-lock', '$1\r\n0']], undefined],
  [[['SET the-lock 0', '-READONLY']], undefined],
  [[[set, '$-1']], undefined],
])('names the earlier command of %j that wrote the key of a refused acquire', (before, words) => {
  expect(/had already (.*)/.exec(hintFor(failedAcquire(...before, [set, '$-1'])))?.[1]).toBe(words);
});
