import { longestFirst } from '../../rules/outages.js';
import type { NodeFailure, Result, RunResult } from '../../contract/index.js';
import { formatCount, formatMs, formatNumber, formatPercent, formatSettingMs } from '../../base/units.js';
import { refusedWrites } from '../../measure/metrics/run-validity.js';
import { sentence } from '../shared/evidence.js';
import type { Finding } from '../shared/page.js';
import { groupBy, inWords, plural } from '../shared/text.js';
import { createFinding, runsWithoutLock, windowMs } from './contestant.js';
import { momentText } from './diagnosis.js';
import { isUnanswered } from '../../measure/record/counters.js';

/**
 * The report warns about an unfair lock if Jain's fairness index is lower than this. 1 means that all clients get the
 * lock equally often.
 */
const fairJain = 0.8;
const jainTitle = "Jain's fairness index";
/** A lock is reported as unfair if less than this share of acquires passes it to a different client. */
const handoffShare = 0.5;
/** The report blames retries if contention multiplies the commands per acquire by at least this factor. */
const herdFactor = 3;
/** The report mentions clients that gave up waiting for the lock if this happened in at least 1 % of all attempts. */
const refusedShare = 0.01;
/** The report adds a note if 1 % or more of the acquires have no latency sample. */
const knownShare = 0.99;
/** Descriptions of unanswered commands, by error code. */
const silences: Readonly<Record<string, string>> = {
  TIMEOUT: 'without an answer in time',
  DOWN: 'not sent because there was no connection',
  RESET: 'without an answer because the connection closed',
};
/** The report warns if the lock was free for at least 10 % of the time, although clients were waiting for it. */
const gapShare = 0.1;
/** Commands per Redis server for one uncontended use of a lock: one to acquire it and one to release it. */
const commandsPerNode = 2;
/** Commands for one uncontended use of a lock on a cluster, regardless of the number of nodes. */
const commandsPerCluster = 3;

export function behaviourFindings({ runs }: Result): Finding[] {
  const locks = runs.filter((run) => !runsWithoutLock(run));
  return [
    ...locks.flatMap(gaps),
    ...unevenlyShared(locks),
    ...runs.flatMap(refusals),
    ...runs.flatMap(failures),
    ...runs.flatMap(droppedReleases),
    ...runs.flatMap(herd),
    ...runs.flatMap(partlyKnown),
    ...tooFewSamples(runs),
  ];
}

/**
 * Warns if nobody held the lock for a long time, although clients were waiting. Runs with faults or crashed clients are
 * ignored, because such pauses are normal there.
 */
function gaps(run: RunResult): Finding[] {
  const { unheld, faults, orphans, ttlMs, contenders } = run;
  const isExplained = run.course?.outages.some(({ silentServers }) => silentServers.length > 0) === true;
  if (unheld === null || faults.length > 0 || orphans.count > 0 || isExplained) return [];
  const share = Math.min(1, unheld.ms / windowMs(run));
  if (share < gapShare) return [];
  const { key, gaps: count, shortestMs, longestMs, waiting, leaseLongWaits } = unheld;
  const who = waiting === contenders ? `all ${contenders} clients` : `${waiting} of ${contenders} clients`;
  const text = `no client held the lock on key ${key} for ${formatPercent(share)} of the measured time, although ${who} waited for it`;
  const periods =
    count === 1
      ? `the lock was free once, for ${formatMs(longestMs)}`
      : `the lock was free ${formatCount(count)} times, for ${formatMs(shortestMs)} to ${formatMs(longestMs)} each time`;
  const waits = `${formatCount(leaseLongWaits)} ${plural(leaseLongWaits, 'request')} for the lock had to wait for at least ${formatSettingMs(ttlMs)}, which is the length of a lease`;
  const [longest] = longestFirst(run.course?.outages ?? []);
  const when = longest === undefined ? '' : `. The longest outage began at ${momentText(run, longest.fromMs)}`;
  return [createFinding('warning', run, text + when, [periods, waits, ...gapCauses(run)])];
}

function gapCauses({ grants, tries, errors, commandsPerGrant, topology, nodeFailures }: RunResult): readonly string[] {
  const refused = nodeFailures.filter((failure) => !isUnanswered(failure));
  if (refused.length > 0) return refused.map(sentence);
  const hung = errors['HUNG'] ?? 0;
  if (hung > 0)
    return [
      hung === 1
        ? '1 client is stuck, because its call to acquire or release the lock never returned'
        : `${formatCount(hung)} clients are stuck, because their calls to acquire or release the lock never returned`,
    ];
  // Without a command count or recorded retries, the cause is unknown.
  if (tries <= grants && !commandsPerGrant) return [];
  // A high command count also indicates retries. `tries` can miss them, because it counts only finished attempts.
  const askedAgain = (commandsPerGrant ?? 0) > topology.nodes * 2 * commandsPerNode;
  if (tries <= grants && !askedAgain)
    return ['waiting clients did not retry, and were not notified when the lock became free'];
  return [
    tries > grants
      ? `waiting clients retried again and again, but ${formatCount(tries)} attempts led to only ${formatCount(grants)} ${plural(grants, 'grant')}`
      : `waiting clients retried again and again, and sent ${formatNumber(commandsPerGrant)} commands per grant`,
  ];
}

function unevenlyShared(runs: readonly RunResult[]): Finding[] {
  const found = runs.map((run) => ({ run, how: unfairness(run) })).filter(({ how }) => how.length > 0);
  const texts = found.map(({ run, how }) =>
    found.length === 1 ? how.join('; ') : `${run.strategy} (${how.join('; ')})`,
  );
  const explanation = texts.some((text) => text.includes(jainTitle)) ? '. An index of 1 means equal shares' : '';
  const about = found.length === 1 ? found[0].run : null;
  return found.length === 0
    ? []
    : [
        createFinding(
          'warning',
          about,
          `some clients got the lock much more often than others: ${texts.join(', ')}${explanation}`,
        ),
      ];
}

