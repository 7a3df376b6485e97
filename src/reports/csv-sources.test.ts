/**
 * Gives every source a different value, so that a CSV column which reads the wrong one fails. The benchmark's columns
 * are in `benchmark/column-sources.test.ts`.
 */
import { expect, it } from 'vitest';
import type { Simulation } from '../contract/index.js';
import type { AgainstDocument } from '../measure/compare/against-document.js';
import type { CallsAgainstDocument } from '../apps/compare/document.js';
import type { CompareDocument } from '../measure/compare/document.js';
import { run } from './benchmark/testing.js';
import { againstPage } from './comparison/against-page.js';
import { callsAgainstPage } from '../apps/reports/comparison/calls-page.js';
import { comparisonPage } from './comparison/page.js';
import { conformancePage } from './conformance/page.js';
import { document as conformance } from './conformance/testing.js';
import { event, pageOf, row } from './scorecard/cards.testing.js';
import { recordOf } from './screens/screens.testing.js';
import { withGateAnswer } from './shared/gate-words.js';
import { csvRowsOf } from './shared/lines.testing.js';
import { callsPage } from '../apps/reports/simulation/calls-page.js';
import { simulationPage } from './simulation/page.js';
import { sweepPage } from './sweep/page.js';
import { sweepOf } from './sweep/testing.js';
import { statusVerdict } from './shared/verdict.js';

function timedComparison(flags: { partial?: boolean; comparable?: boolean; gated?: boolean }): unknown {
  const { partial = false, comparable = false, gated = false } = flags;
  const stored = recordOf<CompareDocument>('compare-two-locks');
  const { plan, exact, design, metrics, generations } = stored;
  const change = { estimate: 0.13, low: 0.12, high: 0.14 };
  const document: CompareDocument = {
    ...stored,
    seed: 3,
    startedAt: '2026-01-01T12:00:00.000Z',
    folder: 'results/one',
    partial,
    invalid: ['first', 'second'],
    plan: {
      ...plan,
      baseline: { ...plan.baseline, label: 'old', commit: 'aaa', client: 'ioredis' },
      candidate: { ...plan.candidate, label: 'new', commit: 'bbb', client: 'node-redis' },
      contenders: 6,
      keys: 7,
      ttlMs: 8,
      holdMs: 9,
      thinkMs: 10,
    },
    metrics: [
      {
        ...metrics[0],
        baseline: 11,
        candidate: 12,
        change,
        verdict: 'inconclusive',
        floor: 0.15,
        smallest: 0.16,
        gated,
      },
    ],
    generations: Array.from({ length: 4 }, () => generations[0]),
    confirming: Array.from({ length: 5 }, () => generations[0]),
    design: { ...design, slices: 13, sliceMs: 14 },
    exact: {
      baseline: {
        ...exact.baseline,
        grants: 21,
        checked: 22,
        violations: 23,
        commandsPerGrant: 24,
        roundTripsPerGrant: 25,
      },
      candidate: {
        ...exact.candidate,
        grants: 31,
        checked: 32,
        violations: 33,
        commandsPerGrant: 34,
        roundTripsPerGrant: 35,
      },
      comparable,
    },
  };
  return csvRowsOf(comparisonPage(document))[0];
}

it('fills the columns of a timed comparison', () => {
  expect(timedComparison({})).toEqual({
    schemaVersion: 2,
    kind: 'compare',
    startedAt: '2026-01-01T12:00:00.000Z',
    seed: 3,
    partial: false,
    verdict: 'regression',
    baseline: 'old',
    candidate: 'new',
    baselineCommit: 'aaa',
    candidateCommit: 'bbb',
    baselineClient: 'ioredis',
    candidateClient: 'node-redis',
    contenders: 6,
    keys: 7,
    ttlMs: 8,
    holdMs: 9,
    thinkMs: 10,
    metric: 'throughput',
    unit: 'hz',
    baselineFigure: 11,
    candidateFigure: 12,
    changeRatio: 0.13,
    changeLowRatio: 0.12,
    changeHighRatio: 0.14,
    metricVerdict: 'inconclusive',
    floorRatio: 0.15,
    smallestRatio: 0.16,
    generations: 4,
    confirmingGenerations: 5,
    slices: 13,
    sliceMs: 14,
    baselineGrants: 21,
    baselineCheckedGrants: 22,
    baselineViolations: 23,
    baselineCommandsPerGrant: 24,
    baselineRoundTripsPerGrant: 25,
    candidateGrants: 31,
    candidateCheckedGrants: 32,
    candidateViolations: 33,
    candidateCommandsPerGrant: 34,
    candidateRoundTripsPerGrant: 35,
    countsComparable: false,
    invalid: 'first; second',
    folder: 'results/one',
    gated: false,
  });
});

