import { describe, expect, it } from 'vitest';
import type { FaultRecord, MeasuredOutage } from '../../contract/index.js';
import { fault, run, series } from '../../reports/benchmark/testing.js';
import { longestOutage } from './outage.js';

const ended = (fromMs: number, untilMs: number): MeasuredOutage => ({ round: 1, fromMs, untilMs, hasEnded: true });

describe('the longest outage', () => {
  const outages = [ended(0, 300), ended(1000, 3000), ended(5000, 5400)];

  it('is null without an outage', () => expect(longestOutage(run('a', { outages: [] }))).toBeNull());

  it('has a start, a length and an end', () => {
    expect(longestOutage(run('a', { outages }))).toEqual({ fromMs: 1000, ms: 2000, untilMs: 3000 });
  });

  it('is the longest one without recovery, if there is any', () => {
    const unended = [ended(8700, 9000), ended(8500, 9000)].map((one) => ({ ...one, hasEnded: false }));
    expect(longestOutage(run('a', { outages: [...outages, ...unended] }))).toEqual({
      fromMs: 8500,
      ms: 500,
      untilMs: null,
    });
  });
});

describe('an outage from 3 s to 5 s', () => {
  const outages = [ended(3000, 5000)];
  const during = (startedMs: number | null, healedMs: number | null, round = 1) =>
    fault({ startedMs, healedMs, round });
  const early = during(1000, 2999);
  const next = during(4999, 6000);

  it.each<[string, FaultRecord[]]>([
    ['began just before its end', [next]],
    ['lasted until its start', [during(1000, 3000), next]],
    ['never ended', [during(1000, null), next]],
    ['had ended, and was the latest one', [early, during(500, 600), during(null, null)]],
    ['had ended, if the next fault began only at its end', [early, during(5000, 6000)]],
    ['had ended, if the next fault is in another round', [early, during(3000, 6000, 2)]],
  ])('follows a fault that %s', (_, faults) => {
    expect(longestOutage(run('a', { outages, faults }), [faults[0]])?.ms).toBe(2000);
  });

  it.each<[string, FaultRecord[]]>([
    ['is in another round', [during(3000, 5000, 2)]],
    ['never began', [during(null, null)]],
    ['began at its end', [during(5000, 6000)]],
    ['had ended, if a later fault had begun', [early, next]],
  ])('does not follow a fault that %s', (_, faults) => {
    expect(longestOutage(run('a', { outages, faults }), [faults[0]])).toBeNull();
  });

  it('is selected if it follows any of the given faults', () => {
    const both = run('a', { outages, faults: [early, next] });
    expect(longestOutage(both, [early, next])?.ms).toBe(2000);
    expect(longestOutage(both, [])).toBeNull();
  });
});

describe('a result of an earlier version, with 4 s and a longest retry delay of 500 ms,', () => {
  const points = series([1, 1, 1, 1, 1, 1, 1, 1]);

  function outageAfter(changes: Partial<FaultRecord>, shownPoints = points) {
    const faults = [fault({ startedMs: 1000, ...changes })];
    return longestOutage(run('a', { faults, series: shownPoints }));
  }

  it.each([
    [3999, 3999],
    [4000, null],
  ])('has the stored outage until %s ms, if it has no fault', (storedMs, untilMs) => {
    const course = { startedAt: '', limits: [], outages: [{ fromMs: 1000, untilMs: storedMs, silentServers: [] }] };
    expect(longestOutage(run('a', { course, series: points }))).toEqual({ fromMs: 1000, ms: storedMs - 1000, untilMs });
  });

  it('has no outage if it has stored none', () => expect(longestOutage(run('a'))).toBeNull());

  it.each<[number, number, Partial<FaultRecord>]>([
    [1250, 250, {}],
    [1251, 1500, {}],
    [1450, 400, { gapBeforeMs: 200 }],
    [1451, 1500, { gapBeforeMs: 200 }],
    [2250, 250, { keptInside: { name: 'w0.0', fromMs: 900, untilMs: 2000 } }],
  ])('counts a gap at %s ms from more than %s ms, after a fault at 1 s with %j', (fromMs, leastMs, changes) => {
    const withGap = (ms: number) => outageAfter({ ...changes, longestGap: { ms, untilMs: fromMs + ms } });
    expect(withGap(leastMs)).toBeNull();
    expect(withGap(leastMs + 1)).toEqual({ fromMs, ms: leastMs + 1, untilMs: fromMs + leastMs + 1 });
  });

  it('puts a gap without an end at the end of the run, but not before the fault', () => {
    const longestGap = { ms: 300, untilMs: null };
    expect(outageAfter({ longestGap })).toEqual({ fromMs: 3700, ms: 300, untilMs: null });
    expect(outageAfter({ longestGap }, [])).toEqual({ fromMs: 1000, ms: 300, untilMs: null });
  });

  it('keeps the gap of a fault in the round of this fault', () => {
    const faults = [fault(), fault({ round: 2, longestGap: { ms: 2000, untilMs: 4000 } })];
    expect(faults.map((one) => longestOutage(run('a', { faults }), [one])?.ms)).toEqual([undefined, 2000]);
  });

  it.each<Partial<FaultRecord>>([{ effective: false }, { startedMs: null }, { longestGap: null }])(
    'has no outage after a fault with %j',
    (changes) => {
      expect(outageAfter({ longestGap: { ms: 2000, untilMs: 3000 }, ...changes })).toBeNull();
    },
  );
});
