/** The report about a load test of an app's calls: the gravest problem first, and then where the time went. */
import { formatCount, formatNumber, formatPercent, formatSettingMs, formatUs, noFigure } from '../../../base/units.js';
import { inWords, plural } from '../../../base/words.js';
import type {
  CallFigures,
  CallParts,
  CallsLoad,
  KeyFigures,
  LatencySummary,
  RunResult,
  Verdict,
} from '../../../contract/index.js';
import { isInvalid, isViolation } from '../../../verify/checks/shared/run-checks.js';
import { rateReached } from '../../../measure/metrics/run-validity.js';
import { sentence } from '../../../reports/shared/evidence.js';
import { numberCell, type Column, type Table } from '../../../reports/shared/page.js';
import { diagnosisOf } from '../../../reports/benchmark/diagnosis.js';
import { faultTexts, lostRequestsText } from '../../../reports/benchmark/requests.js';
import { callCapacities } from '../../../measure/metrics/ramp-capacity.js';
import { simulationCheck } from '../../../reports/benchmark/simulated.js';
import { sum } from '../../../base/sum.js';

/** Waiting is named as a problem from this share of the time of the calls, and from this time for each call. */
const notableShare = 0.2;
const notableUs = 2000;
/** A key is hot if it is held for this share of the run. */
const hotRatio = 0.5;
/** Waiting in PostgreSQL is named from this share of the connections in use, and from half a connection on average. */
const blockedShare = 0.3;
/** A single statement is named if other queries take this share of the time of the calls. */
const queryShare = 0.5;

const partTitles: Readonly<Record<keyof CallParts, readonly [top: string, bottom: string, words: string]>> = {
  lockWait: ['lock', 'wait', 'waiting for a lock'],
  poolWait: ['pool', 'wait', 'waiting for a pool connection'],
  holding: ['lock', 'held', 'holding a lock'],
  database: ['other', 'queries', 'in other queries'],
  rest: ['', 'other', 'elsewhere'],
};
const partNames = Object.keys(partTitles) as (keyof CallParts)[];

const total = ({ calls }: CallsLoad, of: (call: CallFigures) => number): number => sum(calls, of);
const countOf = (load: CallsLoad): number => total(load, ({ timeUs }) => timeUs.count);
const meanUs = (load: CallsLoad, part: keyof CallParts): number =>
  total(load, ({ partsUs, timeUs }) => (partsUs[part] ?? 0) * timeUs.count) / countOf(load);
const shareOf = (load: CallsLoad, part: keyof CallParts): number =>
  meanUs(load, part) / sum(partNames, (one) => meanUs(load, one));
const percent = (ratio: number): string => formatPercent(ratio, 2);

function overrunTexts(load: CallsLoad): readonly string[] {
  return load.locks.flatMap(({ pattern, overruns, ttlMs, longestOverrunUs, holdUs }) =>
    overruns === 0
      ? []
      : `${formatCount(overruns)} of ${formatCount(holdUs.count)} calls held ${pattern} for longer than its TTL of ${formatSettingMs(ttlMs!)}. The longest took ${formatUs(longestOverrunUs)}, and another call could have acquired the lock meanwhile. Renew the lock, or use a longer TTL`,
  );
}

function unreleasedTexts(load: CallsLoad): readonly string[] {
  return load.locks.flatMap(({ pattern, server, unreleased = 0, ttlMs, holdUs }) => {
    if (unreleased === 0) return [];
    const calls = `${formatCount(unreleased)} of ${formatCount(holdUs.count)} calls`;
    const until = ttlMs === null ? 'forever' : `until its TTL of ${formatSettingMs(ttlMs)} expires`;
    return server === 'postgres'
      ? `${calls} did not release ${pattern}, because pg_advisory_unlock returned false. Only the connection that acquired an advisory lock can release it`
      : `${calls} ended without releasing ${pattern}. The key stays ${until}, which is correct only if it marks work as done`;
  });
}

function blockedTexts({ sessions }: CallsLoad): readonly string[] {
  if (sessions === undefined || sessions.blocked < Math.max(0.5, blockedShare * sessions.inUse)) return [];
  const { blocked, inUse, statement } = sessions;
  return [
    `calls wait for each other in PostgreSQL: on average, ${formatNumber(blocked, 2)} of ${formatNumber(inUse, 2)} connections in use waited for a lock, most often in "${statement}"`,
  ];
}

