import type { Fault } from '../contract/index.js';
import { waitForHeldLock, names } from './shared/held-lock.js';
import { losesLock } from './shared/predictions.js';

export default {
  name: 'flushall',
  help: 'deletes all data on servers where a client holds a lock (FLUSHALL)',
  hits: 'servers',
  defaultTarget: '1',
  instant: true,
  options: {},
  backends: ['redis'],
  scorecard: { predictions: losesLock('The server has no keys any more, so it grants the lock again.') },
  needs: { ownServers: true },
  async strike(lab) {
    const { hitServers, when, markHit, probe } = await waitForHeldLock(lab);
    const atMs = lab.nowMs();
    await Promise.all(hitServers.map((server) => server.call('FLUSHALL', 'SYNC')));
    markHit();
    return {
      what: `lockbench ran FLUSHALL on ${names(hitServers)} ${when}`,
      atMs,
      hit: hitServers,
      lost: hitServers,
      probe,
    };
  },
} satisfies Fault;
