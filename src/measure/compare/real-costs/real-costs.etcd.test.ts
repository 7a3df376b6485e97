// @module-tag long
import { describe, expect, it } from 'vitest';
import { runsEtcd, skipped } from '../../../backends/etcd/etcd.testing.js';
import { costsOfFile } from './real-costs.testing.js';

describe.runIf(runsEtcd)(`costs at a real etcd${skipped}`, { timeout: 120_000 }, () => {
  it('counts parallel calls as one round trip, and only renewed leases as a leak', async () => {
    const { values, leaks } = await costsOfFile('lease-stays', 'etcd');
    expect(values).toMatchObject({ 'cost.roundTrips': [2, 2], 'cost.releaseRoundTrips': [1, 1] });
    expect(leaks).toEqual([{ what: 'leases', perThousandJobs: 1000, origin: null }]);
  });
});
