/**
 * Ends the PostgreSQL session of a client that has the lock, as an administrator or an idle timeout can do. The server
 * releases the lock immediately, but the client notices this only when its connection closes. Until then, a second
 * client can get the lock.
 */
import type { Fault } from '../contract/index.js';
import { describeHolder, keepHolderInside } from './shared/held-lock.js';
import { eventTimeout } from './shared/missed-event.js';
import { endSessionOf } from './shared/postgres-session.js';

export default {
  name: 'terminate-backend',
  help: "terminates the holder's PostgreSQL session (pg_terminate_backend), which releases the lock",
  hits: 'servers',
  defaultTarget: 'primary',
  instant: true,
  options: {},
  backends: ['postgres'],
  scorecard: {
    predictions: [{ outcome: 'held', why: 'The holder notices that its connection is closed, and stops.' }],
  },
  needs: {},
  refuses: ({ claims }) =>
    claims.needsNoSession === true
      ? 'terminate-backend needs a lock that is tied to a session, and this lock is not. Use the fault reset'
      : null,
  async strike(lab) {
    const holder = await keepHolderInside(lab);
    if (holder === null) throw eventTimeout('granted', lab.eventTimeoutMs);
    const { atMs, problem } = await endSessionOf(holder, lab);
    return {
      what: `lockbench ended a PostgreSQL session (pg_terminate_backend) while its ${describeHolder(holder)}`,
      atMs,
      // An ended session counts as data loss, because the server released a lock without a request from its holder.
      lost: problem === null && lab.claims.needsNoSession !== true ? lab.targets : [],
      probe: () => Promise.resolve(problem),
    };
  },
} satisfies Fault;
