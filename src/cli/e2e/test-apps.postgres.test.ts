/** The verdicts about all apps in `test-data/calls/`. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { isCallsFile } from '../../user-code/calls-file.js';
import { appsFolder as folder, installPackages } from './apps.testing.js';
import { searchCalls } from './calls.testing.js';
import { eachCase, firstOfEach } from '../../base/cases.testing.js';

const appsIn = (kind: string): string[] => readdirSync(join(folder, kind)).map((file) => basename(file, '.mjs'));
const stored = JSON.parse(readFileSync(join(folder, 'stories.json'), 'utf8')) as Record<
  string,
  [finding: string, story: string]
>;

async function expectVerdict(kind: string, app: string, options: string): Promise<void> {
  const file = join(folder, kind, `${app}.mjs`);
  expect(isCallsFile(file)).toBe(true);
  // Starts only the servers that the app uses.
  const variables = ['DATABASE_URL', 'REDIS_URL'].filter((name) => readFileSync(file, 'utf8').includes(name));
  const fault = stored[app]?.[1].includes('error@') ? '--fault error' : '';
  const { code, text, simulation } = await searchCalls(file, `${options} ${fault} --env ${variables.join()}`);
  const bugs = simulation.findings.filter(({ isMistake }) => isMistake);
  expect([code, bugs[0]?.name], text).toEqual(kind === 'broken' ? [5, stored[app][0]] : [0, undefined]);
  if (kind === 'broken') expect(bugs[0]!.story!.events!.length).toBeLessThan(20);
}

describe.skipIf(!runsPostgres)('the test apps', () => {
  beforeAll(installPackages, 300_000);

  eachCase(
    firstOfEach(appsIn('broken'), (app) => stored[app][0]),
    'broken/%s fails its test case',
    (app) => expectVerdict('broken', app, `--story ${stored[app][1]}`),
  );
  it('a correct app passes a short search', () =>
    expectVerdict('correct', 'read-before-lock', '--stories 12 --seed 1'));

  describe.each(['broken', 'correct'])('a whole search in %s', { tags: ['long'] }, (kind) => {
    it.each(appsIn(kind))('evaluates %s', (app) => expectVerdict(kind, app, ''));
  });
});
