import { expect, it } from 'vitest';
import { rowFlags, type GrantRows } from '../../contract/index.js';
import { JobOverlaps } from './job-overlaps.js';

type Job = readonly [key: number, dueMs: number, enterMs: number, leaveMs: number];

function read(jobs: readonly Job[]): JobOverlaps {
  const overlaps = new JobOverlaps(1000);
  const column = (of: (job: Job, at: number) => number) => jobs.map(of);
  overlaps.rows({
    count: jobs.length,
    flags: column(() => rowFlags.measured),
    key: column(([key]) => key),
    contender: column((_, at) => at),
    enterNs: column((job) => job[2] * 1e6),
    leaveNs: column((job) => job[3] * 1e6),
    acquireUs: column((job) => (job[2] - job[1]) * 500),
    sendDelayUs: column((job) => (job[2] - job[1]) * 500),
  } as unknown as GrantRows);
  return overlaps;
}

const jobsOf = (job: (at: number) => Job): Job[] => Array.from({ length: 100 }, (_, at) => job(at));

it.each<[string, Job[], boolean, number | null]>([
  ['are due faster than they run', jobsOf((at) => [at, at, 5 * at, 5 * at + 4]), true, 100],
  [
    'are due one after the other, and all wait equally long',
    jobsOf((at) => [at, 5 * at, 5 * at + 20, 5 * at + 24]),
    true,
    null,
  ],
  ['share one key', jobsOf((at) => [0, at, 5 * at, 5 * at + 4]), true, null],
  ['ran together once', jobsOf((at) => [at, at, 5 * at, 5 * at + (at === 70 ? 6 : 4)]), true, null],
  ['keep a closed loop busy', jobsOf((at) => [at, 5 * at - 20, 5 * at, 5 * at + 4]), false, 100],
  ['are too short to meet in a closed loop', jobsOf((at) => [at, 5 * at - 1, 5 * at, 5 * at + 0.1]), false, null],
])('judges jobs that %s', (_, jobs, isOpen, count) => expect(read(jobs).serialJobs(isOpen, 8, 500e6)).toBe(count));

it('finds the holders of an overlap on one key', () => {
  expect(
    read([
      [1, 0, 0, 5],
      [2, 0, 1, 9],
      [1, 0, 4, 6],
      [1, 0, 6, 7],
    ]).onOneKey,
  ).toEqual([{ key: 1, atNs: 4e6, inside: 0, entering: 2 }]);
});
