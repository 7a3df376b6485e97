import { expect, it } from 'vitest';
import { latencyNames, type FaultPlan, type Result, type StoredHistograms } from '../../contract/index.js';
import { withFaultTexts } from '../../measure/record/fault-texts.js';
import { encodeHistogram } from '../../measure/record/hdr.js';
import { emptyHistogram, recordNs } from '../../measure/record/histogram.js';
import { runPage } from '../benchmark/page.js';
import { fault, result, run, series } from '../benchmark/testing.js';
import html from '../html.js';
import json from '../json.js';
import { overviewIn, printed } from '../shared/testing.js';

const histogram = emptyHistogram();
for (let ns = 1000; ns < 3000; ns += 1) recordNs(histogram, ns);
const histograms = Object.fromEntries(latencyNames.map((name) => [name, encodeHistogram(histogram)]));
const stored = { strategy: 'a', round: 1, unit: 'ns', startMs: 0, durationMs: 1000, histograms } as StoredHistograms;

const firstHeading = (one: Result): string | undefined =>
  /<h[23][^>]*>([^<]*)/.exec(html.render(runPage(one, { histograms: () => [stored] })))?.[1];
const steady = series([9, 9, 9, 9, 9, 9]);

it('starts with the course of a lock only if a fault hit it', () => {
  expect(firstHeading(result([run('a', { series: steady, faults: [fault()] })]))).toBe('a over time');
  expect(firstHeading(result([run('a', { series: steady })]))).toBe('How long clients wait for the lock');
});

it('keeps the parameters of a fault in the title, and out of the JSON', () => {
  const plain = result([run('a', { faults: [fault({ name: 'kill' })] })]);
  const page = runPage(withFaultTexts(plain, [{ name: 'kill', text: 'kill:2' } as FaultPlan]));
  expect(overviewIn(page).title).toBe('Benchmark of a, with the fault kill:2');
  expect(printed(json, page)).toBe(printed(json, runPage(plain)));
});
