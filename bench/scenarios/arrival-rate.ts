/**
 * Compares the latency of two locks at a fixed request rate. Without a fixed rate, the faster lock would get more
 * requests, which would raise its latency.
 */
import type { Scenario } from '../../src/cli/make-plan.js';

export default {
  name: 'arrival-rate',
  help: 'single and redlock at 500 acquires per second on 1,000 keys',
  options: { strategy: 'single,redlock', rate: '500', keys: '1000', hold: '1ms', contenders: '32', duration: '5s' },
} satisfies Scenario;
