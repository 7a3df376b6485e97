import type { Scenario } from '../../src/cli/make-plan.js';

export default {
  name: 'hot-key',
  help: 'single, failover and redlock, with 16 clients contending for one key that protects a counter',
  options: {
    strategy: 'single,failover,redlock',
    contenders: '8',
    workers: '2',
    keys: '1',
    workload: 'counter',
    duration: '5s',
  },
} satisfies Scenario;
