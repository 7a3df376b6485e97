/**
 * Pauses a client that has the lock, until its lease has ended. Source: Kleppmann, "How to do distributed locking",
 * "Protecting a resource with a lock".
 */
import type { Fault } from '../contract/index.js';
import { describeHolder } from './shared/held-lock.js';
import { pauseHolder } from './shared/pause.js';

export default {
  name: 'pause-holder',
  help: 'pauses the client that has the lock, until its lease has ended. pause-holder+3s pauses it for 3 seconds',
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
        why: 'The lock has no lease. Nobody else gets it until the client continues.',
      },
      {
        locks: ['unsafe-release'],
        outcome: 'BROKEN',
        why: 'After the pause, the client deletes the lock of the next holder.',
      },
      { outcome: 'held', why: 'After the pause, the client finds that its lease has ended, and stops.' },
    ],
  },
  needs: {},
  strike: (lab) => pauseHolder(lab, 'granted', (holder) => `while its ${describeHolder(holder)}`),
} satisfies Fault;
