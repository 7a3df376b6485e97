import { expect, it } from 'vitest';
import { acceptValue, accepts } from '../../rules/limits.js';
import { growthKinds, isGrowth } from '../../contract/growth.js';
import { callCostKinds, costKinds } from '../../contract/index.js';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { allowanceOf } from '../../measure/compare/allowance.js';
import { againstPage } from './against-page.js';
import { changed, compared, version, type Counted } from './against.testing.js';
import markdown from '../markdown.js';

const trips = (count: number, sleepMs = 0): Counted =>
  version({ 'cost.roundTrips': [count], 'cost.acquire': [1000 * (count + sleepMs)] });
const name = 'growth.names.scripts';
const scripts = (large: number, more = {}): Counted =>
  version({}, { figures: [{ name, small: 1, large, grows: isGrowth(name, 1, large), ...more }] });
const uncounted = { ...version(), costs: null };

const oneMore = 'cost.roundTrips=2,cost.acquire=2ms';

it.each([
  ['one more round trip', trips(1), trips(2), '', 4, `--accept ${oneMore}`],
  ['the accepted size', trips(1), trips(2), oneMore, 0, 'You have accepted'],
  ['more than the accepted size', trips(1), trips(3), oneMore, 4, 'cost.roundTrips=3'],
  ['names without a size', trips(1), trips(6), 'cost.roundTrips,cost.acquire', 0, 'Real time was not measured'],
  ['a growth beyond its size', scripts(1), scripts(4000), `${name}=2000`, 4, `${name}=4000`],
  ['a mended growth', scripts(2000), scripts(1), '', 0, 'is no worse'],
  ['a count that was cut off', scripts(9), scripts(9, { isAtLeast: true }), '', 0, `limit: ${name} (over 9)`],
  ['a gap of main', version({}, { missing: { [name]: 'it hung' } }), scripts(1), '', 0, `Not counted on main: ${name}`],
  ['no costs', uncounted, uncounted, '', 0, 'Not counted: all costs'],
  ['costs that are lost', trips(1), uncounted, '', 6, 'can no longer be counted'],
])('the first two lines tell %s', (_, before, now, accept, exitCode, text) => {
  const document = compared(before, now, accept);
  expect(document.exitCode).toBe(exitCode);
  expect(againstPage(document).answer.slice(0, 2).join('\n')).toContain(text);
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

it('a first, ordinary renewal is only a note', () => {
  const renews = (large: number): Counted => scripts(large, { name: 'growth.longJob.commands', grows: false });
  const first = compared(renews(0), renews(0.3), '');
  expect(first.exitCode).toBe(0);
  expect(JSON.stringify(againstPage(first))).toContain('Note: during a job of 30s, the holder sends 0.3 commands');
  expect(JSON.stringify(againstPage(compared(renews(0.3), renews(0.3), '')))).not.toContain('Note:');
});

it('an old leak excuses a new one of its size, but the warm-up of the heap does not', () => {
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
  [{ probes: [queue] }, 4, 'take 100 round trips instead of 20 (lock.mjs:14: SET'],
  [{ probes: [queue] }, 4, '--accept cost.manyNames=150'],
  [{ probes: [{ ...queue, isAccepted: true }] }, 0, 'You have accepted that 50 different names'],
  [{ probes: [{ ...queue, verdict: 'better' }] }, 0, 'is no worse'],
  [
    { probes: [{ ...queue, candidate: null, verdict: 'unknown', why: 'it hung' }] },
    0,
    'cost.manyNames, because it hung',
  ],
  [{ cpu }, 4, '--accept real-time'],
  [{ cpu: { ...cpu, isAccepted: true } }, 0, 'You have accepted that a job takes 100us of CPU time'],
  [{ cpu: { ...cpu, verdict: 'higher' } }, 0, 'is worse than on main: a job takes 100us'],
  [{ cpu: { ...cpu, verdict: 'higher' } }, 0, 'take (lock.mjs:26, about 70us)'],
])('the result %# of probes has its exit code and its words', (more, exitCode, text) => {
  expect(changed(more).exitCode).toBe(exitCode);
  expect(againstPage(changed(more)).answer.slice(0, 2).join('\n')).toContain(text);
});

it('a reviewer sees one sentence and the changed row, and an annotation in the diff', () => {
  const page = againstPage(changed({ probes: [queue], changedLines: { 'lock.mjs': [2, 18, 40] } }));
  const [open, folded] = markdown.render(page).split('<details>');
  expect(open.match(/^(\*\*lock is slower|\| `[^`]+|- )/gm)).toEqual([
    '**lock is slower',
    '| `round trips for 50 names at once',
  ]);
  expect(folded).toMatch(/--accept[^]*commands for each job/);
  expect(page.suites[0].cases.filter(({ outcome }) => outcome === 'failure')).toMatchObject([{ place: { line: 18 } }]);
});
