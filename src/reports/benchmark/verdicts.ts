import { inWords, plural } from '../../base/words.js';
import type { Result, RunResult } from '../../contract/index.js';
import { formatCount, formatMs, formatNumber, formatPercent } from '../../base/units.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { isExclusion, isInvalid } from '../../verify/checks/shared/run-checks.js';
import { evidenceItemsOf, highestRate, reasonOf, sentence } from '../shared/evidence.js';
import type { Finding } from '../shared/page.js';
import { cleanGrants, createFinding, detectionPowerOf } from './run-facts.js';
import { assess, hasFailed, isSafetyInconclusive } from '../../measure/metrics/assessment.js';

/** Returns a finding for each reason why the results of a run are not valid. */
export function invalidityFindings(run: RunResult): readonly Finding[] {
  const disturbed = run.verdicts.filter((one) => isInvalid(one) && one.evidence.length > 1);
  return [...new Set(assess(run).whyInvalid.map(sentence))].map((reason, at) => ({
    ...createFinding(
      'warning',
      run,
      `the run is inconclusive, because ${reason}`,
      at === 0 ? disturbed.flatMap(evidenceItemsOf) : [],
    ),
    isInAnswer: at === 0 && !hasFailed(run),
  }));
}

/** Reports the harm that no violation covers, such as duplicate work, and locks whose holder crashed. */
export function harmFindings(run: RunResult): Finding[] {
  const { harm, orphans, grants, verdicts } = run;
  const found: Finding[] = [];
  if (harm !== null && harm.count > 0) {
    const damage = `${formatCount(harm.count)} ${harm.words}`;
    const per1000 = formatNumber((1000 * harm.count) / Math.max(1, grants));
    if (harm.costOnly)
      found.push(
        createFinding(
          'note',
          run,
          `${damage} (${per1000} per 1,000 acquires). This wastes time, but does not corrupt data`,
        ),
      );
    // If the check `lost-updates` failed, its diagnostic has the damage.
    else if (!verdicts.some(({ check, verdict }) => check === 'lost-updates' && verdict === 'fail'))
      found.push(createFinding('warning', run, `the protected data was corrupted: ${damage}`));
  }
  if (orphans.count > 0) {
    const lasting = formatMs(orphans.longestMs);
    const text =
      orphans.count === 1
        ? `a client crashed while it held the lock. This blocked other clients for ${lasting}`
        : `${formatCount(orphans.count)} clients crashed while they held a lock. This blocked other clients for up to ${lasting}`;
    found.push(createFinding('note', run, text));
  }
  return found;
}

/** Returns a note that lists the locks without violations, and the sample size for each. */
export function cleanFindings({ runs }: Result): Finding[] {
  const clean = runs.filter((run) => !runsWithoutLock(run) && assess(run).violations === 0);
  if (clean.length === 0) return [];
  const seen = clean.map((run) => {
    const isPromised = run.verdicts.some((verdict) => isExclusion(verdict) && verdict.claimed);
    return `${cleanText(run)}${isPromised ? '' : ', although this lock does not guarantee mutual exclusion'}`;
  });
  const power = detectionPowerOf(runs);
  if (power?.violationsPer1000 === 0) return [];
  const sentences = [
    `no violation was found in ${seen.join('; ')}`,
    ...(clean.some(hasSingleTrial) ? ['A single trial with a fault proves little. Repeat it with --trials 20'] : []),
    ...(power === null
      ? ['There was no control run without a lock, so it is unknown whether this load can show violations']
      : []),
  ];
  return [createFinding('note', null, sentences.join('. '))];
}

function hasSingleTrial({ faults, trials }: RunResult): boolean {
  return trials === null ? faults.length > 0 : trials.count < 2;
}

function cleanText(run: RunResult): string {
  const { faults, strategy, trials } = run;
  const samples = cleanGrants(run);
  const grants = `${formatCount(samples === 0 ? run.grants : samples)} acquires`;
  const ofRun = `${grants} of ${strategy}`;
  if (hasSingleTrial(run)) {
    const count = faults.filter(({ effective }) => effective).length;
    return `${ofRun} with ${formatCount(count)} ${plural(count, 'fault')}`;
  }
  if (isSafetyInconclusive(run)) return ofRun;
  // Only runs without faults get a confidence bound per acquire. A fault affects only a few acquires, so the total
  // number of acquires would overstate the confidence.
  if (trials === null)
    return samples === 0
      ? ofRun
      : `${ofRun} (with 95 % confidence, violations happen in less than ${formatPercent(highestRate(samples), 2)} of all acquires)`;
  if (trials.violated > 0) return ofRun;
  // Highest plausible probability p of a violation if n trials had none: (1 - p)^n = 0.05, for 95 % confidence.
  const below = formatPercent(1 - 0.05 ** (1 / trials.count), 2);
  return `${grants} and ${formatCount(trials.count)} trials of ${strategy} (with 95 % confidence, violations happen in less than ${below} of all trials)`;
}

/** Lists the checks that have no result, with the reason. Skips reasons that `invalidityFindings` already reports. */
export function undecidedFindings({ runs }: Result): Finding[] {
  const reasons = runs.flatMap((run) => {
    const known = assess(run).whyInvalid.map(sentence);
    const open = run.verdicts.filter((one) => one.verdict === 'undecided' && !known.includes(reasonOf(one)));
    return [...Map.groupBy(open, reasonOf)].map(([reason, verdicts]) => {
      const checks = inWords(verdicts.map(({ check }) => check));
      const text = `the ${checks} ${plural(verdicts.length, 'check is', 'checks are')} inconclusive: ${reason}`;
      return createFinding(verdicts.some(isExclusion) ? 'warning' : 'note', run, text);
    });
  });
  return [...Map.groupBy(reasons, ({ text }) => text)].map(([, of]) => ({
    ...of[0],
    labels: of.flatMap(({ labels }) => labels),
  }));
}
