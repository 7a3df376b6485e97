import { expect, it } from 'vitest';
import type { FromWorker, ToWorker } from '../worker/protocol.js';
import type { WorkerPool } from '../worker/worker-pool.js';
import { contenderFaults } from './contender-faults.js';

/** Changes the clock rate of three workers, each of which reports 10 ms more drift than the one before it. */
async function changeRate(sparedWorker?: number): Promise<{ told: number[]; leastMs: number }> {
  const told: number[] = [];
  const listeners = new Set<(worker: number, message: FromWorker) => void>();
  const workerPool = {
    tasks: [0, 1, 2].map((index) => ({ index })),
    works: () => true,
    listen(listener: (worker: number, message: FromWorker) => void) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    tell(worker: number, { id }: Extract<ToWorker, { kind: 'set-clock-rate' }>) {
      told.push(worker);
      for (const listener of listeners) listener(worker, { kind: 'stepped', id, movedMs: -10 * (worker + 1) });
    },
  };
  const contenders = contenderFaults(workerPool as unknown as WorkerPool)(Math.random);
  return { told, leastMs: await contenders.setClockRate(0.9, sparedWorker) };
}

it('changes the clock of every worker, and returns the smallest change', async () => {
  expect(await changeRate()).toEqual({ told: [0, 1, 2], leastMs: -10 });
});

it('neither changes nor measures the clock of a spared worker', async () => {
  expect(await changeRate(0)).toEqual({ told: [1, 2], leastMs: -20 });
});
