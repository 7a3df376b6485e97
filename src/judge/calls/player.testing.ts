import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { GuardFolder } from '../../user-code/guard/guard-folder.js';
import { Player } from './player.js';
import { CallServers } from './servers.js';

/** Runs an app for the tests of the current suite. */
export function playerOf(code: string, postgres: readonly string[] = []): Player {
  const guard = new GuardFolder(() => {});
  const file = join(guard.path, 'app.mjs');
  writeFileSync(file, code);
  const plan = { file, label: 'app', variables: { redis: ['REDIS_URL'], postgres }, sql: null, folder: guard.path };
  const servers = new CallServers({}, () => {});
  const player = new Player(plan, servers, new AbortController().signal);
  beforeAll(() => servers.start(plan).then(() => player.open()));
  afterAll(async () => {
    await player.stage.endApps();
    await servers.close();
    guard.close();
  });
  return player;
}
