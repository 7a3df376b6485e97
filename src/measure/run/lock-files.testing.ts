import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LockTest, Plan, Result } from '../../contract/index.js';
import type { RawOptions } from '../../plan/options.js';
import { repeatIfMissed } from '../../base/repeat.testing.js';
import { whyTooBusy } from '../../cli/e2e/busy.testing.js';
import { runBenchmark } from './benchmark.js';
import { planOf } from './testing.js';

export const flawless: LockTest = {
  coverage: null,
  handOverMs: null,
  ttlMs: 1000,
  findings: [],
  untested: [],
  renews: false,
  keyParts: ['', ''],
  usedServers: [0],
};

export interface LockFiles {
  /** Writes a file, and returns its path. */
  readonly file: (name: string, source: string) => string;
  /** Runs a short benchmark. `test` is a stub result that replaces the slow correctness test of the lock files. */
  readonly measure: (options: RawOptions, test?: LockTest, change?: (plan: Plan) => Plan) => Promise<Result>;
  readonly remove: () => void;
}

/** Creates a folder for lock files and their results. It is inside the project, so that the files find its packages. */
export function lockFiles(): LockFiles {
  const results = fileURLToPath(new URL('../../../../results/', import.meta.url));
  mkdirSync(results, { recursive: true });
  const out = mkdtempSync(join(results, 'lock-files-'));
  return {
    file(name, source) {
      writeFileSync(join(out, name), source);
      return join(out, name);
    },
    async measure(options, test = flawless, change = (plan) => plan) {
      const plan = change(await planOf({ workers: '1', contenders: '2', duration: '600ms', ...options }));
      const lockTests = new Map(
        plan.strategies.flatMap(({ label, env }) => (env === undefined ? [] : [[label, test]])),
      );
      return repeatIfMissed(() => runBenchmark(plan, { out, control: false, lockTests }), whyTooBusy);
    },
    remove: () => rmSync(out, { recursive: true, force: true }),
  };
}
