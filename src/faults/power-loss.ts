/**
 * Simulates a power failure: servers restart without the data that was not yet synced to disk. It is not enough to kill
 * the process, because the operating system would still write this data to disk.
 */
import type { Fault } from '../contract/index.js';
import { losesLock } from './shared/predictions.js';
import { restartServers } from './shared/restart-servers.js';

export default {
  name: 'power-loss',
  help: 'simulates a power failure on servers that store a held lock. They lose all data that is not yet synced to disk',
  hits: 'servers',
  defaultTarget: '1',
  instant: true,
  options: {},
  backends: ['redis'],
  scorecard: {
    options: { persistence: 'everysec' },
    predictions: losesLock('Redis syncs to disk only once per second, so a power failure can lose the newest lock.'),
  },
  needs: { ownServers: true, fsyncShim: true },
  refuses: ({ persistence }) =>
    persistence === 'none'
      ? 'the servers save no data to disk (--persistence none). Use the fault restart-empty, or set --persistence everysec'
      : null,
  strike: (lab) => restartServers(lab, 'synced', 'with the data that was synced to disk'),
} satisfies Fault;
