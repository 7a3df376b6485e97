import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { delay, nowMs } from '../../base/clock.js';
import { seededRandom } from '../../base/random.js';
import { until } from '../../backends/redis/client/testing.js';
import { firstHalf } from './connection.js';
import { maxHeldBytes } from './pipe.js';
import { startProxy, type TcpProxy, type ProxySettings } from './proxy.js';
import { call, listens, startPeer, type TestSocket, type Peer } from './testing.js';

/** After this time without data, a test assumes that the proxy holds the data. */
const quietMs = 40;

/** Waits in two steps. If the process stalls during the first one, it still reads its sockets before the second ends. */
async function quiet(): Promise<void> {
  await delay(quietMs / 2);
  await delay(quietMs / 2);
}

let peer: Peer;
let proxies: TcpProxy[] = [];

async function open(settings: ProxySettings = {}): Promise<TcpProxy> {
  const proxy = await startProxy(peer.endpoint, settings);
  proxies.push(proxy);
  return proxy;
}

async function connected(proxy: TcpProxy): Promise<{ client: TestSocket; server: TestSocket }> {
  const before = peer.callers.length;
  const client = await call(proxy.endpoint);
  await until(() => peer.callers.length > before);
  return { client, server: peer.callers[before] };
}

beforeEach(async () => {
  peer = await startPeer();
});
afterEach(async () => {
  await Promise.all(proxies.map((proxy) => proxy.close()));
  proxies = [];
  await peer.close();
});

describe('a direction that is held', () => {
  it('can pass one Redis command at a time, even if several arrived together', async () => {
    const proxy = await open();
    const { client, server } = await connected(proxy);
    const [del, set] = ['*2\r\n$3\r\nDEL\r\n$1\r\nk\r\n', '*2\r\n$3\r\nSET\r\n$1\r\nk\r\n'];
    proxy.set({ replies: 'hold' });
    server.say(del + set);
    await until(() => proxy.passOneReply());
    await until(() => client.heard !== '');
    await quiet();
    expect(client.heard).toBe(del);
    expect([proxy.passOneReply(), proxy.passOneReply()]).toEqual([true, false]);
    await until(() => client.heard === del + set);
  });

  it('delivers everything in order when it passes again, requests and replies', async () => {
    const proxy = await open();
    const { client, server } = await connected(proxy);
    proxy.set({ requests: 'hold', replies: 'hold' });
    for (const text of ['a', 'b', 'c']) {
      client.say(text);
      server.say(text.toUpperCase());
      await delay(5);
    }
    await quiet();
    expect([server.heard, client.heard]).toEqual(['', '']);
    proxy.set({ requests: 'pass', replies: 'pass' });
    client.say('d');
    await until(() => server.heard === 'abcd' && client.heard === 'ABC');
    expect([client.ended, server.ended]).toEqual([null, null]);
  });

  it('also holds data that was sent before and is still delayed', async () => {
    const proxy = await open({ permanent: { delayMs: 30 } });
    const { client, server } = await connected(proxy);
    client.say('early');
    await delay(10);
    proxy.set({ requests: 'hold' });
    await delay(30 + quietMs);
    expect(server.heard).toBe('');
    proxy.set({ requests: 'pass' });
    await until(() => server.heard === 'early');
  });

  it('delivers a request after its client has gone, and then the end of the stream', async () => {
    const proxy = await open();
    const [gone, aborted] = [await connected(proxy), await connected(proxy)];
    proxy.set({ requests: 'hold' });
    gone.client.say('late');
    gone.client.hangUp();
    aborted.client.say('later');
    await quiet();
    aborted.client.reset();
    await quiet();
    for (const { server } of [gone, aborted]) expect([server.heard, server.ended]).toEqual(['', null]);
    proxy.set({ requests: 'pass' });
    await until(() => gone.server.ended === 'end' && aborted.server.ended === 'end');
    expect([gone.server.heard, aborted.server.heard]).toEqual(['late', 'later']);
  });

  it('hides from the client that the server has gone', async () => {
    const proxy = await open();
    const [crashed, left] = [await connected(proxy), await connected(proxy)];
    proxy.set({ replies: 'hold' });
    crashed.server.reset();
    left.server.say('bye');
    left.server.hangUp();
    await quiet();
    expect([crashed.client.ended, left.client.ended]).toEqual([null, null]);
    proxy.set({ replies: 'pass' });
    await until(() => crashed.client.ended === 'reset' && left.client.ended === 'end');
    expect(left.client.heard).toBe('bye');
  });

  it('resets a connection if more data is held than the limit allows', async () => {
    const proxy = await open();
    const [full, other] = [await connected(proxy), await connected(proxy)];
    proxy.set({ requests: 'hold' });
    other.client.say('x');
    full.client.say('x'.repeat(maxHeldBytes + 1));
    await until(() => full.client.ended !== null && full.server.ended === 'reset');
    proxy.set({ requests: 'pass' });
    await until(() => other.server.heard === 'x');
    expect(full.server.heard).toBe('');
  });
});

