/** The one table that turns the code of a warning into a sentence. */
import { sum } from '../../../base/sum.js';
import { formatBytes, formatMs, formatNumber, formatPercent, formatSettingMs, formatUs } from '../../../base/units.js';
import { countOf, inWords, plural, rangeText } from '../../../base/words.js';
import type { Warning, WarningCode, WarningValues } from '../../../contract/index.js';
import { leaseOutlastsRun } from '../outage.js';

interface Wording<Values> {
  /** For the manual's table of codes. */
  readonly meaning: string;
  /** The warning in a few words, for the result of one value of a sweep. Only warnings that cause a WARN have it. */
  readonly brief?: string;
  /** Returns one sentence for the values of one or more locks, without their names and without a full stop. */
  text(all: readonly Values[]): string;
}

type NumberField<T> = { [K in keyof T]: T[K] extends number | null ? K : never }[keyof T];

/** Formats one value of all locks, such as "3" or "3 to 5". */
function range<T>(all: readonly T[], field: NumberField<T>, format?: (value: number | null) => string): string {
  return rangeText(
    all.map((values) => values[field] as number | null),
    format,
  );
}

const percent = (share: number | null): string => formatPercent(share, 2);
const distinct = (names: readonly string[]): string[] => [...new Set(names)];
const fixed = (text: string): Wording<unknown> => ({ meaning: text, text: () => text });
const quoted = (meaning: string): Wording<{ readonly text: string }> => ({ meaning, text: ([{ text }]) => text });

function cpuText(all: readonly WarningValues['cpu-contention'][]): string {
  const facts: string[] = [];
  if (all.some(({ busyShare }) => busyShare !== null))
    facts.push(`the cores were ${range(all, 'busyShare', percent)} busy`);
  if (all.some(({ coreWaitShare }) => coreWaitShare !== null))
    facts.push(`a process waited for a core ${range(all, 'coreWaitShare', percent)} of the time`);
  return `CPU contention on this machine can inflate the times${facts.length === 0 ? '' : `: ${facts.join(', and ')}`}`;
}

function thrownText(all: readonly WarningValues['code-threw'][]): string {
  const errors = distinct(all.flatMap((one) => one.errors));
  const places = distinct(all.flatMap((one) => one.places));
  const place = places.length === 0 ? '' : `, ${places.length > 1 ? 'for example ' : ''}at ${places[0]}`;
  const count = sum(all, (one) => one.count);
  return `the lock threw a ${errors.join(' or ')} ${countOf(count, 'time')}${place}`;
}

function uncheckedText(all: readonly WarningValues['data-unchecked'][]): string {
  if (all.some(({ wasSimulationTried }) => wasSimulationTried))
    return `Nothing checked the data of ${distinct(all.map(({ design }) => design)).join(', ')}`;
  return 'Nothing checked the data: add a check() to the file, or search for race conditions with simulate';
}

