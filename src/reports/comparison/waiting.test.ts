/** Requests that gave up, and the replay of the user's traffic, from their counts to the report. */
import { describe, expect, it } from 'vitest';
import { replayCostNames, type Costs, type LockTest } from '../../contract/index.js';
import { withBaseline } from '../../measure/compare/count-changes.js';
import { recordedReplay, result, run } from '../benchmark/testing.js';
import { againstPage } from './against-page.js';
import {
  acceptOf,
  casesOf,
  changed,
  changesOf,
  compared,
  diagnosticsOf,
  excessesOf,
  linesLabelled,
  resultsOf,
  rowsOf,
  version,
} from './against.testing.js';

const marksOf = (document: ReturnType<typeof compared>) =>
  Object.fromEntries(changesOf(document, 'cost').flatMap(({ name, mark }) => (mark === 'same' ? [] : [[name, mark]])));

describe('requests that gave up', () => {
  const patient = version({ 'cost.wait': [80_000], 'cost.waiterCommands': [40], 'cost.commands': [2] });
  const impatient = version(
    { 'cost.gaveUp': [0.5], 'cost.wait': [10_000], 'cost.commands': [2] },
    {},
    { givesUpAfterMs: 1 },
  );

  it('are a regression that lower waits do not make up for', () => {
    const document = compared(patient, impatient);
    expect([document.exitCode, marksOf(document)]).toEqual([4, { 'cost.gaveUp': 'worse' }]);
    expect(diagnosticsOf(againstPage(document))[0].explanation[0].text).toMatch(/^the lock gives up after 1ms/);
    expect(compared(patient, impatient, acceptOf(againstPage(document))?.split(' ')[1]).exitCode).toBe(0);
  });

  it('excuse longer waits if they are fewer, and every format says so', () => {
    const document = compared(impatient, patient);
    const page = againstPage(document);
    expect([document.exitCode, marksOf(document)]).toEqual([
      0,
      { 'cost.gaveUp': 'better', 'cost.wait': 'excused', 'cost.waiterCommands': 'excused' },
    ]);
    expect(rowsOf(page).find((row) => row.includes('wait p90'))).toMatch(/excused$/);
    expect(excessesOf(page)).toContain('Excused, because fewer requests give up.');
    expect(page.csvTable.rows.find((row) => row.includes('cost.wait'))).toContain('excused');
    expect(casesOf(document, 'cost').find(({ name }) => name === 'cost.wait')).toMatchObject({
      outcome: 'passed',
      message: expect.stringContaining('Excused'),
    });
  });

  const before = { 'cost.wait': [10_000], 'cost.handOver': [10_000], 'cost.waiterCommands': [40] };
  const tryLock = version({ ...before, 'cost.gaveUp': [0.5] });
  const retrying = { ...tryLock, waitsByItself: true } as const;

  it.each([
    ['a longer wait', 'cost.wait', 90_000, 'excused', 'excused'],
    ['a slower handoff', 'cost.handOver', 90_000, 'excused', 'worse'],
    ['more overtaking', 'cost.overtaking', 0.5, 'excused', 'worse'],
    ['retries at an ordinary delay', 'cost.waiterCommands', 120, 'excused', 'worse'],
    ['a busy loop', 'cost.waiterCommands', 121, 'worse', 'worse'],
    ['another uncontended command', 'cost.commands', 1, 'worse', 'worse'],
  ])('judge %s by whether main waits by itself', (_, name, value, ...marks) => {
    const now = version({ ...before, [name]: [value] });
    expect([tryLock, retrying].map((main) => marksOf(compared(main, now))[name])).toEqual(marks);
  });

  it('excuse more commands in total, but no lock that stays free while clients wait', () => {
    const names = ['growth.waiters.commands', 'growth.localWaiters.commands', 'growth.waiters.idle'] as const;
    const figures = names.map((name) => ({ name, small: 2, large: 1e6, grows: true }));
    const rows = changesOf(compared(retrying, version(before, { figures })), 'growth');
    expect(Object.fromEntries(rows.map(({ name, mark }) => [name, mark]))).toEqual({
      'growth.waiters.commands': 'excused',
      'growth.localWaiters.commands': 'excused',
      'growth.waiters.idle': 'worse',
    });
  });

  it.each([
    [{}, 0],
    [{ waitsByItself: true }, 4],
  ])('are weighed in the same way against a stored run: %o', (facts, exitCode) => {
    const runWith = ({ costs }: typeof tryLock, more = {}) => ({
      ...run('a'),
      lockTest: { findings: [], untested: [], costs, ...more } as unknown as LockTest,
    });
    const stored = runWith(tryLock, facts);
    const now = result([runWith(version({ ...before, 'cost.handOver': [90_000] }))]);
    const given = { path: 'old', result: result([stored]), run: stored, accepted: [], inconclusiveFails: false };
    expect(withBaseline(now, given).exitCode).toBe(exitCode);
  });
});

