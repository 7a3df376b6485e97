import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { yieldTurn } from '../../../base/clock.js';
import { openNodes } from './open.js';
import type { NodeSet } from './open.js';
import { clients, incarnationOf, settings, startServer, tell, until } from './testing.js';
import type { TestServer } from './testing.js';

describe.each(clients)('a subscription with %s', (client) => {
  let server: TestServer;
  let set: NodeSet;
  const node = () => set.nodes[0]!;

  beforeEach(async () => {
    server = await startServer();
    set = await openNodes(client, [server.endpoint], settings);
  });
  afterEach(async () => {
    await set.close();
    await server.stop();
  });

  const listen = (channel: string): { readonly received: string[]; readonly stop: () => void } => {
    const received: string[] = [];
    const stop = node().subscribe(
      channel,
      (payload) => received.push(payload),
      (state) => received.push(`<${state}>`),
    );
    return { received, stop };
  };
  const publish = (channel: string, payload: string) => tell(node().shared, 'PUBLISH', channel, payload);

  test('receives only messages of its channel, and does not block the shared connection', async () => {
    const a = listen('a');
    const b = listen('b');
    await set.answered();
    expect([a.received, b.received]).toEqual([['<live>'], ['<live>']]);
    expect(await publish('a', 'one ü')).toBe(1);
    expect(await publish('b', 'two')).toBe(1);
    expect(await publish('c', 'three')).toBe(0);
    await until(() => a.received.length === 2 && b.received.length === 2);
    expect([a.received, b.received]).toEqual([
      ['<live>', 'one ü'],
      ['<live>', 'two'],
    ]);
  });

  test('reports and counts a rejection, and asks again for the next listener', async () => {
    await tell(node().shared, 'ACL', 'SETUSER', 'default', 'resetchannels');
    const a = listen('a');
    await until(() => a.received.length > 0);
    expect([a.received, set.failures()]).toMatchObject([['<gap>'], [{ code: 'NOPERM', count: 1 }]]);
    await tell(node().shared, 'ACL', 'SETUSER', 'default', 'allchannels');
    listen('a');
    await set.answered();
    expect(a.received).toEqual(['<gap>', '<live>']);
  });

  test('reports a gap when the connection is lost, and is live again after the reconnect', async () => {
    const a = listen('a');
    await until(() => a.received.includes('<live>'));
    await server.crash();
    await until(() => a.received.includes('<gap>'));
    await server.restart();
    await incarnationOf(node(), 2);
    await until(() => a.received.length === 3);
    await publish('a', 'again');
    await until(() => a.received.length === 4);
    expect(a.received).toEqual(['<live>', '<gap>', '<live>', 'again']);
  });

  test('is shared by all listeners of a channel, and ends with the last one', async () => {
    const first = listen('a');
    await until(() => first.received.length === 1);
    const second = listen('a');
    expect(second.received).toEqual([]);
    await until(() => second.received.length === 1);
    expect(await publish('a', 'both')).toBe(1);
    await until(() => first.received.length === 2 && second.received.length === 2);
    first.stop();
    await publish('a', 'second');
    await until(() => second.received.length === 3);
    expect(first.received).toEqual(['<live>', 'both']);
    second.stop();
    await until(async () => (await publish('a', 'nobody')) === 0);
    expect(second.received).toEqual(['<live>', 'both', 'second']);
  });

  test('can be ended and renewed immediately, many times', async () => {
    for (let i = 0; i < 20; i += 1) {
      const shortListener = listen('a');
      if (i % 3 === 0) await yieldTurn();
      shortListener.stop();
    }
    const last = listen('a');
    await until(() => last.received.length === 1);
    await publish('a', 'x');
    await until(() => last.received.length === 2);
    expect(last.received).toEqual(['<live>', 'x']);
  });

  test('starts when a server that is down comes back', async () => {
    await server.crash();
    const a = listen('a');
    await until(() => !node().shared.up);
    await server.restart();
    await until(() => a.received.length === 1);
    expect(a.received).toEqual(['<live>']);
  });
});
