import { describe, expect, it } from 'vitest';
import type { Comparison, Result, RunResult } from '../../contract/index.js';
import { ratioTables } from './compared.js';
import { speedFindings } from './speed.js';
import { failed, failing, fault, freeKey, latency, result, run, type RunChanges } from './testing.js';

const against = (other: string, low: number, estimate: number, high: number): Comparison => ({
  measurement: 'chosen',
  fastest: 'a',
  other,
  ratio: { low, estimate, high },
});
const withTail = (name: string, p99Us: number, changes: RunChanges = {}): RunResult =>
  run(name, { waitUs: latency(1, p99Us, 90_000), ...changes });
const conclusionsOf = (runs: readonly RunResult[], changes: Partial<Result>): readonly string[] =>
  speedFindings(result(runs, changes)).conclusions;

describe('the conclusion about throughput', () => {
  const locks = (changes: RunChanges = {}): RunResult[] => [
    run('a', changes),
    run('b', { throughputHz: 1560, ...changes }),
  ];

  it.each([
    [1.5, 2, 3, 'At this load, a has a higher throughput than b: 3,120/s, against 1,560/s.'],
    [0.91, 1, 1.1, 'This load cannot tell the throughputs of a and b apart.'],
    [1, 1.05, 1.11, 'This load cannot tell the throughputs of a and b apart.'],
    [
      1.05,
      2.1,
      4,
      'At this load, this run cannot confirm a difference in throughput between a and b, so use a longer --duration.',
    ],
  ])('for a ratio from %d over %d to %d is: %s', (low, estimate, high, text) => {
    expect(conclusionsOf(locks(), { comparisons: [against('b', low, estimate, high)] })).toEqual([text]);
  });

  it('is left out at a given rate and with a fault', () => {
    const comparisons = [against('b', 1.5, 2, 3)];
    const load = { shape: 'rate', targetHz: 100, achievedHz: 100 };
    expect(speedFindings(result(locks(), { comparisons })).caveats[0]).toContain('For the maximum throughput');
    for (const changes of [{ load }, { faults: [fault()] }])
      expect(speedFindings(result(locks(changes), { comparisons }))).toEqual({ conclusions: [], caveats: [] });
  });
});

describe('the conclusion about the p99', () => {
  const load = { shape: 'rate', targetHz: 100, achievedHz: 100 };
  const findingsOf = (tail: Comparison, changes: RunChanges = {}) =>
    speedFindings(
      result([withTail('b', 8000, { load }), withTail('a', 2000, { load, ...changes })], {
        comparisons: [tail],
        tailComparisons: [tail],
      }),
    );
  const clear = against('b', 3, 4, 5);

  it.each([
    [clear, 'a has a lower p99 wait than b: 2.00ms, against 8.00ms'],
    [
      against('b', 0.9, 4, 9),
      'this run cannot confirm a difference in p99 wait between a and b, so use a longer --duration',
    ],
    [{ ...clear, ratio: null }, 'there are too few samples to compare the p99 wait of a and b, so add --repeat 3'],
  ])('claims only what the interval of %j shows', (tail, text) => {
    expect(findingsOf(tail).conclusions).toEqual([`At this load, ${text}.`]);
  });

  it.each<[string, RunChanges]>([
    ['requests failed', failing(1)],
    ['requests were still waiting', { waitUs: { ...latency(1, 2000, 9000), atLeast: ['p99'] } }],
    ['too few samples', { waitUs: latency(1, null, 9000, 500) }],
  ])('names a lock that was left out with this reason: %s', (why, changes) => {
    expect(findingsOf(clear, changes).caveats).toContain(`The p99 wait was not compared: a (${why}).`);
  });

  it.each<[string, RunChanges]>([
    ['never expires', { claims: { ...run('a').claims, expires: false } }],
    ["can release another client's lock", { claims: { ...run('a').claims, ownerRelease: false } }],
    ['failed a safety check', { verdicts: [failed('mutual-exclusion', 1)] }],
  ])('says of the winner that it %s', (flaw, changes) => {
    expect(findingsOf(clear, changes).conclusions[0]).toContain(`a (which ${flaw}) has a lower p99 wait`);
  });
});