describe('a replay', () => {
  const traffic = { replay: recordedReplay, benchmark: 'lockbench --load requests.csv' };
  const replayed = (failed: number, meansMs: number[], p99Ms = 100) =>
    version({
      'replay.failed': [failed, failed, failed],
      'replay.wait.mean': meansMs.map((ms) => 1000 * ms),
      'replay.wait.p99': [1000 * p99Ms],
      'replay.commands': [p99Ms],
    });
  const main = replayed(0.03, [20, 21, 22]);

  it.each([
    ['a mean wait that is twice as long', replayed(0.03, [41, 42, 43]), 4, { 'replay.wait.mean': 'worse' }],
    ['a rise within the spread', replayed(0.03, [26, 27, 28]), 0, { 'replay.wait.mean': 'inconclusive' }],
    ['a smaller rise', replayed(0.039, [25, 26, 27]), 0, {}],
    ['a rise in one seed', replayed(0.03, [20, 21, 60]), 0, { 'replay.wait.mean': 'inconclusive' }],
    ['more failures with shorter waits', replayed(0.06, [2, 2, 2]), 4, { 'replay.failed': 'worse' }],
    [
      'fewer failures with longer waits',
      replayed(0, [90, 90, 90]),
      0,
      { 'replay.failed': 'better', 'replay.wait.mean': 'excused' },
    ],
    ['a tenfold p99 and number of commands', replayed(0.03, [20, 21, 22], 1000), 0, {}],
  ])('judges %s', (_, now, exitCode, marks) => {
    expect([compared(main, now).exitCode, marksOf(compared(main, now))]).toEqual([exitCode, marks]);
  });

  it('has a group and a value for --accept of its own', () => {
    const slower = replayed(0.03, [40, 40, 40]);
    const page = againstPage(changed({ traffic }, {}, compared(main, slower)));
    expect(resultsOf(page)).toMatchObject({
      'Simulated, so identical on every machine': 'no regression',
      'Your traffic on the simulated clock: requests.csv': '1 regression',
    });
    expect([acceptOf(page), linesLabelled(page, 'Traffic')[0].text]).toEqual([
      '--accept replay.wait.mean=40ms',
      expect.stringContaining('1,000 requests'),
    ]);
    expect(['40ms', '30ms'].map((size) => compared(main, slower, `replay.wait.mean=${size}`).exitCode)).toEqual([0, 4]);
  });

  it('mentions overlaps at the top, unless they are a new bug', () => {
    const withOverlaps = (...counts: number[]) =>
      version({}, {}, { exclusion: counts.map((overlaps) => ({ overlaps, outlastsLease: true })) });
    const document = changed({ traffic }, {}, compared(withOverlaps(0, 1, 0), withOverlaps(2, 0, 3)));
    expect(JSON.stringify(againstPage(document).verdict)).toContain(
      'two clients held the lock 5 times in 2 of 3 seeds with this change and once in 1 of 3 seeds on main',
    );
    const withBug = changed({}, { newMistakes: [{ name: 'replay-overlap', isMistake: true }] }, document);
    for (const other of [withBug, compared(withOverlaps(0), withOverlaps(0))])
      expect(JSON.stringify(againstPage(other).verdict)).not.toContain('two clients');
  });

  const skipped: Costs['skipped'] = Object.fromEntries(replayCostNames.map((name) => [name, 'it is too large']));
  const unplayed = version({}, {}, { skipped });

  it.each([
    ['neither version', compared(unplayed, unplayed)],
    ['only the new version', compared(unplayed, main)],
    ['only the old version', compared(main, unplayed)],
    ['no version, because main has none', changed({}, { baseline: null }, compared(version(), unplayed))],
  ])('exits with 6 and prints the benchmark if it ran for %s', (_, document) => {
    const { answer } = againstPage(changed({ traffic }, {}, document));
    expect([document.exitCode, ...answer]).toEqual([
      6,
      'Reason: your traffic was not replayed, because it is too large.',
      'Replay it in a benchmark instead: lockbench --load requests.csv',
    ]);
  });
});

it.each([
  [null, []],
  ['they use different servers', ['whether both versions exclude each other, because they use different servers']],
])('says so if the versions were not tested together: %s', (whyUntested, texts) => {
  const page = againstPage(changed({}, { mixedVersions: { whyUntested } }));
  expect(linesLabelled(page, 'Skipped').map(({ text }) => text)).toEqual(texts);
  expect(String(page.suites[0].properties['leftOut']).includes('mixed versions')).toBe(whyUntested !== null);
});
