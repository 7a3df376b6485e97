/** Takes the code of `init --like` through the events of a user's lock, so that a limit of the design shows as one. */
import { layoutOf, type StrategyPlan } from '../contract/index.js';
import { omit } from '../base/omit.js';
import { generatedFor } from '../rules/lock-sources.js';
import { reasonOf } from './cell.js';
import { FinishedTests } from './finished-tests.js';
import type { ScorecardRow } from './row.js';
import { runScorecard, type Scorecard, type ScorecardOptions } from './scorecard.js';

/** Returns null if lockbench has no code for these servers. */
export function knownDesignFor({ backend, topology, claims, env }: StrategyPlan): string | null {
  return env === undefined ? null : generatedFor(backend, layoutOf({ topology, claims }));
}

/** Returns undefined if there is nothing to compare, or if the known lock cannot run in this project. */
export async function testKnownLock(
  design: string,
  { rows: [own], partial }: Scorecard,
  options: ScorecardOptions,
): Promise<ScorecardRow | undefined> {
  if (partial || own.hasMistake || own.missing !== undefined) return undefined;
  try {
    const code = await options.writeCode(design, {});
    if (code === null) return undefined;
    const { rows } = await runScorecard({
      ...options,
      strategies: [code.file],
      withEvents: [code.file],
      hasOnlyEvents: true,
      load: null,
      benchmark: null,
      finished: new FinishedTests(null),
      // Shards get no replica in the failover tests, so a lock that got one would not be comparable.
      resolve: (given) =>
        code.resolve({ ...code.options, ...(own.isSharded ? omit(given, 'topology', 'replicas') : given) }),
    });
    return { ...rows[0], strategy: `--like ${design}` };
  } catch (error) {
    options.observer?.note(
      `the generated lock (init --like ${design}) was not tested for comparison: ${reasonOf(error)}`,
    );
    return undefined;
  }
}
