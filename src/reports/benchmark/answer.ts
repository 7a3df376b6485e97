import { defaultRetry, type Result, type RunResult } from '../../contract/index.js';
import { withFullStop } from '../../base/command-line.js';
import { formatCount, formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import { heldTwice, isExclusion, isViolation, missedFaults } from '../../judge/checks/shared/run-checks.js';
import { endedBeforeMetrics, isTooFewSamples } from '../../measure/metrics/metrics.js';
import { invalidity, rateReached } from '../../measure/metrics/run-validity.js';
import { sentence } from '../shared/evidence.js';
import { codeHint, lockNotes, leadingNotes } from '../shared/lock-findings.js';
import { growthText, worstGrowth } from '../shared/growth.js';
import { inWords, plural, groupBy } from '../shared/text.js';
import { callsAnswer } from './calls.js';
import {
  checkedGrants,
  cleanGrants,
  runsWithoutLock,
  detectionPowerOf,
  isRamp,
  sentencesOf,
  timesText,
  wasHit,
} from './contestant.js';
import { loadNotes } from './diagnosis.js';
import { brokenAssumption, timeOfFailure } from './faults.js';
import { damageOf, overviewOf } from './overview.js';
import { refusalAnswer, uniqueKeyAnswer } from './refusals.js';
import {
  blockedRenewalText,
  failureText,
  hasBlockedRenewal,
  invalidityFindings,
  whyDespiteExclusion,
} from './verdicts.js';
import { isUnanswered } from '../../measure/record/counters.js';
import { noted } from '../shared/first-screen.js';
import type { Note } from '../shared/page.js';
import { faultTexts, lostRequestsText } from './requests.js';
import { untriedAnswer } from './survival.js';
import { speedAnswer, useShare } from './speed.js';
import { baselineAnswer } from './history.js';
import { outageNotes } from './outages.js';
import {
  doubleGrantAnswer,
  nearServersAnswer,
  shareZones,
  zonesAnswer,
  zoneSettingTexts,
  zonesTable,
} from './zones.js';
import { faultAnswer } from './fault-answer.js';
import { waitNotes, cutShortTexts } from './waits.js';
import { partialText } from './doubts.js';

/**
 * Returns the statements about a benchmark, of which the first one is its conclusion. A violation comes first, then a
 * run that cannot be trusted, and then the answer.
 * @param comparison Replaces the sentences that compare locks.
 */
export function statementsOf(result: Result, comparison?: readonly string[]): readonly Note[] {
  const { runs } = result;
  if (runs.length === 0) return [];
  if (runs.some(({ calls }) => calls !== undefined))
    return noted('always', [...runs.flatMap(callsTexts), ...partialAnswer(result)]);
  const searched = groupBy(runs, (run) => (comparison ? run.design : run.strategy)).map(([strategy, [run]]) => ({
    ...run,
    strategy,
  }));
  const searchNotes = searched.flatMap(({ strategy, lockTest }) =>
    lockTest === undefined ? [] : lockNotes(strategy, lockTest),
  );
  const grave = searched.flatMap(leadingNotes);
  const searches = searchNotes.filter((text) => !grave.includes(text));
  const hasUntested = runs.some(({ verdicts }) =>
    verdicts.some(({ check, verdict }) => check === 'real-jobs' && verdict !== 'pass'),
  );
  // A fault or a missed threshold matters more than the limit of a ramp.
  const lateRamps = runs.filter((run) => isRamp(run) && (wasHit(run) || thresholdAnswer(runs).length > 0));
  const optional = runs.some(wasHit) ? 'in full report' : 'if it fits';
  const broken = runs.filter(({ verdicts }) => verdicts.some(isViolation));
  const isUndecided = runs.some((run) => heldTwice(run) === 'not decided');
  const leading = [
    ...noted('always', [
      ...failureAnswer(broken.filter((run) => !runsWithoutLock(run))),
      ...failureAnswer(runs.filter((run) => !run.verdicts.some(isViolation) && !isOnlyTooSlow(run))),
      ...partialAnswer(result),
    ]),
    ...loadNotes(runs.filter((run) => !lateRamps.includes(run))),
    ...noted('always', [
      ...runs.flatMap(ungrantedAnswer),
      ...baselineAnswer(result),
      ...thresholdAnswer(runs),
      ...runs.flatMap(uniqueKeyAnswer),
      ...runs.flatMap(refusalAnswer),
      ...grave,
      ...faultAnswer(runs),
      ...cutShortTexts(runs),
      ...runs.flatMap(lateAnswer),
      ...(hasUntested ? searches : []),
      ...new Set(runs.filter(hasMistake).flatMap(({ backend, topology }) => codeHint(backend, topology.kind))),
    ]),
    ...loadNotes(lateRamps),
    ...noted(optional, comparison ?? speedTexts(result)),
    ...noted('always', failureAnswer(broken.filter(runsWithoutLock))),
  ];
  return [
    ...(leading.length > 0 ? leading : noted('always', sentencesOf(runs, grantTexts))),
    ...tableNotes(runs),
    ...noted('always', [
      ...(hasUntested ? [] : searches),
      ...searched.flatMap(growthAnswer),
      ...(comparison ? [] : untriedAnswer(runs)),
    ]),
    ...noted(isUndecided ? 'always' : optional, cleanAnswer(runs)),
    ...noted('in full report', [
      ...sentencesOf(runs, faultTexts),
      ...sentencesOf(runs, lostRequestsText),
      ...(shareZones(runs) ? zoneSettingTexts(runs) : []),
    ]),
  ];
}

const grantTexts = ({ grants }: RunResult): string[] => [
  `the clients got ${formatCount(grants)} ${plural(grants, 'lock')}`,
];

/** Returns the notes that change how to read the main table. */
export function tableNotes(runs: readonly RunResult[]): readonly Note[] {
  const { columns } = shareZones(runs) ? zonesTable(runs) : overviewOf(runs);
  return [
    ...outageNotes(runs),
    ...waitNotes(runs, columns),
    ...noted('always', [
      ...doubleGrantAnswer(runs),
      ...runs.flatMap(retryAnswer),
      ...nearServersAnswer(runs),
      ...processAnswer(runs),
    ]),
  ];
}

function callsTexts(run: RunResult): readonly string[] {
  if (run.calls === undefined) return [];
  const missed = missedFaults(run.faults).map((reason) => `${run.strategy}: ${sentence(reason)}.`);
  return [...callsAnswer(run, [...missed, ...thresholdAnswer([run])]), ...waitNotes([run], []).map(({ text }) => text)];
}

function speedTexts(result: Result): readonly string[] {
  const inZones = shareZones(result.runs) ? zonesAnswer(result.runs) : [];
  return inZones.length > 0 || result.baseline !== undefined ? inZones : speedAnswer(result);
}

export function partialAnswer(result: Result): readonly string[] {
  return result.partial ? [`The results are incomplete: ${partialText(result)}.`] : [];
}

function growthAnswer({ strategy, lockTest }: RunResult): readonly string[] {
  const worst = lockTest?.growth && worstGrowth(lockTest.growth);
  return worst === undefined ? [] : [`${strategy}: ${growthText(worst)}.`];
}

function hasMistake({ lockTest }: RunResult): boolean {
  return lockTest?.findings.some(({ isMistake }) => isMistake) === true;
}

/** Returns whether a run's only problem is that it did not reach the requested `--rate`. */
function isOnlyTooSlow(run: RunResult): boolean {
  return !rateReached(run) && invalidity(run).length === 1;
}

/** Returns a summary that covers only correctness, and says nothing about speed. */
export function safetyAnswer({ runs }: Result): readonly string[] {
  return [...failureAnswer(runs), ...cleanAnswer(runs)];
}

/** Returns a sentence for each lock that failed, and for each run that is not valid. */
export function failureAnswer(runs: readonly RunResult[]): readonly string[] {
  return [...runs.filter((run) => !runsWithoutLock(run)), ...runs.filter(runsWithoutLock)].flatMap(failureOf);
}

/** If several checks fail, the summary explains only the one that is first in this list. */
const mostSerious = [
  'real-jobs',
  'mutual-exclusion',
  'mutual-exclusion-recheck',
  'granted-in-time',
  'deadlock-freedom',
  'availability',
  'validity-honoured',
  'fencing-order',
  'lost-lease-signalled',
  'keys-left',
];

/** Returns a sentence that says why the lock or the run failed, or an empty array if there was no failure. */
function failureOf(run: RunResult): string[] {
  const { strategy, verdicts } = run;
  const violated = verdicts.filter(isViolation);
  if (violated.length === 0)
    return invalidityFindings(run)
      .slice(0, 1)
      .map(({ text }) => `${strategy}: ${text.replace(/\.$/, '')}.`);
  if (runsWithoutLock(run))
    return [`Without a lock (${strategy}), several clients worked at the same time, as expected.`];
  const [verdict] = mostSerious.flatMap((name) => violated.find(({ check }) => check === name) ?? []);
  // Leaves out untested behaviour, because the report lists it separately (see `lockNotes`).
  if (verdict?.check === 'real-jobs')
    return verdict.evidence
      .filter(({ kind }) => kind !== 'untested')
      .map((one) => withFullStop(`${strategy}: ${sentence(one)}`));
  if (verdict !== undefined) {
    const failure = isExclusion(verdict)
      ? `two clients held the lock at the same time (${timesText(verdict.violations)})`
      : failureText(run, verdict);
    const assumption = brokenAssumption(run, verdict.check);
    return assumption === null
      ? [`${strategy}: ${failure}. The lock should have prevented this.${causeOf(run, verdict.check)}`]
      : [`${strategy}: ${failure}.${causeOf(run, verdict.check)} ${assumption}`];
  }
  if (hasBlockedRenewal(run))
    return [
      `${strategy}: ${blockedRenewalText}. No lock can prevent this. Only storage that rejects old fencing tokens can protect the data.`,
    ];
  const damage = damageOf(run);
  const result = damage === null ? '' : `${formatCount(damage.count)} ${damage.words}. The cause: `;
  return violated.some(({ check }) => check === 'overstay') || whyDespiteExclusion(run) !== null
    ? [
        `${strategy}: ${result}a client continued to work after its lease had ended, while the next client already had the lock.${causeOf(run, 'overstay')} This is not a bug in the lock, because no lock can stop such a client. Only storage that rejects old fencing tokens can protect the data.`,
      ]
    : [`${strategy}: the data that the lock should protect was damaged.`];
}

function causeOf(run: RunResult, check: string): string {
  const { verdicts, faults, seriesRound, lateHolders } = run;
  const isStolen = verdicts.some(({ evidence }) =>
    evidence.some((one) => one.kind === 'overlap' && one.wrongReleaser != null),
  );
  if (isStolen)
    return (
      ` The cause: a client released the lock after its lease had ended${lateHolders === null ? '' : ' (lockbench tests this on purpose)'}, and so deleted the lock of the next holder.` +
      ' A release must delete only the lock of its own client.'
    );
  const { fromMs, untilMs } = timeOfFailure(run, check);
  const fault = faults.findLast(
    ({ effective, round, startedMs }) => effective && round === seriesRound && (startedMs ?? Infinity) <= untilMs,
  );
  if (fault === undefined || fault.what === '') return '';
  return fault.startedMs! <= fromMs
    ? ` This happened after the fault ${fault.name}: ${fault.what}.`
    : ` During this time, the fault ${fault.name} began: ${fault.what}.`;
}

export function thresholdAnswer(runs: readonly RunResult[]): readonly string[] {
  // Skips runs that ended too early to measure their thresholds, for example after Ctrl-C.
  const all = runs.flatMap((run) => (endedBeforeMetrics(run) ? [] : run.thresholds));
  const missed = all.filter(({ ok }) => !ok).length;
  if (missed === 0) return [];
  const rare = all.filter(({ why }) => isTooFewSamples(why));
  const texts = [...new Set(all.filter(({ ok }) => !ok).map(({ text }) => text))];
  if (rare.length === missed)
    return [`Too few samples for ${inWords(texts)}, so ${plural(texts.length, 'it counts', 'they count')} as not met.`];
  const which = texts.length > 2 ? '' : `: ${inWords(texts)}`;
  return [`${missed} of ${all.length} ${plural(all.length, 'threshold was', 'thresholds were')} not met${which}.`];
}

/** Explains why no client got the lock. Quotes the server's error, and warns if the TTL may be the cause. */
function ungrantedAnswer(run: RunResult): readonly string[] {
  const { strategy, grants, ttlMs, lockTest, nodeFailures } = run;
  if (grants > 0 || endedBeforeMetrics(run) || (run.freeKey?.grants ?? 0) > 0) return [];
  const refusal = nodeFailures.find((one) => !isUnanswered(one));
  const mayNeedSeconds = lockTest !== undefined && ttlMs % 1000 !== 0;
  return [
    ...(refusal === undefined ? [] : [`${strategy}: ${sentence(refusal).replace(/\.$/, '')}.`]),
    ...(mayNeedSeconds
      ? [
          `${strategy}: the lock worked with a TTL of ${formatSettingMs(lockTest.ttlMs)}, but not with --ttl ${formatSettingMs(ttlMs)}. If it needs whole seconds, as EX in Redis does, use --ttl ${Math.ceil(ttlMs / 1000)}s.`,
        ]
      : []),
  ];
}

function lateAnswer({ strategy, lateHolders }: RunResult): readonly string[] {
  if (lateHolders?.error === undefined) return [];
  const ttl = lateHolders.ttlMs === undefined ? '' : `, with a TTL of ${formatSettingMs(lateHolders.ttlMs)}`;
  return [
    `${strategy}: not decided: what happens if a client releases the lock after its lease has ended. In this part of the run${ttl}, no client got the lock: ${lateHolders.error.replace(/\.$/, '')}.`,
  ];
}

/** If a lock never retries in at least this many conflicts (estimated), the report says that it ignores `--retry`. */
const leastConflicts = 20;

function retryAnswer(run: RunResult): readonly string[] {
  const { strategy, retry, options, attempts, tries, contenders, keys } = run;
  const isDefault = (['kind', 'minMs', 'maxMs', 'limit'] as const).every((name) => retry[name] === defaultRetry[name]);
  if (isDefault || runsWithoutLock(run)) return [];
  const conflicts = contenders > keys ? attempts * useShare(run) : 0;
  const hasNeverRetried = retry.limit !== 0 && tries <= attempts && conflicts >= leastConflicts;
  const isIgnored = options['profile'] === 'default' || hasNeverRetried;
  return isIgnored ? [`${strategy}: --retry had no effect, because this lock decides by itself how clients wait.`] : [];
}

/** For a lock that runs in a separate process, says how much latency the communication with that process adds. */
function processAnswer(runs: readonly RunResult[]): string[] {
  return runs.flatMap(({ strategy, clientOptions: { processRoundTripUs: us } }) =>
    typeof us === 'number'
      ? [
          `${strategy}: this lock runs in its own process. The communication with this process takes at least ${formatUs(us)} of the time to get a lock.`,
        ]
      : [],
  );
}

/**
 * Returns a sentence that lists the locks that kept mutual exclusion. For comparison, the sentence also gives the
 * number of violations in a run without a lock.
 */
function cleanAnswer(runs: readonly RunResult[]): string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  const clean = locks.filter((run) => heldTwice(run) === 'never');
  if (locks.length > 0 && locks.every((run) => run.contenders === 1 && heldTwice(run) === 'not decided'))
    return ['Not decided: one client cannot show whether two can have the lock at the same time. Use -c 2 or more.'];
  if (locks.length > 0 && locks.every((run) => run.keyChoice === 'own' && heldTwice(run) === 'not decided'))
    return ['Not decided: whether two clients can have the lock at once, because each client has its own key.'];
  // Separate runs have a control each, and none of these speaks for all.
  const hasOneControl = new Set(locks.map(({ detectionPower }) => detectionPower?.violationsPer1000)).size <= 1;
  const power = hasOneControl ? detectionPowerOf(runs) : null;
  if (power?.violationsPer1000 === 0 && locks.some((run) => heldTwice(run) !== 'BROKEN'))
    return [
      'Not decided: whether two clients can have the lock at once. Here, no jobs overlap even without a lock. Use fewer --keys, more load or a longer --hold.',
    ];
  if (clean.length === 0) return [];
  const grants = clean.reduce((sum, run) => sum + (cleanGrants(run) || checkedGrants(run)), 0);
  const isAll = clean.length === locks.length;
  const subject = isAll
    ? 'No lock was held by two clients at the same time'
    : `${inWords(clean.map(({ strategy }) => strategy))}: no lock was held by two clients at the same time`;
  const control =
    power === null ? '' : ` Without a lock, ${formatNumber(power.violationsPer1000)} of 1,000 jobs overlapped.`;
  return [`${subject} (${formatCount(grants)} grants checked).${control}`];
}
