/** Says what a fault did to each lock: an outage, many lost requests, or a stall that its lease outlasted. */
import { formatCount, formatMs, formatPercent, formatSettingMs, formatUs } from '../../base/units.js';
import { inWords, plural, rangeText } from '../../base/words.js';
import type { RunResult, FaultRecord } from '../../contract/index.js';
import { assess } from '../../measure/metrics/assessment.js';
import { durationToOutlastLease, isRecurring, leaseOutlastsRun, longestOutage } from '../../measure/metrics/outage.js';
import { failedShare } from '../../measure/metrics/failed.js';
import { lengthOf } from '../../rules/outages.js';
import { blockerOf, namesOf, pluralNounOf, sentencesOf, shortNamesOf, shownFaults } from './run-facts.js';
import { hasManyFailures, medianCell } from './waits.js';
import { failedFromLoad } from './load-warnings.js';
import { impossibleLoadTexts } from './long-jobs.js';
import { outlastsLease, runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { durationAdvice } from '../../rules/fault-times.js';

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
/** A slowed median must also exceed the highest median of an interval before the fault by this factor. */
const aboveVariation = 2;
/** With fewer different medians before the fault, their variation is unknown. */
const leastMedians = 3;
/** Under contention, the median can jump by almost this factor without any fault. */
const factorWithoutVariation = 10;

/** Returns the median wait in us that the variation before a fault can still explain. */
function usualWaitUs({ series }: RunResult, fault: FaultRecord): number {
  const beforeUs = medianCell(fault, 'before').value ?? Infinity;
  const startMs = fault.startedMs ?? fault.intendedMs;
  const medians = new Set(series.filter(({ tMs }) => tMs <= startMs).flatMap(({ p50Us }) => p50Us ?? []));
  const factor = medians.size < leastMedians ? factorWithoutVariation : slowerFactor;
  return Math.max(factor * beforeUs, aboveVariation * Math.max(0, ...medians));
}

/** Returns the median wait during a fault in us, if it is far longer than at any time before the fault. */
function slowedWaitUs(run: RunResult): number | undefined {
  const slowed = shownFaults(run).flatMap((fault) => {
    const duringUs = medianCell(fault, 'during').value ?? 0;
    return duringUs > usualWaitUs(run, fault) ? duringUs : [];
  });
  return slowed.length === 0 ? undefined : Math.max(...slowed);
}

interface Trouble {
  /** Returns the size of the trouble, or nothing if the run did not have it. */
  of(run: RunResult): number | null | undefined;
  format(value: number | null): string;
  /** Returns the words after the names of the locks. */
  text(size: string, runs: readonly RunResult[]): string;
  /** Returns sentences that explain the trouble. Only failed requests have them. */
  reasons?(runs: readonly RunResult[]): readonly string[];
}

/** Returns the length of the longest outage, if it was of this kind. */
function outageMs(run: RunResult, kind: { readonly hasEnded: boolean; readonly isOfSomeKeys: boolean }): number | null {
  const outage = longestOutage(run);
  if (outage === null || (outage.untilMs !== null) !== kind.hasEnded) return null;
  return (outage.blockedKeys !== undefined && run.keys > 1) === kind.isOfSomeKeys ? outage.ms : null;
}

/** Returns text such as "2 of 8 keys". */
function blockedKeysText(runs: readonly RunResult[]): string {
  const counts = runs.map((run) => longestOutage(run)?.blockedKeys);
  return `${rangeText(counts, formatCount)} of ${formatCount(runs[0].keys)} keys`;
}

function failures({ isFromLoad }: { readonly isFromLoad: boolean }): Trouble {
  return {
    of: (run) => (hasManyFailures(run) && failedFromLoad(run) === isFromLoad ? failedShare(run) : null),
    format: formatPercent,
    text: (size) => `failed ${size} of requests`,
    reasons: impossibleLoadTexts,
  };
}

/** The troubles of a lock, the worst one first. Failures that a fault did not cause come after all that it did. */
const troubles: readonly Trouble[] = [
  {
    of: (run) => (isRecurring(run) ? Math.max(...(run.outages ?? []).map(lengthOf)) : null),
    format: formatMs,
    text: (size) => `had repeated outages of up to ${size}, and the last one lasted until the end of the run`,
  },
  {
    of: durationToOutlastLease,
    format: formatMs,
    text: (_, runs) => {
      const neededMs = Math.max(...runs.map((run) => durationToOutlastLease(run) ?? 0));
      return `may still recover, because ${leaseOutlastsRun}. ${durationAdvice(neededMs)}`;
    },
  },
  {
    of: (run) => outageMs(run, { hasEnded: false, isOfSomeKeys: false }),
    format: formatMs,
    text: (size) => `did not recover: no client acquired the lock in the last ${size} of the run`,
  },
  {
    of: (run) => outageMs(run, { hasEnded: false, isOfSomeKeys: true }),
    format: formatMs,
    text: (size, runs) =>
      `did not recover on ${blockedKeysText(runs)}, which ${blockerOf(runs)} blocked for the last ${size} of the run`,
  },
  {
    of: (run) => outageMs(run, { hasEnded: true, isOfSomeKeys: false }),
    format: formatMs,
    text: (size) => `had an outage of ${size}`,
  },
  {
    of: (run) => outageMs(run, { hasEnded: true, isOfSomeKeys: true }),
    format: formatMs,
    text: (size, runs) => `had an outage of ${size} on ${blockedKeysText(runs)}, which ${blockerOf(runs)} blocked`,
  },
  {
    of: ({ cutOff, contenders }) => cutOff && cutOff.clients / contenders,
    format: (share) => formatPercent(share, 2),
    text: (size) => `had a partial outage: ${size} of clients could not acquire the lock`,
  },
  failures({ isFromLoad: false }),
  { of: slowedWaitUs, format: formatUs, text: (size) => `slowed down during the fault: the p50 wait rose to ${size}` },
  {
    of: (run) => (outlastsLease(run) ? null : run.cutShortJobs || null),
    format: formatCount,
    text: (size) => `had to stop ${size} of its jobs early, because their lease expired`,
  },
  failures({ isFromLoad: true }),
];

/** Describes the stalls that the lease outlasted in every round. Empty unless the checks found no violation. */
function outlastedTexts(run: RunResult): readonly string[] {
  if (assess(run).violations !== 0) return [];
  const texts = run.faults.flatMap(({ name, intendedMs, outlastedStallMs }) => {
    const rounds = run.faults.filter((other) => other.name === name && other.intendedMs === intendedMs);
    if (outlastedStallMs === undefined || rounds.some((other) => other.outlastedStallMs === undefined)) return [];
    return `the lease outlasted the ${formatSettingMs(outlastedStallMs)} stall. This does not show that a longer stall is safe`;
  });
  return [...new Set(texts)];
}

/** Names the affected locks. If they are all locks of the run, and their names are long, says so instead. */
function subjectText(affected: readonly RunResult[], all: readonly RunResult[]): string {
  const locks = all.filter((run) => !runsWithoutLock(run));
  const names = shortNamesOf(affected);
  if (affected.length < locks.length || names === namesOf(affected)) return names;
  return affected.length === 2 ? `Both ${pluralNounOf(affected)}` : `All ${names}`;
}

/**
 * @param all The runs of the whole result, of which `runs` can be a part.
 * @param omitsFailedShare True leaves out a share of failed requests that has no explanation.
 */
export function troubleAnswer(runs: readonly RunResult[], all = runs, omitsFailedShare = false): readonly string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  const troubleTexts = troubles.flatMap((trouble) => {
    // A trouble with a cause of its own is named even next to a worse one, which it could be mistaken for.
    const affected = locks.filter(
      (run) =>
        troubles.find(({ of }) => of(run) != null) === trouble ||
        (trouble.of(run) != null && Boolean(trouble.reasons?.([run]).length)),
    );
    if (affected.length === 0) return [];
    const reasons = trouble.reasons?.(affected);
    if (omitsFailedShare && reasons?.length === 0) return [];
    const size = rangeText(affected.map(trouble.of), trouble.format);
    return [`${subjectText(affected, all)} ${trouble.text(size, affected)}.`, ...(reasons ?? [])].join(' ');
  });
  // The first sentence is the headline, so a lock that did not recover must come before good news.
  const outlasted = sentencesOf(locks, outlastedTexts);
  const hasDeadLock = locks.some((run) => longestOutage(run)?.untilMs === null);
  return hasDeadLock ? [...troubleTexts, ...outlasted] : [...outlasted, ...troubleTexts];
}
