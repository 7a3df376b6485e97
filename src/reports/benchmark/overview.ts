import type { LatencySummary, RunResult } from '../../contract/index.js';
import { hasHarmlessOverlaps, heldTwice } from '../../judge/checks/shared/run-checks.js';
import { hasNoFreeRate } from '../../measure/metrics/run-validity.js';
import { formatCount, formatNumber, formatUs, noFigure } from '../../base/units.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { plural } from '../shared/text.js';
import { hasPassed, throughputOf } from './contestant.js';
import { outageColumns } from './outages.js';
import { canGrantTwice, comparesOnlySpeed } from './survival.js';

const isRamp = ({ load }: RunResult): boolean => load.rampToHz !== undefined;

export function overviewOf(runs: readonly RunResult[]): Table {
  const damage = runs.flatMap((run) => damageOf(run) ?? [])[0];
  return {
    kind: 'table',
    isLeading: true,
    label: 'strategy',
    rows: runs.map(({ strategy }) => ({ label: strategy })),
    columns: [
      ...(runs.some(({ freeKey }) => freeKey !== null)
        ? speedColumns(
            'free key',
            'lock',
            runs.map(({ freeKey }) => freeKey?.acquireUs ?? null),
            runs.map(freeRateHz),
          )
        : []),
      ...speedColumns(
        contentionText(runs),
        'wait',
        runs.map(({ waitUs }) => waitUs),
        runs.map(throughputOf),
      ),
      ...outageColumns(runs),
      {
        title: 'held twice',
        head: ['held', 'twice'],
        cells: runs.map((run) => heldTwiceCell(run, !comparesOnlySpeed(runs))),
      },
      ...damageColumns(runs),
    ],
    remarks: [
      ...(damage === undefined ? [] : [`damage: ${damage.words}.`]),
      ...(runs.some(isRamp)
        ? ['locks/s is the average of the whole ramp, and the percentiles mix all its rates.']
        : []),
    ],
  };
}

/** Returns the damage to the test data, such as lost updates, or null. Duplicate work does not count as damage. */
export function damageOf({ harm }: RunResult): RunResult['harm'] {
  return harm === null || harm.count === 0 || harm.costOnly ? null : harm;
}

export function damageColumns(runs: readonly RunResult[]): readonly Column[] {
  return runs.some(damageOf) ? [{ title: 'damage', cells: runs.map(damageCell) }] : [];
}

function damageCell(run: RunResult): Cell {
  const damage = damageOf(run);
  return damage === null
    ? { text: 'none', isGood: hasPassed(run) }
    : { text: formatCount(damage.count), level: 'violation' };
}

/** Returns the throughput without contention. Null if it was not measured, or if the measurement is unreliable. */
function freeRateHz(run: RunResult): number | null {
  const { freeKey } = run;
  // With zones, the clients pause between two free locks, so that rate is not the lock's.
  if (run.zones !== undefined) return null;
  return freeKey === null || hasNoFreeRate(run) || freeKey.standstillMs !== undefined ? null : freeKey.throughputHz;
}

/**
 * Returns columns with the typical latency, its tail, and the locks per second. The typical wait is the mean, because its
 * median jumps if about half of the requests get the lock at once.
 */
export function speedColumns(
  group: string,
  name: string,
  latencies: readonly (LatencySummary | null)[],
  ratesHz: readonly (number | null)[],
  rateTitle = 'locks/s',
): readonly Column[] {
  // A p99 needs many samples. Shows the highest percentile that all locks with a p90 have.
  const known = latencies.filter((latency) => latency?.p90 != null);
  const high = (['p99', 'p95'] as const).find((which) => known.every((latency) => latency![which] != null)) ?? 'p90';
  const typical = name === 'lock' ? 'p50' : 'mean';
  const percentile = (which: Exclude<keyof LatencySummary, 'atLeast'>, title: string): Column => ({
    title: `${name} ${which}`,
    group,
    head: ['', title],
    cells: latencies.map((latency) => numberCell(latency?.[which] ?? null, formatUs)),
  });
  return [
    percentile(typical, `${name} ${typical}`),
    percentile(high, high),
    {
      title: rateTitle,
      group,
      head: ['', rateTitle],
      hasBars: true,
      cells: ratesHz.map((hz) => numberCell(hz, formatNumber)),
    },
  ];
}

/** Returns text such as "one key, 8 clients". A report of several runs can contain different numbers of clients. */
function contentionText(runs: readonly RunResult[]): string {
  const texts = runs.map(
    ({ contenders, keys }) =>
      `${keys === 1 ? 'one key' : `${keys} keys`}, ${contenders} ${plural(contenders, 'client')}`,
  );
  return new Set(texts).size > 1 ? 'with contention' : (texts.at(0) ?? '');
}

/** @param mayPraise False if green would suggest that all locks are equally safe. */
export function heldTwiceCell(run: RunResult, mayPraise: boolean): Cell {
  const text = heldTwice(run);
  if (hasHarmlessOverlaps(run)) return { text: 'no harm' };
  if (text === 'BROKEN') return { text, level: 'violation' };
  if (text === 'never' && canGrantTwice(run)) return { text: 'not seen', level: 'warning' };
  if (text === 'not decided') return { text, level: 'warning' };
  return text === null ? { text: noFigure } : { text, isGood: mayPraise && hasPassed(run) };
}
