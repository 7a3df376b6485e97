/** The verdicts about all apps in `test-data/calls/`. */
import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { simulateLock, type SimulateOptions } from '../api/simulate.js';
import { runsPostgres } from '../backends/postgres/postgres.testing.js';

const folder = join(import.meta.dirname, '../../../test-data/calls');
const appsIn = (kind: string): string[] => readdirSync(join(folder, kind)).map((file) => basename(file, '.mjs'));
const stored = JSON.parse(readFileSync(join(folder, 'stories.json'), 'utf8')) as Record<
  string,
  [finding: string, story: string]
>;

async function expectVerdict(kind: string, app: string, options: SimulateOptions): Promise<void> {
  const { findings, message } = await simulateLock(join(folder, kind, `${app}.mjs`), options);
  const mistakes = findings.filter(({ isMistake }) => isMistake);
  expect(mistakes[0]?.name, message).toBe(kind === 'broken' ? stored[app]![0] : undefined);
  if (kind === 'broken') expect(mistakes[0]!.story!.events!.length).toBeLessThan(20);
}

describe.skipIf(!runsPostgres)('the test apps', () => {
  beforeAll(async () => {
    if (existsSync(join(folder, 'node_modules/.package-lock.json'))) return;
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] };
    const words = ['install', '--no-package-lock', '--ignore-scripts', '--no-audit', '--no-fund'];
    await promisify(execFile)('npm', words, { cwd: folder, env });
  }, 300_000);

  it.each(appsIn('broken'))('broken/%s fails its story', (app) =>
    expectVerdict('broken', app, { story: stored[app]![1] }),
  );
  it.each(appsIn('correct'))('correct/%s passes a short search', (app) =>
    expectVerdict('correct', app, { stories: 12, seed: 1 }),
  );

  describe.each(['broken', 'correct'])('a whole search in %s', { tags: ['long'] }, (kind) => {
    it.each(appsIn(kind))('judges %s', (app) => expectVerdict(kind, app, {}));
  });
});
