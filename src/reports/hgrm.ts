/**
 * Prints latency percentiles in microseconds, in HdrHistogram's text format. The output has one section per lock and
 * latency metric. Chart tools can read only one section at a time.
 */
import { percentileDistribution, tagOf, taggedHistograms } from '../measure/record/hdr-text.js';
import type { Reporter } from './shared/page.js';

export default {
  name: 'hgrm',
  help: 'latency percentiles in microseconds, for the chart tools of HdrHistogram',
  needs: 'histograms',
  render: ({ histograms }) =>
    [...Map.groupBy(taggedHistograms(histograms?.() ?? []), tagOf)]
      .flatMap(([tag, of]) => {
        const text = percentileDistribution(of.map(({ encoded }) => encoded));
        return text === null ? [] : [`#[Tag=${tag}, unit=us]\n${text.trimEnd()}\n`];
      })
      .join('\n'),
} satisfies Reporter;
