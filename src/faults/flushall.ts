import type { Fault } from '../contract/index.js';
import { waitForHeldLock, names } from './shared/held-lock.js';
import { losesLock } from './shared/predictions.js';

export default {
  name: 'flushall',
  help: 'deletes all data on servers that store a held lock (FLUSHALL)',
  hits: 'servers',
  defaultTarget: '1',
  instant: true,
  options: {},
  backends: ['redis'],
  scorecard: { predictions: losesLock('The server has lost the key, so a second client can acquire the lock.') },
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
