import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { inspectFile } from './inspect-file.js';
import { parseStrategies } from './strategy-text.js';

it("loads a git revision from a copy, and remembers the user's own path", async () => {
  using folder = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'inspect-'));
  const path = join(folder.path, 'lock.mjs');
  writeFileSync(path, 'export default { withLock: (name, ttlMs, job) => job() };');
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  for (const words of [
    ['init', '-q'],
    ['add', '.'],
    [...author, 'commit', '-qm', 'lock'],
  ])
    execFileSync('git', words, { cwd: folder.path });
  const { file, revision, strategy } = await inspectFile(parseStrategies([`${path}@git=HEAD`]), {
    backend: 'postgres',
  });
  expect([file === path, revision?.file, strategy.isModule]).toEqual([false, path, true]);
});
