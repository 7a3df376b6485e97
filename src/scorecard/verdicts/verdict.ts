/** Turns the records of a test into its cell. No other code decides an outcome. */
import type { LockTest, RunResult, Simulation } from '../../contract/index.js';
import type { Verdict } from '../cell.js';
import type { Test } from '../tests.js';
import { verdictOfRun } from './of-run.js';
import { verdictOfFindings, verdictOfSearch, type SearchedEvent } from './of-search.js';
import { verdictOfTestCase, type FinishedTestCase } from './of-test-case.js';

type Records =
  | { readonly run: RunResult; readonly test: Pick<Test, 'isInstant' | 'plan'> }
  | { readonly search: Simulation }
  | { readonly lockTest: LockTest; readonly event: SearchedEvent }
  | FinishedTestCase;

export function verdictOf(records: Records): Verdict {
  if ('run' in records) return verdictOfRun(records.run, records.test);
  if ('search' in records) return verdictOfSearch(records.search);
  if ('lockTest' in records) return verdictOfFindings(records.lockTest, records.event);
  return verdictOfTestCase(records);
}
