/** The sentences of a run: what went wrong stands above the tables, and the notes below them. */
import { commandLine, withFullStop } from '../../base/command-line.js';
import { formatCount, formatPercent, formatSettingMs, formatUs } from '../../base/units.js';
import { firstFew, inWords, plural, rangeText, countOf } from '../../base/words.js';
import { layoutOf, exitCodes, type Result, type RunResult } from '../../contract/index.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { isExclusion } from '../../verify/checks/shared/run-checks.js';
import {
  assess,
  exitCodeOf,
  hasFailed,
  isSafetyInconclusive,
  type WhyUntested,
} from '../../measure/metrics/assessment.js';
import { endedBeforeMetrics } from '../../measure/metrics/metrics.js';
import { rateReached, wasOnlyRejected } from '../../measure/metrics/run-validity.js';
import { lacksSamples } from '../../measure/metrics/thresholds.js';
import { isUnanswered } from '../../measure/record/counters.js';
import { sentence } from '../shared/evidence.js';
import { noted, type Summary } from '../shared/first-screen.js';
import { growthText, shownGrowths } from '../shared/growth.js';
import { codeHint } from '../shared/lock-findings.js';
import type { Note } from '../shared/page.js';
import { cleanGrants, detectionPowerOf, hasFaults, namesOf, sentencesOf, shortNamesOf } from './run-facts.js';
import { loadAnswer, rampDetails } from './diagnosis.js';
import { measuredText } from './facts.js';
import { isUndecided } from '../../measure/metrics/status.js';
import { troubleAnswer } from './fault-answer.js';
import { hotKeyTexts } from './hottest-keys.js';
import { limitsText } from '../shared/text.js';
import { mainTable } from './main-table.js';
import { outageNotes } from './outages.js';
import { overlapWithoutLock, refusalAnswer, uniqueKeyAnswer } from './refusals.js';
import { faultTexts, lostRequestsText } from './requests.js';
import { scorecardWords } from './same-locks.js';
import { bugAnswer, bugsOf, simulatedLocks, simulationCaveats } from './simulated.js';
import { speedFindings } from './speed.js';
import { unconfirmedText, understatedAnswer } from './starvation.js';
import { invalidityFindings } from './verdicts.js';
import { violationAnswer } from './violations.js';
import { waitNotes } from './waits.js';
import { shareZones, zoneSettingTexts } from './zones.js';
import { assumedLeaseAnswer, outlastedAnswer } from './long-jobs.js';
import { soakAnswer, soakNotes } from './soak.js';
import { serialAnswer } from './traffic.js';
import { hasOutageExcerpt, hungRequestOf, lastActivityTexts } from '../../measure/metrics/symptoms.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { hungAnswer } from './one-request.js';
import { noFailoverTexts } from './outages.js';

/**
 * In the answer, a violation comes first, then a lock that stopped making progress, and then a run that cannot be
 * trusted. It is empty if nothing went wrong.
 * @param isSweep True if the runs repeat the same locks with other settings.
 */