it('tells the flags of a timed comparison apart', () => {
  const off = { partial: false, countsComparable: false, gated: false };
  expect(timedComparison({ partial: true })).toMatchObject({ ...off, partial: true });
  expect(timedComparison({ comparable: true })).toMatchObject({ ...off, countsComparable: true });
  expect(timedComparison({ gated: true })).toMatchObject({ ...off, gated: true });
});

const revision = { name: 'main', commit: 'aaa' };

it('fills the columns of a comparison with an earlier commit', () => {
  const stored = recordOf<AgainstDocument>('compare-regression');
  const costs = [{ ...stored.exact.costs[0], verdict: 'unknown' } as const];
  expect(csvRowsOf(againstPage({ ...stored, revision, exact: { ...stored.exact, costs } }))[0]).toMatchObject({
    strategy: 'exists-lock',
    revision: 'aaa',
    cost: 'cost.roundTrips',
    unit: 'number',
    baseline: 1,
    candidate: 2,
    verdict: 'unknown',
  });
});

it('fills the columns of a comparison of application tests', () => {
  const stored = recordOf<CallsAgainstDocument>('compare-application');
  const [call] = stored.candidate;
  const [hold] = call.holds;
  const effects = ['a', 'b', 'c'].map((text) => ({ ...call.effects[0], text }));
  const holds = [{ ...hold, roundTrips: 4, sleepMs: 0, blocks: ['other call'] }];
  const candidate = [{ ...call, roundTrips: 6, connections: 5, holds, effects }];
  const baseline = [{ ...call, roundTrips: 7 }];
  const rows = csvRowsOf(callsAgainstPage({ ...stored, revision, baseline, candidate }));
  expect(rows[0]).toMatchObject({
    strategy: 'shop',
    revision: 'aaa',
    call: 'pay',
    cost: 'cost.roundTrips',
    unit: 'number',
    baseline: 7,
    candidate: 6,
  });
  expect(Object.fromEntries(rows.map(({ cost, candidate: value }) => [cost, value]))).toMatchObject({
    'cost.connections': 5,
    'cost.heldRoundTrips': 4,
    'cost.heldEffects': 3,
    'cost.sharedLocks': 1,
  });
});

it('inserts the answer of a comparison without moving values to other columns', () => {
  const verdict = statusVerdict({ verdict: 'FAIL', exitCode: 4, text: 'lock' }, true);
  const page = { ...conformancePage(conformance), verdict, csvTable: { columns: ['a', 'b'], rows: [[1, 2]] } };
  const answer = { verdict: 'worse', compared: ['mistakes'], notDecided: ['CPU time'], leftOut: ['probes'] } as const;
  expect(withGateAnswer(page, answer, 1).csvTable).toEqual({
    columns: ['a', 'answer', 'notDecided', 'leftOut', 'b'],
    rows: [[1, 'worse', 'CPU time', 'probes', 2]],
  });
});

it('fills the columns of a scorecard', () => {
  const cell = event('planned switch', 'no lock', {
    prediction: { outcome: 'held', why: 'predicted reason' },
    outageMs: 1,
    refusedOperations: 2,
    trials: 3,
    why: 'observed reason',
  });
  expect(csvRowsOf(pageOf([row('single', [cell])]))).toEqual([
    {
      lock: 'single',
      fault: 'failover',
      outcome: 'no lock',
      predicted: 'held',
      outageMs: 1,
      refusedOperations: 2,
      trials: 3,
      why: 'observed reason',
      command: 'again',
      event: 'planned switch',
    },
  ]);
});

it('fills the columns of a simulation', () => {
  expect(csvRowsOf(simulationPage(recordOf<Simulation>('simulate-bug'), 5, ''))).toEqual([
    { strategy: 'our-lock', stories: 174, mistake: 'overlap', trouble: 'long-jobs', story: 1 },
  ]);
});

it('fills the columns of an application test', () => {
  expect(csvRowsOf(callsPage(recordOf<Simulation>('simulate-race'), 5, ''))).toEqual([
    { calls: 'bookings', stories: 27, mistake: 'race', story: 'cancel:1,cancel:1,switch@A.2' },
  ]);
});

it('fills the columns of the conformance tests', () => {
  expect(csvRowsOf(conformancePage(conformance))[2]).toEqual({
    contestant: 'redlock@quorum=all on ioredis, 5 masters',
    case: 'not-promised',
    behaviour: 'It behaves.',
    verdict: 'not-claimed',
    fails: true,
    evidence: 'gone',
    missingClaims: 'ownerRelease',
    durationMs: 1500,
  });
});

it('gives each row of a sweep its own settings, also after a run without a result', () => {
  const sweep = sweepOf({ keys: ['1', '2', '3'], ttl: ['4s'] }, ({ keys }) =>
    keys === '1' ? null : [run('single', { grants: 100 * Number(keys) })],
  );
  expect(csvRowsOf(sweepPage(sweep))).toMatchObject([
    { 'option keys': '2', 'option ttl': '4s', grants: 200 },
    { 'option keys': '3', 'option ttl': '4s', grants: 300 },
  ]);
});
