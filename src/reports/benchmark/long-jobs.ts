/** The sentences about jobs that are too long for their lease, or for the time that other clients will wait. */
import { formatPercent, formatSettingMs } from '../../base/units.js';
import { countOf, rangeText } from '../../base/words.js';
import type { RunResult } from '../../contract/index.js';
import { assess } from '../../measure/metrics/assessment.js';
import { keyLimitHz } from '../../measure/metrics/capacity.js';
import { hottestShare } from '../../rules/keys.js';
import { shortNamesOf } from './run-facts.js';
import {
  areNotableJobs,
  notableShare,
  outlastedShare,
  outlastsLease,
  runsWithoutLock,
} from '../../measure/metrics/warnings/troubles.js';
import { sentenceOf } from '../../measure/metrics/warnings/sentences.js';

/** The lock counts as busy if jobs ran for at least this share of the time. */
const busyShare = 0.5;

/** Says what became of the jobs that outlasted their lease. */
function outlastedEnding(run: RunResult): string {
  if (run.overrunJobs !== undefined)
    return assess(run).violations === 0 ? '. No jobs overlapped in this run, but nothing prevents that.' : '.';
  return ', and lockbench stopped them. A job that does not check its lease could overlap the next holder. To test that, add --holder naive.';
}

export function outlastedAnswer(all: readonly RunResult[]): readonly string[] {
  return [...Map.groupBy(all.filter(outlastsLease), outlastedEnding)].map(([ending, runs]) => {
    const text = sentenceOf(
      runs.map((run) => ({ code: 'lease-outlasted', lock: run.strategy, values: { share: outlastedShare(run) } })),
    );
    return `${shortNamesOf(runs)}: ${text}${ending}`;
  });
}

export function assumedLeaseAnswer(all: readonly RunResult[]): readonly string[] {
  const runs = all.filter((run) => areNotableJobs(run, run.assumedLeaseStops));
  if (runs.length === 0) return [];
  const shares = runs.map((run) => (run.assumedLeaseStops ?? 0) / run.requests.succeeded);
  return [
    `${shortNamesOf(runs)}: lockbench stopped ${rangeText(shares, formatPercent)} of jobs early, at the end of a lease that it had only assumed. The real lease may be longer. To tell lockbench, return expiresAt from the adapter's acquire.`,
  ];
}

const gaveUpAfterWait = ({ requests, retry, claims }: RunResult): boolean =>
  requests.gaveUp > 0 && retry.limit === null && claims.honoursWaitTime !== false;

/** Returns whether requests have failed, and each of them because the lock stayed busy for all of `--wait`. */
export const onlyTimedOut = (run: RunResult): boolean => gaveUpAfterWait(run) && run.requests.failed === 0;

export const isHottestKeyBusy = (run: RunResult): boolean => (run.throughputHz ?? 0) >= busyShare * keyLimitHz(run);

/**
 * Says if no lock could serve a closed loop. By Little's law, a request waits on average for one job of each other
 * client of the hottest key, minus the think time.
 */
function impossibleLoadText(run: RunResult): string | null {
  const { load, contenders, keys, keyChoice, holdMs, thinkMs, waitMs } = run;
  if (load.targetHz !== null || keyChoice === 'own' || !gaveUpAfterWait(run) || runsWithoutLock(run)) return null;
  const isCut = outlastedShare(run) >= notableShare || areNotableJobs(run, run.assumedLeaseStops);
  const share = hottestShare(keyChoice, keys);
  // Rounding first keeps 49 * (1 / 49) from becoming 0.
  const others = Math.floor(Number((contenders * share).toFixed(6))) - 1;
  if (isCut || !isHottestKeyBusy(run) || others * holdMs - thinkMs <= waitMs) return null;
  const isSkewed = keys > 1 && keyChoice !== 'uniform';
  const skew = isSkewed ? `the hottest key gets ${formatPercent(share)} of the requests, so ` : '';
  const work = `${countOf(others, 'other client')}${keys > 1 && !isSkewed ? ' per key' : ''} × ${formatSettingMs(holdMs)} of work`;
  const think = thinkMs >= 0.05 * others * holdMs ? `, minus ${formatSettingMs(thinkMs)} of think time,` : '';
  const relief = isSkewed ? 'a shorter --hold' : 'more --keys';
  return `No lock can serve this load: ${skew}${work}${think} exceed --wait ${formatSettingMs(waitMs)}. Use a longer --wait, fewer clients (-c) or ${relief}.`;
}

export function impossibleLoadTexts(runs: readonly RunResult[]): readonly string[] {
  return [...new Set(runs.flatMap((run) => impossibleLoadText(run) ?? []))];
}
