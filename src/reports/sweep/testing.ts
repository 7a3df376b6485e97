import { exitCodes, type RunResult, type Settings } from '../../contract/index.js';
import { combinationsOf } from '../../plan/sweep.js';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { result } from '../benchmark/testing.js';

/** Creates a sweep. `runsOf` returns the results for one combination, or null if it was not measured. */
export function sweepOf(
  values: Readonly<Record<string, readonly string[]>>,
  runsOf: (settings: Settings) => readonly RunResult[] | null,
): Sweep {
  const options = Object.entries(values).map(([name, own]) => ({ name, values: own }));
  const runs = combinationsOf(options).map((settings) => {
    const measured = runsOf(settings);
    if (measured === null) return { settings, result: null, exitCode: null, why: 'the study was interrupted' };
    return { settings, result: result(measured), exitCode: exitCodes.ok, why: '' };
  });
  return {
    schemaVersion: 1,
    startedAt: '2026-01-01T12:00:00.000Z',
    seed: 42,
    id: 'test',
    partial: runs.some(({ exitCode }) => exitCode === null),
    exitCode: exitCodes.ok,
    folder: 'results/study',
    options,
    runs,
  };
}
