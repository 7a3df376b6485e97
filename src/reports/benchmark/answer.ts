/** The sentences of a run: what went wrong stands above the tables, and the notes below them. */
import { exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { commandLine, withFullStop } from '../../base/command-line.js';
import { formatCount, formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import { isExclusion, missedFaults } from '../../judge/checks/shared/run-checks.js';
import { endedBeforeMetrics, isTooFewSamples } from '../../measure/metrics/metrics.js';
import { rateReached } from '../../measure/metrics/run-validity.js';
import { isUnanswered } from '../../measure/record/counters.js';
import { sentence } from '../shared/evidence.js';
import { noted, summaryOf, type Summary } from '../shared/first-screen.js';
import { growthText, worstGrowth } from '../shared/growth.js';
import { codeHint, lockNotes, leadingNotes } from '../shared/lock-findings.js';
import type { Note } from '../shared/page.js';
import { inWords, plural, groupBy } from '../shared/text.js';
import { callsAnswer } from './calls.js';
import {
  lateViolationsOf,
  cleanGrants,
  damageOf,
  detectionPowerOf,
  hasFaults,
  namesOf,
  runsWithoutLock,
  sentencesOf,
  timesText,
} from './contestant.js';
import { loadAnswer, rampDetails } from './diagnosis.js';
import { troubleAnswer } from './fault-answer.js';
import { brokenAssumption, timeOfFailure } from './faults.js';
import { mainTable } from './main-table.js';
import { outageNotes } from './outages.js';
import { refusalAnswer, uniqueKeyAnswer } from './refusals.js';
import { faultTexts, lostRequestsText } from './requests.js';
import { scorecardWords } from './same-locks.js';
import { speedAnswer } from './speed.js';
import {
  blockedRenewalText,
  failureText,
  hasBlockedRenewal,
  invalidityFindings,
  whyDespiteExclusion,
} from './verdicts.js';
import { waitNotes } from './waits.js';
import { shareZones, zoneSettingTexts } from './zones.js';
import { fencingAdvice } from '../shared/advice.js';
import { assess, hasFailed, isSafetyInconclusive, type WhyUntested } from '../../measure/metrics/assessment.js';
import { isUndecided } from './facts.js';

/**
 * In the answer, a violation comes first, and then a run that cannot be trusted. It is empty if nothing went wrong.
 * @param isStudy True if the runs repeat the same locks with other settings.
 */
export function summaryOfRun(result: Result, isStudy = false): Summary {
  const { runs } = result;
  if (runs.some(({ calls }) => calls !== undefined))
    return summaryOf(noted('always', [...runs.flatMap(callsTexts), ...partialAnswer(result)]));
  const searched = groupBy(runs, (run) => (isStudy ? run.design : run.strategy)).map(([strategy, [run]]) => ({
    ...run,
    strategy,
  }));
  const searches = searched.flatMap(({ strategy, lockTest }) => (lockTest ? lockNotes(strategy, lockTest) : []));
  const hasUntested = runs.some(({ verdicts }) =>
    verdicts.some(({ check, verdict }) => check === 'real-jobs' && verdict === 'undecided'),
  );
  const grave = hasUntested ? searches : searched.flatMap(leadingNotes);
  const broken = runs.filter(hasFailed);
  const sound = runs.filter((run) => !broken.includes(run));
  const answer = [
    ...failureAnswer(broken.filter((run) => !runsWithoutLock(run))),
    ...failureAnswer(sound.filter((run) => !isOnlyTooSlow(run))),
    ...partialAnswer(result),
    ...loadAnswer(runs),
    ...runs.flatMap(ungrantedAnswer),
    ...thresholdAnswer(runs),
    ...runs.flatMap(uniqueKeyAnswer),
    ...runs.flatMap(refusalAnswer),
    ...grave,
    ...troubleAnswer(sound),
    ...runs.flatMap(lateAnswer),
    ...failureAnswer(broken.filter(runsWithoutLock)),
  ];
  const notes = [
    ...noted('always', speedAnswer(result)),
    ...tableNotes(runs),
    ...noted('always', [
      ...new Set(runs.filter(hasMistake).flatMap(({ backend, topology }) => codeHint(backend, topology.kind))),
      ...searches.filter((text) => !grave.includes(text)),
      ...searched.flatMap(growthAnswer),
      ...(isStudy ? [] : untriedAnswer(runs)),
    ]),
    ...noted('in full report', [
      ...rampDetails(runs),
      ...sentencesOf(runs, faultTexts),
      ...sentencesOf(runs, lostRequestsText),
      ...(shareZones(runs) ? zoneSettingTexts(runs) : []),
    ]),
  ];
  return { answer, notes };
}

/** Returns the notes that change how to read the tables. */
export function tableNotes(runs: readonly RunResult[]): readonly Note[] {
  const risky = runs.filter(({ topology, claims }) => topology.replicas > 0 && claims.toleratesLoss === 0);
  const designs = [...new Set(risky.map(({ design }) => design))];
  return [
    ...outageNotes(runs.filter(({ failover }) => failover === undefined)),
    ...waitNotes(runs, mainTable(runs).columns),
    ...noted('always', [
      ...processAnswer(runs),
      ...controlAnswer(runs),
      ...(risky.length > 0 ? [`A failover to a replica can grant a lock twice (${designs.join(', ')}).`] : []),
    ]),
  ];
}

function untriedAnswer(runs: readonly RunResult[]): readonly string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  if (locks.length < 2 || hasFaults(runs)) return [];
  return [`No fault was tried: ${commandLine(`scorecard ${scorecardWords(locks)}`)}`];
}

function callsTexts(run: RunResult): readonly string[] {
  if (run.calls === undefined) return [];
  const missed = missedFaults(run.faults).map((reason) => `${run.strategy}: ${sentence(reason)}.`);
  return [...callsAnswer(run, [...missed, ...thresholdAnswer([run])]), ...waitNotes([run], []).map(({ text }) => text)];
}

export function partialText({ endedEarly, exitCode, runs }: Result): string {
  const wasInterrupted = exitCode === exitCodes.interrupted || exitCode === exitCodes.terminated;
  const why = wasInterrupted
    ? 'the run was interrupted'
    : 'the run ended early, a worker failed, or too many servers failed';
  if (runs.length === 0) return `${why} before anything was measured`;
  return `${endedEarly ?? why}. The results cover only the time before that`;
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
  return !rateReached(run) && assess(run).whyInvalid.length === 1;
}

/** Returns a summary that covers only correctness, and says nothing about speed. */
export function safetyAnswer({ runs }: Result): readonly string[] {
  return [...failureAnswer(runs), ...cleanAnswer(runs), ...controlAnswer(runs)];
}

/** Returns a sentence for each lock that failed, and for each run that is not valid. */
export function failureAnswer(runs: readonly RunResult[]): readonly string[] {
  return [...runs.filter((run) => !runsWithoutLock(run)), ...runs.filter(runsWithoutLock)].flatMap((run) => [
    ...failureOf(run),
    ...furtherFailures(run),
  ]);
}

/** Returns a sentence for each failed check after the most serious one. */
export function furtherFailures(run: RunResult): readonly string[] {
  if (runsWithoutLock(run)) return [];
  return assess(run)
    .failures.slice(1)
    .map((one) => `${run.strategy}: the check ${one.check} also failed: ${failureText(run, one)}.`);
}

/** These checks can fail although the lock kept its promise. */
const dataChecks = new Set(['overstay', 'lost-updates', 'contiguity']);

/** Names the violations that an invalid run saw, and cannot attribute to the lock. */
function ignoredTexts(run: RunResult): string[] {
  const { ignored } = assess(run);
  const [, recheck] = ignored.filter(isExclusion);
  return ignored
    .filter((one) => one !== recheck)
    .map(({ check, evidence }) =>
      withFullStop(
        `${run.strategy}: the check ${check} is inconclusive. It saw this, but cannot attribute it to the lock: ${sentence(evidence[1])}`,
      ),
    );
}

function phaseText(run: RunResult): string {
  const isOnlyLate = lateViolationsOf(run) > 0 && run.repeats.every(({ violations }) => violations === 0);
  return isOnlyLate ? ', in the late-release phase' : '';
}

/** Returns a sentence that says why the lock or the run failed, or an empty array if there was no failure. */
function failureOf(run: RunResult): string[] {
  const { strategy } = run;
  const violated = assess(run).failures;
  if (violated.length === 0)
    return invalidityFindings(run)
      .slice(0, 1)
      .map(({ text }) => `${strategy}: ${text.replace(/\.$/, '')}.`)
      .concat(ignoredTexts(run));
  if (runsWithoutLock(run))
    return [`Without a lock (${strategy}), several clients worked at the same time, as expected.`];
  const verdict = dataChecks.has(violated[0].check) ? undefined : violated[0];
  // Leaves out untested behaviour, because the report lists it separately (see `lockNotes`).
  if (verdict?.check === 'real-jobs')
    return verdict.evidence
      .filter(({ kind }) => kind !== 'untested')
      .map((one) => withFullStop(`The check real-jobs blames ${strategy}: ${sentence(one)}`));
  if (verdict !== undefined) {
    const failure = isExclusion(verdict)
      ? `two clients held the lock at the same time (${timesText(verdict.violations)}${phaseText(run)})`
      : failureText(run, verdict);
    const assumption = brokenAssumption(run, verdict.check);
    return assumption === null
      ? [
          `${strategy}: ${withBlame(failure, verdict.check, verdict.claimed ? 'blames the lock' : 'failed, as this design allows')}.${causeOf(run, verdict.check)}`,
        ]
      : [
          `${strategy}: ${withBlame(failure, verdict.check, 'failed under a fault that this design does not tolerate')}.${causeOf(run, verdict.check)} ${assumption}`,
        ];
  }
  if (hasBlockedRenewal(run))
    return [`${strategy}: ${withBlame(blockedRenewalText, 'overstay', ofHolder)}. ${fencingAdvice}`];
  const { check } = violated[0];
  if (check !== 'overstay' && whyDespiteExclusion(run) === null)
    return [
      `${strategy}: ${withBlame('the data that the lock should protect was damaged', check, 'cannot tell who is to blame')}.`,
    ];
  const damage = damageOf(run);
  const late = `a client continued to work after its lease had ended, beside the next holder${damage === null ? '' : ` (${formatCount(damage.count)} ${damage.words})`}`;
  return [`${strategy}: ${withBlame(late, check, ofHolder)}.${causeOf(run, 'overstay')} ${fencingAdvice}`];
}

const ofHolder = 'blames the holder, not the lock';

/** Adds the check and its blame to the first sentence of `text`. */
function withBlame(text: string, check: string, blame: string): string {
  return text.replace(/(?=\. )|$/, `; the check ${check} ${blame}`);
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
  const all = runs.flatMap((run) =>
    endedBeforeMetrics(run) ? [] : run.thresholds.filter((one) => one.ok || !isUndecided(one, run)),
  );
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

const untestedTexts: Partial<Record<WhyUntested, string>> = {
  'one-client': 'one client cannot overlap with another. Use -c 2 or more',
  'own-keys': 'each client has its own key',
  'no-contention': 'no jobs overlap even without a lock. Use fewer --keys or more --hold',
};

/** Says whether this load could show a violation at all. */
function controlAnswer(runs: readonly RunResult[]): string[] {
  const locks = runs.filter(
    (run) => !runsWithoutLock(run) && !assess(run).hasTwoHolders && assess(run).whyUntested !== 'not-checked',
  );
  const reasons = locks.flatMap((run) => untestedTexts[assess(run).whyUntested ?? 'not-checked'] ?? []);
  const texts = [...new Set(reasons)].map((reason) => `not decided: ${reason}.`);
  const controls = runs.filter(runsWithoutLock);
  const shares = locks.flatMap((run) => (run.detectionPower ?? detectionPowerOf(controls))?.violationsPer1000 || []);
  const range = new Set([Math.min(...shares), Math.max(...shares)].map((share) => formatNumber(share)));
  return shares.length === 0
    ? texts
    : [...texts, `Without a lock, ${[...range].join(' to ')} of 1,000 jobs overlapped.`];
}

function cleanAnswer(runs: readonly RunResult[]): string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  const clean = locks.filter((run) => assess(run).violations === 0 && !isSafetyInconclusive(run));
  if (clean.length === 0) return [];
  const grants = clean.reduce((sum, run) => sum + (cleanGrants(run) || assess(run).checkedAcquires), 0);
  const subject = clean.length === locks.length ? 'No lock' : `${namesOf(clean)}: no lock`;
  return [`${subject} was held by two clients at the same time (${formatCount(grants)} grants checked).`];
}
