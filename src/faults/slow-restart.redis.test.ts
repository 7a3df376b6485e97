// @module-tag long
/** One Redis that restarts without its data grants a held lock again. A slow restart must not make it look safe. */
import { chmodSync, cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it, vi } from 'vitest';
import { findRedis } from '../backends/redis/redis-binary.js';
import { repeatIfMissed } from '../base/repeat.testing.js';
import { shellQuoted } from '../base/shell-text.js';
import type { Result } from '../contract/index.js';
import { longestOutage } from '../measure/metrics/outage.js';
import { runPlan } from './testing.js';
import { heldTwice } from '../measure/metrics/assessment.testing.js';

/** Writes a script that starts Redis after two seconds, and returns its path. */
function writeSlowRedis(folder: string): string {
  const { path, libraryPath, tree } = findRedis()!;
  // Root starts servers as another user, who cannot read the cache folder.
  if (tree !== null) cpSync(tree, join(folder, 'copy'), { recursive: true, dereference: true });
  chmodSync(folder, 0o755);
  const inCopy = (file: string): string => shellQuoted(tree === null ? file : file.replace(tree, join(folder, 'copy')));
  const libraries = libraryPath === null ? '' : `export LD_LIBRARY_PATH=${inCopy(libraryPath)}`;
  const script = join(folder, 'redis-server');
  writeFileSync(script, `#!/bin/sh\nsleep 2\n${libraries}\nexec ${inCopy(path)} "$@"\n`, { mode: 0o755 });
  return script;
}

beforeAll(() => {
  const folder = mkdtempSync(join(tmpdir(), 'slow-redis-'));
  vi.stubEnv('BENCH_REDIS_SERVER', writeSlowRedis(folder));
  return () => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  };
});

function restartWith(ttl: string): Promise<Result> {
  return repeatIfMissed(
    () => runPlan({ strategy: 'single', fault: 'restart-empty@100ms', duration: '6s', ttl }),
    ({ runs }) => runs[0].faults[0].whyNoEffect,
  );
}

it('does not decide if the restart outlasts the lease, but keeps the outage', async () => {
  const { runs, exitCode } = await restartWith('1500ms');
  const [run] = runs;
  expect([exitCode, heldTwice(run)]).toEqual([6, 'not decided']);
  expect(run.faults[0].whyUntested).toContain('Use a longer --ttl');
  expect(longestOutage(run, run.faults)).not.toBeNull();
});

it('shows two holders with a longer lease', async () => {
  const { runs, exitCode } = await restartWith('6s');
  expect([exitCode, heldTwice(runs[0])]).toEqual([5, 'BROKEN']);
  expect(runs[0].faults[0].whyUntested).toBeUndefined();
});
