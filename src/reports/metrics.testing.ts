import { expect } from 'vitest';
import type { RunResult } from '../contract/index.js';
import { metrics } from '../measure/metrics/metrics.js';
import { judgeThreshold } from '../measure/metrics/thresholds.js';
import { csvTableOf } from './benchmark/columns.js';
import { result } from './benchmark/testing.js';

export const commandMetrics = ['commandsPerGrant', 'roundTripsPerGrant'] as const;

/** Metrics that count events. All other metrics of a working lock are larger than 0 if they were measured. */
const mayBeZero = /^(violations|starved|unknown|errors|handoffs|refused\..*|.*\.count)$/;
/** Metrics that need an option, or more samples than a short run has. */
const mayBeMissing = /^(trialsViolated|(cost|extend|sendDelay|acquire)\..*|.*\.p\d+)$/;

/** Checks that thresholds and the CSV report agree on each metric. `unmeasured`: metrics that must have no value. */
export function expectHonestMetrics(run: RunResult, unmeasured: readonly string[]): void {
  const { columns, rows } = csvTableOf(result([run]));
  for (const { name, unit, field = name } of metrics) {
    const about = `${run.strategy}: ${name}`;
    const always = { text: name, strategy: null, metric: name, operator: '>=', limit: 0, unit } as const;
    const { observed, ok, why } = judgeThreshold(always, run);
    expect([ok, why === ''], about).toEqual([observed !== null, observed !== null]);
    if (field !== null) expect(rows[0][columns.indexOf(field)], about).toBe(observed);
    if (unmeasured.includes(name)) expect(observed, about).toBeNull();
    else if (!mayBeMissing.test(name)) expect(observed, about).not.toBeNull();
    // Without a lock, there is no request that could take time.
    if (!mayBeZero.test(name) && run.design !== 'none') expect(observed, about).not.toBe(0);
  }
  for (const name of commandMetrics.filter((one) => unmeasured.includes(one)))
    expect([run[name], run.freeKey?.[name] ?? null], `${run.strategy}: ${name} in JSON`).toEqual([null, null]);
}
