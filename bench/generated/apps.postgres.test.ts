// @module-tag long
import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../src/backends/postgres/postgres.testing.js';
import { makeTempFolder, removeTempFolders } from '../../src/cli/testing.js';
import { evaluateApp } from './evaluate-app.js';

afterAll(removeTempFolders);

describe.skipIf(!runsPostgres)('a generated app', () => {
  it.each([0, 1, 2, 3])('with the number %i gets the verdict of its model', async (number) => {
    const { label, verdict, message } = await evaluateApp(1, number, makeTempFolder(), { stories: 30 });
    expect(label === 'broken' ? ['bug'] : ['question', 'no bug'], message).toContain(verdict);
  });

  it.each([
    ['a lease that runs out', 2028, 18],
    ['an early release after a long sleep', 2029, 23],
  ])('shows %s in a short search', async (_, seed, number) => {
    const { label, verdict, message } = await evaluateApp(seed, number, makeTempFolder(), {
      hasTime: true,
      stories: 25,
    });
    expect([label, verdict], message).toEqual(['broken', 'bug']);
  });
});
