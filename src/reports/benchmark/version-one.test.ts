import { expect, it } from 'vitest';
import type { FaultRecord, RunResult } from '../../contract/index.js';
import { runPage } from './page.js';
import { failed, fault, freeKey, passed, point, result, run, series, type RunChanges } from './testing.js';

type Fields = Readonly<Record<string, unknown>>;
const documentOf = (given: RunResult) => runPage(result([given])).firstVersion?.() as { runs: Fields[] };
const converted = (changes: RunChanges): Fields => documentOf(run('a', changes)).runs[0];

it('has schema version 1, and no comparisons', () => {
  expect(documentOf(run('a'))).toMatchObject({ schemaVersion: 1, runs: [{ strategy: 'a', engine: 'redis' }] });
  expect(documentOf(run('a'))).not.toHaveProperty('comparisons');
});

it('leaves out later fields of a run', () => {
  const later: RunChanges = {
    design: 'a',
    file: './lock.mjs',
    env: ['HOST'],
    warmup: { longestMs: 1, count: 1, unsteady: 0 },
    requests: { asked: 1, succeeded: 1, gaveUp: 0, failed: 0, open: 0 },
    capacityHz: 90,
    backend: 'redis',
    operations: 5,
    refusedOperations: 2,
    freeKey: freeKey(),
    lateHolders: { grants: 3 },
    machines: [],
    course: { startedAt: '2026-03-02T10:15:30.000Z', outages: [], limits: [] },
    joinedSeries: series([1]),
  };
  expect(Object.keys(converted(later)).filter((name) => name in later)).toEqual([]);
});

it('leaves out later fields inside a run', () => {
  const { claims } = run('a');
  const old = converted({
    series: [point(1, {}, { wantedHz: 9, failed: 1, errors: 2, p90Us: 3, limitedBy: 'lock' })],
    nodeFailures: [{ node: 1, code: 'OOM', count: 4, message: 'no memory' }],
    claims: { ...claims, honoursWaitTime: false },
    fairness: { jain: 0.9, starved: 1, grantsOf: [1], waitUsOf: [2] },
  });
  expect([old['series'], old['nodeFailures'], old['claims'], old['fairness']]).toEqual([
    [{ tMs: 1000, grants: 100, p50Us: null, p99Us: null, violations: 0, violationMs: null }],
    [{ node: 1, code: 'OOM', count: 4 }],
    { ...claims, waitsAsAsked: false },
    { jain: 0.9, starved: 1 },
  ]);
});

it('lists each check once, under its earlier name and with evidence as text', () => {
  const harmless = { ...failed('contiguity', 2, ['too late']), isHarmless: true } as const;
  expect(converted({ verdicts: [passed('mutual-exclusion-recheck', 300), harmless] })['verdicts']).toEqual([
    { check: 'mutual-exclusion-cell', verdict: 'pass', claimed: true, violations: 0, upperBound: 0.01, evidence: [] },
    { check: 'contiguity', verdict: 'fail', claimed: true, violations: 2, upperBound: null, evidence: ['too late'] },
  ]);
});

it.each<[string, Partial<FaultRecord>]>([
  ['cut', {}],
  ['cut; no effect: idle; not healed: gone', { whyNoEffect: 'idle', whyNotHealed: 'gone' }],
  ['cut', { startedMs: null }],
  ['idle', { startedMs: null, whyNoEffect: 'idle' }],
])('describes a fault in one text: %s', (what, changes) => {
  expect(converted({ faults: [fault({ what: 'cut', ...changes })] })['faults']).toMatchObject([{ what }]);
});

it('names the servers of a fault only as its target', () => {
  const steps = [{ atMs: 5, what: 'promoted', server: 'replica 1', isPromoted: true } as const];
  const [old] = converted({ faults: [fault({ steps })] })['faults'] as Fields[];
  expect([old['target'], old['steps']]).toEqual(['master 2, master 4', [{ atMs: 5, what: 'promoted' }]]);
  expect(['servers', 'clients', 'whyNoEffect', 'whyNotHealed'].filter((name) => name in old)).toEqual([]);
});
