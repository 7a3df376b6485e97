/** From the records of clients that starve to the waits, the thresholds and the last line. Answers are worked out on paper. */
import { describe, expect, it } from 'vitest';
import type { Result } from '../contract/index.js';
import { resultOfRecords, type WrittenRequest } from '../measure/run/records.testing.js';
import { planOf } from '../measure/run/testing.js';
import type { RawOptions } from '../plan/options.js';
import { partsOfMeanWait } from './benchmark/contention.js';
import { runPage } from './benchmark/page.js';
import { thresholdFacts } from './benchmark/facts.js';
import { exitLineIn } from './shared/testing.js';

/** Client 0 acquires the lock 40 times in 2 s, and waits 1 ms each time. */
const winner = Array.from({ length: 40 }, (_, at): WrittenRequest => ({ worker: 0, at: 50 * at, wait: 1, hold: 48 }));
const others = (request: Omit<WrittenRequest, 'worker'>, count = 7): WrittenRequest[] =>
  Array.from({ length: count }, (_, at) => ({ ...request, worker: at + 1 }));
const starving = others({ at: -300, wait: 5000, refusal: 'busy' });

async function resultOf(requests: readonly WrittenRequest[], options: RawOptions = {}): Promise<Result> {
  const load = { strategy: 'single', workers: 8, contenders: 1, keys: 1, hold: '48ms', think: '0', duration: '2s' };
  return resultOfRecords(await planOf({ ...load, ...options }), [{ ms: 2000, requests: [...winner, ...requests] }]);
}

async function passes(requests: readonly WrittenRequest[], ...threshold: string[]): Promise<boolean[]> {
  return (await resultOf(requests, { threshold })).runs[0].thresholds.map(({ ok }) => ok);
}

describe('seven clients that starve from the warm-up on', () => {
  it("make the waits lower bounds, and the report gives the mean by Little's law", async () => {
    const result = await resultOf(starving);
    expect(result.runs[0]).toMatchObject({
      waitCheck: { waitingMs: 14_040, reportedMs: 40, carriedOver: 7, isUnderstated: true },
      waitUs: { count: 40, mean: 1000, max: 5e6, atLeast: ['mean', 'p90', 'p95', 'p99', 'p999', 'max'] },
      assessment: { openShare: 7 / 47, lowerBounds: expect.arrayContaining(['wait.mean', 'response.mean', 'failed']) },
    });
    expect(runPage(result).answer).toContain(
      "single: the waits are only lower bounds, because 7 of 8 clients were still waiting from the warm-up. By Little's law, the mean is about 351ms. Use --duration 15s.",
    );
  });

  it('pass a limit only if it holds when each of them waits for 5 s, and then fails', async () => {
    // (40 * 1 ms + 7 * 5 s) / 47 = 745.5 ms, and 7 / 47 = 14.9 %
    const limits = ['wait.mean<745ms', 'response.mean<745ms', 'failed<14.8%', 'wait.max<5s'];
    expect(await passes(starving, ...limits)).toEqual([false, false, false, false]);
    const generous = ['wait.mean<746ms', 'wait.p50<2ms', 'failed<14.9%', 'wait.max<6s'];
    expect(await passes(starving, ...generous)).toEqual([true, true, true, true]);
  });

  it('count with their true wait if they acquire the lock in the drain, or else until --wait', async () => {
    const served = others({ at: -300, wait: 2350 }, 1);
    // (40 * 1 ms + 2,350 ms) / 41 = 58.3 ms
    const limits = ['wait.mean<58ms', 'wait.mean<59ms', 'response.max<2349ms', 'response.max<2351ms'];
    expect(await passes(served, ...limits)).toEqual([false, true, false, true]);
    const unfinished = others({ at: -300, wait: 2350, refusal: 'cancelled' }, 1);
    expect(await passes(unfinished, 'wait.mean<122ms', 'wait.mean<123ms', 'wait.max<5s')).toEqual([false, true, false]);
  });

  it('end the run with exit code 4, and say why', async () => {
    const result = await resultOf(starving, { threshold: 'wait.mean<50ms' });
    expect([result.exitCode, exitLineIn(runPage(result))]).toEqual([
      4,
      'FAIL (exit 4): wait.mean<50ms cannot be confirmed, because 7 of 8 clients were still waiting from the warm-up. Use --duration 15s.',
    ]);
  });

  it('get a warning, and a threshold that allows them does not hide the understated waits', async () => {
    expect(exitLineIn(runPage(await resultOf(starving, { threshold: 'violations==0' })))).toBe(
      "WARN (exit 0): 7 of 8 clients starved while others kept acquiring the lock. To fail on that, add --threshold 'starved==0'.",
    );
    expect(exitLineIn(runPage(await resultOf(starving, { threshold: 'starved<8' })))).toBe(
      'WARN (exit 0): the waits are only lower bounds.',
    );
  });

  it('are also found in a run that ends after a number of acquires', async () => {
    const plan = await planOf({ strategy: 'single', workers: 8, contenders: 1, keys: 1, operations: 40 });
    // The time limit is 600 s, and the last of the 40 acquires ends the measurement at 1,951 ms.
    const requests = [...winner, ...others({ at: -300, wait: 2200, refusal: 'busy' })];
    const { runs } = await resultOfRecords(plan, [{ ms: 600_000, requests }]);
    expect(runs[0].waitCheck).toMatchObject({ carriedOver: 7, isUnderstated: true });
  });
});

