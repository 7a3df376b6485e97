import { expect, it } from 'vitest';
import { acceptValue, accepts } from '../../rules/limits.js';
import { growthKinds, isGrowth } from '../../contract/growth.js';
import { callCostKinds, costKinds } from '../../contract/index.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { allowanceOf } from '../../measure/compare/allowance.js';
import { againstPage } from './against-page.js';
import { changed, compared, diagnosticsOf, excessesOf, version, type Counted } from './against.testing.js';
import markdown from '../markdown.js';
import { printed } from '../shared/testing.js';
import table from '../table.js';

const trips = (count: number, sleepMs = 0): Counted =>
  version({ 'cost.roundTrips': [count], 'cost.acquire': [1000 * (count + sleepMs)] });
const name = 'growth.names.scripts';
const scripts = (large: number, more = {}): Counted =>
  version({}, { figures: [{ name, small: 1, large, grows: isGrowth(name, 1, large), ...more }] });
const uncounted = { ...version(), costs: null };

const oneMore = 'cost.roundTrips=2,cost.acquire=2ms';

it.each([
  ['one more round trip', trips(1), trips(2), '', 4, `--accept ${oneMore}`],
  ['the accepted size', trips(1), trips(2), oneMore, 0, '2 accepted regressions'],
  ['more than the accepted size', trips(1), trips(3), oneMore, 4, 'cost.roundTrips=3'],
  ['names without a size', trips(1), trips(6), 'cost.roundTrips,cost.acquire', 0, 'Skipped: all timed benchmarks'],
  ['a growth beyond its size', scripts(1), scripts(4000), `${name}=2000`, 4, `${name}=4000`],
  ['better scaling', scripts(2000), scripts(1), '', 0, 'no regression'],
  ['a count that was cut off', scripts(9), scripts(9, { isAtLeast: true }), '', 0, `${name} (over 9)`],
  ['a gap of main', version({}, { missing: { [name]: 'it hung' } }), scripts(1), '', 0, `${name} on main`],
  ['no costs', uncounted, uncounted, '', 0, 'Inconclusive: counted costs'],
  ['costs that are lost', trips(1), uncounted, '', 6, 'can no longer be counted'],
])('the summary names %s', (_, before, now, accept, exitCode, text) => {
  const document = compared(before, now, accept);
  expect(document.exitCode).toBe(exitCode);
  expect(againstPage(document).suites[0].summary).toContain(text);
});

const wait = (us: number): Counted => version({ 'cost.wait': [us] });
const overtaking = (share: number): Counted => version({ 'cost.overtaking': [share] });

// Each limit is the lowest value that fails, so the same change must pass just below it.
it.each<[string, (value: number) => Counted, number, number, string, string]>([
  ['a difference', (count) => version({ 'cost.commands': [count] }), 2, 2.5, '', 'Change +0.5, limit +0.5'],
  ['a factor', wait, 40_000, 50_000, '', 'Change +10.0ms, limit +10.0ms'],
  ['an accepted size', wait, 40_000, 62_000, 'cost.wait=60ms', 'Change +22.0ms, limit +22.0ms'],
  ['a share', overtaking, 0.5, 0.75, '', 'Change +25 points, limit +25 points'],
  ['new scaling', scripts, 3, 503, '', 'Change +500, limit +500'],
  ['scaling of both versions', scripts, 1000, 3000, '', 'Change +2,000, limit +2,000'],
])('a regressed row shows the limit that %s sets', (_, of, before, limit, accept, text) => {
  expect(excessesOf(againstPage(compared(of(before), of(limit), accept)))).toEqual([expect.stringContaining(text)]);
  expect(compared(of(before), of(0.99 * limit), accept).exitCode).toBe(0);
});

it.each([
  [oneMore, null, trips(1)],
  [oneMore, 2, trips(2)],
  ['cost.roundTrips,cost.acquire', Infinity, trips(2)],
  ['cost.acquire=6ms', Infinity, trips(1, 5)],
])('--accept %s allows the factor %s in real time', (accept, factor, now) => {
  const { exact, accepted } = compared(trips(1), now, accept);
  expect(allowanceOf(exact, accepted)).toBe(factor);
});

