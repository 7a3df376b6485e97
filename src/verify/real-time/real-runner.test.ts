import { expect, it } from 'vitest';
import { strategyOf } from '../../measure/run/evaluated.testing.js';
import { firstGuess } from '../test-cases/facts.js';
import type { LockProfile } from '../test-cases/history.js';
import { RealRunner, testCasesAtOnce, type RealSetup } from './real-runner.js';

/** Stands for a runner that has seen its lock use a Redis server. It starts no process. */
class PreparedRunner extends RealRunner {
  override get facts(): LockProfile {
    return firstGuess({ servers: 1, mayBeDown: 0, canExtend: false, runsJobs: true });
  }

  override get usedServers(): readonly number[] {
    return [0];
  }
}

it.for([
  ['late-answer', true],
  ['lose-lock', false],
  ['busy-processes', false],
] as const)('the wall clock can run the fault %s: %s', ([kind, expected], { signal, onTestFinished }) => {
  const setup = { strategy: strategyOf('ours', {}), endpoints: [], signal } as unknown as RealSetup;
  const runner = new PreparedRunner(setup, {} as never, [], {});
  onTestFinished(() => runner.close());
  const faults = [{ kind, forMs: 100, process: 1, step: 0 }];
  expect(runner.canRun({ ttlMs: 1000, seed: 0, clients: [], rivals: [], faults })).toBe(expected);
});

it.each([
  [1, undefined, 14],
  [1, 24, 6],
  [0, 24, 6],
  [4, 24, 1],
  [4, 2, 1],
])('with %i connections in each process and %s allowed, runs %i test cases at a time', (each, allowed, count) => {
  expect(testCasesAtOnce(each, allowed)).toBe(count);
});
