// @module-tag long
/** Opens docs/debate.html in Chromium, and compares it with its stories, and the stories with the locks of today. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Browser, BrowserContextOptions, Page as Tab } from 'playwright-core';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { recordDebate } from './record.js';
import { eachCase, long } from '../../src/base/cases.testing.js';
import { exitCodes, type Simulation } from '../../src/contract/index.js';
import type { DebateStories } from './choices.js';
import { billDollars } from './payment-choice.js';
import html from '../../src/reports/html.js';
import { findChromium, openBrowser } from '../../src/reports/html/browser.testing.js';
import { printed } from '../../src/reports/shared/testing.js';
import { emptySearchResult } from '../../src/verify/findings/search.js';
import { simulationPage } from '../../src/reports/simulation/page.js';
import { benchUntilHit } from '../../src/faults/missed.testing.js';

const address = new URL('../../../docs/debate.html', import.meta.url);
const page = readFileSync(address, 'utf8');
const stories = JSON.parse(/id="stories">(.*?)<\/script>/s.exec(page)![1]!) as DebateStories;
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const executable = findChromium();
const paidTwice = 2 * billDollars;
let browser: Browser | undefined;

afterAll(() => browser?.close());

function addressOf(key: string, round = 6): string {
  const [lock, worker, server, bank] = key.split('.');
  return `${address.href}#${new URLSearchParams({ round: String(round), lock: lock!, worker: worker!, server: server!, bank: bank! })}`;
}

/** Opens a page, and fails if the browser reports an error or asks for another file. */
async function open(url: string, options: BrowserContextOptions = {}): Promise<Tab> {
  browser ??= await openBrowser(executable!);
  const tab = await browser.newPage(options);
  const problems: string[] = [];
  tab.on('console', (message) => problems.push(message.text()));
  tab.on('pageerror', (error) => problems.push(error.message));
  tab.on('request', (request) => {
    if (request.url() !== url.replace(/#.*/, '')) problems.push(`request for ${request.url()}`);
  });
  await tab.goto(url);
  expect(problems).toEqual([]);
  return tab;
}

async function violationsIn(tab: Tab): Promise<unknown> {
  return tab.evaluate(
    `${axe}; axe.run().then(({ violations }) => violations.map(({ id, nodes }) => [id, nodes[0].html]))`,
  );
}

describe('docs/debate.html', () => {
  beforeEach((context) => context.skip(executable === null, 'needs Chromium'));

  it('is small, and shows for each story what was recorded', async () => {
    expect(page.length).toBeLessThan(300_000);
    const tab = await open(addressOf('redlock.none.none.all'));
    const shown: Record<string, unknown> = {};
    for (const key of Object.keys(stories)) {
      await tab.goto(addressOf(key));
      shown[key] = [await tab.locator('#bill b').textContent(), await tab.locator('#end h2').textContent()];
    }
    const recorded = Object.entries(stories).map(([key, { paid, verdict }]) => [
      key,
      [`$${paid}`, `The customer pays ${paid === paidTwice ? 'twice' : 'once'}. ${verdict.title}.`],
    ]);
    expect(shown).toEqual(Object.fromEntries(recorded));
    await tab.close();
  });

  it('plays by itself, and leads through five rounds', async () => {
    const tab = await open(address.href);
    const say = tab.locator('.say');
    const first = await say.textContent();
    await expect.poll(() => say.textContent(), { timeout: 10_000 }).not.toBe(first);
    const ends: (string | null)[] = [];
    for (let round = 1; round <= 5; round += 1) {
      await tab.locator('#levers label').nth(1).click();
      await tab.getByRole('slider').fill('1000');
      ends.push(await tab.locator('#bill b').textContent());
      await tab.locator('#end button').click();
    }
    expect(ends).toEqual(['$40', '$20', '$20', '$40', '$20']);
    expect(await tab.locator('#levers fieldset').count()).toBe(4);
    await tab.close();
  });

  it('goes from event to event with the arrow keys, and keeps its place in the address', async () => {
    const tab = await open(addressOf('redlock.before-charge.none.all', 1));
    await tab.getByRole('button', { name: 'Previous event' }).click();
    await tab.keyboard.press('ArrowLeft');
    const { steps } = stories['redlock.before-charge.none.all']!.scene;
    expect(await tab.locator('.say').textContent()).toBe(steps.at(-2)!.text);
    const again = await open(tab.url());
    expect(await again.locator('.say').textContent()).toBe(steps.at(-2)!.text);
    await Promise.all([tab.close(), again.close()]);
  });

  it.each([
    ['a wide, light screen', {}],
    [
      'a dark phone without animations',
      { viewport: { width: 390, height: 800 }, colorScheme: 'dark', reducedMotion: 'reduce' },
    ],
  ] as const)('can be read by everybody on %s', async (_, options) => {
    const tab = await open(address.href, options);
    if ('reducedMotion' in options)
      expect(await tab.locator('#end h2').textContent()).toMatch(/^The customer pays once/);
    else await tab.getByRole('slider').fill('1000');
    expect(await violationsIn(tab)).toEqual([]);
    expect(await tab.evaluate('document.documentElement.scrollWidth - innerWidth')).toBe(0);
    await tab.close();
  });

  it('has the player of the reports of bench simulate', async () => {
    const { scene } = stories['single.none.clock.all']!;
    const { steps, ...drawing } = scene;
    const events = steps.map(({ atMs, text }) => ({ kind: 'client', atMs, text, line: null }) as const);
    const found = { number: 1, text: '', trouble: 'clock-jump', mistake: 'overlap', events, drawing } as const;
    const findings = [{ name: 'server-lost-lock', isMistake: true, story: found }] as const;
    const { coverage } = emptySearchResult;
    const simulation: Simulation = {
      schemaVersion: 1,
      strategy: 'single',
      stories: 1,
      found,
      findings,
      coverage,
      isDecided: true,
      versions: {},
    };
    browser ??= await openBrowser(executable!);
    const tab = await browser.newPage();
    await tab.setContent(printed(html, simulationPage(simulation, exitCodes.violation, '')));
    expect(await tab.locator('.say').textContent()).toBe(steps.at(-1)!.text);
    expect(await tab.locator('.player svg rect.both').count()).toBe(1);
    await tab.close();
  });
});

describe('the debate', { timeout: 300_000 }, () => {
  it('goes like in docs/debate.html (update it with npm run docs:debate)', async () => {
    const today = await recordDebate();
    const told = (of: DebateStories): unknown =>
      Object.fromEntries(
        Object.entries(of).map(([key, { paid, scene, verdict }]) => [
          key,
          [paid, scene.steps.map(({ text }) => text), verdict],
        ]),
      );
    expect(told(today.stories)).toEqual(told(stories));
  });

  const commands = new Map(Object.values(stories).map(({ verdict: { command }, paid }) => [command, paid]));
  eachCase(
    [...commands].map((one) => long(one)),
    'is shown by npx lockbench %s',
    async (command, paid) => {
      const isSimulated = command.startsWith('simulate');
      // Shorter than for people: the first stories are enough to see whether a lock holds.
      const more = isSimulated ? ['--stories', paid === paidTwice ? '60' : '14'] : ['--duration', '4s'];
      const { code, out, err } = await benchUntilHit([...command.split(' '), ...more]);
      expect(code, err).toBe(paid === paidTwice ? exitCodes.violation : exitCodes.ok);
      if (!isSimulated) expect(out).toMatch(paid === paidTwice ? /charged twice/ : /the storage rejected a stale/);
    },
  );
});
