/**
 * Prints latency percentiles in us, in the text format of HdrHistogram. Each section contains one latency of one lock.
 * Chart tools read only one section at a time.
 */
import { percentileDistribution, tagOf, taggedHistograms } from '../measure/record/hdr-text.js';
import type { Reporter } from './shared/page.js';
import { groupBy } from './shared/text.js';

export default {
  name: 'hgrm',
  help: 'latency percentiles in microseconds, for the chart tools of HdrHistogram',
  needs: 'histograms',
  render: ({ histograms }) =>
    groupBy(taggedHistograms(histograms?.() ?? []), tagOf)
      .flatMap(([tag, of]) => {
        const text = percentileDistribution(of.map(({ encoded }) => encoded));
        return text === null ? [] : [`#[Tag=${tag}, unit=us]\n${text.trimEnd()}\n`];
      })
      .join('\n'),
} satisfies Reporter;
