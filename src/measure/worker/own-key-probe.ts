/** Takes locks that nobody else wants, to show whether the client of this worker works. No other figure counts them. */
import { nowMs, sleep } from '../../base/clock.js';
import { benchmarkRenderer } from '../../base/outside-data.js';
import type { Port } from './protocol.js';
import type { WorkerContext } from './worker-context.js';

export const probePauseMs = 100;

/** Runs until the measurement ends. Each request has a new key, because some locks stay taken after their job. */
export async function probeOwnKeys(
  { session, plan, request, ending }: WorkerContext,
  worker: number,
  port: Port,
): Promise<void> {
  const render = benchmarkRenderer(plan.keyPrefix);
  const report = (isGranted: boolean, cause?: unknown): void => {
    const error = cause instanceof Error ? render('error', cause.message) : null;
    if (!ending.cancelled) port.send({ kind: 'probed', atMs: nowMs(), isGranted, error });
  };
  for (let count = 0; !ending.cancelled; count += 1) {
    try {
      const outcome = await session.acquire(`${plan.keyPrefix}own-${worker}-${count}`, { ...request, waitMs: 0 });
      report(outcome.kind === 'granted', outcome.kind === 'unknown' ? outcome.failure.cause : null);
      if (outcome.kind === 'granted') await session.release(outcome.grant);
    } catch (error) {
      report(false, error);
    }
    await sleep(probePauseMs, ending);
  }
}