function unfairness(run: RunResult): readonly string[] {
  const { contenders, grants, keys, handoffHz, throughputHz } = run;
  if (grants === 0 || contenders < 2) return [];
  // At a given rate, a client can be without a lock only because there were too few requests for all.
  if (run.load.targetHz !== null && grants < 5 * contenders) return [];
  const { jain, starved } = run.fairness;
  return [
    ...(starved !== null && starved > 0 ? [`${starved} of ${contenders} clients never got the lock`] : []),
    ...(jain !== null && jain < fairJain ? [`${jainTitle} ${formatNumber(jain)}`] : []),
    ...(keys < contenders && handoffHz !== null && throughputHz !== null && handoffHz < throughputHz * handoffShare
      ? [`in ${formatPercent(1 - handoffHz / throughputHz)} of all cases, the last holder got the lock again`]
      : []),
  ];
}

function refusals(run: RunResult): Finding[] {
  const { attempts, waitMs, retry } = run;
  const when = retry.limit === null ? `after ${formatSettingMs(waitMs)}` : 'at the last try';
  const { busy, tooLate, unreachable } = run.refused;
  const refused = { busy: busy ?? 0, tooLate: tooLate ?? 0, unreachable: unreachable ?? 0 };
  const shareText = (count: number): string =>
    `${formatCount(count)} (${formatPercent(count / Math.max(1, attempts))})`;
  const found = [
    ...(refused.busy > 0 && refused.busy >= attempts * refusedShare
      ? [`${shareText(refused.busy)} failed because another client still held the lock ${when}`]
      : []),
    ...(refused.tooLate > 0
      ? [`${shareText(refused.tooLate)} failed because the servers answered only after the lease had ended`]
      : []),
    ...(refused.unreachable > 0 ? [`${shareText(refused.unreachable)} failed because too few servers answered`] : []),
  ];
  if (found.length === 0) return [];
  const text = `of ${formatCount(attempts)} attempts to get the lock, ${inWords(found)}`;
  return [createFinding(refused.unreachable > 0 ? 'warning' : 'note', run, text)];
}

/**
 * Warns about failed commands and unresponsive servers. Such failures are easy to miss, because a lock on five servers
 * still works with four.
 */
function failures(run: RunResult): Finding[] {
  const silent = groupBy(run.nodeFailures.filter(isUnanswered), ({ node }) => `server ${node + 1}`);
  const unanswered = groupBy(silent, ([, of]) =>
    of.map(({ code, count }) => `${formatCount(count)} ${silences[code]}`).join(', '),
  ).map(([counts, servers]) => `${inWords(servers.map(([server]) => server))} (${counts})`);
  // Skips refused writes, because `invalidityFindings` already reports them.
  const decisive: readonly NodeFailure[] = refusedWrites(run);
  return [
    ...(unanswered.length === 0
      ? []
      : [createFinding('warning', run, `some commands failed on ${inWords(unanswered)}`)]),
    ...run.nodeFailures
      .filter((failure) => !isUnanswered(failure) && !decisive.includes(failure))
      .map((failure) => createFinding('warning', run, sentence(failure))),
  ];
}

function droppedReleases(run: RunResult): Finding[] {
  const { dropped, peak } = run.backlog;
  if (dropped === 0) return [];
  const text = `${formatCount(dropped)} ${plural(dropped, 'lock was', 'locks were')} not released, because too many other releases were unfinished (up to ${formatCount(peak)}). A lock that is not released blocks other clients until its TTL ends`;
  return [createFinding('warning', run, text)];
}

function herd(run: RunResult): Finding[] {
  const { topology, commandsPerGrant, tries, grants } = run;
  const usualCommands = topology.kind === 'cluster' ? commandsPerCluster : topology.nodes * commandsPerNode;
  if (commandsPerGrant === null || usualCommands === 0 || commandsPerGrant < usualCommands * herdFactor) return [];
  const perGrant = `${formatNumber(commandsPerGrant)} commands${grants > 0 ? ` and ${formatNumber(tries / grants)} tries` : ''}`;
  const text = `most commands were retries of waiting clients: each grant needed ${perGrant}. Without contention, a grant needs about ${usualCommands} commands`;
  return [createFinding('note', run, text)];
}

function partlyKnown(run: RunResult): Finding[] {
  const { grants, latencyUs } = run;
  const { count } = latencyUs.acquire;
  if (grants === 0 || count > grants * knownShare) return [];
  const text =
    `the acquire latency is missing for ${formatCount(grants - count)} of ${formatCount(grants)} grants, because lockbench could not tell it apart from the time in which the client waited for another holder. ` +
    'This happens if clients wait in a queue on the server, or if the lock library retries by itself';
  return [createFinding('note', run, text)];
}

function tooFewSamples(runs: readonly RunResult[]): Finding[] {
  const few = runs.flatMap((run) => {
    const lacking = [run.waitUs, run.latencyUs.acquire, run.latencyUs.release].filter(
      ({ count, p99 }) => count > 0 && p99 === null,
    );
    return lacking.length === 0 ? [] : [{ run, samples: Math.min(...lacking.map(({ count }) => count)) }];
  });
  if (few.length === 0) return [];
  const fewest = formatCount(Math.min(...few.map(({ samples }) => samples)));
  return [
    createFinding(
      'note',
      few.map(({ run }) => run),
      `some p99 latencies are missing, because a p99 needs about 1,000 samples, and the smallest number was ${fewest}. Use a longer --duration`,
    ),
  ];
}
