/**
 * Tests the way from options through plan and workers to the records, against arithmetic. Planned times do not depend
 * on the machine. A measured time has only a lower bound, because a slow machine can only add to it.
 */
import { afterAll, describe, expect, it } from 'vitest';
import { removeTempFolders } from '../../cli/testing.js';
import { exitCodes } from '../../contract/index.js';
import { runScripted } from './scripted.testing.js';

afterAll(removeTempFolders);

type Grant = Awaited<ReturnType<typeof runScripted>>['grants'][number];

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at);
const ascending = (values: Iterable<number>): number[] => [...values].sort((a, b) => a - b);
const gapsOf = (grants: readonly Grant[]): number[] =>
  ascending(grants.map(({ dueMs }) => dueMs))
    .map((ms, at, all) => ms - all[at - 1])
    .slice(1);
const ended = (counts: object): object => ({ succeeded: 0, gaveUp: 0, failed: 0, open: 0, ...counts });

/** Allows five standard deviations of the binomial distribution. */
function expectShare(count: number, all: number, share: number): void {
  expect(all).toBeGreaterThanOrEqual(100);
  expect(Math.abs(count - all * share)).toBeLessThanOrEqual(5 * Math.sqrt(all * share * (1 - share)));
}

describe('an open load', () => {
  it.each([{ workers: 1 }, { workers: 3 }, { workers: 2, warmup: '200ms' }, { workers: 2, isolate: 'process' }])(
    'of 600/s for 0.4 s has 240 requests, evenly spaced in each worker: %j',
    async (options) => {
      const { workers } = options;
      // The other tests load a user's file only in threads.
      const script = options.isolate === 'process' ? 'grants' : undefined;
      const { run, grants } = await runScripted({ rate: 600, contenders: 2, ...options }, script);
      expect(run.requests).toEqual(ended({ asked: 240, succeeded: 240 }));
      expect([run.attempts, run.grants, run.waitUs.count]).toEqual([240, 240, 240]);
      expect(ascending(new Set(grants.map(({ client }) => client)))).toEqual(upTo(2 * workers));
      for (const worker of upTo(workers)) {
        const gaps = gapsOf(grants.filter(({ client }) => client >> 1 === worker));
        expect(gaps).toEqual(upTo(240 / workers - 1).map(() => expect.closeTo(workers / 0.6, 1)));
      }
    },
  );

  it('from 200/s to 1,800/s triples its rate in each half', async () => {
    const firstHalf = (0.2 * (600 - 200)) / Math.log(3);
    const { grants } = await runScripted({ rate: '200..1800' });
    const early = grants.filter(({ dueMs }) => dueMs < 200).length;
    expect([early, grants.length - early]).toEqual([expect.closeTo(firstHalf, -1), expect.closeTo(3 * firstHalf, -1)]);
  });

  it('in bursts has all requests of an interval at its start, in all workers', async () => {
    const { grants } = await runScripted({ rate: 300, load: 'bursts', think: '100ms', warmup: '150ms' });
    const starts = ascending(grants.map(({ dueMs }) => Math.abs(Math.round(dueMs))));
    expect(starts).toEqual(upTo(120).map((at) => 100 * Math.floor(at / 30)));
  });

  it('at random is a Poisson process, with other times in each worker', async () => {
    const { grants } = await runScripted({ rate: 2500, load: 'random', contenders: 2 });
    expect(Math.abs(grants.length - 1000)).toBeLessThan(5 * Math.sqrt(1000));
    const [first, second] = [0, 1].map((worker) => gapsOf(grants.filter(({ client }) => client >> 1 === worker)));
    for (const gaps of [first, second]) expectShare(gaps.filter((ms) => ms > 0.8).length, gaps.length, 1 / Math.E);
    const isRepeat = (at: number): boolean => upTo(5).every((i) => Math.abs(first[100 + i] - second[at + i]) < 0.005);
    expect(upTo(second.length).filter(isRepeat)).toEqual([]);
  });

  it('gets at least rate × hold clients', async () => {
    const { run, grants } = await runScripted({ rate: 200, hold: '100ms' });
    expect(run.requests).toEqual(ended({ asked: 80, succeeded: 80 }));
    expect(new Set(grants.map(({ client }) => client)).size).toBeGreaterThanOrEqual(20);
  });

  it('does not count a client without a request as starved', async () => {
    const { run } = await runScripted({ rate: 20, clients: 100 });
    expect([run.contenders, run.grants, run.fairness.starved]).toEqual([100, 8, 0]);
  });
});

