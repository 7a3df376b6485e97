import { describe, expect, it } from 'vitest';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { SideCounts } from '../../measure/compare/exact.js';
import type { Metric, MetricName } from '../../measure/compare/evaluate.js';
import { setsOf } from '../../measure/compare/steady.testing.js';
import { documentOf, plan, side } from '../../measure/compare/testing.js';
import { countRows } from './two-locks.js';
import {
  changeText,
  confirmationSentences,
  gatedWords,
  methodSentences,
  mostSlowdownText,
  noiseSentence,
  speedSentence,
  verdictText,
  violationSentence,
  warningTexts,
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
    [0.125, '+13 % [0, +38]', 'acquire p50 +12.5 %'],
    [-0.0625, '-6.2 % [-19, +19]', 'acquire p50 -6.25 %'],
    [2, '+200 % [+188, +225]', 'acquire p50 +200 %'],
    [2.25, '3.3x [3.1, 3.5]', 'acquire p50 3.25 times as high'],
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

  it.each<[Partial<CompareDocument>, string | RegExp]>([
    [{ verdict: 'invalid', invalid: ['a', 'b'] }, /^Reason: a; b$/],
    [{ verdict: 'regression', confirmation }, 'confirmed the slowdown'],
    [{ verdict: 'equivalent', floor }, `at most 25 % slower: ${figures}`],
    [{ partial: true, confirmation }, 'was interrupted'],
    [{ confirmation }, 'looked slower (throughput, acquire p99), but'],
    [{}, 'larger --budget'],
    [{ kind: 'calibrate', verdict: 'invalid', invalid: ['a', 'b'] }, /^Reason: a; b$/],
    [{ kind: 'calibrate', partial: true }, 'nothing was stored'],
    // The limits are 1.5 times the farther end of each interval: 1 / 0.675 - 1 and 0.28.
    [{ kind: 'calibrate' }, 'below 72.2 % in throughput, 42.0 % in p50'],
  ])('gives result %#', (more, sentence) => {
    expect(speedSentence(documentWith({ verdict: 'inconclusive', metrics, ...more }))).toMatch(sentence);
  });

  it('gives the result of both measurements only if the second one has confirmed the first', () => {
    expect(confirmationSentences(documentWith({ metrics, confirmation }))).toEqual([]);
    expect(
      confirmationSentences(documentWith({ metrics, confirmation: { ...confirmation, confirmed: true } })),
    ).toEqual([expect.stringContaining('throughput -30.0 %')]);
  });
});

describe('the sentence about safety', () => {
  const twice = 'two clients held the lock at the same time. Violations:';
  const open = (sides: string): string => `mutual exclusion is inconclusive for ${sides}`;
  const safe =
    'no violation of mutual exclusion was seen. Acquires checked: baseline 6,000 (violation rate below 0.0500 %), candidate';

  it.each<[Partial<SideCounts>, Partial<SideCounts>, string]>([
    [{ violations: 2, checked: 6000 }, {}, `${twice} 2 in 6,000 acquires of the baseline`],
    [
      { violations: 2, checked: 6000 },
      { violations: 7, checked: 300 },
      `${twice} 2 in 6,000 acquires of the baseline, 7 in 300 acquires of the candidate`,
    ],
    [{ checked: 0 }, {}, open('the baseline')],
    [{ checked: 0 }, { checked: 0 }, open('the baseline and the candidate')],
    [{ checked: 6000 }, { checked: 3000 }, `${safe} 3,000 (violation rate below 0.100 %)`],
    [
      { checked: 6000 },
      { checked: 2400 },
      `${safe} 2,400 (violation rate below 0.125 %). The candidate made only 40.0 % as many acquires as the baseline, so this result is less certain for the candidate`,
    ],
  ])('for %j and %j', (baseline, candidate, sentence) => {
    expect(violationSentence(counted(baseline, candidate))).toBe(sentence);
  });

  it('says how to check a lock that nobody shared', () => {
    expect(violationSentence(documentWith({ plan }))).toBe(
      'the timed runs did not check mutual exclusion, because each client had its own key. To check it there, use --keys 1',
    );
  });
});

it('names the limit of the p99 that an accepted cost has raised', () => {
  const p99 = metric('acquireP99', 0.9, { verdict: 'equivalent', floor: 1.7501 });
  expect(verdictText(p99)).toBe('within 2.75 times');
  expect(methodSentences(documentWith({ metrics: [p99] })).at(-1)).toContain('ignored below a factor of 2.75, because');
});

it('tells a single failure in the singular', () => {
  expect(warningTexts(counted({ errors: { DOWN: 1 } }, { unsettled: 1 }))).toEqual([
    expect.stringMatching(/baseline .* DOWN \(1 time\)$/),
    expect.stringMatching(/^1 lock of the candidate/),
  ]);
});

it('compares only the counts that both sides have', () => {
  expect(countRows(counted({ commandsPerGrant: null }, { roundTripsPerGrant: 2.5 }, true))).toMatchObject([
    { before: 'not counted', now: '2.00', mark: 'unknown' },
    { before: '2.00', now: '2.50', mark: 'warning' },
  ]);
});

it.each([
  [{ file: 'lock.mjs' }, 'round trips per cycle', 'same'],
  [{ client: null }, 'round trips per cycle', 'same'],
  [{ file: 'lock.mjs', client: null }, 'socket writes per cycle', 'unknown'],
])('a baseline with %j has %s', (more, label, mark) => {
  const document = { ...counted({}, {}, true), plan: { ...plan, baseline: { ...side, ...more } } };
  expect(countRows(document)[1]).toEqual({ label, before: '2.00', now: '2.00', mark });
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
    '1 round with fresh workers. A round times each lock 1 time for 75ms, in random order',
    'the measurement ended early, because the rest of the budget could not have made it conclusive',
    '1 client, one key each; seed 7',
    'this comparison can detect changes of at least 30.0 % (acquire p50)',
    'changes below this limit are ignored: 5.00 %',
    'changes of the p99 latency are ignored below a factor of 1.5, because it varies a lot between runs of the same code',
  ]);
});

it.each([
  [{ stealRatio: 0 }, 'other virtual machines on the same host used 0 % of the CPU time'],
  [{ pressureRatio: 0.126 }, 'processes waited for a CPU core 13 % of the time'],
  [{ baselineVariation: 0.07 }, 'the throughput of the baseline varied by 7.0 %'],
  [{}, 'it is not known whether other programs disturbed the comparison'],
])('tells only the known noise: %j', (known, sentence) => {
  const noise = {
    stealRatio: null,
    pressureRatio: null,
    baselineVariation: null,
    loopDelayMs: null,
    tooNoisy: [],
    ...known,
  };
  expect(noiseSentence(documentWith({ noise }))).toBe(sentence);
});

it('says that the clients share one lock', () => {
  expect(methodSentences(base)[2]).toBe('4 clients, which share one key; seed 1');
});

it.each([
  [1, '1 client, which uses one key; seed 1'],
  [3, '1 client, which uses 3 keys (--key-choice uniform); seed 1'],
])('does not say that a single client shares %d locks', (keys, text) => {
  expect(methodSentences(documentWith({ plan: { ...named, contenders: 1, keys } }))[2]).toBe(text);
});
