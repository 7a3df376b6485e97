/**
 * `npm run docs:debate`: generates `docs/debate.html`, an interactive page about Redlock's safety. The page's stories
 * are run on real Redis servers. Also saves the screenshot `docs/debate.png`, which needs Chromium.
 */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { recordDebate } from './record.js';
import { debatePage } from './page.js';
import { findChromium, openBrowser } from '../../src/reports/html/browser.testing.js';

const file = new URL('../../../docs/debate.html', import.meta.url);
const picture = fileURLToPath(new URL('../../../docs/debate.png', import.meta.url));
/** URL fragment for the screenshot. It selects the story in which a paused worker charges the customer twice. */
const shown = 'round=1&lock=redlock&worker=before-charge&server=none&bank=all';

const { stories: testCases, versions } = await recordDebate();
const page = debatePage(testCases, versions);
writeFileSync(file, page);
console.log(`docs/debate.html: ${Object.keys(testCases).length} test cases, ${Math.ceil(page.length / 1024)} KB`);

const executable = findChromium();
if (executable === null) console.log('docs/debate.png stays as it was, because no Chromium was found');
else {
  const browser = await openBrowser(executable);
  const tab = await browser.newPage({ viewport: { width: 1000, height: 1000 }, deviceScaleFactor: 1.5 });
  await tab.goto(`${file.href}#${shown}`);
  await tab.screenshot({ path: picture, animations: 'disabled' });
  await browser.close();
}