it("Little's law adds up the waiting of all rounds", async () => {
  const plan = await planOf({ strategy: 'single', workers: 8, contenders: 1, keys: 1 });
  const rounds = [winner, [...winner, ...starving]].map((requests) => ({ ms: 2000, requests }));
  const { waitCheck } = (await resultOfRecords(plan, rounds)).runs[0];
  expect(waitCheck).toMatchObject({ waitingMs: 14_080, reportedMs: 80, carriedOver: 7, isUnderstated: true });
});

it('the worst case of a mean counts every open request', async () => {
  // (40 * 1 ms + 3 * 5 s) / 43 = 349.8 ms
  const open = others({ at: 1900, wait: 200, refusal: 'cancelled' }, 3);
  expect(await passes(open, 'wait.mean<349ms', 'wait.mean<350ms')).toEqual([false, true]);
});

describe('a p90 with too few samples', () => {
  it('passes an upper limit that the maximum meets, and says that the value is a bound', async () => {
    const result = await resultOf(others({ at: 48.5, wait: 1.5 }, 1), { threshold: 'wait.p90<2ms' });
    expect(result.runs[0].thresholds).toMatchObject([
      { metric: 'wait.p90', ok: true, isUpperBound: true, observed: 1500 },
    ]);
    expect(thresholdFacts(result)[0].text).toContain('at most 1.50ms (the maximum');
  });

  it('needs 30 samples, an upper limit, and a maximum that meets it', async () => {
    expect(await passes([], 'wait.p90<2ms', 'wait.p95<2ms', 'wait.p90>0ms', 'wait.p90<1ms')).toEqual([
      true,
      false,
      false,
      false,
    ]);
  });

  it('must also hold for an open request', async () => {
    const open = others({ at: 1999, wait: 2, refusal: 'cancelled' }, 1);
    expect(await passes(open, 'wait.p90<1s', 'wait.p90<6s')).toEqual([false, true]);
  });
});

