import { describe, expect, it } from 'vitest';
import { latencyNames, type LatencySummary, type RunResult, type StoredHistograms } from '../../contract/index.js';
import { encodeHistogram } from '../../measure/record/hdr.js';
import { emptyHistogram, recordNs } from '../../measure/record/histogram.js';
import html from '../html.js';
import { overviewIn } from '../shared/testing.js';
import { sweepPage } from '../sweep/page.js';
import { sweepOf } from '../sweep/testing.js';
import { runPage } from './page.js';
import { answerOf, fault, latency, result, run, type RunChanges } from './testing.js';
import { waitConclusions } from './wait-comparison.js';

/** Creates a lock with 100 requests and jobs of 200 ms. */
function lock(name: string, meanMs: number, worstMs: number, gaveUp = 0, changes: RunChanges = {}): RunResult {
  return run(name, {
    holdMs: 200,
    contenders: 8,
    waitUs: { ...latency(1000, null, 1000 * worstMs, 100), mean: 1000 * meanMs },
    requests: { asked: 100, succeeded: 100 - gaveUp, gaveUp, failed: 0, open: 0 },
    ...changes,
  });
}
const fifo = { claims: { ...run('').claims, fifo: true } };
const fair = lock('fair', 1400, 1500, 0, fifo);
const polling = [lock('a', 1200, 5000, 12), lock('b', 1300, 5020, 15)];
const comparisons = [{ measurement: 'hot', fastest: 'a', other: 'fair', ratio: null }] as const;
const compared = (...runs: RunResult[]) => result(runs, { comparisons });
const conclusionOf = (...runs: RunResult[]): string | undefined => waitConclusions(compared(...runs))[0];

const bounded = (one: RunResult, atLeast: NonNullable<LatencySummary['atLeast']>, open: number): RunResult => ({
  ...one,
  waitUs: { ...one.waitUs, atLeast },
  requests: { ...one.requests, open },
});
const waitCheck = {
  waitingMs: 9000,
  reportedMs: 100,
  unfinishedMs: 0,
  carriedOver: 1,
  carriedOverMs: 5000,
  longestCarriedOverMs: 5000,
  unfinishedCarriedOver: 0,
  isUnderstated: true,
};
const understated = lock('starving', 600, 5000, 0, { waitCheck });

describe('the conclusion about long jobs', () => {
  const text =
    'fair has about the same mean wait as a and b (1.4s, against 1.2s to 1.3s), but its worst wait is 1.5s, against 5s. 0 % of its requests gave up, against 12 % to 15 %.';

  it('comes first, and replaces the bare share of failures in the overview', () => {
    const all = compared(...polling, fair);
    const { conclusions } = overviewIn(runPage(all));
    expect(conclusions[0]).toBe(text);
    expect(conclusions.join()).not.toContain('a and b failed');
    expect(answerOf(all).slice(0, 2)).toEqual(['a and b failed 12.0 % to 15.0 % of requests.', text]);
  });

  it('calls means the same only within 25 %', () => {
    expect(conclusionOf(lock('a', 1120, 3000), fair)).toBe(
      'fair has about the same mean wait as a (1.4s, against 1.1s), but its worst wait is 1.5s, against 3s. No request gave up.',
    );
    expect(conclusionOf(lock('a', 1100, 3000), fair)).toContain('a mean wait of 1.4s, against 1.1s for a, and its');
  });

  it('singles out no lock with the retry policy of another, or with more than half its worst wait', () => {
    expect(conclusionOf(lock('a', 1200, 2000), lock('b', 1300, 5000, 3))).toBe(
      'a and b have about the same mean wait (1.2s to 1.3s). Their worst wait is 2s to 5s and 0 % to 3.0 % of requests gave up.',
    );
    expect(conclusionOf(fair, lock('lucky', 1200, 2000), lock('b', 1300, 5000, 3))).not.toContain(
      'fair and lucky have about the same mean wait as',
    );
    const retry = { kind: 'full-jitter', minMs: 1, maxMs: 2, limit: null } as const;
    expect(conclusionOf(lock('a', 1200, 2000, 0, { retry }), lock('b', 1300, 5000))).toMatch(/^a has about/);
    expect(conclusionOf(lock('a', 800, 2900, 39), fair)).toBe(
      'With a, the mean wait is 800ms, the worst wait is 2.9s and 39 % of requests gave up. With fair, the mean wait is 1.4s, the worst wait is 1.5s and no request gave up.',
    );
  });

  it('does not say that requests with errors gave up', () => {
    const requests = { asked: 100, succeeded: 90, gaveUp: 0, failed: 10, open: 0 };
    expect(conclusionOf(...polling, { ...fair, requests })).toContain('10 % of its requests failed, against');
  });

  it('leaves out waits that could be more than 10 % longer, and marks smaller gaps', () => {
    const ending = (name: string): string => `${text} Not compared: ${name} (requests were still waiting).`;
    expect(conclusionOf(...polling, fair, understated)).toBe(ending('starving'));
    // Each open request can add 5 s / 100 to the mean, and can last for 5 s.
    expect(conclusionOf(...polling, fair, bounded(lock('c', 1200, 5000), ['mean'], 3))).toBe(ending('c'));
    expect(conclusionOf(...polling, fair, bounded(lock('c', 1200, 4000), ['max'], 1))).toBe(ending('c'));
    expect(conclusionOf(bounded(polling[0], ['mean'], 2), fair)).toContain('(1.4s, against at least 1.2s)');
    expect(conclusionOf(understated, fair)).toBeUndefined();
  });

  it('needs jobs of 20 ms, no fault, and locks of the same run', () => {
    const withLoad = (changes: Partial<RunResult>) => [polling[0], fair].map((one) => ({ ...one, ...changes }));
    expect(conclusionOf(...withLoad({ holdMs: 20 }))).toBeDefined();
    expect(conclusionOf(...withLoad({ holdMs: 19 }))).toBeUndefined();
    expect(conclusionOf(...withLoad({ faults: [fault()] }))).toBeUndefined();
    expect(waitConclusions(result(withLoad({})))).toEqual([]);
  });

  it('of a single lock has its mean and its worst wait', () => {
    expect(overviewIn(runPage(result([polling[0]]))).conclusions.join()).toContain(
      'wait mean 1.20s, wait max 5.00s, failed 12.0 %',
    );
  });
});

