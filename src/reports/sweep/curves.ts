/** Builds the charts for a series of benchmarks. Each chart has one of the varied options on the x-axis. */
import { assessAlone } from '../../measure/metrics/status.js';
import type { RunResult, Settings } from '../../contract/index.js';
import { hasUnderstatedWaits, lacksOpenRequests } from '../../measure/metrics/open-requests.js';
import { settingsText } from '../../measure/sweeps/runs.js';
import { type Sweep } from '../../measure/sweeps/sweep.js';
import { hasPassed, keptFixedRate, throughputOf } from '../benchmark/run-facts.js';
import type { Trend, TrendCurve } from '../shared/page.js';
import { bendFactor, bendOf, highPercentile, loadHz, runsWith } from './load.js';
import { isValid, measuredLocks, resultsOf, settingText, without } from './measured.js';
import { optionHeading } from '../../rules/env-values.js';
import { intervalOf } from './intervals.js';

/** Maximum number of curves in one chart. With more, some of them would have the same colour. */
const curveLimit = 7;
/** Maximum number of curves that also show the median. With more, the thin lines would hide the others. */
const medianLimit = 4;

/** The results of one lock with different values of one option. All other options are the same. */
export interface SweepCurve {
  readonly strategy: string;
  /** The options that are fixed for this curve, such as "--ttl 2s". Empty if only one option varies. */
  readonly text: string;
  readonly others: Settings;
  /** One result for each value of the option. Null if it was not measured. */
  readonly found: readonly (RunResult | null)[];
}

function curvesOf(sweep: Sweep, option: string): readonly SweepCurve[] {
  const { values } = sweep.options.find(({ name }) => name === option)!;
  return [...measuredLocks(sweep)].flatMap(([strategy, measured]) =>
    [...Map.groupBy(measured, ({ settings }) => settingsText(without(settings, option)))].map(([text, of]) => ({
      strategy,
      text,
      others: without(of[0].settings, option),
      found: values.map((value) => of.find(({ settings }) => settings[option] === value)?.run ?? null),
    })),
  );
}

/**
 * Returns the charts for a series of benchmarks. The x-axis shows the load, or the option with the most values. Each
 * combination of the other options is one curve. Too many curves are split across several charts.
 */
export function trendsOf(sweep: Sweep): readonly Trend[] {
  const names = sweep.options.map(({ name }) => name);
  const [{ name, values }] = [...sweep.options].sort((a, b) => b.values.length - a.values.length);
  // Uses the clients as the load axis only if no other option varies. Otherwise, the curves would cross too often.
  const load = names.includes('rate') ? 'rate' : ['contenders', 'clients'].find((one) => one === names.join());
  const percentile = highPercentile(sweep);
  const isFixedRate = resultsOf(sweep).every(({ result }) => result.runs.every(keptFixedRate));
  const lines = `The thick line is the ${percentile}, and the thin line is the median.`;
  return [
    // --rate needs no charts of its own, because the chart of waiting time by load already shows it.
    ...(name === 'rate'
      ? []
      : chartsOf(sweep, name, (curves) => [
          {
            title: `Wait by ${optionHeading(name)}`,
            hint: curves.length > medianLimit ? `The lines are the ${percentile}.` : lines,
            unit: 'us',
            xAxis: values,
            curves: curves.map(({ label, detail, found }) => ({
              label,
              detail,
              ...marksOf(found),
              bounded: found.flatMap((run, x) =>
                run !== null && lacksOpenRequests(`wait.${percentile}`, run) ? x : [],
              ),
              points: validOnly(found).flatMap((run, x) => {
                const [value, median] = [run?.waitUs[percentile] ?? null, run?.waitUs.p50 ?? null];
                if (run === null || value === null || median === null || hasUnderstatedWaits(run)) return [];
                const point = { x, value, ...intervalOf(run, value, ({ waitUs }) => waitUs[percentile]) };
                return curves.length > medianLimit ? point : { ...point, median };
              }),
            })),
          },
          {
            title: `Throughput by ${optionHeading(name)}`,
            hint: 'Higher is better.',
            unit: 'hz',
            xAxis: values,
            curves: (isFixedRate ? [] : curves).map(({ label, detail, found }) => ({
              label,
              detail,
              ...marksOf(found),
              points: validOnly(found).flatMap((run, x) => {
                const value = run === null ? null : throughputOf(run);
                if (run === null || value === null) return [];
                return { x, value, ...intervalOf(run, value, ({ throughputHz }) => throughputHz) };
              }),
            })),
          },
        ])),
    ...(load === undefined ? [] : chartsOf(sweep, load, (curves) => loadTrend(curves, load, percentile, lines))),
  ];
}

