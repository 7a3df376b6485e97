import { expect, it } from 'vitest';
import { emptyHistogram, quantileNs, recordNs, sampleCount } from '../record/histogram.js';
import { withEnoughSamples } from './enough-samples.js';

function histogramOf(samples: number, ns = 1000): Float64Array {
  const histogram = emptyHistogram();
  for (let i = 0; i < samples; i += 1) recordNs(histogram, ns);
  return histogram;
}

it.each([
  { when: 'the first window has 20', first: 20, later: [9], windowMs: 1500, windows: 0, samples: 20 },
  { when: 'one is missing', first: 19, later: [9, 9], windowMs: 1500, windows: 1, samples: 28 },
  { when: 'the first window has none', first: 0, later: [9, 11, 9], windowMs: 1500, windows: 2, samples: 20 },
  { when: 'they stay too few', first: 1, later: [1, 1, 1, 1, 1], windowMs: 1500, windows: 4, samples: 5 },
  { when: 'one window is beyond the limit', first: 5, later: [5], windowMs: 12_000, windows: 0, samples: 5 },
  { when: 'no further window is possible', first: 2, later: [], windowMs: 1500, windows: 1, samples: 2 },
])('collects the samples for a median if $when', async ({ first, later, windowMs, ...row }) => {
  let windows = 0;
  const all = await withEnoughSamples(histogramOf(first), windowMs, () => {
    const samples = later.at(windows);
    windows += 1;
    return Promise.resolve(samples === undefined ? null : histogramOf(samples));
  });
  expect({ windows, samples: sampleCount(all) }).toEqual({ windows: row.windows, samples: row.samples });
});

it('does not let two samples of a stalled window decide the median', async () => {
  const all = await withEnoughSamples(histogramOf(2, 270e6), 1500, () => Promise.resolve(histogramOf(30, 50e6)));
  expect((quantileNs(all, 0.5) ?? NaN) / 1e6).toBeCloseTo(50, 0);
});
