import { expect, it } from 'vitest';
import type { RunResult } from '../../contract/index.js';
import { lacksOpenRequests } from './open-requests.js';

const latencies = ['wait', 'response', 'service'];

it.each(latencies)('takes only %s.p99 for a lower bound if only its own summary says so', (bounded) => {
  const [waitUs, response, service] = latencies.map((name) => (name === bounded ? { atLeast: ['p99'] } : {}));
  const run = { waitUs, latencyUs: { response, service } } as unknown as RunResult;
  const metrics = latencies.flatMap((name) => [`${name}.p50`, `${name}.p99`]);
  expect(metrics.filter((metric) => lacksOpenRequests(metric, run))).toEqual([`${bounded}.p99`]);
});
