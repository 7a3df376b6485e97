/**
 * Pauses a client that holds a PostgreSQL advisory lock, and closes its connection. The server releases the lock, but
 * the paused client cannot notice this. For a lock with a lease, the pause alone has the same effect, because the lease
 * expires.
 */
import type { AffectedContender, Fault } from '../contract/index.js';
import { pauseHolder } from './shared/pause.js';
import { endSessionsOfWorker } from './shared/postgres-session.js';

const momentOf = ({ name, key }: AffectedContender): string =>
  `after its client ${name} had checked its lock on key ${key}, but before ${name} wrote its data`;

export default {
  name: 'pause-disconnected',
  help: 'stalls the holder before it writes data, and terminates its PostgreSQL connection',
  hits: 'contender',
  defaultTarget: '',
  events: ['checked'],
  options: {},
  backends: ['postgres'],
  scorecard: {
    options: { ttl: '1s', hold: '30ms', duration: '5s' },
    predictions: [
      {
        locks: ['fences'],
        outcome: 'refused',
        why: 'The storage rejects the write, because its fencing token is stale.',
      },
      {
        locks: ['postgres'],
        outcome: 'BROKEN',
        why: "The server terminates the stalled client's session, and another client acquires the lock.",
      },
      { outcome: 'late write', why: 'The lease expires during the stall, and nothing rejects the write.' },
    ],
  },
  needs: { resource: true, ownSessions: true },
  async strike(lab) {
    const pause = await pauseHolder(lab, 'checked', momentOf);
    const { problem } = await endSessionsOfWorker(pause.pausedHolder!, lab);
    const isReleased = lab.claims.needsNoSession !== true;
    return {
      ...pause,
      what: `${pause.what}; meanwhile, lockbench ended the PostgreSQL sessions of this worker${isReleased ? ', which released its locks' : ''}`,
      lost: isReleased && problem === null ? lab.servers : [],
      probe: async () => problem ?? (await pause.probe()),
    };
  },
} satisfies Fault;
