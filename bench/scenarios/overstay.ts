/**
 * Shows why a plain DEL is not a safe way to release a lock. A slow client works until after its lock has expired. Its
 * DEL then deletes the lock of the next client.
 */
import type { Scenario } from '../../src/cli/make-plan.js';

export default {
  name: 'overstay',
  help: "jobs outlast their lease, so releasing with a plain DEL deletes the next holder's lock",
  options: { strategy: 'single-del,single', holder: 'naive', ttl: '200ms', hold: '300ms', keys: '1', duration: '5s' },
} satisfies Scenario;
