import { expect, it } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { parseTraffic } from './parse-traffic.js';

type Job = Readonly<Record<'requested' | 'acquired' | 'released' | 'held' | 'key', number>>;

/** Sends random requests to a fair lock. A job takes 10 to 40 units, and two keys share the requests. */
function jobsOf(seed: number, { unitMs = 1, count = 400, meanGap = 25 } = {}): readonly Job[] {
  const random = seededRandom(seed);
  const freeAt = [0, 0];
  let requested = 1.8e12;
  return Array.from({ length: count }, () => {
    requested -= Math.log(1 - random()) * meanGap * unitMs;
    const [key, held] = [Number(random() > 0.8), Math.round((10 + 30 * random()) * unitMs)];
    const acquired = Math.max(requested, freeAt[key] + 1);
    freeAt[key] = acquired + held;
    return { requested, acquired, released: freeAt[key], held, key };
  });
}

const fileOf = (jobs: readonly Job[], timeOf: (job: Job) => number): string =>
  ['time,key,duration_ms', ...jobs.map((job) => [Math.round(timeOf(job)), job.key, job.held].join())].join('\n');
const seeds = Array.from({ length: 40 }, (_, at) => at + 1);

it.each(['acquired', 'released'] as const)('refuses the times at which the lock was %s', (moment) => {
  for (const seed of seeds)
    expect(() => parseTraffic(fileOf(jobsOf(seed), (job) => job[moment]))).toThrow(
      expect.objectContaining({
        message: expect.stringMatching(
          `^0 jobs .* those of the ${moment.slice(0, -1)}s, so the replay needs the waits`,
        ),
        hint: expect.stringContaining('waitMs'),
      }),
    );
});

it.each([
  [400, 25],
  [400, 300],
  [30, 25],
  [400, 2],
])('accepts the true times of %i requests, %i ms apart', (count, meanGap) => {
  for (const seed of seeds)
    expect(parseTraffic(fileOf(jobsOf(seed, { count, meanGap }), (job) => job.requested)).keys).toHaveLength(count);
});

it('decides for jobs of seconds in a log with whole seconds', () => {
  const jobs = jobsOf(1, { unitMs: 300 });
  const inSeconds = (moment: keyof Job) => fileOf(jobs, (job) => 1000 * Math.floor(job[moment] / 1000));
  expect(() => parseTraffic(inSeconds('released'))).toThrow(/those of the releases/);
  expect(parseTraffic(inSeconds('requested')).keys).toHaveLength(400);
});

it('refuses releases although a few lines were written late', () => {
  const text = fileOf(jobsOf(1), ({ released, held }) => released + (held === 20 ? 9 : 0));
  expect(() => parseTraffic(text)).toThrow(/^[1-9] jobs .* those of the releases/);
});

it('accepts too few requests for a proof, and evenly spaced ones', () => {
  expect(parseTraffic(fileOf(jobsOf(1, { count: 12 }), (job) => job.released)).keys).toHaveLength(12);
  const even = jobsOf(1).map((job, at) => ({ ...job, requested: 1.8e12 + 20 * at }));
  expect(parseTraffic(fileOf(even, (job) => job.requested)).keys).toHaveLength(400);
});

it('finds the releases of a busy minute late in a long file', () => {
  const quiet = Array.from({ length: 100_000 }, (_, at) => `${1.8e12 - 1000 * (at + 1)},quiet,5`);
  expect(() => parseTraffic([fileOf(jobsOf(1), (job) => job.released), ...quiet].join('\n'))).toThrow(/releases/);
});

it('believes --columns', () => {
  const text = fileOf(jobsOf(1), (job) => job.released);
  expect(parseTraffic(text, { columns: 'requested=time,key=key,duration=duration_ms' }).keys).toHaveLength(400);
});

it.each(['requested', 'acquired', 'released'] as const)('takes the moment from a header such as %s', (moment) => {
  const jobs = jobsOf(1, { count: 50 });
  const rows = jobs.map((job) => [job[moment], job.key, job.acquired - job.requested, job.held].join());
  const { atMs, source } = parseTraffic([`${moment}_at,key,wait_ms,held_ms`, ...rows].join('\n'));
  expect(source.moment ?? 'requested').toBe(moment);
  expect(atMs[49]).toBeCloseTo(jobs[49].requested - jobs[0].requested, 1);
});

it.each([
  ['acquired,key,held_ms\n08:00:00,a,5', /those in "acquired", so the replay needs the waits/],
  [
    'acquired,key,wait_ms,queue_ms,held_ms\n08:00:00,a,1,1,5',
    /the wait could be in the column "wait_ms" or "queue_ms"/,
  ],
  ['acquired_ms,key,wait_ms,held_ms\n12,a,1,5', /so its times may be those of/],
])('refuses %j', (text, message) => expect(() => parseTraffic(text)).toThrow(message));

it('prefers a plain time to the time of a release', () => {
  expect(parseTraffic('time,key,held_ms,released_at\n08:00:00,a,5,08:00:01').source.columns[0]).toBe('time');
});

it("refuses winston's minutes and seconds in place of a fraction", () => {
  const read = (...times: readonly string[]) =>
    parseTraffic(['time,key', ...times.map((time) => `${time},a`)].join('\n'));
  expect(() => read('08:49:10:4910', '08:50:03:503')).toThrow(/line 2: .* repeats the minutes and seconds/);
  expect([...read('08:01:10:110', '08:01:10:210').atMs]).toEqual([0, 100]);
  expect(read('08:00:00.00').keys).toEqual(['a']);
});
