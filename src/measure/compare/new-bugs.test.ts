import { expect, it } from 'vitest';
import type { LockFinding, LockTest } from '../../contract/index.js';
import { flawless } from '../run/lock-files.testing.js';
import { checkBugs, hasBugCheck } from './new-bugs.js';
import type { SidePlan } from './plan.js';
import { side } from './testing.js';

const [baseline, candidate] = ['old', 'new'].map((label): SidePlan => ({
  ...side,
  label,
  file: `${label}.mjs`,
  env: [],
}));
const bug = (kind: string): LockFinding => ({ name: 'late-release', isMistake: true, kind, place: kind });
const having = (...findings: LockFinding[]): LockTest => ({ ...flawless, findings });
const [del, set] = [bug('deleted by DEL'), bug('overwritten by SET')];

it.each<[string, LockTest | string, LockTest | string, LockFinding[], LockFinding[], boolean, string]>([
  ['no bug', having(del), having({ ...set, isMistake: false }), [], [], true, 'new'],
  ['a new bug', flawless, having(set), [set], [], true, 'new,old'],
  ['a new bug beside an existing one', having(del), having(del, set), [set], [del], true, 'new,old'],
  ['a bug, and a baseline that cannot be tested', 'it hangs', having(set), [set], [], true, 'new,old'],
  ['a bug in an unfinished search', flawless, { ...having(set), untested: ['faults'] }, [set], [], true, 'new,old'],
  ['an unfinished search', flawless, { ...flawless, untested: ['faults'] }, [], [], false, 'new'],
  ['no use of the servers', flawless, { ...flawless, usedServers: [] }, [], [], false, 'new'],
  ['an error', flawless, 'it hangs', [], [], false, 'new'],
])('checks a candidate with %s', async (_, before, now, newMistakes, oldMistakes, isDecided, order) => {
  const searched: string[] = [];
  const search = async ({ label }: { label: string }): Promise<LockTest | string> => {
    searched.push(label);
    return label === 'old' ? before : now;
  };
  const bugs = await checkBugs({ baseline, candidate }, search, new AbortController().signal, async () => ({
    acquires: 100,
    violations: 0,
  }));
  expect(bugs).toEqual({ newMistakes, oldMistakes, whyUndecided: isDecided ? null : expect.any(String) });
  expect(searched.join()).toBe(order);
});

it.each<[string, SidePlan, boolean]>([
  ['the baseline itself', baseline, false],
  ['a built-in lock on Redis', { ...side, file: null }, true],
  ['a built-in lock on etcd', { ...side, file: null, backend: 'etcd' }, false],
  ['a full strategy on etcd', { ...side, file: 'full.mjs', backend: 'etcd' }, false],
  ['an adapter on etcd', { ...candidate, backend: 'etcd' }, true],
])('decides whether to search %s', (_, lock, isSearched) => {
  expect(hasBugCheck({ baseline, candidate: lock })).toBe(isSearched);
});
