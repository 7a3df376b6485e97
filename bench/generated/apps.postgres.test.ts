import { afterAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../src/backends/postgres/postgres.testing.js';
import { makeTempFolder, removeTempFolders } from '../../src/cli/testing.js';
import { judgeApp } from './judge-app.js';

afterAll(removeTempFolders);

describe.skipIf(!runsPostgres)('a generated app', () => {
  it.each([0, 1, 2, 3])('with the number %i gets the verdict of its model', async (number) => {
    const { label, verdict, message } = await judgeApp(1, number, makeTempFolder(), { stories: 30 });
    expect(label === 'broken' ? ['mistake'] : ['question', 'no mistake'], message).toContain(verdict);
  });

  it('shows a lease that runs out also in a short search', async () => {
    const { label, verdict, message } = await judgeApp(2028, 18, makeTempFolder(), { hasTime: true, stories: 25 });
    expect([label, verdict], message).toEqual(['broken', 'mistake']);
  });
});
