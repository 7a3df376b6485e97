import type { Fault } from '../contract/index.js';
import { restartServers } from './shared/restart-servers.js';

export default {
  name: 'restart',
  help: 'kills servers that store a held lock, and immediately restarts them with their data',
  hits: 'servers',
  defaultTarget: '1',
  instant: true,
  options: {},
  scorecard: {
    options: { persistence: 'always', duration: '6s' },
    predictions: [
      {
        locks: ['postgres'],
        outcome: 'held',
        why: 'The restart closes all connections. This releases all locks, and the holders notice it.',
      },
      { outcome: 'held', why: 'The server has saved the lock to disk.' },
    ],
  },
  needs: { ownServers: true },
  refuses: ({ persistence }) =>
    persistence === 'none'
      ? 'the servers save no data to disk (--persistence none). Use the fault restart-empty, or set --persistence always'
      : null,
  strike: (lab) => restartServers(lab, 'kept', 'with all data'),
} satisfies Fault;
