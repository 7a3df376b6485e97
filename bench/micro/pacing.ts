/**
 * Measures how much later than planned the operations start. Compares two ways to wait for the planned time: timers of
 * the event loop, and a separate thread that wakes the worker.
 */
import { CancelSource } from '../../src/base/cancel.js';
import { nowMs, nowNs, sleep, yieldTurn } from '../../src/base/clock.js';
import { threadTimes } from '../../src/base/thread-times.js';
import { emptyHistogram, quantileNs, recordNs } from '../../src/measure/record/histogram.js';
import { Pacer } from '../../src/measure/worker/pacer.js';
import { openCatalogue } from '../../src/plan/catalogue.js';
import { resolvePlan } from '../../src/plan/resolve.js';
import { group, batch } from './group.js';
import { seededRandom } from '../../src/base/random.js';
import { nextTurn } from '../../src/base/event-loop-turn.js';
import { retryPolicy } from '../../src/base/retry.js';

const ratesHz = [100, 1000, 5000, 10_000];
const contenders = 16;
const slices = 3;
const sliceMs = 500;

type WaitUntil = (ms: number) => Promise<unknown>;

async function slice(rateHz: number, until: WaitUntil, lateNs: Float64Array): Promise<void> {
  const firstMs = nowMs() + 5;
  const count = (rateHz * sliceMs) / 1000;
  let next = 0;
  const contender = async (): Promise<void> => {
    while (next < count) {
      const dueMs = firstMs + (next * 1000) / rateHz;
      next += 1;
      await until(dueMs);
      recordNs(lateNs, Math.max(0, nowNs() - dueMs * 1e6));
    }
  };
  await Promise.all(Array.from({ length: contenders }, contender));
}

export async function pacing(): Promise<void> {
  const ending = new CancelSource();
  const pacer = await Pacer.open(contenders, ending, (error) => {
    throw error;
  });
  const methods: Readonly<Record<string, WaitUntil>> = {
    'by timers': (ms) => sleep(Math.max(0, ms - nowMs()), ending),
    'woken by a thread': (ms) => pacer.until(ms),
  };
  const cpuNs = (): number =>
    (threadTimes()?.cpuNs ?? NaN) + (pacer.threadId === null ? NaN : (threadTimes(pacer.threadId)?.cpuNs ?? NaN));
  for (const rateHz of ratesHz) {
    process.stdout.write(`\ndelay of operations at ${rateHz} per second\n`);
    const measured = Object.entries(methods).map(([name, until]) => {
      return { name, until, lateNs: emptyHistogram(), cpuNs: 0, passedNs: 0 };
    });
    for (let i = 0; i < slices; i += 1)
      for (const one of measured) {
        const [beginCpuNs, beginNs] = [cpuNs(), nowNs()];
        await slice(rateHz, one.until, one.lateNs);
        one.cpuNs += cpuNs() - beginCpuNs;
        one.passedNs += nowNs() - beginNs;
      }
    for (const { name, lateNs, cpuNs: takenNs, passedNs } of measured) {
      const us = (ratio: number): string => ((quantileNs(lateNs, ratio) ?? NaN) / 1000).toFixed(0).padStart(6);
      const cores = (takenNs / passedNs).toFixed(2);
      process.stdout.write(`  ${name.padEnd(24)} p50 ${us(0.5)} us  p99 ${us(0.99)} us  ${cores} cores\n`);
    }
  }
  await pacer.close();
}

export async function planning(): Promise<void> {
  const catalogue = await openCatalogue();
  await group('plan', 1, (bench) => {
    bench.add('resolve the default plan', () => {
      resolvePlan({}, catalogue, 1);
    });
    bench.add('resolve five locks', () => {
      resolvePlan({ strategy: 'setnx,single,failover,redlock,redlock@quorum=all' }, catalogue, 1);
    });
  });
}

const longMs = 60_000;

export async function waiting(): Promise<void> {
  await group('retry policy', batch, (bench) => {
    const random = seededRandom(1);
    for (const kind of ['fixed', 'uniform', 'full-jitter'] as const) {
      const policy = retryPolicy({ kind, minMs: 5, maxMs: 500, limit: null });
      bench.add(kind, () => {
        for (let retry = 1; retry <= batch; retry += 1) policy.delayMs(retry, random);
      });
    }
  });
  await group(`turns of the event loop, ${batch} waiters`, batch, (bench) => {
    bench.add('16 waiters share a turn', async () => {
      await Promise.all(Array.from({ length: batch }, nextTurn));
    });
    bench.add('one turn for each waiter', async () => {
      await Promise.all(Array.from({ length: batch }, yieldTurn));
    });
    bench.add('one cancelled sleep for each waiter', async () => {
      const ending = new CancelSource();
      const all = Promise.all(Array.from({ length: batch }, () => sleep(longMs, ending)));
      ending.cancel();
      await all;
    });
  });
}
