/** Tries the usual cures: the same event without the cure and with it, its price, and an event that it cannot help. */
import type { StrategyPlan } from '../contract/index.js';
import { interrupted, isSafe, type ScorecardCell } from './cell.js';
import { faultCell, serverSplit, type EventRun } from './events.js';
import type { Cure, ScorecardRow } from './row.js';
import { isSimulated } from './simulated-cell.js';
import { eventTestOf, optionsFor, testOf, testsOf, type Planner, type Test } from './tests.js';

export interface CureTools extends Planner {
  measure(test: Test): Promise<ScorecardCell>;
  measureInRealTime(test: Test): Promise<ScorecardCell>;
  /** Waits for the result of a cell whose test may not have run yet. */
  resultOf(cell: ScorecardCell | undefined): Promise<ScorecardCell> | undefined;
}

type Measured = Promise<ScorecardCell> | undefined;
type Measure = () => Measured;

interface CurePlan extends Pick<Cure, 'name' | 'against'> {
  readonly without: Measure;
  readonly with: (without: ScorecardCell) => Measured;
  readonly price?: Measure;
  readonly limit?: Measure;
}

export const hasHelped = (cure: Cure): boolean => cure.without.outcome === 'BROKEN' && isSafe(cure.with);

/**
 * Returns whether the test of a mitigation says anything about this design. The tests of fsync and of a delayed restart
 * never promote a replica, and neither mitigation helps if the promoted replica lags.
 */
export function appliesTo({ topology }: ScorecardRow, name: Cure['name']): boolean {
  const hasReplicas = topology !== 'single' && topology !== 'quorum';
  return !(hasReplicas && (name === 'fsync' || name === 'delayed restart'));
}

async function tryCure(plan: CurePlan): Promise<Cure | null> {
  const without = await plan.without();
  if (without?.outcome !== 'BROKEN') return null;
  const cured = await plan.with(without);
  if (cured === undefined) return null;
  const cure = { name: plan.name, against: plan.against, without, with: cured };
  if (!hasHelped(cure)) return cure;
  const [limit, price] = await Promise.all([plan.limit?.(), plan.price?.()]);
  return { ...cure, ...(price && { price }), ...(limit && { limit }) };
}

/** @param stories The number of stories within which the lock broke without the cure. */
function byFault(lock: string, fault: string, tools: CureTools, stories?: number): Measure {
  const test = testsOf(lock, [[fault]], tools.faults, tools.resolve, tools.trials).at(0);
  return () => test && tools.measure({ ...test, stories, prediction: null });
}

function byEvent(lock: string, run: EventRun, tools: CureTools): Measure {
  const test = eventTestOf(lock, run, tools);
  return () => (test ? tools.measure({ ...test, prediction: null }) : undefined);
}

/** Virtual time has no disk, so these tests need real time. */
function fsync({ strategy }: ScorecardRow, design: StrategyPlan, tools: CureTools): CurePlan {
  const onDisk = (name: string, persistence: string, mustBreak: boolean): Measure => {
    const fault = tools.faults.find((one) => one.name === name);
    const test =
      fault &&
      testOf(strategy, design, fault, tools.resolve, tools.trials, { ...optionsFor(fault, design), persistence });
    return () => (test ? tools.measureInRealTime(mustBreak ? test : { ...test, prediction: null }) : undefined);
  };
  return {
    name: 'fsync',
    against: 'a power loss',
    without: onDisk('power-loss', 'everysec', true),
    with: onDisk('power-loss', 'always', false),
    limit: onDisk('restart-empty', 'always', true),
  };
}

function delayedRestart(row: ScorecardRow, design: StrategyPlan, tools: CureTools): readonly CurePlan[] {
  // No delay outlasts a lock without an expiry, and none brings back the counter of fencing tokens.
  if (!design.claims.expires || row.hasTokens || !isSimulated(design, 'delayed-restart')) return [];
  return [
    {
      name: 'delayed restart',
      against: 'lost data',
      without: () => tools.resultOf(faultCell(row, 'restart-empty')),
      with: ({ trials }) => byFault(row.strategy, 'delayed-restart', tools, trials)(),
      limit: () => tools.resultOf(faultCell(row, 'clock-jump')),
    },
  ];
}

function waitForReplicas(row: ScorecardRow, design: StrategyPlan, tools: CureTools): readonly CurePlan[] {
  const without = faultCell(row, 'promote-lagging', 'sentinel-failover');
  if (without === undefined || !('waitReplicas' in design.options) || row.strategy.includes('waitReplicas=')) return [];
  const lock = `${row.strategy}${row.strategy.includes('@') ? ',' : '@'}waitReplicas=all`;
  return [
    {
      name: 'WAIT',
      against: 'a lagging replica',
      without: () => tools.resultOf(without),
      with: ({ fault, trials }) => byFault(lock, fault, tools, trials)(),
      price: byEvent(lock, { event: 'server dies', options: { fault: 'failover@500ms,how=crash' } }, tools),
      limit: byFault(lock, 'restart-empty', tools),
    },
  ];
}

function synchronousReplica(row: ScorecardRow, tools: CureTools): readonly CurePlan[] {
  const name = 'synchronous replica';
  const options = { ...serverSplit, fault: `${serverSplit.fault},minReplicas=1` };
  return [
    {
      name,
      against: 'a lagging replica',
      without: () => tools.resultOf(faultCell(row, 'promote-lagging')),
      with: () => tools.resultOf(faultCell(row, 'promote-synchronous')),
    },
    {
      name,
      against: 'a split',
      without: () => tools.resultOf(row.cells.find(({ event }) => event === 'servers split')),
      with: byEvent(row.strategy, { event: 'servers split', options }, tools),
    },
  ];
}

type ToolsFor = (name: Cure['name']) => CureTools;

function plansFor(row: ScorecardRow, design: StrategyPlan, toolsFor: ToolsFor): readonly CurePlan[] {
  const isDesign = design.env === undefined && design.library === null;
  if (!isDesign || row.missing !== undefined || row.breaksWithoutFault !== undefined) return [];
  if (row.backend === 'postgres') return synchronousReplica(row, toolsFor('synchronous replica'));
  if (row.backend !== 'redis') return [];
  return [
    fsync(row, design, toolsFor('fsync')),
    ...delayedRestart(row, design, toolsFor('delayed restart')),
    ...waitForReplicas(row, design, toolsFor('WAIT')),
  ];
}

/** Tests each mitigation of a lock as soon as its fault has broken the lock. */
export async function tryCures(row: ScorecardRow, design: StrategyPlan, toolsFor: ToolsFor): Promise<readonly Cure[]> {
  const plans = plansFor(row, design, toolsFor).filter(({ name }) => appliesTo(row, name));
  const cures = await Promise.all(plans.map(tryCure));
  // Half of an interrupted trial would read as a mitigation that does not help, or that has no cost.
  return cures
    .filter((cure) => cure !== null)
    .filter((cure) => ![cure.with, cure.price, cure.limit].some((cell) => cell?.why === interrupted));
}