describe('a direction that is dropped', () => {
  it('resets the connections that lost bytes when it passes again, and no others', async () => {
    const proxy = await open();
    const [lossy, idle] = [await connected(proxy), await connected(proxy)];
    proxy.set({ requests: 'drop' });
    lossy.client.say('lost');
    await quiet();
    expect(lossy.client.ended).toBe(null);
    proxy.set({ requests: 'pass' });
    await until(() => lossy.client.ended === 'reset' && lossy.server.ended === 'reset');
    expect(lossy.server.heard).toBe('');
    idle.client.say('fine');
    await until(() => idle.server.heard === 'fine');
  });

  it('loses data that was held or still delayed', async () => {
    const proxy = await open();
    const { client, server } = await connected(proxy);
    proxy.set({ requests: 'hold', replyDelayMs: 30 });
    client.say('held');
    server.say('delayed');
    await delay(10);
    proxy.set({ requests: 'drop', replies: 'drop' });
    await delay(30);
    proxy.set({ requests: 'pass', replies: 'pass' });
    await until(() => client.ended === 'reset');
    await quiet();
    expect([server.heard, client.heard]).toEqual(['', '']);
  });

  it('still delivers held requests to the server if only replies were lost', async () => {
    const proxy = await open();
    const { client, server } = await connected(proxy);
    proxy.set({ requests: 'hold', replies: 'drop' });
    client.say('late');
    server.say('lost');
    await quiet();
    proxy.set({ requests: 'pass', replies: 'pass' });
    await until(() => client.ended === 'reset' && server.ended === 'end');
    expect(server.heard).toBe('late');
  });
});

describe('delays', () => {
  it('can be different for requests and replies', async () => {
    const proxy = await open();
    const { client, server } = await connected(proxy);
    proxy.set({ requestDelayMs: 30, replyDelayMs: 60 });
    for (const [from, to, ms] of [
      [client, server, 30],
      [server, client, 60],
    ] as const) {
      const startMs = nowMs();
      from.say('x');
      await until(() => to.heard === 'x');
      expect(nowMs() - startMs).toBeGreaterThanOrEqual(ms);
      expect(nowMs() - startMs).toBeLessThan(ms + 1000);
    }
  });

  it('keep the order within a connection, even if delay and jitter change', async () => {
    const proxy = await open({ random: seededRandom(7) });
    const { client, server } = await connected(proxy);
    let expected = '';
    for (let i = 0; i < 100; i += 1) {
      proxy.set({ requestDelayMs: i % 4, jitterMs: (i * 7) % 20 });
      client.say(`${i},`);
      expected += `${i},`;
      if (i % 3 === 0) await delay(1);
    }
    await until(() => server.heard.length === expected.length);
    expect(server.heard).toBe(expected);
  });

  it('do not lose the last data of a client that closes its connection', async () => {
    const proxy = await open({ permanent: { delayMs: 20 } });
    const { client, server } = await connected(proxy);
    client.say('last');
    client.hangUp();
    await until(() => server.ended === 'end');
    expect(server.heard).toBe('last');
  });
});

