/**
 * Shows how a Redis failover loses a lock. Source: Redis documentation, "Why failover-based implementations are not
 * enough".
 */
import type { Scenario } from '../../src/cli/make-plan.js';

export default {
  name: 'lagging-replica',
  help: 'a lagging replica is promoted before it receives the lock. Compares a lock with and without WAIT',
  options: {
    strategy: 'failover,failover@waitReplicas=all',
    fault: 'promote-lagging@2s',
    workload: 'inventory',
    trials: '5',
  },
} satisfies Scenario;
