/**
 * Shows that checking the lock before a write is not enough. The lock can expire between the check and the write, if
 * the process is paused. Source: Kleppmann, "How to do distributed locking".
 */
import type { Scenario } from '../../src/cli/make-plan.js';

export default {
  name: 'pause-before-write',
  help: 'a holder stalls between checking its lease and writing: no leases overlap, but an update is lost',
  options: { strategy: 'single,redlock', fault: 'pause-before-write', workload: 'counter' },
} satisfies Scenario;
