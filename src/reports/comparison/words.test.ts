import { describe, expect, it } from 'vitest';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { SideCounts } from '../../measure/compare/exact.js';
import type { Metric, MetricName } from '../../measure/compare/judge.js';
import { setsOf } from '../../measure/compare/steady.testing.js';
import { documentOf, plan, side } from '../../measure/compare/testing.js';
import {
  changeText,
  countRows,
  failureSentences,
  gatedWords,
  methodSentences,
  mostSlowdownText,
  noiseSentence,
  speedSentence,
  verdictText,
  violatedSentence,
  violationSentence,
} from './words.js';

const named = { ...plan, keys: 1, baseline: { ...side, label: 'old' }, candidate: { ...side, label: 'new' } };
const base = documentOf(setsOf(1), { plan: named });
const documentWith = (more: Partial<CompareDocument>): CompareDocument => ({ ...base, invalid: [], ...more });

function metric(name: MetricName, estimate: number | null, more: Partial<Metric> = {}): Metric {
  const change = estimate === null ? null : { estimate, low: estimate - 0.125, high: estimate + 0.25 };
  return { ...base.metrics.find((one) => one.name === name)!, change, ...more };
}

function counted(baseline: Partial<SideCounts>, candidate: Partial<SideCounts>, comparable = false): CompareDocument {
  const counts = base.exact.baseline;
  return documentWith({
    exact: { baseline: { ...counts, ...baseline }, candidate: { ...counts, ...candidate }, comparable },
  });
}

describe('a change', () => {
  it.each([
    [0.125, '+12.5 % [0 %, +37.5 %]', 'acquire p50 +12.5 %'],
    [-0.0625, '-6.25 % [-18.8 %, +18.8 %]', 'acquire p50 -6.25 %'],
    [2, '+200 % [+188 %, 3.25 times]', 'acquire p50 +200 %'],
    [2.25, '3.25 times [3.13 times, 3.50 times]', 'acquire p50 3.25 times as high'],
    [null, '-', 'acquire p50 unknown'],
  ])('of %s is %s', (estimate, cell, words) => {
    const one = metric('acquireP50', estimate);
    expect([changeText(one), gatedWords([one], one.verdict)]).toEqual([cell, words]);
  });

  it.each([
    ['throughput', 'equivalent', 'equivalent'],
    ['acquireP50', 'inconclusive', 'inconclusive'],
    ['acquireP99', 'inconclusive', 'too noisy'],
    ['cycleP99', 'regression', 'regression'],
  ] as const)('of %s that is %s is called "%s"', (name, verdict, text) => {
    expect(verdictText(metric(name, 0.1, { verdict }))).toBe(text);
  });

  it.each<[string, Metric[]]>([
    // The lowest throughput is 87.5 %, and 1 / 0.875 is 1.143.
    ['up to 15 % slower', [metric('throughput', 0), metric('acquireP50', -0.2), metric('acquireP99', 3)]],
    ['up to 38 % slower', [metric('throughput', 0), metric('acquireP50', 0.125)]],
    ['slower', [metric('throughput', 0), metric('acquireP50', null)]],
    ['slower', [metric('acquireP50', -0.25)]],
  ])('can at worst be %s', (text, metrics) => {
    expect(mostSlowdownText(metrics)).toBe(text);
  });
});

