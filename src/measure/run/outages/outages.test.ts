import { describe, expect, it } from 'vitest';
import { rowFlags, type FaultRecord, type ThresholdPlan } from '../../../contract/index.js';
import { faultOf, historyOf, type Step } from '../../../verify/checks/testing.js';
import { run } from '../../../reports/benchmark/testing.js';
import { failedShare, withLowerBounds } from '../../metrics/failed.js';
import { longestOutage } from '../../metrics/outage.js';
import { evaluateThreshold } from '../../metrics/thresholds.js';
import { FailureLog, type FailedSpan } from '../../record/failure-log.js';
import { summariseLatency } from '../../record/hdr.js';
import { outcomeIndex, RequestLog } from '../../record/request-log.js';
import { findOutages } from './find-outages.js';
import { GrantGaps } from './grant-gaps.js';
import { correctionOf } from './unsent.js';

const endMs = 60_000;
const kill = faultOf('kill', ['primary'], 1000, endMs);
const harmless = faultOf('script-flush', ['primary'], 1000, 1001);
const job = (enter: number, more: Partial<Step> = {}): Step => ({
  contender: 0,
  enter,
  leave: enter + 2,
  validUntil: enter + 5000,
  ...more,
});
const waiter = (from: number, enter: number, key = 0): Step =>
  job(enter, { contender: 1, key, acquireMs: enter - from });
const failure = (fromMs: number, untilMs: number): FailedSpan => ({ key: 0, fromMs, untilMs });

function outagesOf(steps: Step[], faults: FaultRecord[], failures: FailedSpan[] = []): string[] {
  const { rows, windowNs } = historyOf(steps);
  const gaps = new GrantGaps(windowNs, [{ key: 0, contender: 9, fromMs: 1000, untilMs: 9000 }]);
  for (const block of rows.blocks()) gaps.rows(block);
  const found = findOutages(gaps.close(failures), {
    round: 1,
    strategy: run('single'),
    faults,
    silences: [],
    quickMs: 1,
  });
  return found.map(({ fromMs, untilMs, hasEnded }) => `${fromMs}..${hasEnded ? untilMs : ''}`);
}

describe('an outage', () => {
  const long = job(990, { leave: 5000 });
  const failover = { ...kill, steps: [1000, 2200].map((atMs) => ({ atMs, what: '', server: null })) };
  const bursts = [failure(2000, 2010), failure(4000, 4010)];
  it.each<[string, Parameters<typeof outagesOf>, string[]]>([
    ['a waiting request', [[job(990), waiter(1000, 3000)], [kill]], ['1000..3000']],
    [
      'an earlier waiter that is served later',
      [[job(990), waiter(2900, 3000), waiter(1000, 3010)], [kill]],
      ['1000..3000'],
    ],
    ['a waiting release', [[job(998, { releaseMs: 2000 }), job(3001)], [kill]], ['1000..3000']],
    ['no request', [[job(990), job(9000)], [kill]], []],
    ['a live holder', [[long, waiter(1000, 5001)], [harmless]], []],
    ['refusals during a long job', [[long, job(9000)], [harmless], bursts], []],
    ['the holder of another key', [[long, waiter(1000, 3000, 1)], [harmless]], ['1000..3000']],
    ['a crashed holder', [[job(998, { flags: rowFlags.open }), waiter(900, 3000)], [harmless]], ['1000..3000']],
    ['a paused holder', [[{ ...long, contender: 9 }, waiter(900, 3000)], [harmless]], ['1000..3000']],
    ['a holder that is kept inside during a failover', [[long, waiter(900, 5001)], [failover]], ['1000..2200']],
    ['failures until the end', [[job(990)], [kill], bursts], ['2000..']],
    ['no request after the end of the fault', [[job(990)], [{ ...kill, healedMs: 5000 }], bursts], ['2000..4010']],
    ['a grant only after the run', [[job(990), waiter(1000, endMs + 50)], [kill]], ['1000..']],
    ['a short wait at a fault', [[job(990), waiter(1000, 1400)], [harmless]], ['1000..1400']],
    ['a retry delay long after a fault', [[job(5000), waiter(5002, 5500)], [harmless]], []],
    ['a wait as before the fault', [[waiter(100, 400), job(990), waiter(1000, 1400)], [harmless]], []],
    ['a long wait without a fault', [[job(990), waiter(1000, 3000)], []], ['1000..3000']],
  ])('with %s', (_, given, expected) => expect(outagesOf(...given)).toEqual(expected));

  it('needs only the failures of a long time without a grant', () => {
    const log = new FailureLog();
    log.failed(0, 10, 20);
    log.granted(100);
    for (const ms of [200, 250, 800]) log.failed(0, ms, ms + 10);
    log.granted(1000);
    log.failed(0, 150, 1050);
    log.granted(1100);
    expect(log.list()).toEqual([failure(200, 260), failure(800, 810), failure(150, 1050)]);
  });
});

