import type { LatencySummary, RunResult } from '../../contract/index.js';
import { hasHarmlessOverlaps, heldTwice } from '../../judge/checks/shared/run-checks.js';
import { hasNoFreeRate } from '../../measure/metrics/run-validity.js';
import { formatCount, formatNumber, noFigure } from '../../base/units.js';
import { numberCell, type Cell, type Column, type Table } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';
import { hasFaults, hasPassed, isRamp, throughputOf } from './contestant.js';
import { outageColumns } from './outages.js';
import { canGrantTwice, comparesOnlySpeed } from './survival.js';
import { capacityColumns } from './diagnosis.js';
import { failedColumns, latencyCell, medianColumns, tailOf, waitColumn, type Statistic } from './waits.js';

function freeKeyColumns(runs: readonly RunResult[]): readonly Column[] {
  if (runs.every(({ freeKey }) => freeKey === null)) return [];
  const latencies = runs.map(({ freeKey }) => freeKey?.acquireUs ?? null);
  const [{ contenders }] = runs;
  const isAlike = runs.every((run) => run.zones === undefined && run.contenders === contenders);
  const group = isAlike ? `free key, ${contenders} ${plural(contenders, 'client')}` : 'free key';
  return speedColumns(group, 'lock', latencies, runs.map(freeRateHz));
}

/** Around a fault, the medians replace the mean, which would mix the times before and during it. */
function loadColumns(runs: readonly RunResult[]): readonly Column[] {
  const medians = medianColumns(runs);
  const ratesHz = runs.map(throughputOf);
  const waits = runs.map(({ waitUs }) => waitUs);
  if (!hasFaults(runs)) return speedColumns(contentionText(runs), 'wait', waits, ratesHz);
  return [
    ...(medians.length > 0 ? medians : [waitColumn(runs, 'mean')]),
    { ...waitColumn(runs), rank: 2 },
    { title: 'locks/s', hasBars: true, rank: 1, cells: ratesHz.map((hz) => numberCell(hz, formatNumber)) },
  ];
}

export function overviewOf(runs: readonly RunResult[]): Table {
  const damages = [...new Set(runs.flatMap((run) => damageOf(run)?.words ?? []))];
  return {
    kind: 'table',
    label: 'strategy',
    rows: runs.map(({ strategy }) => ({ label: strategy })),
    columns: [
      ...freeKeyColumns(runs),
      ...loadColumns(runs),
      ...capacityColumns(runs),
      ...outageColumns(runs),
      ...failedColumns(runs),
      {
        title: 'held twice',
        head: ['held', 'twice'],
        cells: runs.map((run) => heldTwiceCell(run, !comparesOnlySpeed(runs))),
      },
      ...damageColumns(runs),
    ],
    remarks: [
      ...(damages.length === 0 ? [] : [`damage: ${inWords(damages)}.`]),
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
  const high = tailOf(latencies);
  const typical = name === 'lock' ? 'p50' : 'mean';
  const percentile = (which: Statistic, title: string): Column => ({
    title: `${name} ${which}`,
    group,
    head: ['', title],
    cells: latencies.map((latency) => latencyCell(latency, which)),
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
  return new Set(texts).size > 1 ? 'under load' : (texts.at(0) ?? '');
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