describe('an overload', () => {
  const load = { contenders: 1, keys: undefined, 'key-choice': 'own' };
  // A run waits for its last requests for --wait plus --ttl.
  const brief = { ...load, rate: 1000, wait: '100ms', ttl: '100ms' };

  it.each(['rate', 'bursts'])('counts the requests that never began, with --load %s', async (shape) => {
    const bursts = shape === 'bursts' && { think: '100ms' };
    const { run, grants, exitCode } = await runScripted({ ...brief, load: shape, ...bursts }, 'slow');
    expect(grants.length).toBeLessThan(200);
    expect(run.requests).toEqual(ended({ asked: 400, succeeded: grants.length, open: 400 - grants.length }));
    expect([run.attempts, exitCode]).toEqual([400, exitCodes.invalid]);
    // A request from before the measurement has a wait too, if it lasts through all of it.
    expect(run.waitUs.count).toBeGreaterThanOrEqual(400);
  });

  it('counts no request of the warm-up, even if none is ever answered', async () => {
    const { run } = await runScripted({ ...brief, warmup: '200ms' }, 'silent');
    expect(run.requests).toEqual(ended({ asked: 400, open: 400 }));
    // An open request has waited from its planned start until the end at least.
    expect(run.waitUs.mean).toBeGreaterThan(199_000);
  });

  it('counts the wait from the planned start', async () => {
    const { run, grants } = await runScripted({ ...load, workers: 1, rate: 50 }, 'slow');
    expect(run.requests).toEqual(ended({ asked: 20, succeeded: 20 }));
    // Request n is due after 20n ms, and cannot end before 40(n + 1) ms.
    const waitsMs = grants.map(({ dueMs, enterMs }) => enterMs - dueMs);
    expect(waitsMs.filter((ms, n) => ms < 39 + 20 * n)).toEqual([]);
    expect((run.waitUs.mean ?? 0) / 1000 / (waitsMs.reduce((sum, ms) => sum + ms) / 20)).toBeCloseTo(1, 1);
  });
});

describe('a closed load', () => {
  const hundred = { operations: 100, duration: '60s' };
  /** Leaves out the last job of each client, which the end of the run can cut short. */
  const jobsOf = (grants: readonly Grant[]): number[] => {
    const last = [...new Map(grants.map((one) => [one.client, one])).values()];
    return ascending(grants.filter((one) => !last.includes(one)).map(({ enterMs, leaveMs }) => leaveMs - enterMs));
  };

  it('ends after --operations, and each client holds and pauses between its requests', async () => {
    const { run, grants } = await runScripted({ ...hundred, clients: 6, hold: '10ms', think: '20ms' });
    expect(run.grantsInWindow - 100).toBeOneOf([0, 1]);
    expect(jobsOf(grants)[0]).toBeGreaterThan(9);
    const pausesMs = upTo(6).flatMap((client) => {
      const own = grants.filter((one) => one.client === client);
      return own.slice(1).map(({ dueMs }, at) => dueMs - own[at].leaveMs);
    });
    // Pauses are uniform from half of --think to one and a half times.
    expect(pausesMs.length).toBeGreaterThan(85);
    expect(Math.min(...pausesMs)).toBeGreaterThan(9);
    expect(ascending(pausesMs).at(-10)).toBeGreaterThan(24);
  });

  it('draws the length of each job from the range of --hold', async () => {
    const { grants } = await runScripted({ ...hundred, clients: 10, hold: '10ms..50ms', think: '0' });
    const jobsMs = jobsOf(grants);
    expect(jobsMs[0]).toBeGreaterThan(9);
    expect(jobsMs.at(-5)).toBeGreaterThan(38);
  });

  it('has one open request for each client if the lock is silent', async () => {
    const { run } = await runScripted(
      { clients: 6, think: '200ms', duration: '1s', wait: '1ms', ttl: '1ms' },
      'silent',
    );
    expect(run.requests).toEqual(ended({ asked: 6, open: 6 }));
  });
});

