/** The warnings of a run. A warning that applies to several locks appears once, with the range of their numbers. */
import { formatMs, formatNumber, formatPercent, formatUs } from '../../base/units.js';
import { defaultRetry, type Result, type RunResult } from '../../contract/index.js';
import { assess } from '../../measure/metrics/assessment.js';
import { serversWaitForEachOther } from '../../measure/metrics/free-lock.js';
import { hasLostTooManyServers, rateReached } from '../../measure/metrics/run-validity.js';
import { invalidityWarnings } from '../../measure/metrics/invalidity-warnings.js';
import type { Finding } from '../shared/page.js';
import { groupBy, inWords, plural, rangeText } from '../shared/text.js';
import { createFinding, isRamp, runsWithoutLock, windowMs } from './run-facts.js';
import { subjectOf } from '../../rules/subject.js';

/** Formats one value of all affected runs, such as "3" or "3 to 5". */
type Range = (of: (run: RunResult) => number | null | undefined, format?: (value: number | null) => string) => string;

interface Warning {
  applies(run: RunResult): boolean;
  text(range: Range, runs: readonly RunResult[]): string;
  /** Returns more facts about one run, for the full report. */
  details?(run: RunResult): readonly string[];
}

const limits = {
  runQueueWait: 0.1,
  machineBusy: 0.9,
  eventLoopDelayUs: 20_000,
  /** Share of the median response time that late starts may cause. */
  sendDelay: 0.25,
  jain: 0.8,
  /** Share of the acquires that must go to another client than the last holder. */
  handoffs: 0.5,
  /** Share of the time in which no job may be running while clients wait. */
  unheld: 0.1,
  /** A lock that never retries in this many estimated conflicts ignores `--retry`. */
  conflicts: 20,
};

const percent = (ratio: number | null): string => formatPercent(ratio, 2);
const distinct = (names: readonly string[]): string[] => [...new Set(names)];

/** Formats a count of all affected runs with its noun, such as "1 command" or "3 to 5 commands". */
function counted(runs: readonly RunResult[], of: (run: RunResult) => number, noun: string): string {
  const counts = runs.map(of);
  return `${rangeText(counts)} ${plural(Math.max(...counts), noun)}`;
}

const ofAnyRun: readonly Warning[] = [
  {
    applies: ({ resources: { limitedBy, runQueueWaitRatio, machineBusyRatio } }) =>
      limitedBy === 'machine' ||
      (runQueueWaitRatio ?? 0) >= limits.runQueueWait ||
      (machineBusyRatio ?? 0) >= limits.machineBusy,
    text: cpuText,
  },
  {
    applies: ({ resources }) => resources.limitedBy === 'server',
    text: () => 'a server used a whole CPU core, so it may be the bottleneck',
  },
  {
    applies: ({ resources }) => (resources.eventLoopDelayUsP99 ?? 0) >= limits.eventLoopDelayUs,
    text: (range) =>
      `the clients' event loop lagged by ${range((run) => run.resources.eventLoopDelayUsP99, formatUs)} (p99), which can inflate the waits`,
  },
  {
    applies: ({ warmup, grants }) => grants > 0 && (warmup?.unsteady ?? 0) > 0,
    text: (range) =>
      `throughput was still changing after ${range((run) => run.warmup?.longestMs, formatMs)} of warm-up. Increase --duration or --warmup`,
  },
  {
    applies: hasLateStarts,
    text: (range) =>
      `requests started ${range((run) => run.latencyUs.sendDelay.p50, formatUs)} behind schedule (p50), because all clients were busy or a timer fired late`,
  },
  {
    applies: (run) => run.faults.length === 0 && !hasLostTooManyServers(run) && run.unreachable.length > 0,
    text: (_, runs) =>
      `${inWords(distinct(runs.flatMap((run) => run.unreachable)))} did not reply at the end of the run`,
  },
];

const ofLocks: readonly Warning[] = [
  {
    applies: ({ resources }) => resources.limitedBy === 'generator',
    text: () => 'a load generator thread was saturated, so the servers may be able to handle more',
  },
  {
    applies: ({ backlog }) => backlog.dropped > 0,
    text: (range, runs) =>
      `the client dropped ${counted(runs, (run) => run.backlog.dropped, 'release')}, because ${range((run) => run.backlog.peak)} others were still pending. Those keys stayed until their TTL expired`,
  },
  {
    applies: (run) => unheldShare(run) >= limits.unheld,
    text: (range) => `for ${range(unheldShare, percent)} of the run, no job was running although clients were waiting`,
    details: ({ unheld }) => (unheld === null ? [] : [`key ${unheld.key}, with up to ${unheld.waiting} waiting`]),
  },
  {
    applies: (run) => starvedClients(run) > 0,
    text: (_, runs) => starvedText(runs),
  },
  {
    applies: (run) => showsFairness(run) && hasUnequalShares(run) && run.fairness.overtaken !== 0,
    text: (range) =>
      `the lock was shared unevenly: Jain's fairness index is ${range(
        (run) => run.fairness.jain,
        (jain) => formatNumber(jain, 2),
      )}, where 1 means equal shares`,
  },
  {
    applies: (run) =>
      showsFairness(run) && !hasUnequalShares(run) && run.keys < run.contenders && handoffShare(run) < limits.handoffs,
    text: (range) => `${range((run) => 1 - handoffShare(run), percent)} of acquires went to the previous holder again`,
  },
  { applies: ignoresRetry, text: () => '--retry had no effect, because the lock has its own way of waiting' },
  {
    applies: (run) => run.latencyMs.some(Boolean) && serversWaitForEachOther(run),
    text: () => '--latency does not delay the traffic between servers. Use --zones for that',
  },
];