describe('a closed loop with one request per ms, in an outage from 1 s to 3 s,', () => {
  function corrected(failsAfterMs: number, hasEnded = true) {
    const log = new RequestLog(250, Float64Array.of(0, 3000e6));
    for (let ms = 0; ms < 1000; ms += 1) log.add(0, ms * 1e6, (ms + 1) * 1e6, outcomeIndex.succeeded, true);
    for (let ms = 1000; ms + failsAfterMs <= 3000; ms += failsAfterMs)
      log.add(0, ms * 1e6, (ms + failsAfterMs) * 1e6, outcomeIndex.failed, true);
    const loop = { logs: log.list(), slotMs: 250, clients: 1, faultMs: 1000, warmup: { grants: 0, fromMs: 0 } };
    return correctionOf(loop, [{ round: 1, fromMs: 1000, untilMs: 3000, hasEnded }]) ?? expect.fail('nothing is added');
  }

  it('gets waits from 0 to 2 s, which are no samples for a percentile', () => {
    const { unsent, waits } = corrected(Infinity);
    expect(unsent).toEqual({ count: 1999, failed: 0, open: 0, surplus: 0 });
    const near = (us: number): unknown => expect.closeTo(us, -4);
    expect(summariseLatency(waits)).toMatchObject({ mean: near(1e6), p50: near(1e6), p90: near(1.8e6) });
    expect(summariseLatency(waits, 1979)).toMatchObject({ count: 20, mean: near(1e6), p50: near(1e6), p90: null });
  });

  it('gets failures after the same time as the real ones', () => {
    const { unsent, waits } = corrected(500, false);
    expect(unsent).toEqual({ count: 1995, failed: 1496, open: 499, surplus: 0 });
    expect(summariseLatency(waits).max).toBe(500_000);
  });

  it('counts quick failures at the earlier pace', () => {
    const requests = { asked: 9000, succeeded: 1000, gaveUp: 0, failed: 8000, open: 0 };
    expect(failedShare(run('single', { requests, unsent: corrected(0.25).unsent }))).toBe(2 / 3);
  });
});

describe('a result', () => {
  const ended = { round: 1, fromMs: 1000, untilMs: 4000, hasEnded: true };
  const unended = { round: 1, fromMs: 7000, untilMs: 8000, hasEnded: false };
  const faults = [faultOf('kill', [], 1000, 3000), faultOf('cut', [], 7000, 8000)];
  const below = (metric: string): ThresholdPlan => ({
    text: '',
    strategy: null,
    metric,
    operator: '<',
    limit: 1e9,
    unit: 'us',
  });

  it('tells the outage of each fault', () => {
    const both = run('single', { faults, outages: [ended, unended] });
    expect(faults.map((fault) => longestOutage(both, [fault])?.ms)).toEqual([3000, 1000]);
    expect(longestOutage(both)).toEqual({ fromMs: 7000, ms: 1000, untilMs: null });
    expect(evaluateThreshold(below('outage'), run('single', { outages: [] }))).toMatchObject({ ok: true, observed: 0 });
  });

  it.each([
    ['outage', false],
    ['failed', false],
    ['wait.p99', false],
    ['wait.p50', true],
  ])('without recovery meets a limit on %s: %s', (metric, isMet) => {
    const waitUs = withLowerBounds(run('single').waitUs, 0.02);
    expect(evaluateThreshold(below(metric), run('single', { faults, waitUs, outages: [unended] })).ok).toBe(isMet);
    expect(evaluateThreshold(below(metric), run('single', { faults, waitUs, outages: [ended] })).ok).toBe(true);
  });
});
