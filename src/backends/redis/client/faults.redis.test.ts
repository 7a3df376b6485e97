import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { RedisNode } from '../../../contract/index.js';
import { compareAndDelete, compareAndExpire, evalSha } from '../../../../strategies/shared/scripts.js';
import { startProxy, type TcpProxy } from '../../../faults/proxy/proxy.js';
import { openNodes } from './open.js';
import type { ClientSettings, NodeSet } from './open.js';
import { ask, askGroup, askWithin, callsOf, clients, incarnationOf, longTimeoutMs, settings } from './testing.js';
import { startServer, tell, until } from './testing.js';
import type { TestServer } from './testing.js';

describe.each(clients)('connection failures with %s', (client) => {
  let server: TestServer;
  let proxy: TcpProxy;
  let sets: NodeSet[] = [];

  const open = async (overrides: Partial<ClientSettings> = {}, endpoint = server.endpoint): Promise<RedisNode> => {
    const set = await openNodes(client, [endpoint], { ...settings, ...overrides });
    sets.push(set);
    return set.nodes[0]!;
  };

  beforeEach(async () => {
    server = await startServer();
    proxy = await startProxy(server.endpoint);
  });
  afterEach(async () => {
    for (const set of sets) await set.close();
    sets = [];
    await proxy.close();
    await server.stop();
  });

  test('times out on a stopped server, ignores late replies, and is settled when they have arrived', async () => {
    const { shared: lane } = await open();
    await server.freeze();
    const answers = await Promise.all([1, 2, 3].map((n) => askWithin(lane, 20 * n, { name: 'INCR', args: ['n'] }, n)));
    expect(answers.map(({ tag }) => tag)).toEqual([1, 2, 3]);
    for (const { failure } of answers) expect(failure).toMatchObject({ code: 'TIMEOUT', fate: 'maybe-executed' });
    expect(lane.up).toBe(true);

    let settled = false;
    const settling = lane.settled().then(() => (settled = true));
    await askWithin(lane, 20, { name: 'PING', args: [] });
    expect(settled).toBe(false);
    server.thaw();
    await settling;
    expect(await tell(lane, 'GET', 'n')).toBe('3');
    expect(lane.connectionNumber).toBe(1);
    await lane.settled();
  });

  test('commands time out by their own timeouts, not in the order of sending', async () => {
    const { shared: lane } = await open();
    await server.freeze();
    const order: number[] = [];
    const within = async (timeoutMs: number): Promise<void> => {
      await askWithin(lane, timeoutMs, { name: 'PING', args: [] });
      order.push(timeoutMs);
    };
    const patient = within(longTimeoutMs);
    await within(30);
    expect(order).toEqual([30]);
    server.thaw();
    await patient;
  });

  test('a killed server fails unanswered commands with RESET, and later commands with DOWN immediately', async () => {
    const { shared: lane } = await open();
    await server.freeze();
    const inFlight = [ask(lane, 'SET', 'k', 'v'), askGroup(lane, longTimeoutMs, [{ name: 'SET', args: ['k', 'w'] }])];
    const timedOut = await askWithin(lane, 20, { name: 'PING', args: [] });
    expect(timedOut.failure?.code).toBe('TIMEOUT');
    await server.crash();
    for (const { failure } of await Promise.all(inFlight)) {
      expect(failure).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
    }
    await lane.settled();
    expect(lane.up).toBe(false);
    const later = await Promise.all([
      ask(lane, 'SET', 'k', 'v'),
      askGroup(lane, longTimeoutMs, [{ name: 'PING', args: [] }]),
    ]);
    for (const { failure } of later) expect(failure).toMatchObject({ code: 'DOWN', fate: 'not-executed' });
  });

  test('DOWN is not reported before send returns', async () => {
    const { shared: lane } = await open();
    await server.crash();
    await until(() => !lane.up);
    await new Promise<void>((resolve) => {
      let returned = false;
      lane.send({ name: 'PING', args: [] }, longTimeoutMs, 0, () => {
        expect(returned).toBe(true);
        resolve();
      });
      returned = true;
    });
  });

  test('a command that was not written yet fails as not executed', async () => {
    const node = await open();
    const watch = await open();
    const answer = ask(node.shared, 'DEL', 'k');
    await sets[0]!.close();
    expect((await answer).failure).toMatchObject({ code: 'DOWN', fate: 'not-executed' });
    expect(await callsOf(watch.shared, 'del')).toBe(0);
  });

  test('reconnects with a new incarnation, and loads the scripts first', async () => {
    const scripts = [compareAndDelete, compareAndExpire];
    const node = await open({ scripts });
    const changes: [number, boolean][] = [];
    const first: Promise<unknown>[] = [];
    const stopListening = node.onIncarnation((incarnation, up) => {
      changes.push([incarnation, up]);
      if (up) first.push(askWithin(node.shared, longTimeoutMs, evalSha(compareAndDelete, 'k', 'token')));
    });
    await server.crash();
    await until(() => changes.length === 1);
    await server.restart();
    await incarnationOf(node, 2);
    expect(changes).toEqual([
      [1, false],
      [2, true],
    ]);
    expect(await first[0]).toMatchObject({ failure: null, reply: 0 });
    expect(await tell(node.shared, 'SCRIPT', 'EXISTS', ...scripts.map(({ sha }) => sha))).toEqual([1, 1]);
    stopListening();
    await server.crash();
    await until(() => !node.shared.up);
    expect(changes).toHaveLength(2);
  });

  test('never sends a command twice: a DEL whose reply was lost is executed once', async () => {
    const node = await open({}, proxy.endpoint);
    const direct = await open();
    proxy.set({ replies: 'drop' });
    const lost = Array.from({ length: 3 }, () => ask(node.shared, 'DEL', 'k'));
    await until(async () => (await callsOf(direct.shared, 'del')) === 3);
    proxy.cut();
    for (const { failure } of await Promise.all(lost)) {
      expect(failure).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
    }
    proxy.set({ replies: 'pass' });
    await incarnationOf(node, 2);
    expect(await tell(node.shared, 'PING')).toBe('PONG');
    expect(await callsOf(direct.shared, 'del')).toBe(3);
  });

  test('reconnects each time, and answers each command once, when connections are cut under load', async () => {
    const node = await open({}, proxy.endpoint);
    const answered = new Map<number, number>();
    const codes = new Set<string>();
    let sent = 0;
    for (let round = 1; round <= 5; round += 1) {
      await incarnationOf(node, round);
      for (let i = 0; i < 50; i += 1) {
        node.shared.send({ name: 'INCR', args: ['n'] }, longTimeoutMs, sent, (tag, failure) => {
          answered.set(tag, (answered.get(tag) ?? 0) + 1);
          codes.add(failure?.code ?? 'OK');
        });
        sent += 1;
        if (i % 10 === 9) await pingIgnoringFailure(node);
        if (i === 34) proxy.cut();
      }
    }
    await until(() => answered.size === sent);
    expect([...answered.values()].every((n) => n === 1)).toBe(true);
    expect([...codes].every((code) => ['OK', 'RESET', 'DOWN'].includes(code))).toBe(true);
  });

  test('connecting to a stopped server times out, and succeeds when the server continues', async () => {
    await server.freeze();
    const node = await open({ connectTimeoutMs: 100, readyWaitMs: 300, scripts: [compareAndDelete] });
    expect(node.shared.up).toBe(false);
    expect(node.shared.connectionNumber).toBe(0);
    expect((await ask(node.shared, 'PING')).failure).toMatchObject({ code: 'DOWN', fate: 'not-executed' });
    server.thaw();
    await incarnationOf(node, 1);
    expect(await tell(node.shared, 'PING')).toBe('PONG');
  });

  test('opens without a server whose port is closed, and fails its commands immediately', async () => {
    const gone = await startProxy(server.endpoint);
    await gone.close();
    const set = await openNodes(client, [server.endpoint, gone.endpoint], { ...settings, readyWaitMs: 200 });
    sets.push(set);
    const [good, bad] = set.nodes;
    await incarnationOf(good!, 1);
    expect(bad!.shared.up).toBe(false);
    const { failure } = await ask(bad!.shared, 'PING');
    expect(failure).toMatchObject({ code: 'DOWN', fate: 'not-executed' });
    expect(failure?.message).toContain('ECONNREFUSED');
  });

  test('closes immediately while the server is stopped, and fails unanswered commands', async () => {
    const { shared: lane } = await open();
    await server.freeze();
    const answer = ask(lane, 'SET', 'k', 'v');
    await askWithin(lane, 10, { name: 'PING', args: [] });
    await sets[0]!.close();
    expect((await answer).failure).toMatchObject({ code: 'RESET', fate: 'maybe-executed' });
    await lane.settled();
    expect((await ask(lane, 'PING')).failure?.code).toBe('DOWN');
  });
});

async function pingIgnoringFailure(node: RedisNode): Promise<void> {
  await ask(node.shared, 'PING');
}