describe('the sentence about speed', () => {
  const metrics = [
    metric('throughput', -0.2, { verdict: 'regression' }),
    metric('acquireP50', 0.03),
    metric('acquireP99', 0.4),
  ];
  const figures = 'throughput -20.0 %, acquire p50 +3.00 %';
  const together = [metric('throughput', -0.3, { verdict: 'regression' })];
  const confirmation = {
    alarmed: ['throughput', 'acquireP99'],
    confirmed: false,
    generations: 6,
    metrics: together,
  } as const;
  const floor = { throughput: 0.25, p50: 0.3, isStrict: true, source: '' } as const;
  const noise = `old was compared with itself. These differences are only noise: ${figures}, acquire p99 +40.0 %`;

  it.each<[Partial<CompareDocument>, string]>([
    [{ verdict: 'invalid', invalid: ['a', 'b'] }, 'invalid: this comparison has no result. Reason: a; b'],
    [
      { verdict: 'regression', confirmation },
      'regression: new is slower than old: throughput -20.0 %. A second measurement confirmed this. Result of both measurements together: throughput -30.0 %',
    ],
    [{ verdict: 'equivalent', floor }, `equivalent: new is not more than 25 % slower than old: ${figures}`],
    [
      { partial: true, confirmation },
      `inconclusive: the comparison was interrupted before the result was clear. Result so far: ${figures}`,
    ],
    [
      { confirmation },
      `inconclusive: the candidate looked slower (throughput, acquire p99), but a second measurement did not confirm this. First result: ${figures}`,
    ],
    [
      {},
      `inconclusive: the measurements vary too much to say whether the speed has changed. Result so far: ${figures}. Repeat the comparison with a larger --budget`,
    ],
    [
      { kind: 'calibrate', verdict: 'invalid', invalid: ['a', 'b'] },
      'invalid: the calibration failed, and nothing was stored. Reason: a; b',
    ],
    [{ kind: 'calibrate', partial: true, metrics: [...metrics, metric('cycleP50', 0.5)] }, noise],
    // The limits are 1.5 times the farther end of each interval: 1 / 0.675 - 1 and 0.28.
    [
      { kind: 'calibrate' },
      `${noise}. From now on, lockbench compare ignores changes on this machine if they are smaller than these limits: throughput 72.2 %, p50 42.0 %, p99 a factor of 1.5`,
    ],
  ])('tells result %#', (more, sentence) => {
    expect(speedSentence(documentWith({ verdict: 'inconclusive', metrics, ...more }))).toBe(sentence);
  });
});

describe('the sentence about safety', () => {
  const twice = 'two clients held the same lock at the same time. Number of violations:';
  const open = (sides: string): string =>
    `not decided: whether two clients can hold the same lock of ${sides} at the same time`;
  const safe =
    'no violation seen: two clients never held the same lock at the same time. Checked grants: baseline 6,000 (violation rate below 0.0500 %), candidate';

  it.each<[Partial<SideCounts>, Partial<SideCounts>, string]>([
    [{ violations: 2, checked: 6000 }, {}, `${twice} 2 in 6,000 grants of the baseline`],
    [
      { violations: 2, checked: 6000 },
      { violations: 7, checked: 300 },
      `${twice} 2 in 6,000 grants of the baseline, 7 in 300 grants of the candidate`,
    ],
    [{ checked: 0 }, {}, open('the baseline')],
    [{ checked: 0 }, { checked: 0 }, open('the baseline or the candidate')],
    [{ checked: 6000 }, { checked: 3000 }, `${safe} 3,000 (violation rate below 0.100 %)`],
    [
      { checked: 6000 },
      { checked: 2400 },
      `${safe} 2,400 (violation rate below 0.125 %). The candidate got only 40.0 % as many locks as the baseline, so this result is less certain for the candidate`,
    ],
  ])('for %j and %j', (baseline, candidate, sentence) => {
    expect(violationSentence(counted(baseline, candidate))).toBe(sentence);
  });

  it('says how to check a lock that nobody shared', () => {
    expect(violationSentence(documentWith({ plan }))).toBe(
      'mutual exclusion was not checked, because no two clients wanted the same lock. To check it, use --keys 1',
    );
  });

  it('leads the report only for the candidate', () => {
    expect(violatedSentence(counted({ violations: 2 }, {}))).toEqual([]);
    expect(violatedSentence(counted({}, { violations: 7, checked: 3000 }))).toEqual([
      'violation: the candidate is not safe. Two clients held the same lock at the same time (7 times in 3,000 grants)',
    ]);
  });
});

it('names the limit of the p99 that an accepted cost has raised', () => {
  const p99 = metric('acquireP99', 0.9, { verdict: 'equivalent', floor: 1.7501 });
  expect(verdictText(p99)).toBe('within 2.75 times');
  expect(methodSentences(documentWith({ metrics: [p99] })).at(-1)).toContain('ignored below a factor of 2.75, because');
});

