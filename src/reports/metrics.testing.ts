import { expect } from 'vitest';
import type { RunResult } from '../contract/index.js';
import { metrics } from '../measure/metrics/metrics.js';
import { evaluateThreshold } from '../measure/metrics/thresholds.js';
import { csvTableOf } from './benchmark/columns.js';
import { result } from './benchmark/testing.js';

export const commandMetrics = ['commandsPerGrant', 'roundTripsPerGrant'] as const;

/** Metrics of events, which may be 0. For a working lock, every other measured metric must be positive. */
const mayBeZero =
  /^(violations|starved|unknown|errors|(uncontended\.)?failed|outage|handoffs|growth\..*|refused\..*|.*\.count)$/;
/** Metrics that need an option, or more samples than a short run has. */
const mayBeMissing = /^(trialsViolated|overruns|(cost|growth|hold|extend|sendDelay|acquire)\..*|.*\.p\d+)$/;
const needsLongRun = /^(starved|cpu\.growth|heap\.growth)$/;

/**
 * Asserts that threshold checks and the CSV report see the same value for each metric.
 * @param unmeasured Names of the metrics that must be null
 */
export function expectHonestMetrics(run: RunResult, unmeasured: readonly string[]): void {
  const { columns, rows } = csvTableOf(result([run]));
  for (const { name, unit, field = name } of metrics) {
    const about = `${run.strategy}: ${name}`;
    const always = { text: name, strategy: null, metric: name, operator: '>=', limit: 0, unit } as const;
    const { observed, ok, why } = evaluateThreshold(always, run);
    expect([ok, why === ''], about).toEqual([observed !== null, observed !== null]);
    if (field !== null) expect(rows[0][columns.indexOf(field)], about).toBe(observed);
    const lacksLoad = name.startsWith('uncontended.') && run.freeKey === null;
    if (unmeasured.includes(name) || lacksLoad) expect(observed, about).toBeNull();
    else if (!mayBeMissing.test(name) && !needsLongRun.test(name)) expect(observed, about).not.toBeNull();
    // The strategy `none` sends no requests, so its latencies may be 0.
    if (!mayBeZero.test(name) && run.design !== 'none') expect(observed, about).not.toBe(0);
  }
  for (const name of commandMetrics.filter((one) => unmeasured.includes(one)))
    expect([run[name], run.freeKey?.[name] ?? null], `${run.strategy}: ${name} in JSON`).toEqual([null, null]);
}
