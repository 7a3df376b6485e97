/** Saves the coverage after test files, because Vitest kills a process that needs long to write it at its exit. */
import { takeCoverage } from 'node:v8';
import { afterAll } from 'vitest';

/** Saving takes too long to do it after each of several hundred short files. */
const leastGapMs = 1500;

afterAll(() => {
  if (performance.now() - Number(process.env['COVERAGE_SAVED_MS'] ?? 0) < leastGapMs) return;
  takeCoverage();
  process.env['COVERAGE_SAVED_MS'] = String(performance.now());
});
if (process.listenerCount('SIGTERM') === 0) process.once('SIGTERM', () => process.exit());