describe('the keys', () => {
  const zipf = upTo(4).map((key) => (key + 1) ** -0.99);

  it.each([
    ['uniform', [1, 1, 1, 1]],
    ['hot', [37, 1, 1, 1]],
    ['zipf', zipf],
  ])('of --key-choice %s have the weights %j', async (choice, weights) => {
    const { grants } = await runScripted({ rate: 5000, keys: 4, 'key-choice': choice, contenders: 4 });
    expect(ascending(new Set(grants.map(({ key }) => key)))).toEqual(upTo(4));
    const total = weights.reduce((sum, weight) => sum + weight);
    for (const key of upTo(4)) expectShare(grants.filter((one) => one.key === key).length, 2000, weights[key] / total);
  });

  it('of --key-choice own are one for each client of all workers', async () => {
    const { grants } = await runScripted({
      rate: 600,
      workers: 3,
      contenders: 2,
      keys: undefined,
      'key-choice': 'own',
    });
    const pairs = new Set(grants.map(({ client, key }) => `${client} ${key}`));
    expect([...pairs].sort()).toEqual(upTo(6).map((client) => `${client} ${client}`));
  });

  it('differ from worker to worker, and follow the seed', async () => {
    // In an open loop, a key belongs to a request. Timing decides which client of the worker takes that request.
    const keysOfWorkers = async (seed: number): Promise<string[]> => {
      const { grants } = await runScripted(
        { rate: 200, load: 'bursts', think: '400ms', contenders: 2 },
        undefined,
        seed,
      );
      expect(grants).toHaveLength(80);
      return upTo(2).map((worker) =>
        ascending(grants.filter(({ client }) => client >> 1 === worker).map(({ key }) => key)).join(),
      );
    };
    const [first, again, other] = await Promise.all([1, 1, 2].map(keysOfWorkers));
    expect(again).toEqual(first);
    expect(new Set([...first, ...other]).size).toBe(4);
  });
});

it.each([
  ['busy-on-odd', 'gaveUp'],
  ['down-on-odd', 'failed'],
  ['throws-on-odd', 'failed'],
])('with %s, the requests of the second client end as %s, and stay in the sample', async (script, end) => {
  const { run, grants } = await runScripted({ rate: 250, contenders: 1, keys: undefined, 'key-choice': 'own' }, script);
  expect(run.requests).toEqual(ended({ asked: 100, succeeded: 50, [end]: 50 }));
  expect([run.waitUs.count, run.fairness.starved]).toEqual([100, null]);
  expect(grants.map(({ client }) => client)).toEqual(upTo(50).map(() => 0));
});

describe('--abort-on-fail', () => {
  it('stops the load without a drain, so the requests that were under way stay unfinished', async () => {
    // Two clients that take 40 ms for each acquire serve 50 requests per second, so a backlog builds up.
    const ramp = { rate: '100..200', duration: '10min', workers: 1, contenders: 2, wait: '20s' };
    const threshold = ['scripted-lock@script=slow:wait.max<1ms'];
    const { run, exitCode } = await runScripted({ ...ramp, threshold, 'abort-on-fail': true }, 'slow');
    expect(exitCode).toBe(exitCodes.threshold);
    expect(run.requests!.open).toBeGreaterThan(run.requests!.asked / 4);
  });
});

describe('the drain of a custom load', () => {
  it('waits for requests from the warm-up, also beyond the short drain', async () => {
    const { run } = await runScripted({ workers: 1, contenders: 3, warmup: '300ms', duration: '100ms' }, 'times-out');
    // A worker that starts late begins its requests in the measurement instead.
    expect((run.unservedRequests ?? 0) + run.requests!.gaveUp).toBe(3);
    expect(run.waitUs.max).toBeGreaterThanOrEqual(2_490_000);
  });
});
