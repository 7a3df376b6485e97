/** From measured windows without noise to the report of `compare`. All answers are worked out on paper. */
import { expect, it } from 'vitest';
import type { CompareDocument } from '../../measure/compare/document.js';
import type { WorkerSetResults } from '../../measure/compare/worker-set.js';
import { documentOf, plan, side, windowWith } from '../../measure/compare/testing.js';
import { caseLinesOf, csvRowsOf, linesOf } from '../shared/lines.testing.js';
import { excessesOf, resultsOf } from './against.testing.js';
import { comparisonPage } from './page.js';
import { countRows } from './two-locks.js';
import { methodSentences, noiseSentence, speedSentence, violationSentence, warningTexts } from './words.js';

const baseline = windowWith(100, { windowMs: 200, acquireP50Us: 300, cycleP50Us: 700, roundTrips: 300 });
const slower = windowWith(80, {
  windowMs: 200,
  acquireP50Us: 450,
  cycleP50Us: 2800,
  commands: 400,
  roundTrips: 80,
  errors: { DOWN: 2, RESET: 3 },
  unsettled: 1,
  refused: 5,
});

/** Returns six sets of workers, each with one pair of windows. */
function sets(candidate = slower): WorkerSetResults[] {
  return Array.from({ length: 6 }, () => ({
    pairs: [{ first: 'baseline', baseline, candidate }],
    acquireP99Us: { baseline: 900, candidate: 990 },
    cycleP99Us: { baseline: 0, candidate: 5000 },
    totals: null,
    machine: { stealRatio: 0.03, pressureRatio: 0.4 },
  }));
}

const named = {
  ...plan,
  holdMs: 3,
  thinkMs: 7,
  baseline: { ...side, label: 'old', commit: 'a' },
  candidate: {
    ...side,
    label: 'new',
    commit: 'b',
    client: 'node-redis',
    topology: { kind: 'replicated', nodes: 1, replicas: 2 },
  },
} as const;
const regression = (): CompareDocument => ({
  ...documentOf(sets(), { plan: named, confirming: [...sets(), ...sets().slice(2)] }),
  exitCode: 4,
  clientOptions: { baseline: { package: 'mutex 2', library: 'ioredis', version: '6' }, candidate: {} },
});

it('puts each figure of a regression into its own cell', () => {
  const page = comparisonPage(regression());
  expect(page).toMatchObject({
    title: 'Comparison',
    partial: null,
    intro: ['baseline: old', 'candidate: new'],
    environment: '2 cores, a processor, an os, Node v20.',
    verdict: {
      outcome: 'failed',
      status: { verdict: 'FAIL', text: expect.stringMatching(/^new against old: slower, 2 regressions/) as string },
    },
    suites: [
      {
        durationMs: 6400,
        summary: expect.stringContaining('\ncommands per cycle: baseline 2.00, candidate 5.00\n') as string,
        properties: { document: 'results/one/compare.json' },
      },
    ],
  });
  expect(linesOf(page.blocks[0])).toEqual([
    'baseline | candidate | change [95 % CI]',
    'throughput | 500/s | 400/s | -20 % [-20, -20] | ✗ regressed [violation]',
    'acquire p50 | 300us | 450us | +50 % [+50, +50] | ✗ regressed [violation]',
    'acquire p99 | 900us | 990us | +10 % [+10, +10]',
    'cycle p50 | 700us | 2.80ms | 4x [4, 4]',
    'cycle p99 | 0us | 5.00ms | -',
    'commands per cycle | 2.00 | 5.00 | worse [warning]',
    'round trips per cycle | 3.00 | 1.00 | ✓ improved [good]',
  ]);
  // 5 % more time for each lock is 1 / 1.05 of the throughput.
  expect(excessesOf(page)).toEqual(['Change -20.0 %, limit -4.76 %.', 'Change +50.0 %, limit +5.00 %.']);
  expect(caseLinesOf(page)).toEqual(
    expect.arrayContaining([
      'passed | validity | validity',
      'passed | metric | acquire and release p99 | too few samples',
    ]),
  );
  expect(page.suites[0].cases[4].evidence).toEqual(['old: 900us', 'new: 990us']);
  expect(page.points[4]).toMatchObject({
    value: 1.5,
    range: [1.5, 1.5],
    better: 'smaller',
    extra: 'each lock was measured 120 times for 200 ms, random seed 1',
  });
});