/** Reports list the warnings in this order. */
export const wordings: { readonly [Code in WarningCode]: Wording<WarningValues[Code]> } = {
  setup: quoted('a problem with the options, the servers or the results folder'),
  'blocked-effect': quoted('lockbench kept your code from changing a file, connecting or starting a program'),
  incident: quoted('something unexpected happened during a round, such as the crash of a worker'),
  'records-missing': quoted('`check` lacks some records of the run'),
  stored: quoted('a warning of a result that was stored without codes'),
  'not-measured': {
    meaning: 'the run ended before this lock, or its contended phase, was measured',
    text: ([{ part }]) => `${part === 'contended phase' ? 'the' : 'this'} ${part} was not measured`,
  },
  'rate-not-reached': {
    meaning: 'the clients could not send requests at the rate of `--rate`',
    text: ([{ dueHz, achievedHz }]) =>
      `the run is not valid, because lockbench should ask for a lock ${dueHz} times per second, but reached only ${achievedHz?.toFixed(0)}`,
  },
  'no-acquires': fixed('there are no latencies or rates, because no client got the lock during the measurement'),
  'never-renewed': {
    meaning: '`--auto-extend` was set, but no lease was renewed',
    text: ([{ everyMs }]) =>
      `no lease was renewed. Either this lock cannot renew leases, or no client held it for ${formatSettingMs(everyMs)}. In the second case, use a longer --hold`,
  },
  'lease-too-short': {
    meaning: '`--hold` is longer than the lease and its renewals',
    text: ([{ leaseMs, isRenewed }]) =>
      `jobs run longer than their lease of ${formatSettingMs(leaseMs)}. Use ${isRenewed ? 'a higher --max-extensions' : '--auto-extend'} or a longer --ttl`,
  },
  'server-too-far': {
    meaning: "the round trip to a server is at least as long as the lock's timeout",
    text: ([{ servers, timeoutMs, option, hasZones }]) =>
      `${plural(servers.length, 'server')} ${servers.join(', ')} cannot reply in time, because ${hasZones ? 'the round trip' : '--latency'} is at least as long as the lock's timeout of ${timeoutMs} ms. Increase the lock's option ${option}`,
  },
  'connection-per-acquire': {
    meaning: 'the lock opened a new connection for nearly every acquire',
    text: (all) =>
      `the lock opened ${range(all, 'perAcquire', (count) => formatNumber(count, 2))} new connections per acquire, and each one costs a handshake. Keep connections open and reuse them, for example in a pool`,
  },
  'generator-saturated': fixed('a load generator thread was saturated, so the servers may be able to handle more'),
  'releases-dropped': {
    meaning: 'the client dropped releases, because too many were pending',
    text: (all) =>
      `the client dropped ${range(all, 'dropped')} ${plural(Math.max(...all.map(({ dropped }) => dropped)), 'release')}, because ${range(all, 'pending')} others were still pending. Those keys stayed until their TTL expired`,
  },
  'key-idle': {
    meaning: 'for at least 10 % of the run, clients waited for a key on which no job was running',
    text: (all) => `for ${range(all, 'share', percent)} of the run, no job was running although clients were waiting`,
  },
  'not-recovered': {
    meaning: 'an outage lasted until the end of the run',
    brief: 'did not recover',
    text: (all) => (all.every(({ isRecurring }) => isRecurring) ? 'had repeated outages' : 'did not recover'),
  },
  'lease-outlasted': {
    meaning: 'at least 1 % of the jobs outlasted their lease, and no fault caused that',
    brief: 'jobs outlasted their lease',
    text: (all) => `${range(all, 'share', formatPercent)} of jobs outlasted their lease`,
  },
  'cpu-growing': {
    meaning: 'at a constant load, the CPU time per acquire at least doubled',
    brief: 'the CPU time kept growing',
    text: (all) =>
      `the CPU cost grew ${range(all, 'factor', (factor) => formatNumber(factor, 2))} times during the run`,
  },
  'heap-growing': {
    meaning: 'at a constant load, the heap of a worker kept growing, by at least 50 MB',
    brief: 'the heap kept growing',
    text: (all) => `the heap of a worker grew by ${range(all, 'bytes', formatBytes)} during the run`,
  },
  'requests-failed': {
    meaning: 'at least 1 % of the requests failed',
    brief: 'requests failed',
    text: (all) => `${range(all, 'share', formatPercent)} of requests failed`,
  },
  'uncontended-failed': {
    meaning: 'at least 1 % of the uncontended requests failed',
    brief: 'uncontended requests failed',
    text: (all) => `${range(all, 'share', formatPercent)} of uncontended requests failed`,
  },
  starved: {
    meaning: 'other clients kept a client from the lock for longer than luck explains',
    brief: 'clients starved',
    text: (all) =>
      `${range(all, 'starved')} of ${range(all, 'clients')} clients starved while others kept acquiring the lock${all.some(({ isPerRound }) => isPerRound) ? ' during at least one round' : ''}`,
  },
  'waits-understated': {
    meaning: 'so many requests were unfinished that the waits are only lower bounds',
    brief: 'too many requests were unfinished',
    text: () => 'the waits are only lower bounds',
  },
  'code-threw': {
    meaning: 'the lock threw a `TypeError` or a `ReferenceError`',
    brief: 'the code threw errors',
    text: thrownText,
  },
  'uneven-shares': {
    meaning: "Jain's fairness index is below 0.8, and luck does not explain that",
    text: (all) =>
      `the lock was shared unevenly: Jain's fairness index is ${range(all, 'jain', (jain) => formatNumber(jain, 2))}, where 1 means equal shares`,
  },
  'same-holder': {
    meaning: 'clearly more than 75 % of the acquires went to the previous holder again',
    text: (all) => `${range(all, 'share', percent)} of acquires went to the previous holder again`,
  },
  'local-handoffs': {
    meaning: 'a fair lock was passed on within one worker, which saves the round trip to the server',
    text: (all) =>
      `${range(all, 'share', percent)} of handoffs stayed within one worker, and saved the round trip to the server. If each of your clients is its own process, measure with --contenders 1 and more --workers`,
  },
  'retry-ignored': fixed('--retry had no effect, because the lock has its own way of waiting'),
  'latency-not-between-servers': fixed('--latency does not delay the traffic between servers. Use --zones for that'),
  'cpu-contention': { meaning: 'the machine was so busy that the times can be inflated', text: cpuText },
  'server-saturated': fixed('a server used a whole CPU core, so it may be the bottleneck'),
  'event-loop-lag': {
    meaning: "the clients' event loop lagged by at least 20 ms (p99)",
    text: (all) =>
      `the clients' event loop lagged by ${range(all, 'p99Us', formatUs)} (p99), which can inflate the waits`,
  },
  'unsteady-warmup': {
    meaning: 'throughput was still changing at the end of the warm-up',
    text: (all) =>
      `throughput was still changing after ${range(all, 'warmupMs', formatMs)} of warm-up. Increase --duration or --warmup`,
  },
  'late-starts': {
    meaning: 'requests started noticeably behind the schedule of `--rate`',
    text: (all) =>
      `requests started ${range(all, 'p50Us', formatUs)} behind schedule (p50), because all clients were busy or a timer fired late`,
  },
  'server-unreachable': {
    meaning: 'one of your servers did not reply at the end of a run without faults',
    text: (all) => `${inWords(distinct(all.flatMap(({ servers }) => servers)))} did not reply at the end of the run`,
  },
  'exclusion-untested': {
    meaning: 'even a broken lock would have passed, for example because there was only one client',
    text: () => 'Mutual exclusion was not tested',
  },
  'recovery-untested': {
    meaning: 'the run ended before the lease of a crashed or stalled holder',
    text: () => `Recovery was not tested, because ${leaseOutlastsRun}`,
  },
  'data-unchecked': { meaning: 'an application test had neither a `check()` nor a simulation', text: uncheckedText },
  'simulation-warning': {
    meaning: 'the simulation before the benchmark has warnings',
    text: (all) => `the simulation warns about ${inWords(distinct(all.flatMap(({ names }) => names)))}`,
  },
};

/** Returns one sentence for warnings that all have the same code. */
export function sentenceOf(same: readonly Warning[]): string {
  const wording: Wording<Warning['values']> = wordings[same[0].code];
  return wording.text(same.map(({ values }) => values));
}

/** Returns the sentence of one warning after the label of its lock, as the field `warnings` of a result has it. */
export function labelledSentenceOf(warning: Warning): string {
  return warning.lock === null ? sentenceOf([warning]) : `${warning.lock}: ${sentenceOf([warning])}`;
}

/** Groups warnings by their code, in the order of the table. */
export function groupedByCode<W extends Warning>(warnings: readonly W[]): readonly (readonly W[])[] {
  const groups = Object.keys(wordings).map((code) => warnings.filter((one) => one.code === code));
  return groups.filter((group) => group.length > 0);
}
