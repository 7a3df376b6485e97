/** The warnings of a run. Each kind has one short text for all locks, and the figures of each lock are its evidence. */
import { formatCount, formatNumber, formatPercent, formatUs } from '../../base/units.js';
import { defaultRetry, type Result, type RunResult } from '../../contract/index.js';
import { serversWaitForEachOther } from '../../measure/metrics/free-lock.js';
import { hasLostTooManyServers, rateReached } from '../../measure/metrics/run-validity.js';
import { isUnanswered } from '../../measure/record/counters.js';
import { sentence } from '../shared/evidence.js';
import type { Finding } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { createFinding, isRamp, runsWithoutLock, timesText, windowMs } from './contestant.js';
import { assess } from '../../measure/metrics/assessment.js';

/** By the text of the warning: returns its evidence, true if there is none, or a falsy value if it does not apply. */
type Kinds = Readonly<Record<string, (run: RunResult) => string | boolean>>;

const limits = {
  runQueueWait: 0.1,
  machineBusy: 0.9,
  eventLoopDelayUs: 20_000,
  /** Share of the median response time that late starts may cause. */
  sendDelay: 0.25,
  jain: 0.8,
  /** Share of the grants that must go to another client than the last holder. */
  handoffs: 0.5,
  /** Share of the time in which no job may be running while clients wait. */
  unheld: 0.1,
  /** A lock that never retries in this many estimated conflicts ignores `--retry`. */
  conflicts: 20,
};

const ofAnyRun: Kinds = {
  'the CPU was overloaded': ({ resources: { limitedBy, runQueueWaitRatio, machineBusyRatio } }) =>
    (limitedBy === 'machine' ||
      (runQueueWaitRatio ?? 0) >= limits.runQueueWait ||
      (machineBusyRatio ?? 0) >= limits.machineBusy) &&
    `the cores were ${formatPercent(machineBusyRatio, 2)} busy, this run included. A process waited for one ${formatPercent(runQueueWaitRatio, 2)} of the time`,
  'a server used a whole core': ({ resources }) => resources.limitedBy === 'server',
  'an event loop was late, so waits can be too long': ({ resources: { eventLoopDelayUsP99: us } }) =>
    (us ?? 0) >= limits.eventLoopDelayUs && `p99 ${formatUs(us)}`,
  'the warm-up was too short. Use more --duration or --warmup': ({ warmup, grants }) =>
    grants > 0 && (warmup?.unsteady ?? 0) > 0,
  'many requests began later than planned': lateStarts,
  'a server did not answer at the end': (run) =>
    run.faults.length === 0 && !hasLostTooManyServers(run) && inWords(run.unreachable),
};

const ofLocks: Kinds = {
  'a worker thread was the bottleneck': ({ resources }) => resources.limitedBy === 'generator',
  'some calls of the lock failed': ({ errors }) =>
    Object.entries(errors)
      .flatMap(([code, count]) => (count > 0 ? `${code} ${timesText(count)}` : []))
      .join(', '),
  'some commands got no answer': unanswered,
  'a server refused commands': ({ nodeFailures }) =>
    nodeFailures
      .filter((one) => !isUnanswered(one))
      .map(sentence)
      .join('; '),
  'releases were dropped, so locks stayed until their TTL': ({ backlog: { dropped, peak } }) =>
    dropped > 0 && `${formatCount(dropped)}, because up to ${formatCount(peak)} others were unfinished`,
  'no job was running although clients were waiting': unheldTime,
  'some clients never got the lock': (run) =>
    showsFairness(run) && (run.fairness.starved ?? 0) > 0 && `${run.fairness.starved} of ${run.contenders}`,
  'some clients got the lock far more often': (run) => showsFairness(run) && unfairness(run),
  '--retry had no effect, because the lock waits by itself': ignoresRetry,
  '--latency does not delay links between servers. Use --zones': (run) =>
    run.latencyMs.some(Boolean) && serversWaitForEachOther(run),
};

function lateStarts(run: RunResult): string | false {
  const { sendDelay, response } = run.latencyUs;
  // In an overload or a ramp, requests are expected to start late.
  if (run.load.targetHz === null || !rateReached(run) || isRamp(run)) return false;
  const isLate = (sendDelay.p50 ?? 0) > limits.sendDelay * (response.p50 ?? Infinity);
  return isLate && `sendDelay.p50 is ${formatUs(sendDelay.p50)}, because all clients were busy or a timer was late`;
}