it('a first, ordinary renewal is only a warning', () => {
  const renews = (large: number): Counted => scripts(large, { name: 'growth.longJob.commands', grows: false });
  const first = compared(renews(0), renews(0.3), '');
  expect(first.exitCode).toBe(0);
  expect(diagnosticsOf(againstPage(first))).toMatchObject([{ label: 'warning', name: '[growth.longJob.commands]' }]);
  expect(diagnosticsOf(againstPage(compared(renews(0.3), renews(0.3), '')))).toEqual([]);
});

it('an old leak covers a new one of its size, but the warm-up of the heap does not', () => {
  const heap = { name: 'growth.names.heap' };
  const leak = scripts(250_000, { ...heap, grows: true, followedUpTo: 30_000 });
  expect(compared(leak, leak, '').exitCode).toBe(0);
  expect(compared(scripts(130_000, { ...heap, grows: false }), leak, '').exitCode).toBe(4);
});

it('a suggested size covers its figure, but not twice as much', () => {
  for (const [cost, kind] of Object.entries({ ...costKinds, ...growthKinds, ...callCostKinds }))
    for (const times of kind.unit === 'ratio' ? [2, 4.44, 10] : [2, 6, 208, 19_876]) {
      const figure = times * kind.by;
      const value = acceptValue(cost, kind, figure);
      expect(
        [figure, 2 * figure].map((one) => accepts([value], cost, kind, one)),
        value,
      ).toEqual([true, false]);
    }
});

const rise = { baseline: 20, candidate: 100, verdict: 'worse', isAccepted: false } as const;
const cause = { text: 'SET is spread over 50 of them', origin: { file: 'lock.mjs', line: 14, packages: [] } };
const queue = { ...rise, name: 'cost.manyNames', cause } as const;
const cpu = { ...rise, grown: [{ name: 'take', file: 'lock.mjs', line: 26, isInPackage: false, addedUs: 70 }] };

it.each<readonly [Partial<AgainstDocument>, number, string]>([
  [{ probes: [queue] }, 4, 'takes 100 round trips instead of 20 lock.mjs:14 Observed SET'],
  [{ probes: [queue] }, 4, '--accept cost.manyNames=150'],
  [{ probes: [{ ...queue, isAccepted: true }] }, 0, '1 accepted regression'],
  [{ probes: [{ ...queue, verdict: 'better' }] }, 0, 'no regression'],
  [
    { probes: [{ ...queue, candidate: null, verdict: 'unknown', why: 'it hung' }] },
    0,
    'cost.manyNames, because it hung',
  ],
  [{ cpu }, 4, 'Change +80.0us, limit +20.0us. To allow it: --accept real-time'],
  [{ cpu: { ...cpu, isAccepted: true } }, 0, '1 accepted regression'],
  [{ cpu: { ...cpu, verdict: 'higher' } }, 0, 'client CPU per acquire + release (20.0us → 100us)'],
  [{ cpu: { ...cpu, verdict: 'higher' } }, 0, 'take (lock.mjs:26, about +70us)'],
])('the result %# of probes has its exit code and its words', (more, exitCode, text) => {
  expect(changed(more).exitCode).toBe(exitCode);
  expect(printed(table, againstPage(changed(more))).replace(/\s+/g, ' ')).toContain(text);
});

it('a reviewer sees the verdict, the regression and its row, and an annotation in the diff', () => {
  const page = againstPage(changed({ probes: [queue], changedLines: { 'lock.mjs': [2, 18, 40] } }));
  const [open, folded] = markdown.render(page).split('<details>');
  expect(open.match(/^(\*\*FAIL|### regression|\| `[^`]+)/gm)).toEqual([
    '**FAIL',
    '### regression',
    '| `round trips for 50 concurrent keys',
  ]);
  expect(open).toContain('--accept cost.manyNames=150');
  expect(folded).toContain('commands per acquire + release');
  expect(folded).not.toContain('### regression');
  expect(page.suites[0].cases.filter(({ outcome }) => outcome === 'failure')).toMatchObject([{ place: { line: 18 } }]);
});