/** Returns the share of the holding time in which holders waited for a connection. The part `holding` leaves it out. */
function stalledShare(load: CallsLoad): number {
  const heldUs = Math.max(0, ...load.locks.map(({ holdUs }) => (holdUs.mean ?? 0) * holdUs.count)) / countOf(load);
  const stalledUs = Math.min(heldUs - meanUs(load, 'holding'), meanUs(load, 'poolWait'));
  return stalledUs >= notableUs ? stalledUs / heldUs : 0;
}

/** Rounds up to two digits, so that a capacity never looks lower than the rate that was measured. */
function capacityText(hz: number | null): string {
  if (!hz) return formatNumber(hz);
  const step = 10 ** (Math.floor(Math.log10(hz)) - 1);
  return formatNumber(Math.ceil(hz / step - 1e-9) * step, 2);
}

/** Names a lock on PostgreSQL, whose key is a table or "advisory lock", followed by the values that select it. */
function keyText({ key, server }: KeyFigures): string {
  if (server === 'redis') return `the key ${key}`;
  if (key.startsWith('advisory lock')) return `the ${key}`;
  const [table, ...values] = key.split(' ');
  return values.length === 0 ? `the lock on ${table}` : `row ${values.join(', ')} of ${table}`;
}

/** Returns the texts about a hot key and a small pool, the cause before its consequence. */
function waitTexts(load: CallsLoad): readonly string[] {
  // Holders that wait for the pool keep all keys busy. A key is hot only if it would be busy without this waiting.
  const stalled = stalledShare(load);
  const waitsForPool =
    Math.max(stalled, shareOf(load, 'poolWait')) >= notableShare && meanUs(load, 'poolWait') >= notableUs;
  const { pool, hottestKeys, locks } = load;
  const [hot] = hottestKeys.filter(({ busyRatio, mostHz }) => busyRatio * (1 - stalled) >= hotRatio && mostHz !== null);
  const refused = total(load, (call) => call.refused) / countOf(load);
  // The calls for a hot key wait for at least half of their holding time, even if all other calls do not wait.
  const isWaitedFor = ({ waitRatio, askedRatio, mostHz }: KeyFigures): boolean =>
    (meanUs(load, 'lockWait') * waitRatio) / askedRatio >= 0.5e6 / mostHz!;
  const isHot = hot !== undefined && (isWaitedFor(hot) || waitsForPool || refused >= hot.askedRatio / 4);
  const hotText = isHot
    ? `${keyText(hot)} is hot: ${percent(hot.askedRatio)} of calls requested it, and it was held for ${percent(hot.busyRatio)} of the time. These calls waited ${formatUs((meanUs(load, 'lockWait') * hot.waitRatio) / hot.askedRatio)} for it on average. One key can serve at most ${capacityText(hot.mostHz)} calls per second`
    : [];
  const blocked = isHot && hot.server === 'postgres' ? [] : blockedTexts(load);
  const causes = [hotText, blocked].flat();
  if (pool === null || !waitsForPool) return causes;
  const size = pool.size === null ? '' : ` (${pool.size} ${plural(pool.size, 'connection')} in each worker)`;
  const waited =
    stalled > shareOf(load, 'poolWait')
      ? `calls spent ${percent(stalled)} of their lock hold time waiting for a connection`
      : `calls spent ${percent(shareOf(load, 'poolWait'))} of their time waiting for a connection`;
  // A call that waits for a lock of PostgreSQL keeps its connection, so a larger pool would not help.
  const isConsequence = isHot && (hot.server === 'postgres' || meanUs(load, 'lockWait') > meanUs(load, 'poolWait'));
  const isStuck = total(load, (call) => call.unfinished) > 0 && locks.some(({ server }) => server === 'postgres');
  if (isConsequence || (blocked.length > 0 && !isStuck))
    return [...causes, `in addition, ${waited} from the ${pool.library} pool${size}`];
  return [
    `the ${pool.library} pool${size} is ${isStuck ? 'exhausted' : 'too small for this load'}: ${waited}`,
    ...causes,
  ];
}

/** Returns the highest statistic for which all of these times have enough samples. */
function highestKnown(all: readonly LatencySummary[]): 'p99' | 'p90' | 'max' {
  return (['p99', 'p90'] as const).find((name) => all.every((one) => one.count === 0 || one[name] !== null)) ?? 'max';
}