it('tells a single failure in the singular', () => {
  expect(violatedSentence(counted({}, { violations: 1, checked: 30 }))[0]).toContain('(1 time in 30 grants)');
  expect(failureSentences(counted({ errors: { DOWN: 1 } }, { unsettled: 1 }))).toEqual([
    'attempts to get a lock from the baseline failed with errors: DOWN (1 time)',
    'when the measurement ended, 1 lock of the candidate had not been released completely',
  ]);
});

it('takes a stored count of 0 for not counted', () => {
  expect(countRows(counted({ commandsPerGrant: 0 }, { roundTripsPerGrant: 2.5 }, true))).toEqual([
    ['commands for each job', 'not counted', '2.00', 'unknown'],
    ['round trips to lock and unlock', '2.00', '2.50', 'worse'],
  ]);
});

it.each([
  [{ file: 'lock.mjs' }, 'round trips to lock and unlock', 'same'],
  [{ client: null }, 'round trips to lock and unlock', 'same'],
  [{ file: 'lock.mjs', client: null }, 'batches of commands for each job', 'unknown'],
])('a baseline with %j has %s', (more, title, mark) => {
  const document = { ...counted({}, {}, true), plan: { ...plan, baseline: { ...side, ...more } } };
  expect(countRows(document)[1]).toEqual([title, '2.00', '2.00', mark]);
});

it('describes the method of the shortest comparison', () => {
  const servers = ['Redis 8', 'Redis 8', 'Valkey 9'].map((version) => ({ version }));
  const document = documentWith({
    plan: { ...named, contenders: 1, keys: null, seed: 7 },
    design: { ...base.design, slices: 1, sliceMs: 75 },
    environment: { ...base.environment, servers } as unknown as CompareDocument['environment'],
    earlyEnd: 'undecidable',
    metrics: [
      metric('throughput', null),
      metric('acquireP50', 0, { smallest: 0.3 }),
      metric('acquireP99', 0),
      metric('cycleP50', 0, { smallest: 0.4 }),
    ],
  });
  expect(methodSentences(document)).toEqual([
    'lockbench 0, started at 2026-03-01T12:00:00.000Z; baseline: 1 server; candidate: 1 server; Redis 8; Valkey 9; --ttl 2s --hold 0ms --think 0ms',
    'lockbench started new workers 1 time. Each time, it measured baseline and candidate in random order, each of them 1 time for 75ms',
    'the measurement ended early, because the rest of the budget would probably not have decided it',
    '1 client, each with its own lock; seed 7',
    'this comparison can detect changes of at least 30.0 % (acquire p50)',
    'changes below this limit are ignored: 5.00 %',
    'changes of the p99 latency are ignored below a factor of 1.5, because it varies a lot between runs of the same code',
  ]);
});

it.each([
  [{ stealRatio: 0 }, 'other virtual machines on the same computer used 0 % of the CPU time'],
  [{ pressureRatio: 0.126 }, 'processes waited for a CPU core 13 % of the time'],
  [{ baselineVariation: 0.07 }, 'the throughput of the baseline varied by 7.0 %'],
  [{}, 'it is not known whether other programs disturbed the comparison'],
])('tells only the known noise: %j', (known, sentence) => {
  const noise = { stealRatio: null, pressureRatio: null, baselineVariation: null, tooNoisy: [], ...known };
  expect(noiseSentence(documentWith({ noise }))).toBe(sentence);
});

it('says that the clients share one lock', () => {
  expect(methodSentences(base)[2]).toBe('4 clients, which share one lock; seed 1');
});

it.each([
  [1, '1 client, which uses one lock; seed 1'],
  [3, '1 client, which uses 3 locks (--key-choice uniform); seed 1'],
])('does not say that a single client shares %d locks', (keys, text) => {
  expect(methodSentences(documentWith({ plan: { ...named, contenders: 1, keys } }))[2]).toBe(text);
});