export function summaryOfRun(result: Result, { isSweep = false, omitsFailedShare = false } = {}): Summary {
  const { runs } = result;
  const simulated = simulatedLocks(runs, isSweep);
  const broken = runs.filter(hasFailed);
  const sound = runs.filter((run) => !broken.includes(run));
  const stuck = runs.filter(
    (run) =>
      (run.lastActivity !== undefined && longestOutage(run)?.untilMs === null) ||
      (run.faults.length === 0 && hasOutageExcerpt(run)),
  );
  const others = runs.filter((run) => !stuck.includes(run));
  const answer = [
    ...runs.flatMap(connectionsAnswer),
    ...failureAnswer(broken.filter((run) => !runsWithoutLock(run) && !hungRequestOf(run))),
    ...runs.flatMap(hungAnswer),
    ...failureAnswer(broken.filter((run) => hungRequestOf(run))),
    ...troubleAnswer(
      stuck.filter((run) => !hungRequestOf(run)),
      runs,
    ),
    ...sentencesOf(stuck, noFailoverTexts),
    ...sentencesOf(
      runs.filter((run) => !hasOutageExcerpt(run) && !hungRequestOf(run)),
      lastActivityTexts,
    ),
    ...runs.flatMap(serialAnswer),
    ...failureAnswer(sound.filter((run) => !isOnlyTooSlow(run))),
    ...partialAnswer(result),
    ...runs.flatMap(soakAnswer),
    ...outlastedAnswer(runs),
    ...loadAnswer(runs),
    ...runs.flatMap(ungrantedAnswer),
    ...thresholdAnswer(runs),
    ...(isSweep ? [] : metAnswer(result)),
    ...runs.flatMap(uniqueKeyAnswer),
    ...runs.flatMap(refusalAnswer),
    ...simulated.flatMap(simulationCaveats),
    ...troubleAnswer(
      others.filter((run) => sound.includes(run) || run.faults.length > 0),
      runs,
      omitsFailedShare,
    ),
    ...sentencesOf(others, noFailoverTexts),
    ...assumedLeaseAnswer(runs),
    ...understatedAnswer(runs.filter((run) => !wasOnlyRejected(run) && !hungRequestOf(run))),
    ...runs.filter((run) => !hungRequestOf(run)).flatMap(lateAnswer),
    ...failureAnswer(broken.filter(runsWithoutLock)),
  ];
  const speed = speedFindings(result);
  const notes = [
    ...noted('always', [...(isSweep ? [] : hotKeyTexts(runs)), ...speed.conclusions, ...speed.caveats]),
    ...tableNotes(runs),
    ...noted('always', [
      ...runs.flatMap(soakNotes),
      ...new Set(runs.filter((run) => bugsOf(run).length > 0).flatMap((run) => codeHint(run.backend, layoutOf(run)))),
      ...simulated.flatMap(growthAnswer),
      ...(isSweep ? [] : untriedAnswer(runs)),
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
  return [
    ...outageNotes(runs.filter(({ failover }) => failover === undefined)),
    ...waitNotes(runs, mainTable(runs).columns),
    ...noted('always', processAnswer(runs)),
    ...controlNotes(runs),
    ...noted('always', replicaAnswer(runs)),
  ];
}

export function replicaAnswer(runs: readonly RunResult[]): readonly string[] {
  const risky = runs.filter(({ topology, claims }) => topology.replicas > 0 && claims.toleratesLoss === 0);
  const designs = [...new Set(risky.map(({ design }) => design))].join(', ');
  return risky.length === 0 ? [] : [`${designs}: by design, a failover to a lagging replica can leave two holders.`];
}

function untriedAnswer(runs: readonly RunResult[]): readonly string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  if (locks.length < 2 || hasFaults(runs)) return [];
  return [`No faults were injected. To compare safety: ${commandLine(`scorecard ${scorecardWords(locks)}`)}`];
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

/** The messages with which PostgreSQL and PgBouncer refuse a further connection. */
const noConnection = /too many (clients|connections)|remaining connection slots|no more connections allowed/;

/** A pool or a session for each client explains fewer connections per client than this. */
const leakFactor = 10;

/** Says that the load took all connections. That also locks out the other users of the server. */
function connectionsAnswer({ strategy, errorTable, serverLoad, contenders }: RunResult): readonly string[] {
  const kind = errorTable.kinds.find(({ message }) => noConnection.test(message));
  if (kind === undefined) return [];
  const peak = serverLoad?.peakConnections ?? 0;
  const advice =
    peak > leakFactor * contenders
      ? `The server had ${formatCount(peak)} open connections for ${countOf(contenders, 'client')}, so check that the lock closes them.`
      : 'Use fewer --clients or --workers, or a smaller pool.';
  return [
    `${strategy}: this load ran out of PostgreSQL connections, so other clients of that server may have been refused too. ${advice}`,
  ];
}

function growthAnswer({ strategy, lockTest }: RunResult): readonly string[] {
  const figures = lockTest?.growth === undefined ? [] : shownGrowths(lockTest.growth);
  return figures.map((figure) => `${strategy}: ${growthText(figure)}.`);
}

/** Returns whether a run's only problem is that it did not reach the requested `--rate`. */
function isOnlyTooSlow(run: RunResult): boolean {
  return !rateReached(run) && assess(run).whyInvalid.length === 1;
}

/** Returns a summary that covers only correctness, and says nothing about speed. */
export function safetyAnswer({ runs }: Result): readonly string[] {
  return [...failureAnswer(runs), ...cleanAnswer(runs), ...controlNotes(runs).map(({ text }) => text)];
}

/** Says what failed, and then which runs are not valid. The diagnostics below these sentences have the details. */
export function failureAnswer(runs: readonly RunResult[]): readonly string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  return [
    ...locks.flatMap(bugAnswer),
    ...violationAnswer(locks),
    ...locks.filter((run) => !hasFailed(run)).flatMap(invalidAnswer),
    ...runs.filter(runsWithoutLock).flatMap((run) => (hasFailed(run) ? overlapWithoutLock(run) : invalidAnswer(run))),
  ];
}

/** Names the violations that an invalid run saw, and cannot attribute to the lock. */
function ignoredTexts(run: RunResult): string[] {
  const { ignored } = assess(run);
  const [, recheck] = ignored.filter(isExclusion);
  return ignored
    .filter((one) => one !== recheck)
    .map(({ check, evidence }) =>
      withFullStop(
        `${run.strategy}: the ${check} check is inconclusive. It saw the following, but cannot attribute it to the lock: ${sentence(evidence[1])}`,
      ),
    );
}

/** Says why a run is not valid. Empty if it is valid. */
function invalidAnswer(run: RunResult): readonly string[] {
  return invalidityFindings(run)
    .slice(0, 1)
    .map(({ text }) => `${run.strategy}: ${text.replace(/\.$/, '')}.`)
    .concat(ignoredTexts(run));
}

function meetText(runs: readonly RunResult[]): string {
  const count = new Set(runs.flatMap(({ thresholds }) => thresholds.map(({ text }) => text))).size;
  return `${shortNamesOf(runs)} ${plural(runs.length, 'meets', 'meet')} ${limitsText(count)}`;
}

const meetsAll = (run: RunResult): boolean =>
  run.thresholds.length > 0 &&
  run.thresholds.every((one) => one.ok && !isUndecided(one, run)) &&
  exitCodeOf([run], false) === exitCodes.ok;

/** Gives the answer of a run whose thresholds were all met, which must come before any caveat. */
export function metAnswer({ runs, exitCode }: Result): readonly string[] {
  const limited = runs.filter(({ thresholds }) => thresholds.length > 0);
  return exitCode === exitCodes.ok && limited.length > 0 && limited.every(meetsAll) ? [`${meetText(limited)}.`] : [];
}

export function thresholdAnswer(runs: readonly RunResult[]): readonly string[] {
  // Skips runs that ended too early to measure their thresholds, for example after Ctrl-C.
  const all = runs
    .filter((run) => !endedBeforeMetrics(run))
    .flatMap((run) => run.thresholds.map((threshold) => ({ run, threshold })))
    .filter(({ run, threshold }) => threshold.ok || !isUndecided(threshold, run));
  const failed = all.filter(({ threshold }) => !threshold.ok);
  if (failed.length === 0) return [];
  const texts = [...new Set(failed.map(({ threshold }) => threshold.text))];
  const failing = [...new Set(failed.map((one) => one.run))];
  const isEveryLock = all.every((one) => failing.some(({ strategy }) => strategy === one.run.strategy));
  const locks = isEveryLock ? '' : ` for ${shortNamesOf(failing)}`;
  if (failed.every(({ run, threshold }) => lacksSamples(threshold, run)))
    return [
      `Too few samples for ${inWords(texts)}, so ${plural(texts.length, 'it counts', 'they count')} as failed${locks}.`,
    ];
  if (failed.every(({ threshold }) => threshold.isUnconfirmed))
    return [`${unconfirmedText(failed.map(({ run }) => run))}.`];
  const [{ run, threshold }] = failed;
  const meetsSame = (one: RunResult): boolean =>
    meetsAll(one) && texts.every((text) => one.thresholds.some((limit) => limit.text === text));
  const meeting = runs.filter(meetsSame);
  if (meeting.length > 0) {
    const values = failed.map(
      (one) =>
        `${one.threshold.metric} ${one.threshold.observed === null ? 'has no value' : measuredText(one.threshold, one.run)}`,
    );
    return [
      `${meetText(meeting)}; ${shortNamesOf(failing)} ${plural(failing.length, 'does', 'do')} not (${firstFew(values).join(', ')}).`,
    ];
  }
  const value = failed.length === 1 && threshold.observed !== null ? ` (measured ${measuredText(threshold, run)})` : '';
  const which = texts.length > 2 ? '' : `: ${inWords(texts)}${value}`;
  return [`${failed.length} of ${all.length} ${plural(all.length, 'threshold')} failed${locks}${which}.`];
}

/** Explains why no client acquired the lock. Quotes the server's error, and warns if the TTL may be the cause. */
function ungrantedAnswer(run: RunResult): readonly string[] {
  const { strategy, grants, ttlMs, lockTest, nodeFailures } = run;
  if (grants + run.grantsInWindow > 0 || endedBeforeMetrics(run) || (run.freeKey?.grants ?? 0) > 0) return [];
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
  const ttl = lateHolders.ttlMs === null ? '' : `, with a TTL of ${formatSettingMs(lateHolders.ttlMs)}`;
  return [
    `${strategy}: the test of releases after lease expiry is inconclusive. In that phase${ttl}, no client acquired the lock: ${lateHolders.error.replace(/\.$/, '')}.`,
  ];
}

/** For a lock that runs in a separate process, says how much latency the communication with that process adds. */
function processAnswer(runs: readonly RunResult[]): string[] {
  return runs.flatMap(({ strategy, clientOptions: { processRoundTripUs: us } }) =>
    typeof us === 'number'
      ? [
          `${strategy}: this lock runs in a separate process. Communicating with it adds at least ${formatUs(us)} to each acquire.`,
        ]
      : [],
  );
}

const untestedTexts = ({ keys }: RunResult): Partial<Record<WhyUntested, string>> => ({
  'one-client': 'one client cannot overlap with another. Use -c 2 or more',
  'own-keys': 'each client has its own key',
  'no-contention': `at this load, jobs do not overlap even without a lock. Use ${keys > 1 ? 'fewer --keys' : 'more load'} or a longer --hold`,
});

/** Says whether this load could show a violation at all. */
export function controlNotes(runs: readonly RunResult[]): readonly Note[] {
  const locks = runs.filter(
    (run) => !runsWithoutLock(run) && !assess(run).hasTwoHolders && assess(run).whyUntested !== 'not-checked',
  );
  const reasons = [...Map.groupBy(locks, (run) => untestedTexts(run)[assess(run).whyUntested ?? 'not-checked'] ?? '')];
  const texts = reasons.flatMap(([reason, of]) => {
    const scope = of.length === locks.length ? '' : ` for ${shortNamesOf(of)}`;
    return reason === '' ? [] : `Mutual exclusion is inconclusive${scope}: ${reason}.`;
  });
  const controls = runs.filter(runsWithoutLock);
  const shares = locks.flatMap((run) => (run.detectionPower ?? detectionPowerOf(controls))?.violationsPer1000 || []);
  if (shares.length === 0) return noted('always', texts);
  const range = rangeText(
    shares.map((per1000) => per1000 / 1000),
    (share) => formatPercent(share, 2),
  );
  const text = `Control run with no lock: ${range} of jobs overlapped, so violations are detectable.`;
  return [...noted('always', texts), { text, shown: 'always', isMethod: true }];
}

function cleanAnswer(runs: readonly RunResult[]): string[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  const clean = locks.filter((run) => assess(run).violations === 0 && !isSafetyInconclusive(run));
  if (clean.length === 0) return [];
  const grants = clean.reduce((sum, run) => sum + (cleanGrants(run) || assess(run).checkedAcquires), 0);
  const subject = clean.length === locks.length ? 'No lock' : `${namesOf(clean)}: no lock`;
  return [`${subject} was held by two clients at the same time (${formatCount(grants)} acquires checked).`];
}
