import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sweepFile } from '../measure/sweeps/sweep.js';
import { missingRunSuites } from '../reports/sweep/missing-runs.js';
import { readSweep } from './sweep.js';

it.each([
  [true, 0, 6],
  [true, 5, 5],
  [true, 130, 130],
  [false, 0, 0],
])('reads a sweep with partial %s and exit code %i as %i', (partial, exitCode, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'sweep-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, sweepFile), JSON.stringify({ schemaVersion: 1, partial, exitCode, runs: [] }));
  const sweep = readSweep(folder);
  expect(sweep.exitCode).toBe(expected);
  const outcomes = missingRunSuites(sweep).flatMap(({ cases }) => cases.map(({ outcome }) => outcome));
  expect(outcomes).toEqual(partial ? ['error'] : []);
});
