/** Opens the HTML report in Chromium: what it draws, sorts and filters, and whether everybody can read it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, BrowserContextOptions, Locator, Page as Tab } from 'playwright-core';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { eachCase, long } from '../base/cases.testing.js';
import { latencyNames, type Result, type StoredHistograms } from '../contract/index.js';
import { encodeHistogram, summariseLatency } from '../measure/record/hdr.js';
import { emptyHistogram, recordNs } from '../measure/record/histogram.js';
import { runPage } from './benchmark/page.js';
import {
  fault,
  latency,
  recordedReplay,
  replicated,
  result,
  resultWithFaults,
  run,
  series,
} from './benchmark/testing.js';
import { againstPage } from './comparison/against-page.js';
import { changed, compared, version } from './comparison/against.testing.js';
import html from './html.js';
import { findChromium, openBrowser } from './html/browser.testing.js';
import { cell as faultCell, pageOf as scorecardOf, row as scorecardRow } from './scorecard/cards.testing.js';
import { scorecardPage } from './scorecard/page.js';
import type { Page } from './shared/page.js';
import { printed } from './shared/testing.js';
import type { Sweep } from '../measure/sweeps/sweep.js';
import { sweepPage } from './sweep/page.js';
import { sweepOf } from './sweep/testing.js';
import { gatingFaults } from '../scorecard/tests.js';

const folder = mkdtempSync(join(tmpdir(), 'lockbench-page-'));
const executable = findChromium();
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const phone = { viewport: { width: 390, height: 800 } };
let browser: Browser | undefined;

afterAll(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

/** Latencies from `fastestUs` to 100 times as much, evenly spread on a logarithmic axis. */
function latencies(
  strategy: string,
  fastestUs: number,
): StoredHistograms & { readonly p50: number; readonly p99: number } {
  const histogram = emptyHistogram();
  for (let at = 0; at < 20_000; at += 1) recordNs(histogram, 1000 * fastestUs * 100 ** (at / 20_000));
  const { p50, p99 } = summariseLatency(histogram);
  const histograms = Object.fromEntries(latencyNames.map((name) => [name, encodeHistogram(histogram)]));
  return {
    strategy,
    round: 1,
    unit: 'ns',
    startMs: 0,
    durationMs: 1000,
    histograms: histograms as StoredHistograms['histograms'],
    p50: p50!,
    p99: p99!,
  };
}

const script = '<script>alert(1)</script>';
const stored = [latencies('single', 120), latencies('redlock', 900), latencies(script, 40)];
const plain = result([
  run('single', {
    throughputHz: 950,
    fairness: { jain: 1, starved: 0, grantsOf: [40, 40, 40, 40], waitUsOf: [2000, 2000, 2000, 2000] },
  }),
  run('redlock', {
    throughputHz: 1800,
    fairness: { jain: 0.5, starved: 2, grantsOf: [0, 80, 0, 80], waitUsOf: [900_000, 5000, null, 5000] },
  }),
  run(script, { throughputHz: 12_000 }),
]);
const broken = result([
  ...resultWithFaults().runs,
  run('failover', { faults: [fault()], series: series([100, 200, 50, 400], { 2: 1 }) }),
]);

/** A sweep with too many combinations for one chart, and for a short table. */
const sweep = sweepOf({ rate: ['100', '200', '400', '800'], ttl: ['1s', '2s', '4s', '8s'] }, ({ rate }) =>
  [1, 3].map((factor) => {
    const us = factor * (rate === '800' ? 90_000 : 2000);
    const load = { shape: 'rate', targetHz: Number(rate), achievedHz: Number(rate) };
    return run(factor === 1 ? 'single' : 'redlock', { load, waitUs: latency(us / 3, us, us) });
  }),
);

function open(of: Result | Sweep, options: BrowserContextOptions = {}): Promise<Tab> {
  return openPage('options' in of ? sweepPage(of) : runPage(of, { histograms: () => stored }), options);
}