it('counts the failures of all 16 windows, and names the method', () => {
  expect(warningTexts(regression())).toEqual([
    expect.stringContaining('DOWN (32 times), RESET (48 times)'),
    expect.stringMatching(/^16 locks of the candidate/),
  ]);
  expect(linesOf(comparisonPage(regression()).blocks[2])).toEqual([
    'Details',
    'both measurements together show throughput -20.0 %, acquire p50 +50.0 %',
    expect.stringContaining('did not check mutual exclusion'),
    'lockbench 0, started at 2026-03-01T12:00:00.000Z; baseline: mutex 2, ioredis 6, 1 server; candidate: 3 servers; --ttl 2s --hold 3ms --think 7ms',
    expect.stringContaining('6 rounds'),
    '4 clients, one key each; seed 1',
    'this comparison can detect changes of at least 5.00 % (throughput) and 5.00 % (acquire p50)',
    'changes below this limit are ignored: 5.00 %',
    expect.stringContaining('factor of 1.5'),
    'other virtual machines on the same host used 3.0 % of the CPU time, processes waited for a CPU core 40 % of the time and the throughput of the baseline varied by 0 %',
  ]);
  expect(regression().exact.candidate.refused).toBe(80);
});

it('gives the same figures to a spreadsheet', () => {
  const near = (value: number): unknown => expect.closeTo(value);
  expect(csvRowsOf(comparisonPage(regression()))[1]).toEqual({
    schemaVersion: 2,
    kind: 'compare',
    startedAt: '2026-03-01T12:00:00.000Z',
    seed: 1,
    partial: false,
    verdict: 'regression',
    baseline: 'old',
    candidate: 'new',
    baselineCommit: 'a',
    candidateCommit: 'b',
    baselineClient: 'ioredis',
    candidateClient: 'node-redis',
    contenders: 4,
    keys: null,
    ttlMs: 2000,
    holdMs: 3,
    thinkMs: 7,
    metric: 'acquireP50',
    unit: 'us',
    baselineFigure: 300,
    candidateFigure: near(450),
    changeRatio: near(0.5),
    changeLowRatio: near(0.5),
    changeHighRatio: near(0.5),
    metricVerdict: 'regression',
    floorRatio: 0.05,
    smallestRatio: near(0.05),
    generations: 6,
    confirmingGenerations: 10,
    slices: 20,
    sliceMs: 200,
    baselineGrants: 1600,
    baselineCheckedGrants: 0,
    baselineViolations: null,
    baselineCommandsPerGrant: 2,
    baselineRoundTripsPerGrant: 3,
    candidateGrants: 1280,
    candidateCheckedGrants: 0,
    candidateViolations: null,
    candidateCommandsPerGrant: 5,
    candidateRoundTripsPerGrant: 1,
    countsComparable: true,
    invalid: '',
    folder: 'results/one',
    gated: true,
  });
});

it('tells the other verdicts apart', () => {
  const same = documentOf(sets(baseline), { plan: named });
  expect(speedSentence(same)).toBe('The locks differ by less than 5.0 % in throughput and 5.0 % in acquire p50');
  expect(speedSentence({ ...same, floor: { ...same.floor, isStrict: true } })).toContain('at most 5.0 % slower');
  expect(speedSentence(documentOf(sets({ ...baseline, locks: 130 }), { plan: named }))).toBe(
    'The candidate is faster: throughput +30.0 %',
  );
  expect(comparisonPage(documentOf(sets()))).toMatchObject({
    verdict: { outcome: 'undecided', status: { verdict: 'INCONCLUSIVE' } },
  });
  const failed = comparisonPage(documentOf(sets(), { kind: 'calibrate', failure: 'it was killed', interrupted: true }));
  expect(failed).toMatchObject({
    title: 'Calibration',
    answer: ['Reason: it was killed.'],
  });
  expect(resultsOf(failed)['Timed on this machine']).toBe('inconclusive');
  expect(caseLinesOf(failed)[0]).toBe('error | validity | validity | it was killed; the comparison was interrupted');
});

it('evaluates violations, but no counts, if the clients share keys', () => {
  const shared = documentOf(sets({ ...slower, violations: 2 }), { plan: { ...named, keys: 3 } });
  expect(violationSentence(shared)).toMatch(/Violations: 12 in 480 acquires of the candidate$/);
  expect(csvRowsOf(comparisonPage(shared))[0]).toMatchObject({ baselineViolations: 0, candidateViolations: 12 });
  expect(countRows(shared).map(({ mark }) => mark)).toEqual(['unknown', 'unknown']);
  expect(methodSentences({ ...shared, earlyEnd: 'decided', sharedServers: false }).slice(2, 5)).toEqual([
    'the measurement ended early, because the result was clear',
    '4 clients, which share 3 keys (--key-choice uniform); seed 1',
    'baseline and candidate used separate servers',
  ]);
});

it("does not take the socket writes of a user's client for round trips", () => {
  const own = documentOf(sets(), { plan: { ...plan, candidate: { ...side, file: 'lock.mjs', client: null } } });
  expect(countRows(own)[1]).toEqual({ label: 'socket writes per cycle', before: '3.00', now: '1.00', mark: 'unknown' });
});

it('says that the noise is unknown without a measurement', () => {
  expect(noiseSentence(documentOf([]))).toMatch(/^it is not known/);
  expect(methodSentences(documentOf([]))).toContain('this comparison had too few measurements to detect a change');
});