const hasMissed = (run: RunResult): boolean => isValid(run) && !hasPassed(run);

const hasWarned = (run: RunResult): boolean => assessAlone(run, false).status === 'WARN';

function marksOf(found: SweepCurve['found']): Pick<TrendCurve, 'failed' | 'warned'> {
  return {
    failed: found.flatMap((run, x) => (run !== null && hasMissed(run) ? x : [])),
    warned: found.flatMap((run, x) => (run !== null && hasWarned(run) ? x : [])),
  };
}

function validOnly(found: SweepCurve['found']): SweepCurve['found'] {
  return found.map((run) => (run !== null && isValid(run) ? run : null));
}

const intervalHint = ' A vertical bar is the 95 % confidence interval of its point.';
const hasIntervals = ({ curves }: Pick<Trend, 'curves'>): boolean =>
  curves.some(({ points }) => points.some(({ interval }) => interval !== undefined));

type LabelledCurve = SweepCurve & Pick<TrendCurve, 'label' | 'detail'>;

function chartsOf(
  sweep: Sweep,
  option: string,
  draw: (curves: readonly LabelledCurve[]) => readonly Omit<Trend, 'others'>[],
): readonly Trend[] {
  const curves = curvesOf(sweep, option);
  const isSplit = curves.length > curveLimit;
  const charts = isSplit ? [...Map.groupBy(curves, ({ text }) => text)] : [['', curves] as const];
  return charts.flatMap(([others, of]) =>
    draw(
      of.map((curve) => ({
        ...curve,
        label: curve.strategy,
        detail: isSplit || curve.text === '' ? '' : settingText(curve.others),
      })),
    )
      .filter((chart) => chart.curves.some(({ points }) => points.length > 0))
      .map((chart) => ({ ...chart, hint: chart.hint + (hasIntervals(chart) ? intervalHint : ''), others })),
  );
}

/** Returns the chart of waiting time by load. It marks the point at which waiting times begin to rise sharply. */
function loadTrend(
  curves: readonly LabelledCurve[],
  option: string,
  percentile: 'p99' | 'p90',
  hint: string,
): readonly Omit<Trend, 'others'>[] {
  const drawn = curves.map(({ label, detail, found }): TrendCurve => {
    const runs = runsWith(percentile, found);
    const bend = bendOf(runs, percentile);
    return {
      label,
      detail,
      points: runs.map((run) => ({
        x: loadHz(run)!,
        value: run.waitUs[percentile]!,
        median: run.waitUs.p50!,
        ...intervalOf(run, Number(run.waitUs[percentile]), ({ waitUs }) => waitUs[percentile]),
      })),
      failed: runs.filter(hasMissed).flatMap((run) => loadHz(run) ?? []),
      warned: runs.filter(hasWarned).flatMap((run) => loadHz(run) ?? []),
      bounded: runs.filter((run) => lacksOpenRequests(`wait.${percentile}`, run)).flatMap((run) => loadHz(run) ?? []),
      ...(bend === null ? {} : { bend: runs.indexOf(bend) }),
    };
  });
  const bends = drawn.some(({ bend }) => bend !== undefined)
    ? `A ring marks the knee: from there on, clients wait more than ${bendFactor} times as long as at the lowest load, or fall behind the rate.`
    : `No curve has a knee: clients never wait more than ${bendFactor} times as long as at the lowest load.`;
  return [
    {
      title: 'Wait by load',
      hint: `${hint} ${bends}`,
      unit: 'us',
      xAxis: option === 'rate' ? 'requests per second' : 'acquires per second',
      curves: drawn,
    },
  ];
}
