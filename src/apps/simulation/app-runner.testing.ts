import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { GuardFolder } from '../../user-code/guard/guard-folder.js';
import { AppRunner } from './app-runner.js';
import { CallServers } from './servers.js';

/** Runs an app for the tests of the current suite. */
export function appRunnerOf(code: string, postgres: readonly string[] = []): AppRunner {
  const guard = new GuardFolder(() => {});
  const file = join(guard.path, 'app.mjs');
  writeFileSync(file, code);
  const plan = { file, label: 'app', variables: { redis: ['REDIS_URL'], postgres }, sql: null, folder: guard.path };
  const servers = new CallServers({}, () => {});
  const appRunner = new AppRunner(plan, servers, new AbortController().signal);
  beforeAll(() => servers.start(plan).then(() => appRunner.open()));
  afterAll(async () => {
    await appRunner.stage.endApps();
    await servers.close();
    guard.close();
  });
  return appRunner;
}
