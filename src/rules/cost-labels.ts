/**
 * The labels of the cost and scaling metrics, short enough for a table of 80 columns. The titles in `costKinds` and
 * `growthKinds` cannot be reworded, because they identify series in exported charts.
 */
import { formatCount } from '../base/units.js';
import { largeSizes, type GrowthName } from '../contract/growth.js';
import type { CostName } from '../contract/index.js';

export const costLabels: Readonly<Record<CostName, string>> = {
  'cost.roundTrips': 'round trips per uncontended acquire',
  'cost.releaseRoundTrips': 'round trips per release',
  'cost.acquire': 'uncontended acquire latency',
  'cost.connections': 'new connections per acquire + release',
  'cost.commands': 'commands per acquire + release',
  'cost.bytes': 'bytes sent per acquire + release',
  'cost.gaveUp': 'requests that gave up, 8 clients',
  'cost.wait': 'wait p90, 8 clients',
  'cost.handOver': 'handoff: release to next acquire',
  'cost.overtaking': 'acquires that overtake a waiter',
  'cost.waiterCommands': 'commands per second per waiter',
  'cost.leaks': 'resources leaked per 1,000 jobs',
  'cost.longWaitHandoff': 'handoff after a wait of 3 to 6 s',
  'cost.splitVote': 'recovery from a split vote',
  'replay.failed': 'requests that gave up',
  'replay.wait.mean': 'mean wait',
  'replay.wait.p99': 'wait p99',
  'replay.commands': 'commands per acquire',
};

export const growthLabels: Readonly<Record<GrowthName, string>> = {
  'growth.keys.commands': `commands, ${formatCount(largeSizes.keys)} other keys`,
  'growth.keys.serverTime': `server time, ${formatCount(largeSizes.keys)} other keys`,
  'growth.names.keys': `keys left by ${formatCount(largeSizes.names)} lock names`,
  'growth.names.counters': `counters left by ${formatCount(largeSizes.names)} lock names`,
  'growth.names.scripts': `scripts cached for ${formatCount(largeSizes.names)} lock names`,
  'growth.names.heap': `heap growth per ${formatCount(largeSizes.names)} lock names`,
  'growth.waiters.commands': `commands, ${largeSizes.waiters} waiting processes`,
  'growth.waiters.idle': `handoff, ${largeSizes.waiters} waiting processes`,
  'growth.localWaiters.commands': `commands, ${largeSizes.waiters} waiters in one process`,
  'growth.localWaiters.idle': `handoff, ${largeSizes.waiters} waiters in one process`,
  'growth.lateWaiter.idle': `handoff, one reply ${largeSizes.lateMs}ms late`,
  'growth.slowServer.acquire': `acquire, one server ${largeSizes.slowMs}ms away`,
  'growth.slowServer.release': `release, one server ${largeSizes.slowMs}ms away`,
  'growth.quitters.wait': `wait after ${largeSizes.quitters} waiters gave up`,
  'growth.longJob.commands': `commands/s during a ${largeSizes.jobMs / 1000}s job`,
  'growth.released.commands': `commands/s after ${largeSizes.releases} releases`,
  'growth.abandoned.commands': `commands/s after ${largeSizes.quitters} waiters gave up`,
};
