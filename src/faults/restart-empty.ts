/**
 * Kills servers, and restarts them immediately without their data. Source: Kleppmann, "How to do distributed locking".
 */
import type { Fault } from '../contract/index.js';
import { losesLock } from './shared/predictions.js';
import { restartServers } from './shared/restart-servers.js';

export default {
  name: 'restart-empty',
  help: 'kills servers that store a held lock, and immediately restarts them empty',
  hits: 'servers',
  defaultTarget: '1',
  instant: true,
  options: {},
  backends: ['redis'],
  scorecard: { predictions: losesLock('The server has lost the key, so a second client can acquire the lock.') },
  needs: { ownServers: true },
  strike: (lab) => restartServers(lab, 'empty', 'without data'),
} satisfies Fault;