function speedText(run: RunResult, load: CallsLoad): string {
  const { throughputHz, waitUs, grants, grantsInWindow } = run;
  const { rampToHz } = run.load;
  const areLong = rampToHz === undefined && rateReached(run) && grantsInWindow < 0.9 * grants;
  const late = areLong ? `. ${formatCount(grants - grantsInWindow)} more finished after the run` : '';
  const parts = partNames
    .filter((part) => shareOf(load, part) >= 0.05)
    .sort((a, b) => shareOf(load, b) - shareOf(load, a));
  const high = highestKnown([waitUs]);
  const time =
    waitUs.p50 === null ? '' : `. Call duration: p50 ${formatUs(waitUs.p50)}, ${high} ${formatUs(waitUs[high])}`;
  const split = inWords(parts.map((part) => `${percent(shareOf(load, part))} ${partTitles[part][2]}`));
  return `${formatNumber(throughputHz)} calls per second succeeded${rampToHz === undefined ? '' : ', on average'}${late}${time}. Time spent: ${split}`;
}

/** Names the statement with the most time, if the calls spend most of their time in queries outside locks. */
function statementTexts(load: CallsLoad): readonly string[] {
  const top = load.statements?.[0];
  if (top === undefined || shareOf(load, 'database') < queryShare) return [];
  const usPerCall = (top.meanUs * top.count) / countOf(load);
  if (usPerCall < Math.max(notableUs, notableShare * meanUs(load, 'database'))) return [];
  const place = top.place === null ? '' : ` (${top.place})`;
  return [
    `one statement takes ${percent(top.timeRatio)} of the time in SQL, ${formatUs(top.meanUs)} on average: "${top.text}"${place}`,
  ];
}

const prefixed = ({ strategy }: RunResult, texts: readonly string[]): string[] =>
  texts.map((text) => `${strategy}: ${text}.`);

/** Returns the sentences about failed checks, and about locks that were not used safely. */
export function callsProblems(run: RunResult): readonly string[] {
  const load = run.calls!;
  if (countOf(load) === 0 && run.grants > 0 && run.incidents.length > 0)
    return prefixed(run, [
      `${formatCount(run.grants)} of its calls succeeded, but no worker reported their details. The warnings below say why`,
    ]);
  if (countOf(load) === 0) {
    const hasErrors = run.incidents.length + run.errorTable.kinds.length > 0;
    const advice = hasErrors ? 'The errors and warnings below say why' : 'Use a longer --duration';
    return prefixed(run, [`no call was measured. ${advice}`]);
  }
  const verdicts = run.verdicts.filter(({ check }) => check !== simulationCheck);
  const texts = (is: (verdict: Verdict) => boolean): string[] =>
    verdicts.filter(is).map(({ evidence }) => sentence(evidence[0]!).replace(/\.$/, ''));
  return prefixed(run, [
    ...texts(isViolation).map((text) => `your check() failed after the load test: ${text}`),
    ...texts(isInvalid),
    ...overrunTexts(load),
    ...unreleasedTexts(load),
  ]);
}

/**
 * Returns the sentences about where the time went.
 * @param others Sentences about the run itself, such as missed thresholds.
 */
export function callsDetails(run: RunResult, others: readonly string[] = [], isNamed = true): readonly string[] {
  const sentences = (texts: readonly string[]): string[] =>
    isNamed ? prefixed(run, texts) : texts.map((text) => `${text}.`);
  const load = run.calls!;
  if (countOf(load) === 0) return [];
  const isChecked = run.verdicts.some(({ check, verdict }) => check === 'check' && verdict === 'pass');
  return [
    ...sentences([...faultTexts(run), ...waitTexts(load), ...lostRequestsText(run)]),
    ...diagnosisOf(run),
    ...others,
    ...(run.grants === 0 ? [] : sentences([speedText(run, load)])),
    ...sentences(statementTexts(load)),
    ...load.leftOut.map((text) => `${text}.`),
    ...(isChecked ? ['Your check() passed after the load test.'] : []),
  ];
}

export function callsAnswer(run: RunResult, others: readonly string[]): readonly string[] {
  return [...callsProblems(run), ...callsDetails(run, others)];
}

const column = <T>(
  rows: readonly T[],
  head: readonly [string, string],
  of: (row: T) => number | null,
  format: (value: number | null) => string,
  rank?: number,
): Column => ({
  title: head.join(' ').trim(),
  head,
  ...(rank !== undefined && { rank }),
  cells: rows.map((row) => numberCell(of(row), (value) => (value === null ? noFigure : format(value)))),
});

