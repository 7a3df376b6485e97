/** Formats the ratio between two strategies with its confidence interval. */
import { formatNumber, noFigure } from '../../base/units.js';
import type { Comparison } from '../../contract/index.js';
import type { Cell } from '../shared/page.js';

/** The report calls one strategy faster than another only if the difference is more than 5 %. */
export const leastRatio = 1.05;

export const unconfirmedRemark = '?: this run cannot confirm a difference.';

export const isApart = ({ ratio }: Comparison): boolean => ratio !== null && ratio.low > leastRatio;

/** @param isInverted True to divide by the value of the fastest strategy a measure in which more is better. */
export function ratioCell(comparison: Comparison, isInverted: boolean): Cell {
  if (comparison.ratio === null) return { text: noFigure };
  const { estimate, low, high } = comparison.ratio;
  const [value, from, to] = isInverted ? [1 / estimate, 1 / high, 1 / low] : [estimate, low, high];
  const format = (one: number): string => formatNumber(one, high / low < 1.2 && one >= 1 ? 3 : 2);
  return { value, text: `${format(value)} [${format(from)}, ${format(to)}]${isApart(comparison) ? '' : '?'}` };
}
