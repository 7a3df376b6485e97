/** Compares two ways to send a lock request to several servers: to all at the same time, or to one after the other. */
import type { Scenario } from '../../src/cli/make-plan.js';

export default {
  name: 'fan-out',
  help: 'uncontended redlock with parallel fan-out, sequential fan-out, and a quorum of all nodes',
  options: {
    strategy: 'redlock,redlock@fanout=sequential,redlock@quorum=all',
    keys: '1000',
    hold: '0',
    think: '5ms',
    duration: '5s',
    repeat: '3',
  },
} satisfies Scenario;
