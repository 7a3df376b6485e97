/** Selects the stored ratios that a report on several locks may use, and puts them into a table. */
import { noFigure } from '../../base/units.js';
import type { Comparison, Result } from '../../contract/index.js';
import { isRamp } from '../../measure/metrics/warnings/of-measurement.js';
import type { Cell, Table } from '../shared/page.js';
import { isApart, ratioCell, unconfirmedRemark } from './ratios.js';
import { hasFaults } from './run-facts.js';

/** For each measure, the ratios between the best lock and each other one. Empty if the measure is not compared. */
export interface Compared {
  readonly uncontended: readonly Comparison[];
  readonly throughput: readonly Comparison[];
  readonly tail: readonly Comparison[];
}

export function comparedIn({ runs, comparisons, tailComparisons }: Result): Compared {
  // At a given rate, all locks that keep up have the same throughput.
  const isClosedLoop = runs.every(({ load }) => load.targetHz === null);
  const underLoad = comparisons.filter(({ measurement }) => measurement !== 'free');
  return {
    uncontended: comparisons.filter(({ measurement }) => measurement === 'free'),
    throughput: isClosedLoop && !hasFaults(runs) ? underLoad : [],
    tail: comparisons.length === 0 || hasFaults(runs) || runs.some(isRamp) ? [] : tailComparisons,
  };
}

function cellOf(strategy: string, compared: readonly Comparison[], isInverted: boolean): Cell {
  if (compared[0].fastest === strategy) return { text: '1', value: 1 };
  const own = compared.find(({ other }) => other === strategy);
  return own === undefined ? { text: noFigure } : ratioCell(own, isInverted);
}

/** Returns the table of the ratios, or nothing if the run has no intervals. */
export function ratioTables(result: Result): readonly Table[] {
  const { uncontended, throughput, tail } = comparedIn(result);
  const phase = uncontended.length > 0 ? 'contended ' : '';
  const measures = [
    { title: 'uncontended acquire', compared: uncontended, isInverted: false },
    { title: `${phase}throughput`, compared: throughput, isInverted: true },
    { title: phase === '' ? 'wait p99' : 'contended p99', compared: tail, isInverted: false },
  ].filter(({ compared }) => compared.some(({ ratio }) => ratio !== null));
  if (measures.length === 0) return [];
  const all = measures.flatMap(({ compared }) => compared);
  const names = result.runs
    .map(({ strategy }) => strategy)
    .filter((name) => all.some(({ fastest, other }) => name === fastest || name === other));
  const columns = measures.map(({ title, compared, isInverted }) => ({
    title,
    group: 'ratio to the best [95 % interval]',
    isLeftAligned: true,
    cells: names.map((name) => cellOf(name, compared, isInverted)),
  }));
  const remarks = all.some((one) => one.ratio !== null && !isApart(one)) ? [unconfirmedRemark] : [];
  const rows = names.map((label) => ({ label }));
  return [{ kind: 'table', label: 'strategy', isLeading: true, rows, columns, remarks }];
}
