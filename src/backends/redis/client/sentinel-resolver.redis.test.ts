/** Tests all client libraries with one shared failover, because each failover takes several seconds. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { noCancel } from '../../../base/cancel.js';
import { delay } from '../../../base/clock.js';
import { openServers, type RunningServers, type ServerHost } from '../../open-servers.js';
import type { NodeEndpoint } from '../../../servers/endpoint.js';
import { openNodes, type NodeSet } from './open.js';
import { ask, clients, incarnationOf, settings, tell, until } from './testing.js';

const severalPollsMs = 500;

let host: ServerHost;
let servers: RunningServers;
let sets: readonly NodeSet[] = [];

beforeAll(async () => {
  host = await openServers('redis', { kind: 'auto', image: '', persistence: 'none', keyPrefix: 'test:' });
  servers = await host.provision({ kind: 'sentinel', nodes: 1, replicas: 2 });
  sets = await Promise.all(clients.map((client) => openNodes(client, servers.endpoints, settings)));
});
afterAll(async () => {
  await Promise.all(sets.map((set) => set.close()));
  await host.close();
});

test('the first node is the primary, and asking the sentinels is not counted as cost of the lock', async () => {
  for (const { nodes } of sets) expect(await tell(nodes[0]!.shared, 'ROLE')).toMatchObject({ 0: 'master' });
  await delay(severalPollsMs);
  for (const { meter } of sets) expect(meter.commands).toBe(1);
});

test('does not use a server that is not a master, even if the sentinels name it', async () => {
  const [primary, ...replicas] = servers.endpoints as readonly [NodeEndpoint, ...NodeEndpoint[]];
  const { addresses, ...role } = primary.sentinel!;
  const wrong = { ...primary, sentinel: { ...role, addresses: addresses.map((place) => ({ ...place, node: 1 })) } };
  const set = await openNodes('ioredis', [wrong, ...replicas], { ...settings, readyWaitMs: severalPollsMs });
  expect(set.nodes.map(({ shared }) => shared.up)).toEqual([false, true, true]);
  expect(await ask(set.nodes[0]!.shared, 'PING')).toMatchObject({ failure: { code: 'DOWN', fate: 'not-executed' } });
  await set.close();
});

test('keeps the last known primary while no sentinel answers', async () => {
  await Promise.all(servers.sentinels.map((sentinel) => sentinel.freeze()));
  await delay(severalPollsMs);
  for (const { nodes } of sets) expect(await tell(nodes[0]!.shared, 'PING')).toBe('PONG');
  expect(sets.map(({ nodes }) => nodes[0]!.shared.connectionNumber)).toEqual(clients.map(() => 1));
  await Promise.all(servers.sentinels.map((sentinel) => sentinel.thaw()));
});

test('follows a failover on shared, borrowed and subscribed connections, with a new incarnation', async () => {
  const received: string[][] = sets.map(() => []);
  sets.forEach(({ nodes }, i) => {
    nodes[0]!.subscribe(
      'news',
      (payload) => received[i]!.push(payload),
      (state) => received[i]!.push(state),
    );
  });
  await until(() => received.every((words) => words.includes('live')));
  // Freezes the primary instead of killing it, so that the connections stay open. The clients must then learn about the
  // failover from the sentinels.
  await servers.controls[0]!.freeze();
  const [unanswered] = sets.map(({ nodes }) => ask(nodes[0]!.shared, 'SET', 'a', '1'));
  await Promise.all(sets.map(({ nodes }) => incarnationOf(nodes[0]!, 2)));
  expect(await unanswered).toMatchObject({ failure: { code: 'RESET', fate: 'maybe-executed' } });

  for (const { nodes } of sets) {
    expect(await tell(nodes[0]!.shared, 'ROLE')).toMatchObject({ 0: 'master' });
    expect(await servers.controls[nodes[0]!.serverIndex!]!.call('ROLE')).toMatchObject({ 0: 'master' });
    const { lane, giveBack } = await nodes[0]!.borrow(noCancel);
    expect(await tell(lane, 'SET', 'b', '1')).toBe('OK');
    giveBack();
  }
  await until(() => received.every((words) => words.filter((word) => word === 'live').length === 2));
  await tell(sets[0]!.nodes[0]!.shared, 'PUBLISH', 'news', 'moved');
  await until(() => received.every((words) => words.includes('moved')));
  expect(received).toEqual(sets.map(() => ['live', 'gap', 'live', 'moved']));
});
