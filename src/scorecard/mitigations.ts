/**
 * Tries the usual mitigations: the same event without the mitigation and with it, its price, and an event that it
 * cannot help.
 */
import type { StrategyPlan } from '../contract/index.js';
import { isSafe, type ScorecardCell } from './cell.js';
import { faultCell, serverSplit, type EventRun } from './events.js';
import type { Mitigation, ScorecardRow } from './row.js';
import { isSimulated } from './simulated-cell.js';
import { eventTestOf, optionsFor, testOf, testsOf, type Planner, type Test } from './tests.js';

export interface MitigationTools extends Planner {
  measure(test: Test): Promise<ScorecardCell>;
  measureInRealTime(test: Test): Promise<ScorecardCell>;
  /** Waits for the result of a cell whose test may not have run yet. */
  resultOf(cell: ScorecardCell | undefined): Promise<ScorecardCell> | undefined;
}

type Measured = Promise<ScorecardCell> | undefined;
type Measure = () => Measured;

interface MitigationPlan extends Pick<Mitigation, 'name' | 'against'> {
  readonly without: Measure;
  readonly with: (without: ScorecardCell) => Measured;
  readonly price?: Measure;
  readonly limit?: Measure;
}

export const hasHelped = (mitigation: Mitigation): boolean =>
  mitigation.without.outcome === 'BROKEN' && isSafe(mitigation.with);

/**
 * Returns whether the test of a mitigation says anything about this design. The tests of fsync and of a delayed restart
 * never promote a replica, and neither mitigation helps if the promoted replica lags.
 */
export function appliesTo({ topology }: ScorecardRow, name: Mitigation['name']): boolean {
  const hasReplicas = topology !== 'single' && topology !== 'quorum';
  return !(hasReplicas && (name === 'fsync' || name === 'delayed restart'));
}

async function tryMitigation(plan: MitigationPlan): Promise<Mitigation | null> {
  const without = await plan.without();
  if (without?.outcome !== 'BROKEN') return null;
  // The test of the price is the longest of all, so it does not wait to see whether the mitigation helps.
  const [mitigated, price] = await Promise.all([plan.with(without), plan.price?.()]);
  if (mitigated === undefined) return null;
  const mitigation = { name: plan.name, against: plan.against, without, with: mitigated };
  if (!hasHelped(mitigation)) return mitigation;
  const limit = await plan.limit?.();
  return { ...mitigation, ...(price && { price }), ...(limit && { limit }) };
}

/** @param stories The number of test cases within which the lock broke without the mitigation. */
function byFault(lock: string, fault: string, tools: MitigationTools, stories?: number): Measure {
  const test = testsOf(lock, [[fault]], tools.faults, tools.resolve, tools.trials).at(0);
  return () => test && tools.measure({ ...test, stories, prediction: null });
}

function byEvent(lock: string, run: EventRun, tools: MitigationTools): Measure {
  const test = eventTestOf(lock, run, tools);
  return () => (test ? tools.measure({ ...test, prediction: null }) : undefined);
}

/** Virtual time has no disk, so these tests need real time. */
function fsync({ strategy }: ScorecardRow, design: StrategyPlan, tools: MitigationTools): MitigationPlan {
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

function delayedRestart(row: ScorecardRow, design: StrategyPlan, tools: MitigationTools): readonly MitigationPlan[] {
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

function waitForReplicas(row: ScorecardRow, design: StrategyPlan, tools: MitigationTools): readonly MitigationPlan[] {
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

function synchronousReplica(row: ScorecardRow, tools: MitigationTools): readonly MitigationPlan[] {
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

type ToolsFor = (name: Mitigation['name']) => MitigationTools;

function plansFor(row: ScorecardRow, design: StrategyPlan, toolsFor: ToolsFor): readonly MitigationPlan[] {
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
export async function tryMitigations(
  row: ScorecardRow,
  design: StrategyPlan,
  toolsFor: ToolsFor,
  signal: AbortSignal,
): Promise<readonly Mitigation[]> {
  const plans = plansFor(row, design, toolsFor).filter(({ name }) => appliesTo(row, name));
  const mitigations = (await Promise.all(plans.map(tryMitigation))).filter((mitigation) => mitigation !== null);
  // Half of an interrupted trial would read as a mitigation that does not help, or that has no cost.
  return signal.aborted ? mitigations.filter(isComplete) : mitigations;
}

function isComplete(mitigation: Mitigation): boolean {
  return [mitigation.with, mitigation.price, mitigation.limit].every((cell) => cell?.outcome !== 'not tested');
}