describe('the charts', () => {
  const histogram = emptyHistogram();
  for (let ns = 1000; ns < 3000; ns += 1) recordNs(histogram, ns);
  const histograms = Object.fromEntries(latencyNames.map((name) => [name, encodeHistogram(histogram)]));
  const storedOf = ({ strategy }: RunResult) =>
    ({ strategy, round: 1, unit: 'ns', startMs: 0, durationMs: 1000, histograms }) as StoredHistograms;
  const htmlOf = (...runs: RunResult[]): string =>
    html.render(runPage(compared(...runs), { histograms: () => runs.map(storedOf) }));
  const chartIn = (page: string, label: string): string =>
    new RegExp(`<svg[^>]*aria-label="${label}[^]*?</svg>`).exec(page)![0];

  it('start with bars for the mean, the worst wait and the timeouts, but draw none for understated waits', () => {
    const page = htmlOf(polling[0], fair, understated);
    const chart = chartIn(page, 'How long requests waited for the lock');
    expect(page.indexOf(chart)).toBe(page.indexOf('<svg'));
    const widths = [...chart.matchAll(/<rect[^>]*?width="([\d.]+)"/g)].map(([, width]) => Number(width));
    expect(widths.map((width) => Math.round((100 * width) / widths[2]))).toEqual([24, 28, 100, 30, 48]);
    expect(chart).toContain('>unknown<');
    expect(page).toContain('No bars for starving: requests were still waiting.');
  });

  it('end the curve of the percentiles before the first lower bound', () => {
    const runs = [fair, bounded(polling[0], ['p95', 'p99', 'p999'], 6), understated];
    const page = htmlOf(...runs);
    const curves = [...chartIn(page, 'Latency by percentile').matchAll(/class="curve"[^>]*?d="([^"]*)"/g)];
    const [whole, cut, ...others] = curves.map(([, path]) => path.split('L').length);
    expect([cut < whole, others]).toEqual([true, []]);
    expect(Object.fromEntries(runPage(result(runs)).exactWaitsUpTo!)).toEqual({ a: 90, starving: 0 });
    expect(page).toContain('lower bounds are not drawn (a, starving).');
  });

  it('do not split a mean that is a lower bound', () => {
    const waitBreakdown = { requests: 100, queuedUs: 1e6, overtakenUs: 2e5, noJobUs: 0, notSentUs: 0 };
    const serverLoad = { cpuRatio: 0.1, peakConnections: 1 } as NonNullable<RunResult['serverLoad']>;
    const exact = { ...polling[0], waitBreakdown, serverLoad };
    const chartOf = (one: RunResult): string => chartIn(htmlOf(one), 'Where the mean wait went');
    expect(chartOf(exact)).toContain('<title>queued: 1.00s');
    expect(chartOf(bounded(exact, ['mean'], 1))).not.toContain('<title>');
    expect(chartOf(bounded(exact, ['mean'], 1))).toContain('≥1.20s');
  });

  it('of clients and of CI get no understated wait', () => {
    const fairness = { jain: 1, starved: 0, grantsOf: [1, 2], waitUsOf: [5, 6] };
    const { shares, points } = runPage(
      result([run('a', { fairness }), bounded(run('b', { fairness, waitCheck }), ['p99'], 0)]),
    );
    expect(shares?.map(({ waitUsOf }) => waitUsOf)).toEqual([[5, 6], []]);
    expect(points.map(({ name }) => name).filter((name) => name.includes('wait'))).toEqual(['a: wait p99']);
  });

  it('of a sweep mark lower bounds', () => {
    const page = sweepPage(
      sweepOf({ clients: ['1', '2'] }, ({ clients }) => [
        clients === '1' ? run('a', { throughputHz: 10 }) : bounded(run('a', { throughputHz: 20 }), ['p99'], 1),
      ]),
    );
    expect(page.trends?.map(({ curves }) => curves[0].bounded)).toEqual([[1], undefined, [20]]);
    expect(html.render(page)).toContain('>≥</text>');
  });
});