/** Opens the report, and fails if the browser reports an error or asks for another file. */
async function openPage(page: Page, options: BrowserContextOptions = {}): Promise<Tab> {
  browser ??= await openBrowser(executable!);
  const tab = await browser.newPage(options);
  const file = join(folder, 'report.html');
  const address = pathToFileURL(file).href;
  writeFileSync(file, printed(html, page));
  const problems: string[] = [];
  tab.on('console', (message) => problems.push(message.text()));
  tab.on('pageerror', (error) => problems.push(error.message));
  tab.on('dialog', (dialog) => {
    problems.push(`a dialog opened: ${dialog.message()}`);
    void dialog.dismiss();
  });
  tab.on('request', (request) => {
    if (request.url() !== address) problems.push(`request for ${request.url()}`);
  });
  await tab.goto(address);
  expect(problems).toEqual([]);
  return tab;
}

function attributesOf(of: Locator, name: string): Promise<(string | null)[]> {
  return of.all().then((all) => Promise.all(all.map((one) => one.getAttribute(name))));
}

const unitsUs: Readonly<Record<string, number>> = { us: 1, ms: 1e3, s: 1e6 };

/** Reads the latency of each curve at a percentile from the drawing, with the labels of the axes as the scale. */
async function readCurves(tab: Tab, percentile: string): Promise<Readonly<Record<string, number>>> {
  const chart = tab.locator('svg.wide[aria-label="Latency by percentile"]').first();
  const labels = chart.locator('text.y-label');
  const heights = await attributesOf(labels, 'y');
  const scale = (await labels.allTextContents()).map((text, at) => {
    const [, value, unit] = /^([\d.]+)(us|ms|s)$/.exec(text)!;
    return { y: Number(heights[at]) - 4, log: Math.log(Number(value) * unitsUs[unit]) };
  });
  const [low, high] = [scale[0], scale.at(-1)!];
  const x = Number(await chart.locator('text.x-label', { hasText: percentile }).first().getAttribute('x'));
  const names = await chart.locator('text.name').allTextContents();
  const paths = await attributesOf(chart.locator('path.curve'), 'd');
  return Object.fromEntries(
    paths.map((path, at) => {
      const points = path!
        .slice(1)
        .split('L')
        .map((point) => point.split(',').map(Number));
      const after = Math.max(
        1,
        points.findIndex((point) => point[0] >= x),
      );
      const [[x0, y0], [x1, y1]] = points.slice(after - 1, after + 1);
      const y = y0 + ((x - x0) / (x1 - x0)) * (y1 - y0);
      return [names[at], Math.exp(low.log + ((y - low.y) / (high.y - low.y)) * (high.log - low.log))];
    }),
  );
}

