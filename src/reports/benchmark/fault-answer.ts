/** Says which locks had an outage, or lost many requests. */
import { formatMs } from '../../base/units.js';
import type { RunResult } from '../../contract/index.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { groupBy, inWords, plural } from '../shared/text.js';
import { runsWithoutLock, shortNamesOf, shownFaults } from './contestant.js';
import { hasManyFailures, medianCell } from './waits.js';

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

const slowerFactor = 3;

/** The troubles of a lock, the worst one first. */
const troubles: Readonly<Record<string, (run: RunResult) => boolean>> = {
  'did not recover in this run': (run) => longestOutage(run)?.untilMs === null,
  'had an outage': (run) => longestOutage(run) !== null,
  'had clients cut off': ({ cutOff }) => cutOff !== undefined,
  'had failed requests': hasManyFailures,
  'waited far longer during the fault': (run) =>
    shownFaults(run).some(
      (fault) =>
        (medianCell(fault, 'during').value ?? 0) > slowerFactor * (medianCell(fault, 'before').value ?? Infinity),
    ),
  'had jobs that were cut short at the end of their lease': ({ cutShortJobs = 0 }) => cutShortJobs > 0,
};

export function troubleAnswer(runs: readonly RunResult[]): readonly string[] {
  const texts = Object.keys(troubles);
  const locks = runs.filter((run) => !runsWithoutLock(run));
  const groups = new Map(groupBy(locks, (run) => texts.find((text) => troubles[text](run)) ?? ''));
  return texts.flatMap((text) => {
    const of = groups.get(text);
    if (of === undefined) return [];
    const outage = of.length === 1 ? longestOutage(of[0]) : null;
    return `${shortNamesOf(of)} ${text}${outage?.untilMs ? ` of ${formatMs(outage.ms)}` : ''}.`;
  });
}
