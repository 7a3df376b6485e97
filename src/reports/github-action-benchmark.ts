/** Prints the "smaller is better" metrics as JSON for github-action-benchmark, a GitHub Action that draws charts. */
import type { Reporter, ChartPoint } from './shared/page.js';

export default {
  name: 'github-action-benchmark',
  help: 'JSON for github-action-benchmark (customSmallerIsBetter): values that should be low, such as latency',
  render: ({ points }) => chartJson(points, 'smaller'),
} satisfies Reporter;

/**
 * Returns JSON for github-action-benchmark.
 * @param direction Selects either the "smaller is better" or the "bigger is better" metrics
 */
export function chartJson(points: readonly ChartPoint[], direction: ChartPoint['better']): string {
  const entries = points
    .filter(({ better }) => better === direction)
    .map(({ name, unit, value, range, extra }) => {
      return { name, unit, value, ...(range === undefined ? {} : { range: range.join('..') }), extra };
    });
  return `${JSON.stringify(entries, null, 2)}\n`;
}