describe('the HTML report in a browser', () => {
  beforeEach(({ skip }) => {
    skip(executable === null, 'no Chromium was found. Install it, or set LOCKBENCH_CHROMIUM to its path');
  });

  it('draws the latencies that were stored', async () => {
    const tab = await open(plain);
    const [median, high] = [await readCurves(tab, '50 %'), await readCurves(tab, '99 %')];
    expect(Object.keys(median)).toEqual(stored.map(({ strategy }) => strategy));
    for (const { strategy, p50, p99 } of stored) {
      expect(median[strategy] / p50).toBeCloseTo(1, 1);
      expect(high[strategy] / p99).toBeCloseTo(1, 1);
    }
  });

  it('shows the title, the verdict, the conclusions and both charts on the first screen', async () => {
    const names = ['setnx', 'single', 'failover', 'redlock'];
    const ratio = { low: 1.5, estimate: 2, high: 3 };
    const compared = (measurement: 'free' | 'hot') =>
      names.slice(1).map((other) => ({ measurement, fastest: 'setnx', other, ratio }));
    const runs = names.map((name) => run(name, name === 'failover' ? replicated : {}));
    const of = result(runs, {
      comparisons: [...compared('free'), ...compared('hot')],
      tailComparisons: compared('hot'),
    });
    const both = names.map((name) => latencies(name, 100)).map((one) => ({ ...one, freeKey: one.histograms.wait }));
    const tab = await openPage(runPage(of, { histograms: () => both }), { viewport: { width: 1280, height: 800 } });
    expect(await tab.locator('h1').innerText()).toBe('Benchmark of setnx, single, failover and redlock');
    expect(await tab.locator('.verdict').innerText()).toMatch(/^PASS No violations/);
    expect(await tab.locator('.conclusions li').count()).toBe(3);
    const charts = await tab.locator('.charts svg:visible').all();
    const [left, right] = await Promise.all(charts.map((chart) => chart.boundingBox()));
    expect(right!.y).toBe(left!.y);
    expect(left!.y + left!.height).toBeLessThan(800);
    expect(await tab.getByText('Control run with no lock').isVisible()).toBe(false);
    await tab.close();
  });

  it('draws how many acquires each client got, and marks every violation', async () => {
    const shares = (await open(plain)).locator('svg.wide[aria-label^="Acquires per client"] text.soft');
    expect(await shares.allTextContents()).toEqual([
      '40 acquires each',
      'mean wait 2.00ms',
      '0 to 80 acquires each',
      'mean wait 5.00ms to 900ms',
    ]);
    const marks = (await open(broken)).locator('svg.wide .violation-mark');
    const violated = broken.runs.flatMap((one) => one.series.filter(({ violationMs }) => violationMs !== null));
    expect(await marks.count()).toBe(violated.length);
    expect(violated).not.toEqual([]);
  });

  it('shows the numbers that were stored, sorts them, and filters the long table', async () => {
    const tab = await open(plain);
    const table = tab.locator('table.sortable').first();
    const rates = async (): Promise<number[]> =>
      (await attributesOf(table.locator('td:has(.bar)'), 'data-value')).map(Number);
    expect(await rates()).toEqual([950, 1800, 12_000]);
    const head = table.getByRole('button', { name: 'throughput' });
    await head.focus();
    await tab.keyboard.press('Enter');
    await tab.keyboard.press('Enter');
    expect(await rates()).toEqual([12_000, 1800, 950]);
    expect(await table.locator('th[aria-sort]').getAttribute('aria-sort')).toBe('descending');

    await tab.getByText('Raw values').click();
    const figures = tab.locator('table.plain tbody tr:visible');
    const count = await figures.count();
    await tab.getByRole('searchbox').fill('throughputHz');
    expect((await figures.allInnerTexts()).filter((text) => !text.startsWith('uncontendedThroughputHz'))).toEqual([
      expect.stringMatching(/^throughputHz\s+950\s+1800\s+12000$/),
    ]);
    await tab.getByRole('searchbox').fill('');
    expect(await figures.count()).toBe(count);
  });

  it('marks in a sweep where clients begin to wait longer, and filters its long table', async () => {
    const tab = await open(sweep);
    expect(await tab.locator('svg.wide .ring:visible').count()).toBe(2);
    const rows = tab.locator('.long tbody tr:not(.heading):visible');
    // Four rates, four TTLs and two locks.
    expect(await rows.count()).toBe(32);
    await tab.getByRole('searchbox').fill('800 4s');
    expect(await rows.locator('th').allInnerTexts()).toEqual(['800, 4s, single', '800, 4s, redlock']);
  });

  it('draws the recording beside the replay, with a dot at each p99 and none at the end', async () => {
    const curveMs = Array.from({ length: 46 }, (_, at) => 10 ** (at / 20));
    const replay = { ...recordedReplay, recorded: { ...recordedReplay.recorded!, curveMs } };
    const tab = await open(result(plain.runs.map((one) => ({ ...one, replay }))));
    expect((await readCurves(tab, '99 %'))['recorded'] / 100_000).toBeCloseTo(1, 1);
    const chart = tab.locator('svg.wide[aria-label="Latency by percentile"]').first();
    const mark = await chart.locator('text.x-label', { hasText: /^99 %/ }).getAttribute('x');
    expect(await attributesOf(chart.locator('circle'), 'cx')).toEqual([mark, mark, mark, mark]);
  });

  it('shows the whole seed, and says if a filter matches nothing', async () => {
    const tab = await open(result(plain.runs, { seed: 3_136_072_011 }));
    await tab.getByText('Raw values').click();
    await tab.getByRole('searchbox').fill('seed');
    expect(await tab.locator('table.plain tbody tr:visible').innerText()).toContain('3136072011');
    expect(await tab.getByRole('status').innerText()).toBe('');
    await tab.getByRole('searchbox').fill('no such metric');
    expect(await tab.getByRole('status').innerText()).toBe('No row matches this filter.');
  });

  it('sorts settings by their value, and hides no row of a long table in a scroll box', async () => {
    const tab = await open(sweepOf({ ttl: ['10s', '500ms', '2s', '5s'] }, () => [run('single')]));
    const table = tab.locator('table.sortable').first();
    await table.getByRole('button', { name: '--ttl' }).click();
    expect(await table.locator('th[scope=row]').allInnerTexts()).toEqual(['500ms', '2s', '5s', '10s']);
    const hidden =
      '[...document.querySelectorAll(".card")].filter((one) => one.scrollHeight > one.clientHeight).length';
    expect(await (await open(sweep)).evaluate(hidden)).toBe(0);
  });

  it('prints each value before its limit, and keeps the line off the names on a phone', async () => {
    const limit = {
      text: 'wait.p99<250ms',
      metric: 'wait.p99',
      operator: '<',
      limit: 250_000,
      unit: 'us',
      why: '',
    } as const;
    const runs = [93_000, 5_000_000].map((observed, at) =>
      run(`a-lock-with-a-long-name-${at}`, { thresholds: [{ ...limit, observed, ok: at === 0 }] }),
    );
    const tab = await open(result(runs, { exitCode: 4 }), phone);
    const chart = tab.locator('svg.narrow[aria-label^="Measured against"]');
    const [value, line] = [await chart.getByText('✓').boundingBox(), await chart.locator('.wanted').boundingBox()];
    expect(value!.x + value!.width).toBeLessThan(line!.x);
    const nameYs = (await attributesOf(chart.locator('text.name'), 'y')).map(Number);
    const pieces = [...(await chart.locator('.wanted').getAttribute('d'))!.matchAll(/,([\d.]+)v([\d.]+)/g)];
    const crosses = (y: number) =>
      pieces.some(([, top, length]) => y - 6 > Number(top) && y - 6 < Number(top) + Number(length));
    expect([pieces.length, nameYs.filter(crosses)]).toEqual([2, []]);
    expect(await tab.locator('table.wraps caption').first().isVisible()).toBe(true);
  });

  it('shows the decision of a scorecard first, and a matrix that keeps its order and the focus', async () => {
    const cells = [faultCell('restart-empty', 'BROKEN'), faultCell('promote-lagging', 'BROKEN')];
    const rows = ['setnx', 'single', 'failover-sentinel', 'redlock-fenced'].map((name) => scorecardRow(name, cells));
    const tab = await openPage(scorecardOf(rows), { viewport: { width: 1280, height: 800 } });
    const first = await tab.locator('table').first().boundingBox();
    expect(first!.y + first!.height).toBeLessThan(800);
    const matrix = tab.locator('table.wide');
    expect([await matrix.count(), await matrix.locator('thead button').count()]).toEqual([1, 0]);
    expect(await tab.getByText('Click a result').isVisible()).toBe(true);
    await matrix.locator('button.cell').first().click();
    for (const key of ['Tab', 'Tab', 'Shift+Tab']) await tab.keyboard.press(key);
    expect(await tab.locator(':popover-open :focus').innerText()).toBe('Close');
  });

  it('shows the recorded traffic on the first screen of a comparison, and breaks no word on a phone', async () => {
    const counted = version({ 'replay.wait.p99': [211_000] });
    const traffic = { replay: recordedReplay, benchmark: '' };
    const page = againstPage(changed({ traffic }, {}, compared(counted, counted)));
    const wide = await openPage(page, { viewport: { width: 1280, height: 800 } });
    expect((await wide.getByText('211ms').first().boundingBox())!.y).toBeLessThan(780);
    const brokenWords = `[...document.querySelectorAll('th, td')].flatMap((cell) => {
      const [walker, words] = [document.createTreeWalker(cell, NodeFilter.SHOW_TEXT), []];
      while (walker.nextNode())
        for (const { 0: word, index } of walker.currentNode.data.matchAll(/\\w+/g)) {
          const range = new Range();
          range.setStart(walker.currentNode, index);
          range.setEnd(walker.currentNode, index + word.length);
          if (range.getClientRects().length > 1) words.push(word);
        }
      return words;
    })`;
    expect(await (await openPage(page, phone)).evaluate(brokenWords)).toEqual([]);
  });

  it('keeps the units of the values of a sweep on a phone', async () => {
    const ttl = ['1s', '1100ms', '1200ms', '1300ms', '1400ms', '1500ms', '1600ms', '1700ms'];
    const tab = await open(
      sweepOf({ ttl }, () => [run('single')]),
      phone,
    );
    const labels = await tab.locator('svg.narrow').first().locator('text.x-label').allTextContents();
    expect(labels).toEqual(['1s', '1200ms', '1400ms', '1600ms']);
  });

  it('shows everything without scripts', async () => {
    const context = await (browser ??= await openBrowser(executable!)).newContext({ javaScriptEnabled: false });
    const tab = await context.newPage();
    await tab.setContent(printed(html, runPage(plain, { histograms: () => stored })));
    await tab.getByText('Raw values').click();
    expect(await tab.locator('table.plain tbody tr:visible').count()).toBeGreaterThan(50);
    expect(await tab.locator('input:visible').count()).toBe(0);
    await context.close();
  });

  const screens = [
    ['a light screen', {}],
    ['a phone', phone],
    long(['a dark screen', { colorScheme: 'dark' }]),
  ] as const;
  eachCase(
    screens,
    'is accessible on %s, and fits',
    async (_, options) => {
      for (const of of [plain, broken, sweep]) {
        const tab = await open(of, options);
        // Folded parts are checked too.
        await tab.evaluate('for (const one of document.querySelectorAll("details")) one.open = true');
        expect(await tab.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0);
        await tab.evaluate(axe);
        const serious = await tab.evaluate(async () => {
          const { violations } = await (globalThis as unknown as { axe: typeof import('axe-core') }).axe.run();
          return violations
            .filter(({ impact }) => impact === 'serious' || impact === 'critical')
            .map(({ help, nodes }) => `${help}: ${nodes.map(({ html: text }) => text).join(' ')}`);
        });
        expect(serious).toEqual([]);
        await tab.close();
      }
    },
    { tags: ['long'] },
  );

  it('shows all columns of a scorecard with long names and results, on each screen and on paper', async () => {
    const cell = { prediction: null, outageMs: 34.5, refusedOperations: 0, why: '', command: '', folder: null };
    const rows = (['late write', 'not decided', 'BROKEN'] as const).map((outcome) => ({
      strategy: `./packages/billing/src/locks/${outcome.replace(' ', '_')}_lock.mjs@topology=sentinel`,
      backend: 'redis' as const,
      servers: 3,
      topology: 'sentinel' as const,
      setUp: null,
      hasTokens: true,
      hasMistake: false,
      freeLockUs: 12_345,
      cells: [...gatingFaults.values()].map((faults) => ({
        ...cell,
        fault: faults[0]!,
        outcome,
        trials: 10,
        outcomes: { 'late write': 10, BROKEN: 10 },
      })),
    }));
    const card = { schemaVersion: 1, startedAt: '', trials: 10, partial: false, full: false, rows } as const;
    const tab = await openPage(scorecardPage(card, 0, ''));
    const detail = tab.locator('[popover]', { hasText: 'holder stalls' }).first();
    expect(await detail.isVisible()).toBe(false);
    await tab.locator('button.cell', { hasText: 'STALE WRITE' }).first().click();
    expect(await detail.innerText()).toContain('a client wrote after its lease had expired');
    await tab.keyboard.press('Escape');
    const paperWidth = 700;
    for (const width of [1920, 1200, 1160, 800, 400, paperWidth]) {
      await tab.setViewportSize({ width, height: 900 });
      if (width === paperWidth) await tab.emulateMedia({ media: 'print' });
      const hidden = await tab.evaluate(`{
        const card = document.querySelector('table.wide').parentElement;
        card.scrollWidth - card.clientWidth + document.documentElement.scrollWidth - innerWidth;
      }`);
      expect(hidden, `at ${width} pixels`).toBeLessThanOrEqual(0);
    }
    await tab.close();
  });

  it('uses dark colours on a dark screen, and light ones on paper', async () => {
    const tab = await open(broken, { colorScheme: 'dark' });
    const brightness = async (): Promise<number> => {
      const colour = await tab.evaluate<string>('getComputedStyle(document.body).backgroundColor');
      return Number(/\d+/.exec(colour)![0]);
    };
    expect(await brightness()).toBeLessThan(60);
    await tab.emulateMedia({ media: 'print' });
    expect(await brightness()).toBeGreaterThan(200);
    await tab.setViewportSize({ width: 700, height: 900 });
    const clipped =
      '[...document.querySelectorAll("main>.card")].filter((one) => one.scrollWidth > one.clientWidth).length';
    expect(await tab.evaluate(clipped)).toBe(0);
    expect((await tab.pdf({ format: 'A4' })).subarray(0, 5).toString()).toBe('%PDF-');
  });
});
