/**
 * Pauses a client after it has checked its lease, and before it writes. The write then comes too late, and only the
 * storage itself can refuse it. Source: Kleppmann, "How to do distributed locking", "Making the lock safe with
 * fencing".
 */
import type { Fault } from '../contract/index.js';
import { pauseHolder } from './shared/pause.js';

export default {
  name: 'pause-before-write',
  help: 'stalls the holder between checking its lease and writing data, like a GC pause',
  hits: 'contender',
  defaultTarget: '',
  events: ['checked'],
  options: {},
  scorecard: {
    options: { ttl: '1s', hold: '30ms', duration: '5s' },
    predictions: [
      {
        locks: ['fences'],
        outcome: 'refused',
        why: 'The storage rejects the write, because its fencing token is stale.',
      },
      {
        locks: ['never-expires', 'postgres'],
        outcome: 'no lock',
        why: 'The lock has no lease, so nobody else can acquire it until the holder resumes.',
      },
      {
        locks: ['unsafe-release'],
        outcome: 'BROKEN',
        why: "After the stall, the client deletes the next holder's lock.",
      },
      {
        outcome: 'late write',
        why: 'The client checked its lease only before the stall. Only the storage could have rejected the write.',
      },
    ],
  },
  needs: { resource: true },
  strike: (lab) =>
    pauseHolder(
      lab,
      'checked',
      ({ name, key }) =>
        `after its client ${name} had checked its lease on key ${key}, but before ${name} wrote its data`,
    ),
} satisfies Fault;
