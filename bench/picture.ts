/**
 * Creates `docs/report.png`, a screenshot of the first screen of the HTML report. `npm run docs:picture` first measures four
 * locks. `npm run docs:picture -- --folder results/NAME` uses the results of an earlier run instead. Needs Chromium.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { findChromium, openBrowser } from '../src/reports/html/browser.testing.js';

const program = fileURLToPath(new URL('../../src/bin.mjs', import.meta.url));
const picture = fileURLToPath(new URL('../../docs/report.png', import.meta.url));
const measured = 'setnx,single,redlock,redlock-fair';

const { values } = parseArgs({ options: { folder: { type: 'string' } } });
const executable = findChromium();
if (executable === null)
  throw new Error('no Chromium was found. Install it, or set LOCKBENCH_CHROMIUM to the path of the program');

const temporary = mkdtempSync(join(tmpdir(), 'lockbench-picture-'));
try {
  const folder = values.folder ?? measure();
  const page = join(temporary, 'report.html');
  writeFileSync(page, bench('report', folder, '--format', 'html'));
  const browser = await openBrowser(executable);
  const tab = await browser.newPage({ viewport: { width: 1280, height: 800 }, deviceScaleFactor: 1.5 });
  await tab.goto(`file://${page}`);
  await tab.screenshot({ path: picture });
  await browser.close();
} finally {
  rmSync(temporary, { recursive: true });
}

function measure(): string {
  bench('--strategy', measured, '--out', temporary);
  return join(temporary, readdirSync(temporary)[0]);
}

function bench(...args: readonly string[]): string {
  const { status, stdout } = spawnSync(process.execPath, [program, ...args], {
    encoding: 'utf8',
    env: { ...process.env, LOCKBENCH_COMMAND: 'bench' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (status !== 0) throw new Error(`bench ${args.join(' ')} ended with exit code ${status}`);
  return stdout;
}
