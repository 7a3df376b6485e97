// @module-tag long
import { afterAll, describe, expect, it } from 'vitest';
import { runsEtcd } from '../../backends/etcd/etcd.testing.js';
import { runsPostgres } from '../../backends/postgres/postgres.testing.js';
import { runsZookeeper } from '../../backends/zookeeper/zookeeper.testing.js';
import { removeTempFolders } from '../testing.js';
import { afterMs, freeMs, inMs, inZones } from './zones.testing.js';

afterAll(removeTempFolders);

const options = '--keys 100 -c 16 --duration 12s --fault cut:zone-1@1s';

describe('a cluster whose first zone is cut off', () => {
  it.skipIf(!runsEtcd)('etcd needs two writes, each to a majority', async () => {
    const [run] = await inZones(`--strategy etcd ${options}`);
    expect(freeMs(run)).toBeGreaterThanOrEqual(2 * (2 + 20));
    expect(run.zones!.afterFault!.leader).toMatch(/node [23]/);
    expect(afterMs(run)).toBeGreaterThanOrEqual(2 * (20 + 45));
  });

  it.skipIf(!runsZookeeper)('ZooKeeper needs a write and a read', async () => {
    const [run] = await inZones(`--strategy zookeeper ${options}`);
    expect(freeMs(run)).toBeGreaterThanOrEqual(2 + 20 + 2);
    expect(run.zones!.afterFault!.leader).toMatch(/node [23]/);
    expect(afterMs(run)).toBeGreaterThanOrEqual(20 + 45 + 20);
  });
});

it.skipIf(!runsPostgres)('synchronous replication of PostgreSQL crosses the zones', async () => {
  const [run] = await inZones(
    '--strategy postgres-lease@topology=replicated --keys 100 --fault promote-synchronous@2s --duration 5s',
  );
  expect(inMs(run.faults[0].medianUs?.before, run)).toBeGreaterThanOrEqual(2 + 20);
});