describe('locks that the load cannot tell apart', () => {
  const tieText = (queuedUs: number, changes: RunChanges = {}): string | undefined => {
    const waitBreakdown = { requests: 9, queuedUs, overtakenUs: 100 - queuedUs, noJobUs: 0, notSentUs: 0 };
    const runs = [
      withTail('a', 1000),
      withTail('b', 30_000, { waitBreakdown }),
      withTail('c', 33_000, { waitBreakdown, ...changes }),
    ];
    const tailComparisons = [against('b', 20, 30, 40), against('c', 25, 33, 45)];
    const comparisons = [against('b', 0.9, 1, 1.1), against('c', 0.9, 1, 1.1)];
    return conclusionsOf(runs, { comparisons, tailComparisons }).at(-1);
  };
  const tied = 'This load cannot tell b and c apart';

  it('get the share of the wait that explains it, and an option to try', () => {
    expect([tieText(10), tieText(50), tieText(80)]).toEqual([
      `${tied}: only 10 % of their wait was spent behind earlier requests, and the retry policy decided the rest, so try another --retry.`,
      `${tied}.`,
      `${tied}: 80 % of their wait was spent behind earlier requests, so try a shorter --hold or more --keys.`,
    ]);
  });

  it('get a reason only if it holds for each of them', () => {
    const queued = (queuedUs: number): RunChanges => ({
      waitBreakdown: { requests: 9, queuedUs, overtakenUs: 1000 - queuedUs, noJobUs: 0, notSentUs: 0 },
    });
    expect([tieText(4, queued(1000)), tieText(30, queued(10))]).toEqual([`${tied}.`, `${tied}.`]);
    expect(tieText(80, queued(900))).toContain(': 80 % to 90 % of their wait');
  });

  it.each<[string, RunChanges]>([
    ['did not retry', { tries: 31_210 }],
    ['has another retry policy', { retry: { kind: 'full-jitter', minMs: 1, maxMs: 2, limit: null } }],
  ])('do not blame the retry policy if one of them %s', (_, changes) => {
    expect(tieText(10, changes)).toBe(`${tied}.`);
  });
});

it('gives the acquire times of the fastest and the slowest lock, and puts the ratios into a table', () => {
  const runs = [100, 200, 400].map((us, at) =>
    run('abc'[at], { freeKey: freeKey({ acquireUs: latency(us, 900, 900) }) }),
  );
  const free = [against('b', 0.9, 2, 3), against('c', 3, 4, 5)].map((one) => ({
    ...one,
    measurement: 'free' as const,
  }));
  const comparisons = [...free, against('b', 1.6, 2, 2.5)];
  expect(conclusionsOf(runs, { comparisons })[0]).toBe(
    'Without contention, an acquire takes 100us with a, and up to 400us with c.',
  );
  const [{ columns, remarks }] = ratioTables(result(runs, { comparisons }));
  expect(columns.map(({ title, cells }) => [title, ...cells.map(({ text }) => text)])).toEqual([
    ['uncontended acquire', '1', '2.0 [0.90, 3.0]?', '4.0 [3.0, 5.0]'],
    ['contended throughput', '1', '0.50 [0.40, 0.63]', '-'],
  ]);
  expect(remarks).toEqual(['?: this run cannot confirm a difference.']);
});

describe('the line that leads to the code', () => {
  const lead = (measurement: Comparison['measurement'], fastest: string, other: string, low = 1.5): Comparison => ({
    ...against(other, low, 2, 3),
    measurement,
    fastest,
  });
  const linesOf = (runs: readonly RunResult[], ...comparisons: Comparison[]): readonly string[] =>
    speedFindings(result(runs, { comparisons })).caveats.filter((text) => text.includes('your app'));
  const fairLine = [expect.stringMatching(/^To use single-fair in your app: .* --like single-fair$/)];
  const single = run('single', { throughputHz: 1560 });

  it('names the lock that leads, and none if the run cannot confirm a lead', () => {
    expect(linesOf([single, run('single-fair')], lead('chosen', 'single-fair', 'single'))).toEqual(fairLine);
    expect(linesOf([single, run('single-fair')], lead('chosen', 'single-fair', 'single', 0.9))).toEqual([]);
  });

  it('prefers the lead under contention to the uncontended one', () => {
    const runs = [single, run('single-fair')].map((one) => ({ ...one, freeKey: freeKey() }));
    expect(linesOf(runs, lead('free', 'single', 'single-fair'), lead('hot', 'single-fair', 'single'))).toEqual(
      fairLine,
    );
  });

  it('names the lock with the clearly shortest worst wait, if the jobs are long', () => {
    const waiting = (name: string, maxUs: number): RunResult =>
      run(name, { holdMs: 200, waitMs: 0, waitUs: { ...latency(1, null, maxUs), mean: 1000 } });
    const runs = [waiting('single', 900_000), waiting('single-fair', 90_000)];
    expect(linesOf(runs, lead('chosen', 'single', 'single-fair', 0.9))).toEqual(fairLine);
  });

  it.each<[string, RunChanges]>([
    ['is a file of the user', { file: './single-fair.mjs' }],
    ['has failed a check', { verdicts: [failed('overlap', 1)] }],
    [
      'has missed a threshold',
      { thresholds: [{ text: 'wait.p99<1ms', metric: 'wait.p99', ok: false, observed: 2 }] as never },
    ],
  ])('is left out if that lock %s', (_, changes) => {
    expect(linesOf([single, run('single-fair', changes)], lead('chosen', 'single-fair', 'single'))).toEqual([]);
  });
});
