import { expect, it } from 'vitest';
import type { JobTimes, TestCaseTimes } from '../../verify/test-cases/test-case-times.js';
import { parseTestCase } from '../../verify/test-cases/test-case.js';
import { currentCell } from '../../stored/scorecard-words.js';
import { emptyCell } from '../cell.js';
import { verdictOf } from './verdict.js';
import type { SimulatedEvent } from '../event-names.js';

const job = (process: number, enteredMs: number, leftMs: number, more: Partial<JobTimes> = {}): JobTimes => ({
  process,
  askedMs: 0,
  enteredMs,
  leftMs,
  wasRefused: false,
  isAborted: false,
  ...more,
});
const notified = { isAborted: true };

it.each<[SimulatedEvent, string, Partial<TestCaseTimes>]>([
  ['waiter', 'held: after 940ms', { jobs: [job(1, 0, 260), job(2, 1200, 1250)] }],
  ['waiter', 'held: does not wait', { jobs: [job(1, 0, 260), job(2, 300, 350, { wasRefused: true })] }],
  ['waiter', 'not decided', { jobs: [job(1, 0, 260), job(2, 300, 350, { askedMs: 290 })] }],
  ['lock lost', 'held: told after 0.9s', { jobs: [job(1, 0, 900, notified), job(2, 1010, 1060)] }],
  ['lock lost', 'late write: told late, after 1.4s', { jobs: [job(1, 0, 1400, notified), job(2, 2000, 2050)] }],
  ['lock lost', 'late write: no signal', { jobs: [job(1, 0, 8000), job(2, 1010, 1060)] }],
  ['lock lost', 'no lock: process ends', { jobs: [job(1, 0, 300)], deadProcesses: [1] }],
  ['lock lost', 'not decided', { jobs: [job(1, 0, 8000), job(2, 8010, 8060)] }],
  ['acquire times out', 'no lock: locked until TTL', { freeMs: 30_000 }],
  ['acquire times out', 'no lock: locked for over 14s', { watchedUntilMs: 14_000, jobs: [job(2, 14_100, 14_150)] }],
  ['acquire times out', 'no lock: no timeout in 12s', { jobs: [job(1, 12_000, 12_050)] }],
  ['acquire times out', 'held: locked up to 2.0s', { freeMs: 2000 }],
  ['acquire times out', 'not decided', { faultsMs: [] }],
  ['one copy lost', 'held', { jobs: [job(1, 0, 800), job(2, 810, 860)], copies: 5 }],
  ['one copy lost', 'not decided', { jobs: [job(1, 0, 800), job(2, 810, 860)], copies: 4 }],
  ['one copy lost', 'BROKEN', { jobs: [job(1, 0, 800), job(2, 210, 260)] }],
])('%s: %s', (event, text, given) => {
  const plan = parseTestCase('ttl=30000,p1@0+8000,fault@p1.1+12000', ['fault']);
  const times = {
    jobs: [],
    faultsMs: [0],
    deadProcesses: [],
    watchedUntilMs: 99_000,
    freeMs: null,
    copies: null,
    ...given,
  };
  const { outcome, term, words } = verdictOf({
    event,
    plan,
    times,
    facts: { servers: 5, leaseMs: 1000 },
    mistake: null,
  });
  expect([outcome, words ?? []].flat().join(': ')).toBe(text);
  // A result that has only the words must show the same term.
  const stored = emptyCell({ fault: 'story', prediction: null, command: '' }, '');
  expect(currentCell({ ...stored, ...(words !== undefined && { words }) }).term).toBe(term);
});
