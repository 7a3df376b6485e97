import { expect, it } from 'vitest';
import { tooFarServers } from '../../../rules/zones.js';
import { context, faultOf, historyOf } from '../testing.js';
import { serversDown } from './servers-down.js';

const nodeNames = ['primary', 'replica 1', 'replica 2'];
const downAfter = (servers: readonly string[], tooFar: readonly string[] = []): readonly string[] =>
  serversDown(historyOf([], { windowNs: [0, 9e9], faults: [faultOf('kill', servers, 1000, 99_000)] }), {
    ...context,
    nodeNames,
    tooFar,
  })[0].servers;

it('one sentinel does not count as a server, but without two no replica can take over', () => {
  expect(downAfter(['primary', 'sentinel 1'])).toEqual(['primary']);
  expect(downAfter(['primary', 'sentinel 1', 'sentinel 3'])).toEqual(nodeNames);
});

it('a server that is too far for the timeout counts as down', () => {
  const five = { kind: 'quorum', nodes: 5, replicas: 0 } as const;
  expect(tooFarServers({ latencyMs: [2, 2, 35, 35, 80] }, five, { nodeTimeout: 50 })).toEqual([
    { option: 'nodeTimeout', timeoutMs: 50, servers: [4] },
  ]);
  expect(downAfter(['primary'], ['replica 2'])).toEqual(['primary', 'replica 2']);
});
