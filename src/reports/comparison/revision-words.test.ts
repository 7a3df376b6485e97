import { expect, it } from 'vitest';
import type { ThresholdResult } from '../../contract/index.js';
import { againstPage } from './against-page.js';
import { changed, rowsOf } from './against.testing.js';
import { thresholdChecks } from '../../measure/compare/checks/checks.js';
import { revisionLines, thresholdCase } from './revision-words.js';

it('names both commits, and six packages with the updates first', () => {
  const added = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => ({ name, baseline: null, candidate: '1' }));
  const packages = [
    { name: 'old', baseline: '2', candidate: null },
    ...added,
    { name: 'redis', baseline: '5', candidate: '6' },
  ];
  const revision = { name: 'main', commit: '1111111122', tip: '3333333344' };
  const workTree = { commit: '5555555566', hasChanges: true };
  const [versions, changes] = revisionLines({ revision, workTree, packages });
  expect(versions.text).toMatch(/^main is 11111111 .*merge base.* 33333333\b.* 55555555, with uncommitted changes/);
  expect(changes.text).toBe('redis 5 → 6, old 2 → none, a none → 1, b none → 1, c none → 1, d none → 1 and 2 more');
});

it('lists exactly six packages without a rest', () => {
  const packages = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => ({ name, baseline: '1', candidate: '2' }));
  expect(revisionLines(changed({ packages })).at(-1)?.text).toBe(
    'a 1 → 2, b 1 → 2, c 1 → 2, d 1 → 2, e 1 → 2 and f 1 → 2',
  );
});

it('says that a repository has no commit yet', () => {
  expect(revisionLines(changed({ workTree: { commit: null, hasChanges: false } }))[0].text).toContain('no commit');
});

it('titles the column of a long revision with its commit', () => {
  const revision = { name: 'origin/release/2026-03', commit: '1111111122' };
  expect(rowsOf(againstPage(changed({ revision })))[0]).toBe('11111111 | this change');
});

it('a met threshold passes without a message', () => {
  const met = { text: 'cost.commands<3', ok: true, observed: 2, unit: 'number' } as ThresholdResult;
  expect(thresholdCase({ ...thresholdChecks([met])[0], exitCode: 0 })).toEqual({
    name: 'cost.commands<3',
    group: 'threshold',
    outcome: 'passed',
    message: '',
  });
});
