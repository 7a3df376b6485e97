import { rmSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { newTempFolder } from '../../base/temp-folder.js';
import { Repository } from './app.testing.js';
import { repositoryOf } from './git.js';

test('a repository of another user gets the command that makes git trust it', async () => {
  const folder = newTempFolder('foreign-');
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  await expect(repositoryOf(folder)).rejects.toMatchObject({ hint: expect.stringContaining('actions/checkout') });
  new Repository(folder).git('init');
  vi.stubEnv('GIT_TEST_ASSUME_DIFFERENT_OWNER', '1');
  vi.stubEnv('GIT_CONFIG_GLOBAL', '/dev/null');
  vi.stubEnv('GIT_CONFIG_NOSYSTEM', '1');
  await expect(repositoryOf(folder)).rejects.toMatchObject({
    hint: expect.stringMatching(/git config --global --add safe\.directory .*foreign-/),
  });
});
