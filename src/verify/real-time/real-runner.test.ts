import { expect, it } from 'vitest';
import { strategyOf } from '../../measure/run/evaluated.testing.js';
import { firstGuess } from '../test-cases/facts.js';
import type { LockProfile } from '../test-cases/history.js';
import { RealRunner, type RealSetup } from './real-runner.js';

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
