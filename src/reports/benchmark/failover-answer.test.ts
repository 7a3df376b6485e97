import { expect, it } from 'vitest';
import type { FailoverKind, FailoverResult } from '../../contract/failover.js';
import { exitCodes, type RunResult } from '../../contract/index.js';
import table from '../table.js';
import { runPage } from './page.js';
import { failed, fault, rendered, result, run } from './testing.js';
import { exitCodeOf } from '../../measure/metrics/assessment.js';

const recovered = {
  recovery: 'recovered',
  serversReadyMs: 3000,
  worksMs: 3400,
  watchedMs: 15_200,
  newProcessMs: 3200,
} as const;
const stuck = { recovery: 'no recovery', worksMs: null, stuckProcesses: 2 } as const;

function after(how: FailoverKind, changes: Partial<FailoverResult> = {}): RunResult {
  return run(`ours (${how})`, {
    topology: { kind: 'replicated', nodes: 1, replicas: 2 },
    timerMs: 3000,
    faults: [fault({ name: 'failover' })],
    failover: { lock: 'ours', how, ...recovered, stuckProcesses: 0, lastError: null, unansweredMs: 0, ...changes },
  });
}

it('says which failovers a lock did not survive, and what it saw', () => {
  const planned: RunResult = { ...after('planned', stuck), nodeFailures: [{ node: 0, code: 'READONLY', count: 212 }] };
  const runs = [after('crash'), after('silent', { ...stuck, unansweredMs: 15_000 }), planned];
  expect(runPage(result(runs)).answer).toEqual([
    'ours did not recover from 2 of 3 failovers, although the servers did.',
  ]);
  const text = rendered(table, result(runs));
  expect(text).toMatch(/\(silent\) +3.00s +not within 15s/);
  expect(text).toContain('primary is unresponsive: at the end, clients had waited 15.0s for their acquire to return.');
  expect(text).toContain('planned switchover: it sent 212 commands to the old primary, which replied READONLY.');
  expect(exitCodeOf(runs, false)).toBe(exitCodes.ok);
});

it('does not pass a run that was too short', () => {
  const runs = [after('silent', { ...stuck, recovery: 'not decided' })];
  expect(runPage(result(runs)).answer).toEqual([
    'Inconclusive: this run cannot tell whether ours can recover from an unresponsive primary.',
  ]);
  expect(exitCodeOf(runs, false)).toBe(exitCodes.invalid);
});

it('names two holders first', () => {
  const runs = [after('silent', stuck), { ...after('planned'), verdicts: [failed('mutual-exclusion', 93)] }];
  const { answer, blocks } = runPage(result(runs));
  expect(answer[0]).toBe('ours (planned): two clients held the lock at the same time (93 times).');
  expect(blocks[0]).toMatchObject({
    explanation: expect.arrayContaining([
      { label: 'Design', text: 'This lock does not guarantee mutual exclusion in a failover.' },
    ]),
    actions: [{ code: expect.stringContaining('failover.md#two-holders') }],
  });
});
