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
  isUnsearched: true,
  renews: false,
  keyParts: ['', ''],
  usedServers: [0],
};

export const shortLoad = { workers: '1', contenders: '2', duration: '600ms', warmup: '0' };

export interface LockFiles {
  /** Writes a file, and returns its path. */
  readonly file: (name: string, source: string) => string;
  /** Runs a short benchmark. `test` is a stub result that replaces the slow correctness test of the lock files. */
  readonly measure: (options: RawOptions, test?: LockTest, change?: (plan: Plan) => Plan) => Promise<Result>;
  /** Like `measure`, for tests that share a catalogue or a plan, because planning a lock file starts processes. */
  readonly measurePlan: (plan: Plan, test?: LockTest) => Promise<Result>;
  readonly remove: () => void;
}

/** Creates a folder for lock files and their results. It is inside the project, so that the files find its packages. */
export function lockFiles(): LockFiles {
  const results = fileURLToPath(new URL('../../../../results/', import.meta.url));
  mkdirSync(results, { recursive: true });
  const out = mkdtempSync(join(results, 'lock-files-'));
  const measurePlan: LockFiles['measurePlan'] = (plan, test = flawless) => {
    const lockTests = new Map(plan.strategies.flatMap(({ label, env }) => (env === undefined ? [] : [[label, test]])));
    return repeatIfMissed(() => runBenchmark(plan, { out, control: false, lockTests }), whyTooBusy);
  };
  return {
    file(name, source) {
      writeFileSync(join(out, name), source);
      return join(out, name);
    },
    async measure(options, test = flawless, change = (plan) => plan) {
      return measurePlan(change(await planOf({ ...shortLoad, ...options })), test);
    },
    measurePlan,
    remove: () => rmSync(out, { recursive: true, force: true }),
  };
}