describe('connections', () => {
  it('are reset in the middle of their next reply, after its first half', async () => {
    const proxy = await open();
    const { client, server } = await connected(proxy);
    proxy.reset(true);
    client.say('request');
    await until(() => server.heard === 'request');
    expect(client.ended).toBe(null);
    server.say('12345678');
    await until(() => client.ended === 'reset' && server.ended === 'reset');
    expect(client.heard).toBe('1234');
    expect(proxy.touched()).toBe(1);
    const next = await connected(proxy);
    next.server.say('whole');
    await until(() => next.client.heard === 'whole');
  });

  it('are never cut between two replies of one chunk', () => {
    expect(String(firstHalf(Buffer.from('+OK\r\n+OK\r\n')))).toBe('+OK\r');
    expect(String(firstHalf(Buffer.from('+PONG\r\n')))).toBe('+PON');
    expect(String(firstHalf(Buffer.from('x')))).toBe('x');
  });

  it('end at once when they are cut, and by RST when they are reset', async () => {
    const proxy = await open();
    const first = await connected(proxy);
    proxy.cut();
    await until(() => first.client.ended !== null && first.server.ended !== null);
    expect([first.client.ended, first.server.ended]).toEqual(['end', 'end']);
    const second = await connected(proxy);
    proxy.reset();
    await until(() => second.client.ended === 'reset' && second.server.ended === 'reset');
  });

  it('are refused while `refuse` is true', async () => {
    const proxy = await open();
    proxy.set({ refuse: true });
    const refused = await call(proxy.endpoint);
    await until(() => refused.ended !== null);
    expect(peer.callers).toHaveLength(0);
    proxy.set({ refuse: false });
    await connected(proxy);
  });

  it('go to the new upstream after a move, and the old ones end', async () => {
    const proxy = await open();
    const { client } = await connected(proxy);
    const other = await startPeer('echo');
    proxy.moveTo(other.endpoint);
    await until(() => client.ended !== null);
    const next = await call(proxy.endpoint);
    next.say('hello');
    await until(() => next.heard === 'hello');
    expect(peer.callers).toHaveLength(1);
    await other.close();
    await until(() => next.ended !== null);
  });

  it('are reset if nobody listens on the upstream port', async () => {
    const proxy = await open();
    await peer.close();
    const client = await call(proxy.endpoint);
    await until(() => client.ended !== null);
    expect(client.ended).toBe('reset');
  });

  it('carry more data than the buffers of the sockets can hold', async () => {
    const echo = await startPeer('echo');
    const proxy = await startProxy(echo.endpoint, { permanent: { delayMs: 20 } });
    proxies.push(proxy);
    const bulk = 'x'.repeat(4 * 2 ** 20);
    const client = await call(proxy.endpoint);
    client.say(bulk);
    await until(() => client.heard.length >= bulk.length);
    expect(client.heard === bulk).toBe(true);
    await echo.close();
  });
});

describe('touched', () => {
  it('is 0 without traffic, and for traffic that the proxy does not change', async () => {
    const proxy = await open({ permanent: { delayMs: 1, jitterMs: 1 } });
    proxy.set({ requests: 'hold', replies: 'drop' });
    proxy.set({ requests: 'pass', replies: 'pass' });
    const { client, server } = await connected(proxy);
    client.say('x');
    await until(() => server.heard === 'x');
    expect(proxy.touched()).toBe(0);
  });

  it('counts each chunk once that was held, lost or delayed since the last call', async () => {
    const proxy = await open();
    proxy.set({ requests: 'hold', requestDelayMs: 5 });
    const { client, server } = await connected(proxy);
    expect(proxy.touched()).toBe(0);
    client.say('x');
    await quiet();
    proxy.set({ requests: 'pass' });
    await until(() => server.heard === 'x');
    expect(proxy.touched()).toBe(1);
    proxy.set({ replies: 'drop' });
    server.say('y');
    await quiet();
    expect(proxy.touched()).toBe(1);
    expect(proxy.touched()).toBe(0);
  });

  it('counts connections that were reset', async () => {
    const proxy = await open();
    await connected(proxy);
    proxy.reset();
    expect(proxy.touched()).toBe(1);
  });
});

describe('a proxy', () => {
  it('closes its port and all connections when it is closed', async () => {
    const proxy = await open();
    const { client, server } = await connected(proxy);
    proxy.set({ requests: 'hold', replies: 'hold' });
    await proxy.close();
    proxies = [];
    await until(() => client.ended !== null && server.ended !== null);
    expect(await listens(proxy.endpoint)).toBe(false);
  });

  it('refuses an upstream that uses TLS', async () => {
    await expect(startProxy({ ...peer.endpoint, tls: true })).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
    const proxy = await open();
    expect(() => proxy.moveTo({ ...peer.endpoint, tls: true })).toThrow('use TLS');
  });
});
