/** The sentences about requests that did not succeed, and about what each fault did to them. For locks and for calls. */
import { formatCount, formatMs, formatPercent, formatUs } from '../../base/units.js';
import { inWords, plural } from '../../base/words.js';
import type { FaultRecord, PlannedRequests, Requests, RunResult, SeriesPoint } from '../../contract/index.js';
import { windowMs } from '../../measure/metrics/warnings/of-measurement.js';
import { startMs } from '../shared/timeline.js';
import { faultName } from './run-facts.js';
import { failuresIn, inProse, medianCell, phases } from './waits.js';
import { subjectOf } from '../../rules/subject.js';

/** A call is named if a fault makes it this many times slower than it ever was before. */
const slowerFactor = 3;
const mostNamedCalls = 3;

const nounOf = (run: RunResult): string => subjectOf(run).words.request;

function lossesOf({ gaveUp, failed, open }: Omit<Requests, 'asked' | 'succeeded'>): readonly string[] {
  const counts = [
    [gaveUp, 'gave up waiting for a lock'],
    [failed, 'failed'],
    [open, `${plural(open, 'was', 'were')} unfinished at the end of the run`],
  ] as const;
  return counts.flatMap(([count, what]) => (count === 0 ? [] : `${formatCount(count)} ${what}`));
}

/** Returns a sentence without its full stop, if requests were lost. */
export function lostRequestsText(run: RunResult): readonly string[] {
  const requests = run.requests;
  const { asked, succeeded } = requests;
  const losses = lossesOf(requests);
  // In a closed loop, each client can be waiting for its lock when a window closes.
  const isWaitingOnly =
    requests.gaveUp + requests.failed === 0 && run.load.targetHz === null && subjectOf(run).recordsHolders;
  if (losses.length === 0 || (isWaitingOnly && succeeded > 0)) return [];
  return [
    `of ${formatCount(asked)} ${plural(asked, nounOf(run))}${run.unsent ? ' that were sent' : ''}, ${inWords([`${formatCount(succeeded)} succeeded`, ...losses])}`,
  ];
}

function plannedBetween(series: readonly SeriesPoint[], fromMs: number, untilMs: number): readonly PlannedRequests[] {
  return series.flatMap(({ tMs, planned }, at) =>
    tMs > fromMs && startMs(series, at) <= untilMs ? (planned ?? []) : [],
  );
}

const longestUs = (all: readonly PlannedRequests[]): number => Math.max(0, ...all.map(({ maxUs }) => maxUs ?? 0));

function effectOf(
  series: readonly SeriesPoint[],
  fromMs: number,
  untilMs: number,
): { text: string; isClear: boolean } | null {
  const during = plannedBetween(series, fromMs, untilMs);
  const total = (what: keyof Requests): number => during.reduce((sum, one) => sum + (one[what] ?? 0), 0);
  if (total('asked') === 0) return null;
  // A request that was still running when the fault began does not show the time before it.
  const before = series.flatMap(({ tMs, planned }) =>
    tMs + (planned?.maxUs ?? Infinity) / 1000 <= fromMs ? planned! : [],
  );
  const losses = lossesOf({ gaveUp: total('gaveUp'), failed: total('failed'), open: total('open') });
  const usual = before.length === 0 ? '' : ` (before it: ${formatUs(longestUs(before))})`;
  return {
    text: `took up to ${formatUs(longestUs(during))}${total('open') > 0 ? ' or longer' : ''}${usual}${losses.length === 0 ? '' : `, and ${inWords(losses)}`}`,
    isClear: losses.length > 0 || (before.length > 0 && longestUs(during) > slowerFactor * longestUs(before)),
  };
}

/** Returns sentences with the medians that have enough requests. A phase with many failures gets their share instead. */
function mediansText(fault: FaultRecord, run: RunResult): readonly string[] {
  const medians: string[] = [];
  const failures: string[] = [];
  for (const phase of phases) {
    const [share, cell] = [failuresIn(fault, phase), medianCell(fault, phase)];
    if (share !== null) failures.push(`${formatPercent(share)} failed ${phase} it`);
    else if (cell.value !== undefined) medians.push(`${inProse(cell)} ${phase} it`);
  }
  const what = subjectOf(run).words.latency;
  return [
    ...(medians.length === 0 ? [] : [`The median ${what} was ${inWords(medians)}`]),
    ...(failures.length === 0 ? [] : [`Of the finished ${nounOf(run)}s, ${inWords(failures)}`]),
  ];
}

function faultText(fault: FaultRecord, run: RunResult): string {
  const { healedMs, round } = fault;
  const [fromMs, untilMs] = [fault.startedMs!, Math.min(healedMs ?? Infinity, windowMs(run))];
  const when = untilMs - fromMs < 10 ? `at ${formatMs(fromMs)}` : `from ${formatMs(fromMs)} to ${formatMs(untilMs)}`;
  const hit = (run.calls?.calls ?? []).flatMap(({ name, series }) => {
    const effect = effectOf(series ?? [], fromMs, untilMs);
    return effect?.isClear === true ? `calls of ${name} ${effect.text}` : [];
  });
  const all = effectOf(run.series, fromMs, untilMs);
  const effects =
    hit.length > 0 && hit.length <= mostNamedCalls ? hit : all === null ? [] : [`${nounOf(run)}s ${all.text}`];
  const ran = `the fault ${faultName(fault)} ran ${when}${run.repeats.length > 1 ? ` in round ${round}` : ''}`;
  const effect = effects.length === 0 ? '' : `, and in that time ${effects.join('; ')}`;
  return [ran + effect, ...mediansText(fault, run)].join('. ');
}

/** Returns a text without its last full stop for each fault that had an effect. */
export function faultTexts(run: RunResult): readonly string[] {
  return run.faults
    .filter(({ effective, startedMs, round }) => effective && startedMs !== null && round === run.seriesRound)
    .map((fault) => faultText(fault, run));
}
