import { expect, it } from 'vitest';
import type { LockFinding } from '../../contract/index.js';
import { againstPage } from '../../reports/comparison/against-page.js';
import { changed, compared, diagnosticsOf, version } from '../../reports/comparison/against.testing.js';
import { emptySearchResult } from '../../verify/findings/search.js';
import type { Contend, SearchedLock } from '../run/contention.js';
import { flawless } from '../run/lock-files.testing.js';
import type { RealTimePart } from './against-document.js';
import { checkBugs } from './new-bugs.js';
import { exactWithRaces, withTimedRaces } from './races.js';
import { side } from './testing.js';

const coverage = { ...emptySearchResult.coverage, time: 'real' } as const;
const [baseline, candidate] = ['old', 'new'].map((label) => ({ ...side, label, file: `${label}.mjs`, env: [] }));
const [before, now] = [baseline, candidate].map((strategy): SearchedLock => ({ ...flawless, coverage, strategy }));
const race: LockFinding = { name: 'overlap', isMistake: true, rule: 'overlap', text: 'a race' };
const document = compared(version(), version());

/** Gives each run the next number of violations. Null is an inconclusive run. */
function scripted(counts: readonly (number | null)[], finding = race): { contend: Contend; runs: string[] } {
  const runs: string[] = [];
  const contend: Contend = async ({ strategy }, times = 1) => {
    const count = counts[runs.push(`${strategy.label} ${times}`) - 1];
    return { acquires: count === null ? 0 : 500, violations: count ?? 0, ...(count ? { finding } : {}) };
  };
  return { contend, runs };
}

it.each<[string, (number | null)[], string, number, string]>([
  ['no race', [0], 'new 1', 0, ''],
  ['a frequent race in both', [9, 9], 'new 1,old 1', 0, 'existing bug'],
  ['a rare race in both', [2, 0, 1], 'new 1,old 1,old 5', 0, 'existing bug'],
  ['a new race', [2, 0, 0], 'new 1,old 1,old 5', 5, 'new bug'],
  ['a single overlap', [1, 0, 0], 'new 1,old 1,old 20', 5, 'new bug'],
  ['an inconclusive baseline', [2, 0, null], 'new 1,old 1,old 5', 6, 'warning'],
])('compares versions with %s', async (_, counts, order, exitCode, label) => {
  const { contend, runs } = scripted(counts);
  const exact = await exactWithRaces(document.exact, before, now, contend);
  const result = changed(document, exact);
  const labels = diagnosticsOf(againstPage(result)).map((one) => one.label);
  expect([runs.join(), result.exitCode, labels.join()]).toEqual([order, exitCode, label]);
  expect(exact.candidate).toMatchObject({ coverage: { contendedAcquires: 500 }, mistakes: label ? ['overlap'] : [] });

  const signal = new AbortController().signal;
  const bugs = await checkBugs({ baseline, candidate }, async () => now, signal, scripted(counts).contend);
  expect(bugs).toMatchObject({ newMistakes: exact.newMistakes, oldMistakes: exact.oldMistakes });
  expect(bugs?.whyUndecided !== null).toBe(exitCode === 6);
});

it('counts a race as new without a baseline, unless it is accepted', async () => {
  expect((await exactWithRaces(document.exact, null, now, scripted([3]).contend)).newMistakes).toEqual([race]);
  const accepted = scripted([3], { ...race, isMistake: false, isAccepted: true });
  expect((await exactWithRaces(document.exact, null, now, accepted.contend)).newMistakes).toEqual([]);
});

it('runs no contention after a new bug, or for a simulated lock', async () => {
  const { contend, runs } = scripted([]);
  await exactWithRaces({ ...document.exact, newMistakes: [race] }, before, now, contend);
  await exactWithRaces(document.exact, before, { ...now, coverage: { ...coverage, time: 'virtual' } }, contend);
  expect(runs).toEqual([]);
});

it.each<[number, number, number[], string, LockFinding[]]>([
  [0, 0, [], '', []],
  [1, 1, [], '', []],
  [0, 1, [0, 0], 'old 1,old 20', []],
  [0, 1, [0, 1], 'old 1,old 20', [race]],
])('checks %i and %i violations of the timed benchmark with %j', async (old, current, counts, order, existing) => {
  const { contend, runs } = scripted(counts);
  const part = { violations: { baseline: old, candidate: current } } as RealTimePart;
  const { oldMistakes } = await withTimedRaces(document.exact, [part], before, contend);
  expect([runs.join(), oldMistakes]).toEqual([order, existing]);
});