function cpuText(range: Range, runs: readonly RunResult[]): string {
  const facts: string[] = [];
  if (runs.some(({ resources }) => resources.machineBusyRatio !== null))
    facts.push(`the cores were ${range((run) => run.resources.machineBusyRatio, percent)} busy`);
  if (runs.some(({ resources }) => (resources.runQueueWaitRatio ?? 0) >= limits.runQueueWait))
    facts.push(`a process waited for a core ${range((run) => run.resources.runQueueWaitRatio, percent)} of the time`);
  return `CPU contention on this machine can inflate the times${facts.length === 0 ? '' : `: ${facts.join(', and ')}`}`;
}

function hasLateStarts(run: RunResult): boolean {
  const { sendDelay, response } = run.latencyUs;
  // In an overload or a ramp, requests are expected to start late.
  if (run.load.targetHz === null || !rateReached(run) || isRamp(run)) return false;
  return (sendDelay.p50 ?? 0) > limits.sendDelay * (response.p50 ?? Infinity);
}

/** Returns the share of the run in which clients waited and no job was running, unless a fault explains that. */
function unheldShare(run: RunResult): number {
  const { unheld, faults, orphans, course } = run;
  const isExplained =
    faults.length > 0 || orphans.count > 0 || course?.outages.some(({ silentServers }) => silentServers.length > 0);
  if (unheld === null || isExplained || runsWithoutLock(run)) return 0;
  return Math.min(1, unheld.ms / windowMs(run));
}

/** At a given rate, a client can be without a lock only because there were too few requests for all. */
function showsFairness(run: RunResult): boolean {
  const { contenders, grants, load } = run;
  return !runsWithoutLock(run) && contenders > 1 && grants >= (load.targetHz === null ? 1 : 5 * contenders);
}

export function starvedClients(run: RunResult): number {
  return subjectOf(run).recordsHolders && showsFairness(run) ? (run.fairness.starved ?? 0) : 0;
}

export function starvedText(runs: readonly RunResult[]): string {
  // Without `overtaken`, `starved` counts each round on its own, so a client may have acquired the lock in the others.
  const isPerRound = runs.some(({ repeats, fairness }) => repeats.length > 1 && fairness.overtaken === null);
  const when = isPerRound ? ' during at least one round' : '';
  const clients = rangeText(runs.map(({ contenders }) => contenders));
  return `${rangeText(runs.map(starvedClients))} of ${clients} clients never acquired the lock${when}`;
}

const hasUnequalShares = ({ fairness: { jain } }: RunResult): boolean => jain !== null && jain < limits.jain;
const handoffShare = ({ handoffHz, throughputHz }: RunResult): number => (handoffHz ?? NaN) / (throughputHz ?? NaN);

function ignoresRetry(run: RunResult): boolean {
  const { retry, options, attempts, tries, contenders, keys, throughputHz, holdMs, latencyUs } = run;
  const isDefault = (['kind', 'minMs', 'maxMs', 'limit'] as const).every((name) => retry[name] === defaultRetry[name]);
  if (isDefault || runsWithoutLock(run)) return false;
  if (options['profile'] === 'default') return true;
  // The retries of a client that never acquires the lock are not counted, so few retries prove nothing then.
  if (starvedClients(run) > 0) return false;
  const cycleMs = holdMs + ((latencyUs.acquire.p50 ?? 0) + (latencyUs.release.p50 ?? 0)) / 1000;
  const conflicts = contenders > keys ? (attempts * (throughputHz ?? 0) * cycleMs) / 1000 / keys : 0;
  return retry.limit !== 0 && tries <= attempts && conflicts >= limits.conflicts;
}

function textOf(warning: Warning, runs: readonly RunResult[]): string {
  return warning.text((of, format) => rangeText(runs.map(of), format), runs);
}

function findingsOf(warnings: readonly Warning[], runs: readonly RunResult[]): Finding[] {
  return warnings.flatMap((warning) => {
    const found = runs.filter(warning.applies);
    if (found.length === 0) return [];
    const text = textOf(warning, found);
    const evidence = found.flatMap((run) => {
      const own = warning.details?.(run).join('; ') ?? textOf(warning, [run]);
      return own === text ? [] : `${run.strategy}: ${own}`;
    });
    return createFinding('warning', found, text, evidence);
  });
}

/** Returns the warnings that a result has stored, without those that only repeat why a run is invalid. */
export function storedWarningTexts({ runs, warnings }: Result): readonly string[] {
  const repeated = runs.filter((run) => assess(run).whyInvalid.length > 0).flatMap(invalidityWarnings);
  return warnings.filter((text) => !repeated.some((one) => text.endsWith(one)));
}

/** Groups the stored warnings and incidents. Texts that differ only in their numbers are one warning. */
function storedWarnings(result: Result): Finding[] {
  const { runs } = result;
  const all = runs.flatMap((run) => run.incidents.map((text) => ({ of: [run], text })));
  for (const text of storedWarningTexts(result)) {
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
  const locks = result.runs.filter((run) => subjectOf(run).recordsHolders);
  return [...storedWarnings(result), ...findingsOf(ofLocks, locks), ...findingsOf(ofAnyRun, result.runs)];
}
