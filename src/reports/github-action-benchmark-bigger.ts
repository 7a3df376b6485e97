/** Prints the "bigger is better" metrics as JSON for github-action-benchmark, a GitHub Action that draws charts. */
import { chartJson } from './github-action-benchmark.js';
import type { Reporter } from './shared/page.js';

export default {
  name: 'github-action-benchmark-bigger',
  help: 'JSON for github-action-benchmark (customBiggerIsBetter): values that should be high, such as throughput',
  render: ({ points }) => chartJson(points, 'bigger'),
} satisfies Reporter;
