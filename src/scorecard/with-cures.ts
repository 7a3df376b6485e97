/** Runs the trials of all cures, and measures what fsync costs. */
import type { Observer } from '../base/observer.js';
import { runSteps, type Step } from '../measure/studies/steps.js';
import type { ScorecardCell } from './cell.js';
import { cureTrialsOf, hasHelped } from './cures.js';
import { keyOf, type FinishedTests } from './finished-tests.js';
import { measureFreeLocks } from './free-locks.js';
import { lanesOf } from './lanes.js';
import { measureCell, repeatTest, type CellOptions } from './measure-cell.js';
import type { Cure, ScorecardRow } from './row.js';
import type { Planner, Test } from './tests.js';

interface Options extends Planner, CellOptions {
  readonly withEvents: readonly string[];
  readonly observer: Observer;
}

const isFsync = (cure: Cure): boolean => cure.name === 'fsync' && hasHelped(cure);

export async function withCures(
  rows: readonly ScorecardRow[],
  options: Options,
  finished: FinishedTests,
): Promise<readonly ScorecardRow[]> {
  const { withEvents, observer, signal } = options;
  const stored = (measure: typeof measureCell) => async (test: Test) => {
    const key = `cure: ${keyOf(test)}`;
    const cell = finished.find<ScorecardCell>(key) ?? (await measure(test, options));
    if (!signal.aborted && cell.outcome !== 'not tested') finished.keep(key, cell);
    return cell;
  };
  const tools = { ...options, measure: stored(measureCell), measureInRealTime: stored(repeatTest) };
  const trials = rows
    .filter(({ strategy }) => withEvents.includes(strategy))
    .flatMap((row) => cureTrialsOf(row, tools).map((trial) => ({ ...trial, row })));
  const results = new Map<unknown, Cure | null>();
  const stepOf = (trial: (typeof trials)[number]): Step<Cure | null> => ({
    title: `${trial.row.strategy}, mitigation: ${trial.name}`,
    total: trials.length,
    expectedMs: null,
    run: () => trial.run(),
    keep: (cure) => void results.set(trial, cure),
  });
  await runSteps(
    lanesOf(trials, ({ isSimulated }) => isSimulated, stepOf),
    { finished: 0, observer, signal },
  );
  const curesOf = (row: ScorecardRow) =>
    trials.filter((one) => one.row === row).flatMap((one) => results.get(one) ?? []);
  const strategies = rows.filter((row) => curesOf(row).some(isFsync)).map(({ strategy }) => strategy);
  if (strategies.length > 0) observer.phase('measuring the uncontended acquire time with fsync');
  const { measured } = await measureFreeLocks({ ...options, strategies }, finished, {
    persistence: 'always',
    warmup: '1s',
  });
  return rows.map((row) => {
    const freeLockUs = measured.get(row.strategy)?.freeLockUs;
    const cures = curesOf(row).map((cure) => (isFsync(cure) && freeLockUs ? { ...cure, freeLockUs } : cure));
    return cures.length === 0 ? row : { ...row, cures };
  });
}
