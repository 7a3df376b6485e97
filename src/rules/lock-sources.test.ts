import { expect, it } from 'vitest';
import { isDesign } from '../cli/generated-lock.js';
import { bench } from '../cli/testing.js';
import { openCatalogue } from '../plan/catalogue.js';
import { nearestChoiceText, generatedFor, sourceOf, sourceTexts } from './lock-sources.js';

it.each([
  ['single-fair', 'To use single-fair in your app: npx lockbench init lock.ts --like single-fair'],
  ['redlock-v4@profile=default', 'To use redlock-v4@profile=default in your app: npm install redlock@4'],
  [
    'setnx',
    'The nearest choice to setnx for your app is single, which expires if its holder crashes: npx lockbench init lock.ts --like single',
  ],
  [
    'redlock@quorum=all',
    'The nearest choice to redlock@quorum=all for your app is redlock, which lacks quorum=all: npx lockbench init lock.ts --like redlock',
  ],
])('says how to get %s', (strategy, text) => {
  const isExact = text.startsWith('To use');
  expect([sourceTexts(strategy), nearestChoiceText(strategy)]).toEqual(isExact ? [[text], undefined] : [[], text]);
});

it('has a package or generated code for every built-in lock', async () => {
  const names = (await openCatalogue({})).strategies.map(({ name }) => name);
  expect(names.filter((name) => sourceOf(name) === null)).toEqual(['none']);
  const designs = names.flatMap((name) => sourceOf(name)?.command.split('--like ').slice(1) ?? []);
  expect(designs.filter((design) => !isDesign(design))).toEqual([]);
});

it.each(['redlock-v5', 'sesamecare-redlock', 'redlock-universal', 'simple-redis-mutex'])(
  'does not offer %s, which has a known flaw',
  (name) => {
    expect(sourceOf(name)?.command).toContain('init lock.ts --like');
  },
);

it('offers no lock that has failed a check', () => {
  expect([['single'], ['redlock']].map((failed) => sourceTexts('single', failed).length)).toEqual([0, 1]);
});

it('chooses the generated lock by the servers', () => {
  const layouts = ['single', 'replicated', 'quorum', 'sentinel'] as const;
  expect(layouts.map((layout) => generatedFor('redis', layout))).toEqual([
    'single',
    'single',
    'redlock',
    'failover-sentinel',
  ]);
  expect([generatedFor('postgres', 'single'), generatedFor('etcd', 'cluster')]).toEqual(['postgres-lease', null]);
});

it('init --like names the nearest choice', async () => {
  const { code, err } = await bench(['init', 'lock.ts', '--like', 'redlock-fair']).ended;
  expect([code, err]).toEqual([2, expect.stringContaining('is redlock, which does not serve waiters in order')]);
});
