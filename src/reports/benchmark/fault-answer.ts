/** The conclusion of a run with faults: which locks kept working. */
import { formatMs } from '../../base/units.js';
import type { RunResult } from '../../contract/index.js';
import { sharesOf } from '../../measure/metrics/failed.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { inWords, plural } from '../shared/text.js';
import { runsWithoutLock, shortNamesOf, shownFaults, wasHit } from './contestant.js';
import { hasManyFailures, inProse, medianCell, shareText } from './waits.js';

/** The conclusion names a median wait that has grown by this factor during the fault. */
const slowerFactor = 3;

/** Returns the zone that all faults have hit, counted from 0. Null if there is no such zone. */
export function lostZone(runs: readonly RunResult[]): number | null {
  const [zone, ...others] = new Set(runs.flatMap(shownFaults).map((fault) => fault.zone));
  return zone === undefined || others.length > 0 ? null : zone - 1;
}

export function faultTitle(runs: readonly RunResult[]): string {
  const zone = lostZone(runs);
  const faults = runs.flatMap((run) => run.faults).filter(({ effective }) => effective);
  const names = [...new Set(faults.map(({ name }) => name))];
  if (zone === null) return `the ${plural(names.length, 'fault')} ${inWords(names)}`;
  return `the loss of zone ${zone + 1} (${inWords(names)})`;
}

/** Returns a clause that keeps the fault from being blamed for failures that began earlier. */
function alsoBefore(runs: readonly RunResult[]): string {
  const hasFailed = (run: RunResult): boolean => (shownFaults(run).at(0)?.failedShare?.before ?? 0) > 0;
  return runs.filter(hasManyFailures).every(hasFailed) ? ', also before it' : '';
}

/** Returns the clause that must follow "had no outage" if requests have failed or become slow. */
function drawbackOf(run: RunResult): string {
  if (hasManyFailures(run))
    return `, but ${shareText(sharesOf(run).failed)} of its requests failed${alsoBefore([run])}`;
  for (const fault of shownFaults(run)) {
    const [before, during] = [medianCell(fault, 'before'), medianCell(fault, 'during')];
    if ((during.value ?? 0) > slowerFactor * (before.value ?? Infinity))
      return `, but its median wait rose from ${inProse(before)} to ${inProse(during)}`;
  }
  return '';
}

function cutOffText({ cutOff, contenders }: RunResult): string {
  return `${cutOff?.clients} of ${contenders} clients cut off for ${formatMs(cutOff?.ms ?? null)}`;
}

function oneLockText(run: RunResult): string {
  const outage = longestOutage(run, run.faults);
  if (outage === null && run.cutOff) return `${run.strategy} had ${cutOffText(run)}`;
  if (outage === null) return `${run.strategy} had no outage${drawbackOf(run)}`;
  const length = formatMs(outage.ms);
  if (outage.untilMs === null) return `${run.strategy} did not recover in the remaining ${length} of the run`;
  return `${run.strategy} had an outage of ${length}, and then recovered`;
}

function severalLocksText(runs: readonly RunResult[]): string {
  const working = runs.filter((run) => longestOutage(run, run.faults) === null);
  const stuck = runs.filter((run) => longestOutage(run, run.faults)?.untilMs === null);
  const stuckText = `${shortNamesOf(stuck)} did not recover in this run`;
  if (stuck.length === runs.length) return stuckText;
  if (working.length === 0)
    return stuck.length === 0 ? `${shortNamesOf(runs)} had an outage, and then recovered` : stuckText;
  const partly = working.filter(({ cutOff }) => cutOff);
  if (partly.length > 0) return stuck.length > 0 ? stuckText : `${shortNamesOf(partly)} had clients cut off`;
  const only = working.length < runs.length ? 'only ' : '';
  const failures = working.some(hasManyFailures) ? ` (but requests failed${alsoBefore(working)})` : '';
  const workingText = `${only}${shortNamesOf(working)} had no outage${failures}`;
  return stuck.length === 0 ? workingText : `${stuckText}, and ${workingText}`;
}

export function faultAnswer(runs: readonly RunResult[]): readonly string[] {
  const hit = runs.filter((run) => wasHit(run) && !runsWithoutLock(run));
  if (hit.length === 0) return [];
  return [`After ${faultTitle(hit)}, ${hit.length === 1 ? oneLockText(hit[0]) : severalLocksText(hit)}.`];
}
