/** Opens every kind of report in Chromium, and looks for text that leaves its chart and tables that scroll sideways. */
import type { Browser } from 'playwright-core';
import { afterAll, beforeEach, expect, it } from 'vitest';
import { latencyNames, type Result, type StoredHistograms } from '../contract/index.js';
import { encodeHistogram } from '../measure/record/hdr.js';
import { emptyHistogram, recordNs } from '../measure/record/histogram.js';
import type { Scorecard } from '../scorecard/scorecard.js';
import { currentAgainst } from '../stored/against.js';
import { currentComparison } from '../stored/comparison.js';
import { currentResult } from '../stored/run.js';
import { currentScorecard } from '../stored/scorecard.js';
import { runPage } from './benchmark/page.js';
import { latency, result, run } from './benchmark/testing.js';
import { againstPage } from './comparison/against-page.js';
import { comparisonPage } from './comparison/page.js';
import html from './html.js';
import { findChromium, openBrowser } from './html/browser.testing.js';
import { scorecardPage } from './scorecard/page.js';
import { recordOf, storedScreens } from './screens/screens.testing.js';
import type { Page } from './shared/page.js';
import { printed } from './shared/testing.js';
import { sweepPage } from './sweep/page.js';
import { sweepOf } from './sweep/testing.js';

const executable = findChromium();
let browser: Browser | undefined;

beforeEach(({ skip }) => {
  skip(executable === null, 'no Chromium was found. Install it, or set LOCKBENCH_CHROMIUM to its path');
});
afterAll(() => browser?.close());

function histogramsOf(strategy: string): StoredHistograms {
  const histogram = emptyHistogram();
  for (let at = 0; at < 20_000; at += 1) recordNs(histogram, 50_000 * 100_000 ** (at / 20_000));
  const histograms = Object.fromEntries(latencyNames.map((name) => [name, encodeHistogram(histogram)]));
  return { strategy, round: 1, unit: 'ns', startMs: 0, durationMs: 1000, histograms } as StoredHistograms;
}

const benchmarkPage = (of: Result): Page =>
  runPage(of, { histograms: () => of.runs.map(({ strategy }) => histogramsOf(strategy)) });

function storedPage(name: string): Page | null {
  if (name.startsWith('benchmark-') || name === 'compare-stored-baseline')
    return benchmarkPage(currentResult(recordOf(name), ''));
  if (name.startsWith('scorecard-')) return scorecardPage(currentScorecard(recordOf<Scorecard>(name)), 0, '');
  if (name === 'compare-two-locks') return comparisonPage(currentComparison(recordOf(name)));
  if (name.startsWith('compare-') && name !== 'compare-application') return againstPage(currentAgainst(recordOf(name)));
  return null;
}

const longNames = ['redlock@nodes=5,retry=full-jitter:10ms-200ms', './packages/billing/WORKER_LOCK.mjs', 'single'];
const busyClients = { jain: 0.9, starved: 0, grantsOf: [123_456, 234_567], waitUsOf: [12_300, 1_230_000] };
const pages: readonly (readonly [string, Page])[] = [
  ...storedScreens().flatMap((name) => {
    const page = storedPage(name);
    return page === null ? [] : [[name, page] as const];
  }),
  [
    'long names and large numbers',
    benchmarkPage(result(longNames.map((name) => run(name, { throughputHz: 1_234_567, fairness: busyClients })))),
  ],
  [
    'a sweep',
    sweepPage(
      sweepOf({ nodes: ['1', '3', '5'], clients: ['1', '8', '64'] }, ({ clients }) => [
        run(longNames[0], { throughputHz: 2000 * Number(clients), waitUs: latency(100, 900, 9000) }),
      ]),
    ),
  ],
];

/** Runs in the browser. DejaVu Sans is the default on Debian, and wider than the fonts of macOS and Windows. */
const findOverflows = `{
  for (const one of document.querySelectorAll('body, svg')) one.style.fontFamily = 'DejaVu Sans';
  for (const one of document.querySelectorAll('details')) one.open = true;
  const texts = [...document.querySelectorAll('svg text')].filter((text) => {
    const [own, chart] = [text, text.ownerSVGElement].map((one) => one.getBoundingClientRect());
    const outside = [chart.left - own.left, own.right - chart.right, chart.top - own.top, own.bottom - chart.bottom];
    return own.width > 0 && Math.max(...outside) > 1;
  });
  const tables = [...document.querySelectorAll('.card:has(> table:not(.plain))')].filter(
    (card) => card.scrollWidth > card.clientWidth + 1,
  );
  [
    ...texts.map((text) => text.ownerSVGElement.ariaLabel + ': ' + text.textContent),
    ...tables.map((card) => 'table: ' + card.querySelector('thead').textContent.replaceAll(/\\s+/g, ' ')),
    ...(document.documentElement.scrollWidth > innerWidth ? ['the page'] : []),
  ];
}`;

it.each(pages)('keeps all text of %s inside its chart, and all columns on the screen', async (_, page) => {
  browser ??= await openBrowser(executable ?? '');
  await using tab = await browser.newPage();
  await tab.setContent(printed(html, page));
  const overflows: string[] = [];
  for (const width of [390, 768, 1280]) {
    await tab.setViewportSize({ width, height: 800 });
    const found = await tab.evaluate<string[]>(findOverflows);
    overflows.push(...found.map((text) => `${width} px, ${text}`));
  }
  expect(overflows).toEqual([]);
});
