/**
 * Pauses a client that has the lock, until its lease has ended. Source: Kleppmann, "How to do distributed locking",
 * "Protecting a resource with a lock".
 */
import type { Fault } from '../contract/index.js';
import { describeHolder } from './shared/held-lock.js';
import { pauseHolder } from './shared/pause.js';

export default {
  name: 'pause-holder',
  help: 'stalls the holder until its lease has expired. pause-holder+3s stalls it for 3 seconds',
  hits: 'contender',
  defaultTarget: '',
  events: ['granted'],
  options: {},
  scorecard: {
    options: { ttl: '1s', hold: '30ms', duration: '5s' },
    predictions: [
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
      { outcome: 'held', why: 'After the stall, the client sees that its lease has expired, and stops.' },
    ],
  },
  needs: {},
  strike: (lab) => pauseHolder(lab, 'granted', (holder) => `while its ${describeHolder(holder)}`),
} satisfies Fault;
