/**
 * Runs a broken Redlock in real time: the check `keys-left` asks the servers for keys, which it cannot do in virtual time.
 * The other broken locks are tested only in virtual time.
 */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { expectNothingLeftBehind, failedIn, flawsOf, runPlan } from '../../faults/testing.js';
import { repeatIfMissed } from '../../base/repeat.testing.js';
import { whyAllMissed } from '../../faults/missed.testing.js';

expectNothingLeftBehind();

it('finds the keys that a broken lock leaves after lost replies', { timeout: 180_000 }, async () => {
  const file = fileURLToPath(new URL('../../../test-data/mutants/release-where-ok.js', import.meta.url));
  const { runs } = await repeatIfMissed(
    () =>
      runPlan({
        strategy: `${file},redlock`,
        // The lease is longer than the run. Keys that were not released therefore still exist at the end.
        ttl: '3s',
        duration: '800ms',
        contenders: '4',
        fault: 'cut-replies:2/all@100ms',
        retry: 'full-jitter:5ms-500ms',
      }),
    whyAllMissed,
  );
  expect(runs.flatMap((run) => run.faults.flatMap(flawsOf))).toEqual([]);
  const [broken, sound] = runs;
  expect(failedIn(broken)).toContain('keys-left');
  expect(failedIn(sound)).toEqual([]);
});
