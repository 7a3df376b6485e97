/** Schedules the tests of all mitigations, and measures what fsync costs. */
import type { Observer } from '../base/observer.js';
import type { ScorecardCell } from './cell.js';
import { hasHelped, tryMitigations, type MitigationTools } from './mitigations.js';
import type { FinishedTests } from './finished-tests.js';
import { measureFreeLocks } from './free-locks.js';
import { measureCell, repeatTest, type CellOptions } from './measure-cell.js';
import type { Mitigation, ScorecardRow } from './row.js';
import type { Schedule } from './schedule.js';
import type { Planner, Test } from './tests.js';

interface Options extends Planner, CellOptions, Pick<MitigationTools, 'resultOf'> {
  readonly observer: Observer;
  readonly schedule: Schedule;
  readonly finished: FinishedTests;
}

/** @param row Its cells can be placeholders, whose results `options.resultOf` supplies. */
export function testMitigations(row: ScorecardRow, options: Options): Promise<readonly Mitigation[]> {
  const { schedule, finished } = options;
  const measure = async (name: Mitigation['name'], test: Test, isTimed: boolean): Promise<ScorecardCell> => {
    const key = `cure: ${finished.keyOf(test)}`;
    const title = `${row.strategy}, mitigation: ${name}`;
    const run = (): Promise<ScorecardCell> => (isTimed ? repeatTest : measureCell)(test, options);
    const cell =
      finished.find<ScorecardCell>(key) ?? (await schedule.run({ test, title, isTimed, isUrgent: true, run }));
    if (cell.outcome !== 'not tested') finished.keep(key, cell);
    return cell;
  };
  const [design] = options.resolve({ strategy: row.strategy }).strategies;
  const toolsFor = (name: Mitigation['name']): MitigationTools => ({
    ...options,
    measure: (test) => measure(name, test, false),
    measureInRealTime: (test) => measure(name, test, true),
  });
  return tryMitigations(row, design, toolsFor, options.signal);
}

const isFsync = (mitigation: Mitigation): boolean => mitigation.name === 'fsync' && hasHelped(mitigation);

/** Adds the uncontended acquire time to each fsync that has helped. No other test may run meanwhile. */
export async function withFsyncCost(rows: readonly ScorecardRow[], options: Options): Promise<readonly ScorecardRow[]> {
  const strategies = rows.filter(({ cures }) => cures?.some(isFsync)).map(({ strategy }) => strategy);
  if (strategies.length > 0) options.observer.phase('measuring the uncontended acquire time with fsync');
  const { measured } = await measureFreeLocks({ ...options, strategies }, options.finished, { persistence: 'always' });
  return rows.map((row) => {
    const freeLockUs = measured.get(row.strategy)?.freeLockUs;
    if (!freeLockUs || row.cures === undefined) return row;
    return {
      ...row,
      cures: row.cures.map((mitigation) => (isFsync(mitigation) ? { ...mitigation, freeLockUs } : mitigation)),
    };
  });
}
