/** The functions of the npm package that run benchmarks. */
import { LockbenchError, type Addresses, type Plan, type Result } from '../contract/index.js';
import { omit } from '../base/omit.js';
import { withBackups } from '../user-code/backups/backup-run.js';
import { openCatalogue as loadCatalogue, type Catalogue } from '../plan/catalogue.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan as planOf } from '../plan/resolve.js';
import { runBenchmark as measure, type BenchmarkOptions as MeasureOptions } from '../measure/run/benchmark.js';
import { dotenvOf } from '../rules/env-values.js';
import { useDotenv } from '../user-code/dotenv.js';
import { withPermission } from '../user-code/permission.js';
import { forgetBlocked } from '../user-code/warnings.js';

export interface BenchmarkOptions extends MeasureOptions {
  /** If true, the lock may connect to servers that lockbench did not provide, and puts load on them. Default: false */
  readonly allowOtherServers?: boolean;
  /** If true, your code may start programs while it loads, which lockbench cannot guard. Default: false */
  readonly allowPrograms?: boolean;
  /** If true, your code may change or delete data on your own servers while it loads. Default: false */
  readonly allowStartupWrites?: boolean;
}

/** Runs the user's code with backups of their files, and with a file of variables that no later call inherits. */
async function withFile<T>(dotenv: string | undefined, work: () => Promise<T>): Promise<T> {
  useDotenv(dotenv);
  return withBackups(work).finally(() => useDotenv(undefined));
}

/** Loads the built-in locks and other plug-ins, and the files that the options name. */
export function openCatalogue({ allowPrograms, ...options }: RawOptions = {}): Promise<Catalogue> {
  return withPermission({ allowPrograms }, () => withFile(options['dotenv']?.toString(), () => loadCatalogue(options)));
}

/**
 * Validates the options and fills in the defaults. Pass the returned plan to `runBenchmark`.
 * @param external The addresses of your own servers. Default: lockbench starts the servers
 */
export function resolvePlan(options: RawOptions, catalogue: Catalogue, seed: number, external?: Addresses): Plan {
  if (typeof seed !== 'number')
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `resolvePlan() needs a number as its seed, but got ${JSON.stringify(seed)}`,
      'Example: resolvePlan(options, catalogue, 42)',
    );
  return planOf(omit(options, 'allowPrograms'), catalogue, seed, external);
}

/** Runs a plan, and stores and returns its result. */
export function runBenchmark(plan: Plan, options: BenchmarkOptions): Promise<Result> {
  return withPermission(options, () => withFile(dotenvOf(plan), () => measure(plan, options))).finally(forgetBlocked);
}
