/** Reads a scorecard, and the finished tests from which `scorecard --full` resumes. */
import { existsSync } from 'node:fs';
import type { LoadFigures, LockTest } from '../contract/index.js';
import type { ScorecardCell } from '../scorecard/cell.js';
import { FinishedTests } from '../scorecard/finished-tests.js';
import type { Tuning } from '../scorecard/load.js';
import type { ScorecardRow } from '../scorecard/row.js';
import { scorecardFile, type Scorecard } from '../scorecard/scorecard.js';
import { readStored, readVersion1 } from './file.js';
import { withNulls } from './lacking.js';
import { currentLockTest } from './lock-test.js';
import { currentCell, currentReason } from './scorecard-words.js';

export function readScorecard(folder: string): Scorecard {
  return currentScorecard(readVersion1<Scorecard>(folder, scorecardFile));
}

export function currentScorecard(stored: Scorecard): Scorecard {
  const { rows, known, tuning } = stored;
  return {
    ...stored,
    rows: rows.map(currentRow),
    ...(known && { known: currentRow(known) }),
    ...(tuning && { tuning: currentTuning(tuning) }),
  };
}

/** @param file Null if the tests are not stored. */
export function readFinishedTests(file: string | null): FinishedTests {
  const stored = file !== null && existsSync(file) ? (readStored(file, JSON.parse) as Record<string, object>) : {};
  const tests = Object.entries(stored).map(([key, test]) => [key, currentTest(test)] as const);
  return new FinishedTests(file, Object.fromEntries(tests));
}

const currentTest = (test: object): object =>
  'outcome' in test ? currentCell(test as ScorecardCell) : withCurrentLockTest(test);

function currentRow(row: ScorecardRow): ScorecardRow {
  const { cells, underLoad } = row;
  return {
    ...withCurrentLockTest(withNulls(row, 'setUp')),
    cells: cells.map(currentCell),
    ...(underLoad && { underLoad: { ...underLoad, why: currentReason(underLoad.why) } }),
  };
}

function withCurrentLockTest<T extends { readonly lockTest?: LockTest }>(stored: T): T {
  return stored.lockTest === undefined ? stored : { ...stored, lockTest: currentLockTest(stored.lockTest) };
}

function currentTuning(stored: Tuning): Tuning {
  const current = (figures: LoadFigures): LoadFigures => withNulls(figures, 'meanWaitUs', 'lateShare');
  const delays = stored.delays.map((delay) => ({ ...delay, ...current(delay) }));
  return { ...stored, delays, afterCrash: stored.afterCrash && current(stored.afterCrash) };
}
