import { expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { bugsOf, simulatedLocks } from './simulated.js';

const runOf = (nodes: number, bugs: number): RunResult =>
  ({
    design: 'ours',
    backend: 'redis',
    topology: { kind: nodes === 1 ? 'single' : 'quorum', nodes, replicas: 0 },
    lockTest: { findings: Array.from({ length: bugs }, () => ({ isMistake: true })) },
  }) as unknown as RunResult;

const shown = (...runs: RunResult[]) => simulatedLocks(runs, true).map((run) => [run.strategy, bugsOf(run).length]);

it('shows the simulation of a sweep for each set of servers', () => {
  expect(shown(runOf(1, 0), runOf(3, 1), runOf(3, 1))).toEqual([
    ['ours on one Redis server', 0],
    ['ours on 3 independent Redis servers', 1],
  ]);
});

it('shows a bug that only the simulation after resuming has found', () => {
  expect(shown(runOf(1, 0), runOf(1, 1))).toEqual([['ours', 1]]);
});
