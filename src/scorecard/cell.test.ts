import { expect, it } from 'vitest';
import { standstillEvidence } from '../verify/checks/assumptions.js';
import { evaluated } from '../verify/checks/shared/verdict.js';
import { etcd, fault, quorum, replicated, run, type RunChanges } from '../reports/benchmark/testing.js';
import { LockbenchError, type ErrorCode, type FaultOutcome } from '../contract/index.js';
import { emptyCell, reasonOf } from './cell.js';
import { planOf } from '../measure/run/testing.js';
import { cellOfTrials } from './measure-cell.js';
import { outageOf, outcomeOf, verdictOfRun } from './verdicts/of-run.js';

it('calls harm a late write only if the run could have shown two holders', async () => {
  const test = { isInstant: false, plan: await planOf({ strategy: 'postgres' }) };
  const harm = { words: 'item sold twice', count: 1, costOnly: false };
  const verdicts = [evaluated('assumptions', true, 1, 10, [standstillEvidence(3_500)!])];
  expect(outcomeOf(run('postgres', { harm }), test)[0]).toBe('late write');
  expect(outcomeOf(run('postgres', { harm, verdicts }), test)[0]).toBe('not decided');
});

it.each([
  { vanished: 0, changes: { lost: ['primary'] }, outcome: 'held' },
  { vanished: 0, changes: { outlastedStallMs: 300 }, outcome: 'not decided' },
  { vanished: 1, changes: { lost: ['primary'] }, outcome: 'not decided' },
  { vanished: 1, changes: { breaksClocks: true }, outcome: 'not decided' },
])('a fault with $changes that removes $vanished held locks gives $outcome', async ({ vanished, changes, outcome }) => {
  const test = { isInstant: true, plan: await planOf({ strategy: 'single', duration: '9s' }) };
  const verdicts = [
    evaluated('mutual-exclusion', true, 0, 10, []),
    evaluated('validity-honoured', true, vanished, 10, []),
  ];
  expect(outcomeOf(run('single', { verdicts, faults: [fault(changes)] }), test)[0]).toBe(outcome);
});

it('lets a lock that disappeared outweigh good runs, but not two holders', () => {
  const trial = (outcome: FaultOutcome | 'not decided', why = '') => ({
    ...emptyCell({ fault: 'power-loss', prediction: null, command: '' }, why),
    outcome,
  });
  const lost = { ...trial('not decided'), hasFailedCheck: true } as const;
  const idle = trial('not decided', 'the fault had no effect');
  expect(cellOfTrials([trial('held')], [idle])?.outcome).toBe('held');
  expect(cellOfTrials([trial('held')], [lost, idle])).toBe(lost);
  expect(cellOfTrials([], [lost, idle])).toBe(lost);
  expect(cellOfTrials([trial('held'), trial('BROKEN')], [lost])?.outcome).toBe('BROKEN');
});

it.each<[string, number | null, RunChanges]>([
  ['a fault that has not begun', null, { faults: [fault({ startedMs: null })] }],
  ['a quick restart', 0, {}],
  ['a restart of a leader under a held lock', null, etcd],
  ['a measured election', 700, { ...etcd, outages: [{ round: 1, fromMs: 2100, untilMs: 2800, hasEnded: true }] }],
  ['a crashed holder that blocks its key', 1086, { orphans: { count: 1, longestMs: 1086 } }],
  ['a crashed holder whose session ends at once', 0, { orphans: { count: 1, longestMs: 9 } }],
])('%s has the outage %s', (_, ms, changes) => {
  expect(outageOf(run('a', { outages: [], faults: [fault({ restartedMs: 2050 })], ...changes }))).toBe(ms);
});

it.each<[ErrorCode, hint: string, reason: string]>([
  ['NO_SERVER', 'Do one of these:\n  Debian: a\n  macOS: b', 'no etcd. To see how to get it: npx lockbench doctor'],
  ['NO_REDIS', 'Install it: brew install redis', 'no etcd. To see how to get it: npx lockbench doctor'],
  ['SERVER_FAILED', 'Its log:\nfull', 'no etcd. Its log:\nfull'],
  ['SERVER_FAILED', '', 'no etcd'],
])('gives the reason for %s with the hint %j', (code, hint, reason) => {
  expect(reasonOf(new LockbenchError(code, 'no etcd.', hint))).toBe(reason);
});

it.each([
  ['overstay', { outcome: 'late write' }],
  ['granted-in-time', { outcome: 'BROKEN', rule: 'granted-late' }],
  ['fencing-order', { outcome: 'BROKEN', rule: 'fence-not-growing' }],
  ['deadlock-freedom', { outcome: 'no lock' }],
  ['keys-left', { outcome: 'not decided', hasFailedCheck: true }],
])('a run that fails %s has no green cell', async (check, cell) => {
  const test = { isInstant: true, plan: await planOf({ strategy: 'single' }) };
  const verdicts = [evaluated('mutual-exclusion', true, 0, 10, []), evaluated(check, true, 1, 10, [])];
  expect(verdictOfRun(run('single', { verdicts }), test)).toMatchObject(cell);
});

it('lets a failover without recovery outweigh one that recovered', () => {
  const empty = emptyCell({ fault: 'failover', prediction: null, command: '' }, '');
  const trials = (['no lock', 'no lock', 'held'] as const).map((outcome) => ({ ...empty, outcome }));
  expect(cellOfTrials(trials, [])).toMatchObject({ outcome: 'no lock', outcomes: { 'no lock': 2, held: 1 } });
});

it.each([
  ['crash', 0, replicated, 'not decided'],
  ['crash', 3400, replicated, 'held'],
  ['planned', 0, replicated, 'held'],
  ['crash', 0, quorum, 'held'],
] as const)('a failover by %s with an outage of %i ms is evaluated: %#', async (how, worksMs, servers, outcome) => {
  const test = { isInstant: true, plan: await planOf({ strategy: 'single', duration: '9s' }) };
  const failover = { how, worksMs, recovery: 'recovered' } as RunChanges['failover'] & object;
  expect(outcomeOf(run('lock', { ...servers, failover, faults: [fault()] }), test)[0]).toBe(outcome);
});