export function callsTables(
  { calls, locks, hottestKeys, statements = [] }: CallsLoad,
  run: RunResult,
): readonly Table[] {
  const timeOf = ({ responseUs, timeUs }: CallFigures): LatencySummary => responseUs ?? timeUs;
  const high = calls.some((call) => timeOf(call).p99 !== null) ? 'p99' : 'p90';
  const held = highestKnown(locks.map(({ holdUs }) => holdUs));
  const limits = run.load.rampToHz === undefined ? [] : callCapacities(run);
  // Returns null if the call sustains the whole ramp, and 0 if it fails from the start.
  const limitHzOf = ({ name }: CallFigures): number | null => {
    const limit = limits.find((one) => one.name === name);
    return limit === undefined ? null : (limit.hz ?? 0);
  };
  const count = (value: number | null): string => formatCount(value!);
  const ratio = (value: number | null): string => percent(value!);
  const tables: Table[] = [
    {
      kind: 'table',
      label: 'call',
      rows: calls.map(({ name }) => ({ label: name })),
      columns: [
        column(calls, ['', 'calls'], (call) => timeOf(call).count, count, 1),
        column(calls, ['', 'p50'], (call) => timeOf(call).p50, formatUs, 2),
        ...(calls.every((call) => timeOf(call)[high] === null)
          ? []
          : [column(calls, ['', high], (call) => timeOf(call)[high], formatUs)]),
        ...(calls.every((call) => timeOf(call).p99 !== null)
          ? []
          : [column(calls, ['', 'max'], (call) => timeOf(call).max, formatUs)]),
        ...partNames.map((part) =>
          column(calls, [partTitles[part][0], partTitles[part][1]], ({ partsUs }) => partsUs[part], formatUs),
        ),
        column(calls, ['', 'errors'], ({ errors }) => errors, count, 3),
        ...(limits.length === 0
          ? []
          : [column(calls, ['', 'limit'], limitHzOf, (hz) => (hz === 0 ? 'none' : formatNumber(hz, 2)))]),
      ],
      remarks: [
        '"lock wait" to "other" are means, and add up to the mean call duration. Queries that run under a lock count as "lock held".',
        'The means count from the actual start of a call, and the percentiles from its scheduled start.',
        ...(limits.length === 0 ? [] : ['limit: the highest total call rate at which this call keeps up.']),
        ...(calls.some(({ unfinished }) => unfinished > 0)
          ? ['The means include all unfinished calls, even those that started outside the measured time.']
          : []),
      ],
    },
    {
      kind: 'table',
      label: 'lock',
      rows: locks.map(({ pattern }) => ({ label: pattern })),
      columns: [
        column(locks, ['', 'acquires'], ({ holdUs }) => holdUs.count, count),
        column(locks, ['held', 'p50'], ({ holdUs }) => holdUs.p50, formatUs),
        ...(held === 'max' ? [] : [column(locks, ['held', held], ({ holdUs }) => holdUs[held], formatUs)]),
        column(locks, ['held', 'max'], ({ holdUs }) => holdUs.max, formatUs),
        column(
          locks,
          ['', 'TTL'],
          ({ ttlMs }) => ttlMs,
          (ms) => formatSettingMs(ms!),
        ),
        column(locks, ['held past', 'the TTL'], ({ ttlMs, overruns }) => (ttlMs === null ? null : overruns), count),
        column(locks, ['', 'renewals'], ({ ttlMs, renewals }) => (ttlMs === null ? null : renewals), count, 1),
      ],
      remarks: [],
    },
    {
      kind: 'table',
      label: 'hottest key',
      rows: hottestKeys.map(({ key }) => ({ label: key })),
      columns: [
        column(hottestKeys, ['share of', 'calls'], ({ askedRatio }) => askedRatio, ratio),
        column(hottestKeys, ['share of', 'lock wait'], ({ waitRatio }) => waitRatio, ratio),
        column(hottestKeys, ['time', 'held'], ({ busyRatio }) => busyRatio, ratio),
        column(hottestKeys, ['capacity', 'calls/s'], ({ mostHz }) => mostHz, capacityText),
      ],
      remarks: [],
    },
    {
      kind: 'table',
      title: 'SQL statements with the most time',
      label: 'share',
      isWide: true,
      rows: statements.map(({ timeRatio }) => ({ label: percent(timeRatio) })),
      columns: [
        column(statements, ['', 'count'], (one) => one.count, count, 1),
        column(statements, ['', 'mean'], (one) => one.meanUs, formatUs),
        { title: 'statement', isLeftAligned: true, isWrapped: true, cells: statements.map(({ text }) => ({ text })) },
        { title: 'where', isLeftAligned: true, cells: statements.map(({ place }) => ({ text: place ?? noFigure })) },
      ],
      remarks: ['share: of the time of all SQL statements, including their waits for locks.'],
    },
  ];
  return tables.filter(({ rows }) => rows.length > 0);
}