describe("the check against Little's law", () => {
  const isMarked = async (requests: readonly WrittenRequest[]): Promise<boolean | undefined> =>
    (await resultOf(requests)).runs[0].waitCheck?.isUnderstated;

  it('marks no slow start, although it is longer than all measured waits together', async () => {
    expect(await isMarked(others({ at: -20, wait: 519, refusal: 'busy' }))).toBe(false);
    expect(await isMarked(others({ at: -20, wait: 520, refusal: 'busy' }))).toBe(true);
  });

  it('marks a run whose requests explain less than half of the waiting', async () => {
    const withMeasured = (wait: number): WrittenRequest[] => [
      { worker: 1, at: -300, wait: 5000, refusal: 'busy' },
      { worker: 2, at: 1990, wait, refusal: 'busy' },
    ];
    // All requests wait for 2,050 ms during the measurement.
    expect([await isMarked(withMeasured(984)), await isMarked(withMeasured(986))]).toEqual([true, false]);
  });
});

describe('open requests', () => {
  const unfinished = (count: number): WrittenRequest[] => others({ at: 1000, wait: 3000, refusal: 'cancelled' }, count);

  it('fail no generous limit, if there is one of them', async () => {
    // (40 * 1 ms + 5 s) / 41 = 122.9 ms
    const limits = ['wait.mean<123ms', 'wait.max<5001ms', 'wait.p50<2ms', 'failed==0'];
    expect(await passes(unfinished(1), ...limits)).toEqual([true, true, true, true]);
    expect(await passes(unfinished(1), 'wait.mean<122ms', 'wait.max<4s')).toEqual([false, false]);
  });

  it('count against a limit on failed from a tenth of all requests', async () => {
    expect(await passes(unfinished(4), 'failed<1%')).toEqual([true]);
    expect(await passes(unfinished(5), 'failed<11.1%', 'failed<11.2%')).toEqual([false, true]);
  });

  it('count against a limit on failed however few they are, if the waits are understated', async () => {
    expect(await passes(starving.slice(0, 2), 'failed<1%')).toEqual([false]);
    expect(await passes(others({ at: -300, wait: 4000, hold: 0 }, 1), 'failed<1%')).toEqual([true]);
  });

  it('from the warm-up make only the maximum a lower bound, if the other requests explain the waiting', async () => {
    const requests: WrittenRequest[] = [
      { worker: 1, at: -300, wait: 4300, refusal: 'cancelled' },
      { worker: 2, at: 10, wait: 3000, refusal: 'busy' },
    ];
    expect((await resultOf(requests)).runs[0].waitUs).toMatchObject({ max: 4.3e6, atLeast: ['max'] });
    expect(await passes(requests, 'wait.max<4500ms', 'wait.mean<80ms', 'failed<50%')).toEqual([false, true, true]);
  });
});

describe('failed requests', () => {
  const timeouts = others({ at: 10, wait: 1000, refusal: 'busy' }, 2);

  it('have their own part of the mean wait, so that the parts add up', async () => {
    const [run] = (await resultOf(timeouts)).runs;
    expect(partsOfMeanWait(run)).toMatchObject({
      noJobUs: expect.closeTo(40_000 / 42),
      otherUs: expect.closeTo(2_000_000 / 42),
    });
  });

  it('turn a pass into a warning, unless a threshold on failed allows them', async () => {
    const lineWith = async (threshold: string): Promise<string | undefined> =>
      exitLineIn(runPage(await resultOf(timeouts, { threshold })));
    expect(await lineWith('wait.p50<1s')).toBe(
      "WARN (exit 0): 4.76 % of requests failed. To fail on that, add --threshold 'failed<1%'.",
    );
    expect(await lineWith('failed<5%')).toBe('PASS (exit 0)');
  });
});

it('counts the commands per acquire between the start and the end of the measurement', async () => {
  const idle = { roundTrips: 0, acquiring: 0, holding: 0, releasing: 0 };
  const traffic = [
    { ...idle, commands: 20, acquires: 0, releases: 0 },
    { ...idle, commands: 420, acquires: 40, releases: 40 },
  ];
  const plan = await planOf({ strategy: 'single', workers: 1, contenders: 1, keys: 1 });
  const { runs } = await resultOfRecords(plan, [
    { ms: 2000, requests: winner, reports: [{ commands: 4000, traffic }] },
  ]);
  expect(runs[0].commandsPerGrant).toBe(10);
});
