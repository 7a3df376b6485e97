/**
 * Explains differences between the locks of one run. Two values count as different if:
 * - one is at least 1.5 times the other, and
 * - their ranges over repeated measurements do not overlap.
 * Skips the speed comparisons that `src/measure/run/ranking.ts` has already made.
 */
import type { Result, RetryPlan, RunResult } from '../../contract/index.js';
import { formatFigure, formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import { metricNamed, valueOf, type Metric } from '../../measure/metrics/metrics.js';
import type { Finding } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { createFinding, runsWithoutLock } from './contestant.js';

const clearRatio = 1.5;

const acquireP50 = metricNamed('acquire.p50')!;
const commands = metricNamed('commandsPerGrant')!;

export function differenceFindings({ runs, comparisons }: Result): Finding[] {
  const isRanked = comparisons.some(({ measurement }) => measurement === 'free');
  const families = groupBy(
    runs.filter((run) => !runsWithoutLock(run)),
    ({ design }) => design,
  );
  const heads = families.map(([design, of]) => of.find(({ strategy }) => strategy === design) ?? of[0]);
  const variants = families.flatMap(([, of], at) =>
    of.filter((run) => run !== heads[at]).flatMap((run) => variantText(run, heads[at], isRanked)),
  );
  return [...variants, ...(isRanked ? [] : quickestText(heads))].map((text) => createFinding('note', null, text));
}

/**
 * Compares a variant of a lock with the original. Example:
 * `redlock@fanout=sequential compared with redlock in this run: acquire p50 1.20ms instead of 414us`
 */
function variantText(run: RunResult, base: RunResult, isRanked: boolean): string[] {
  const isRetryOnly = differByRetryOnly(run, base);
  const wait = waitMetric(run, base, isRetryOnly ? ['p99', 'p90', 'p50'] : ['p99']);
  const metrics = [...(isRetryOnly ? [commands] : isRanked ? [] : [acquireP50]), wait];
  const found = metrics.flatMap((metric) => {
    if (clearRatioOf(metric, run, base) === null) return [];
    const [own, other] = [run, base].map((one) => formatFigure(valueOf(metric, one), metric.unit));
    return [`${metric === commands ? 'commands per grant' : metric.name.replace('.', ' ')} ${own} instead of ${other}`];
  });
  if (found.length === 0) return [];
  const text = `${run.strategy} compared with ${base.strategy} in this run: ${found.join('; ')}`;
  if (!isRetryOnly) return [text];
  const policies = `${policyText(run.retry)} instead of ${policyText(base.retry)}`;
  return [
    [
      `${text}. The two strategies differ only in the retry policy: ${policies}.`,
      ...retryReasons(run, base, wait),
    ].join(' '),
  ];
}

/** Returns a sentence that names the lock with the lowest median latency, and says how much slower the others are. */
function quickestText(heads: readonly RunResult[]): string[] {
  const typicalUs = (run: RunResult): number => valueOf(acquireP50, run) ?? 0;
  const measured = heads.filter((run) => typicalUs(run) > 0);
  if (measured.length < 2) return [];
  const quickest = measured.reduce((a, b) => (typicalUs(b) < typicalUs(a) ? b : a));
  const others = measured.flatMap((run) => {
    const ratio = clearRatioOf(acquireP50, run, quickest);
    return ratio === null ? [] : [`${run.strategy} needed ${formatNumber(ratio)} times as long to get a lock`];
  });
  if (others.length === 0) return [];
  const lowest = `${quickest.strategy} had the lowest acquire latency in this run (p50 ${formatUs(typicalUs(quickest))})`;
  return [`${lowest}; ${inWords(others)}`];
}

/**
 * Returns the value of `run` divided by the value of `base`. Returns null if a value is missing or the difference is
 * too small.
 */
function clearRatioOf(metric: Metric, run: RunResult, base: RunResult): number | null {
  const [own, other] = [valueOf(metric, run), valueOf(metric, base)];
  if (own === null || other === null || own <= 0 || other <= 0) return null;
  const ratio = own / other;
  const [ownRange, otherRange] = [rangeOf(metric, run), rangeOf(metric, base)];
  const isApart = ownRange.min > otherRange.max || ownRange.max < otherRange.min;
  return isApart && Math.max(ratio, 1 / ratio) >= clearRatio ? ratio : null;
}

function rangeOf(metric: Metric, run: RunResult): { readonly min: number; readonly max: number } {
  const rounds = run.repeats.flatMap((round) => metric.ofRound?.(round) ?? []);
  const values = rounds.length > 0 ? rounds : [valueOf(metric, run) ?? NaN];
  return { min: Math.min(...values), max: Math.max(...values) };
}

function waitMetric(run: RunResult, base: RunResult, names: readonly ('p99' | 'p90' | 'p50')[]): Metric {
  const name = names.find((one) => run.waitUs[one] !== null && base.waitUs[one] !== null) ?? names[0];
  return metricNamed(`wait.${name}`)!;
}

function differByRetryOnly(a: RunResult, b: RunResult): boolean {
  const rest = ({ design, options, client, topology }: RunResult): string =>
    JSON.stringify([design, options, client, topology]);
  return rest(a) === rest(b) && JSON.stringify(a.retry) !== JSON.stringify(b.retry);
}

/**
 * Explains the effect of two retry policies. Short delays cause more commands, and long delays leave a free lock
 * unused. Source: Brooker, "Exponential Backoff And Jitter" (AWS Architecture Blog, 2015).
 */
function retryReasons(run: RunResult, base: RunResult, wait: Metric): readonly string[] {
  const larger = (metric: Metric): RunResult | null => {
    const ratio = clearRatioOf(metric, run, base);
    return ratio === null ? null : ratio > 1 ? run : base;
  };
  const [herd, slow] = [larger(commands), larger(wait)];
  const reasons: string[] = [];
  if (herd !== null)
    reasons.push(
      herd.retry.kind === 'fixed'
        ? `${herd.strategy} sends more commands, because clients that failed at the same time also retry at the same time.`
        : `${herd.strategy} sends more commands, because more clients retry while the lock is still held.`,
    );
  if (herd?.topology.kind === 'quorum')
    reasons.push(
      'If several clients retry at the same time, each client may lock only some of the servers, so none gets a majority.',
    );
  if (slow !== null && slow !== herd)
    reasons.push(`Clients of ${slow.strategy} wait longer, because they notice later that the lock is free.`);
  return reasons;
}

/** Returns text such as "full-jitter 5ms-500ms". */
function policyText({ kind, minMs, maxMs }: RetryPlan): string {
  const times = kind === 'fixed' ? formatSettingMs(minMs) : `${formatSettingMs(minMs)}-${formatSettingMs(maxMs)}`;
  return `${kind} ${times}`;
}
