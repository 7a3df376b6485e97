import { describe, expect, it } from 'vitest';
import type { FaultRecord, LatencySummary, Requests, RunResult } from '../../contract/index.js';
import type { Cell, Column } from '../shared/page.js';
import { failing, fault, latency, run, type RunChanges } from './testing.js';
import { hasManyFailures, medianCell, medianColumns, waitNotes } from './waits.js';
import { isMetricLowerBound } from '../../measure/metrics/exported.js';

/** Creates 1,000 requests. */
function requests(lost: Partial<Requests>): RunChanges {
  const { failed = 0, open = 0 } = lost;
  return { requests: { asked: 1000, succeeded: 1000 - failed - open, gaveUp: 0, failed, open } };
}
const outage = { round: 1, fromMs: 2000, untilMs: 3000, hasEnded: true };
const bounded: LatencySummary = { ...latency(100, 900, 950), atLeast: ['mean', 'p99'] };

it('counts failures as many from 1 of 100 requests', () => {
  expect([9, 10].map((failed) => hasManyFailures(run('a', requests({ failed }))))).toEqual([false, true]);
});

describe('a lower bound', () => {
  it.each<[string, RunChanges, boolean]>([
    ['wait.p99', { waitUs: bounded }, true],
    ['wait.p50', { waitUs: bounded }, false],
    ['acquire.p99', { waitUs: bounded }, false],
    ['wait.p99', {}, false],
    ['outage', {}, false],
    ['outage', { outages: [outage] }, false],
    ['outage', { outages: [{ ...outage, hasEnded: false }] }, true],
  ])('is recognised in %s (case %#)', (metric, changes, isBound) => {
    expect(isMetricLowerBound(metric, run('a', changes))).toBe(isBound);
  });
});

describe('the median wait around a fault', () => {
  const medianUs = { before: 100, during: 200, after: 300 };
  const during = (share: number) => ({ before: 0, during: share, after: 0 });
  const hit = (...faults: Partial<FaultRecord>[]): RunResult => run('a', { faults: faults.map(fault) });

  it.each<[Partial<FaultRecord>, Cell]>([
    [{ failedShare: during(0.1) }, { text: 'failing', level: 'warning' }],
    [{ openShare: during(0.1) }, { text: '≥200us', isLowerBound: true, value: 200 }],
    [
      { failedShare: during(0.099), openShare: during(0.099) },
      { text: '200us', value: 200 },
    ],
  ])('is no speed from a tenth of lost requests: %j', (changes, cell) => {
    expect(medianCell(fault({ medianUs, ...changes }), 'during')).toEqual(cell);
  });

  it.each<[string[], ...RunResult[]]>([
    [['before fault', 'during fault'], hit({ medianUs }), hit()],
    [['before fault', 'after fault'], hit({ medianUs: { ...medianUs, during: null } })],
    [['before fault', 'during fault'], hit({ medianUs: { ...medianUs, during: null }, failedShare: during(1) })],
    [[], hit({ medianUs: { before: 100, during: null, after: null } })],
    [[], hit({ medianUs }), hit({ medianUs }, { medianUs })],
  ])('has the columns %j (case %#)', (titles, ...runs) => {
    expect(medianColumns(runs).map(({ title }) => title)).toEqual(titles);
  });
});

describe('the notes about waits', () => {
  const column = (title: string, ...texts: string[]): Column => ({ title, cells: texts.map((text) => ({ text })) });
  const rates = column('locks/s', '9');
  const unsent = (count: number, surplus = 0): RunChanges => ({ unsent: { count, failed: 0, open: 0, surplus } });
  const { load } = run('a');

  it.each<[RunChanges, ...string[]]>([
    [{ outages: [] }],
    [
      { outages: [outage] },
      'a: blocked clients send no requests during an outage, so the waits may be understated. Use --rate.',
    ],
    [{ outages: [outage], load: { ...load, targetHz: 100 } }],
    [{ outages: [outage], ...unsent(0) }],
    [
      unsent(0, 1),
      'Failures during an outage are counted at the request rate from before it, so that fast errors do not inflate their share.',
    ],
    [
      unsent(1, 1),
      'To correct for coordinated omission, the results add 1 request that the clients would have sent if an outage had not blocked them.',
    ],
    [
      { load: { ...load, suggestedClients: 40 } },
      'a: there are too few clients for this rate, so the waits can include time spent waiting for an idle client. Use -c 40.',
    ],
    [failing(1), 'The waits include failed requests, so fast failures can make them look short.'],
  ])('are always printed (case %#)', (changes, ...texts) => {
    expect(waitNotes([run('a', changes), run('b')], [rates, column('wait p99', '1ms')])).toEqual(
      texts.map((text) => ({ text, shown: 'always' })),
    );
  });
});
