/**
 * Shows why a plain DEL is not a safe way to release a lock. A slow client works until after its lock has expired. Its
 * DEL then deletes the lock of the next client.
 */
import type { Scenario } from '../../src/cli/make-plan.js';

export default {
  name: 'overstay',
  help: 'holders work longer than their lease, so a release by a plain DEL deletes the lock of the next holder',
  options: { strategy: 'single-del,single', holder: 'naive', ttl: '200ms', hold: '300ms', keys: '1', duration: '5s' },
} satisfies Scenario;
