/** Measures locks whose lease changes during the run. */
import { afterAll, describe, expect, it } from 'vitest';
import { leasedLock } from './leased-lock.testing.js';
import { lockFiles } from './lock-files.testing.js';

const files = lockFiles();
afterAll(files.remove);
const { measure } = await leasedLock(files);

describe("the lease of the run's own grants", () => {
  it('varies if later grants get another one, also behind a slow network', async () => {
    const run = await measure('(globalThis.n=(globalThis.n??0)+1)>8?5000:3000', { keys: '1', latency: '10ms' });
    expect([run.ttlMs, run.longestLeaseMs]).toEqual([3000, 5000]);
  });

  it('lets a crashed holder keep the longest lease', async () => {
    const options = { keys: '1', workers: '2', ttl: '500ms', fault: 'crash-holder', duration: '6s' };
    // Only the first grant of each worker is short.
    const run = await measure('(globalThis.hasRun?3500:(globalThis.hasRun=500))', options);
    expect(run.verdicts.find(({ check }) => check === 'deadlock-freedom')).toMatchObject({ verdict: 'pass' });
    expect([run.ttlMs, run.longestLeaseMs, run.orphans.count]).toEqual([500, 3500, 1]);
  });
});