function unanswered({ nodeFailures, unknown, refused }: RunResult): string {
  const texts = nodeFailures
    .filter(isUnanswered)
    .map(({ node, code, count }) => `server ${node + 1}: ${code} ${timesText(count)}`);
  if (unknown) texts.push(`unknown whether the lock was granted: ${timesText(unknown)}`);
  if (refused.unreachable) texts.push(`too few servers answered: ${timesText(refused.unreachable)}`);
  return texts.join('; ');
}

function unheldTime(run: RunResult): string | false {
  const { unheld, faults, orphans, course } = run;
  const isExplained =
    faults.length > 0 || orphans.count > 0 || course?.outages.some(({ silentServers }) => silentServers.length > 0);
  if (unheld === null || isExplained || runsWithoutLock(run)) return false;
  const share = Math.min(1, unheld.ms / windowMs(run));
  return (
    share >= limits.unheld &&
    `key ${unheld.key}, for ${formatPercent(share)} of the time, with up to ${unheld.waiting} waiting`
  );
}

/** At a given rate, a client can be without a lock only because there were too few requests for all. */
function showsFairness(run: RunResult): boolean {
  const { contenders, grants, load } = run;
  return !runsWithoutLock(run) && contenders > 1 && grants >= (load.targetHz === null ? 1 : 5 * contenders);
}

function unfairness({ fairness: { jain }, contenders, keys, handoffHz, throughputHz }: RunResult): string | false {
  if (jain !== null && jain < limits.jain) return `jain is ${formatNumber(jain)}, and 1 means equal shares`;
  const share = (handoffHz ?? NaN) / (throughputHz ?? NaN);
  return (
    keys < contenders && share < limits.handoffs && `the last holder got ${formatPercent(1 - share)} of the grants`
  );
}

function ignoresRetry(run: RunResult): boolean {
  const { retry, options, attempts, tries, contenders, keys, throughputHz, holdMs, latencyUs } = run;
  const isDefault = (['kind', 'minMs', 'maxMs', 'limit'] as const).every((name) => retry[name] === defaultRetry[name]);
  if (isDefault || runsWithoutLock(run)) return false;
  const cycleMs = holdMs + ((latencyUs.acquire.p50 ?? 0) + (latencyUs.release.p50 ?? 0)) / 1000;
  const conflicts = contenders > keys ? (attempts * (throughputHz ?? 0) * cycleMs) / 1000 / keys : 0;
  return options['profile'] === 'default' || (retry.limit !== 0 && tries <= attempts && conflicts >= limits.conflicts);
}

function findingsOf(kinds: Kinds, runs: readonly RunResult[]): Finding[] {
  return Object.entries(kinds).flatMap(([text, of]) => {
    const found = runs.filter(of);
    const evidence = found.flatMap((run) => (of(run) === true ? [] : `${run.strategy}: ${of(run)}`));
    return found.length === 0 ? [] : createFinding('warning', found, text, evidence);
  });
}

/** Returns the warnings that the run has stored as texts. Texts that differ only in their numbers are one kind. */
function storedWarnings({ runs, warnings }: Result): Finding[] {
  const told = runs.flatMap((run) => assess(run).whyInvalid.map(sentence));
  const all = runs.flatMap((run) => run.incidents.map((text) => ({ of: [run], text })));
  for (const text of warnings.filter((one) => !told.some((reason) => one.includes(reason)))) {
    const run = runs.find(({ strategy }) => text.startsWith(`${strategy}: `));
    all.push(run === undefined ? { of: [...runs], text } : { of: [run], text: text.slice(run.strategy.length + 2) });
  }
  return groupBy(all, ({ text }) => text.replace(/\d[\d.,]*/g, '')).map(([, same]) => {
    const others = same
      .filter(({ text }) => text !== same[0].text)
      .map(({ of, text }) => `${of[0]?.strategy}: ${text}`);
    const more = others.length === 0 ? '' : ` (and ${others.length} similar)`;
    return createFinding('warning', [...new Set(same.flatMap(({ of }) => of))], same[0].text + more, others);
  });
}

export function warningsOf(result: Result): Finding[] {
  const locks = result.runs.filter(({ calls }) => calls === undefined);
  return [...storedWarnings(result), ...findingsOf(ofLocks, locks), ...findingsOf(ofAnyRun, result.runs)];
}
