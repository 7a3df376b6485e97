import { expect, it } from 'vitest';
import type { FaultRecord } from '../../../contract/index.js';
import { tooFarServers } from '../../../rules/zones.js';
import { ns } from '../outcomes.testing.js';
import { context, faultOf, historyOf } from '../testing.js';
import { serversDown, type ServersDown } from './servers-down.js';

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

it('keeps the replicas if most sentinels are lost but the primary is not', () => {
  expect(downAfter(['replica 1', 'sentinel 1', 'sentinel 3'])).toEqual(['replica 1']);
  expect(downAfter(['primary', 'replica 1'])).toEqual(['primary', 'replica 1']);
});

const periodsOf = (...faults: FaultRecord[]): ServersDown[] => serversDown(historyOf([], { faults }), context);
const period = (fromMs: number, toMs: number, ...servers: string[]): ServersDown => {
  return { fromNs: ns(fromMs), toNs: ns(toMs), servers };
};

it.each(['kill', 'freeze', 'blackhole', 'cut', 'cut-replies', 'delayed-restart'])('%s takes a server down', (name) => {
  expect(periodsOf(faultOf(name, ['master 2'], 100, 300))).toEqual([period(100, 300, 'master 2')]);
});

it('ignores a restart, and a fault that never began', () => {
  const kill = faultOf('kill', ['master 2'], 100, 300);
  expect(periodsOf({ ...kill, name: 'restart' }, { ...kill, startedMs: null })).toEqual([]);
});

it('splits the run wherever a fault begins or ends, up to the end of the measurement', () => {
  expect(
    periodsOf(
      { ...faultOf('cut', ['master 3'], 9000, 0), healedMs: null },
      faultOf('kill', ['master 1'], 100, 400),
      faultOf('kill', ['master 2'], 200, 700),
    ),
  ).toEqual([
    period(100, 200, 'master 1'),
    period(200, 400, 'master 1', 'master 2'),
    period(400, 700, 'master 2'),
    period(9000, 60_000, 'master 3'),
  ]);
});
