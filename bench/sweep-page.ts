/** Measures how long a browser needs to open the HTML report of a sweep with 200 runs. Needs Chromium. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run, series } from '../src/reports/benchmark/testing.js';
import html from '../src/reports/html.js';
import { findChromium, openBrowser } from '../src/reports/html/browser.testing.js';
import { printed } from '../src/reports/shared/testing.js';
import { sweepPage } from '../src/reports/sweep/page.js';
import { sweepOf } from '../src/reports/sweep/testing.js';

const executable = findChromium();
if (executable === null)
  throw new Error('no Chromium was found. Install it, or set LOCKBENCH_CHROMIUM to the path of the program');

const numbers = (count: number): string[] => Array.from({ length: count }, (_, at) => String(at + 1));
const clients = numbers(64).map(Number);
const sweep = sweepOf({ contenders: numbers(20), retry: numbers(10).map((ms) => `fixed:${ms}ms`) }, () =>
  ['single', 'redlock', 'redlock@fanout=sequential'].map((name) =>
    run(name, {
      series: series(clients),
      fairness: { jain: 1, starved: 0, overtaken: 0, grantsOf: clients, waitUsOf: clients },
    }),
  ),
);
const folder = mkdtempSync(join(tmpdir(), 'lockbench-study-'));
const browser = await openBrowser(executable);
try {
  const file = join(folder, 'report.html');
  const startMs = performance.now();
  const text = printed(html, sweepPage(sweep));
  console.log(`written in ${Math.round(performance.now() - startMs)} ms: ${(text.length / 1e6).toFixed(2)} MB`);
  writeFileSync(file, text);
  for (let round = 0; round < 5; round += 1) {
    const tab = await browser.newPage();
    await tab.goto(`file://${file}`);
    // Waits for two animation frames, because the second one begins only after the first is on the screen.
    const openMs = await tab.evaluate<number>(
      'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now()))))',
    );
    console.log(`opened in ${Math.round(openMs)} ms`);
    await tab.close();
  }
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
