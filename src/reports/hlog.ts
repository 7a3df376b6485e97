/** Prints latencies in the log format of HdrHistogram, in ns. Each line has a tag such as `redlock/acquire`. */
import { intervalLog, taggedHistograms } from '../measure/record/hdr-text.js';
import type { Reporter } from './shared/page.js';

export default {
  name: 'hlog',
  help: 'recorded latencies in nanoseconds, as a log file for the tools of HdrHistogram',
  needs: 'histograms',
  render: ({ intro, startedAt, histograms }) =>
    intervalLog(taggedHistograms(histograms?.() ?? []), Date.parse(startedAt ?? ''), intro[0]),
} satisfies Reporter;
