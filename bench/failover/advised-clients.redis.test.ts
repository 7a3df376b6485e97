/** The client settings of the manual, with a busy event loop and with stalled servers. */
import { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { openServers, type RunningServers, type ServerHost } from '../../src/backends/open-servers.js';
import { runSnippet, snippetOf, type AdvisedClient, type ClientName, type Topology } from './advised-clients.js';

const hosts: ServerHost[] = [];
const controls: RunningServers['controls'][number][] = [];
const advised = new Map<string, AdvisedClient>();
/** Has only timeouts. It shows that these tests can see a command that is sent twice. */
let resending: AdvisedClient;
/** The events of each key in their order: "sent" for a write to a socket, and "ended" for the end of its call. */
const events = new Map<string, string[]>();

async function start(kind: Topology, nodes: number, replicas: number, clients: ClientName[]): Promise<void> {
  const host = await openServers('redis', { kind: 'auto', image: '', persistence: 'none', keyPrefix: 'test:' });
  hosts.push(host);
  const servers = await host.provision({ kind, nodes, replicas, timerMs: 50_000 });
  controls.push(...servers.controls);
  const urls = servers.endpoints.map(({ host, port }) => `redis://${host}:${port}`);
  const sentinels = servers.sentinels.map(({ endpoint: { host, port } }) => ({ host, port }));
  const addresses = { urls, sentinels, masterName: 'lockbench' };
  for (const client of clients)
    advised.set(`${client}-${kind}`, await runSnippet(client, snippetOf(client, kind), addresses));
  if (kind !== 'replicated') return;
  const onlyTimeouts = snippetOf('ioredis', kind).replace(/\w+: false,/g, '');
  resending = await runSnippet('ioredis', onlyTimeouts, addresses);
}

beforeAll(async () => {
  const both: ClientName[] = ['ioredis', 'node-redis'];
  await Promise.all([
    start('replicated', 1, 1, both),
    start('sentinel', 1, 1, both),
    start('redis-cluster', 3, 0, ['ioredis']),
  ]);
  const { write } = Socket.prototype;
  vi.spyOn(Socket.prototype, 'write').mockImplementation(function (this: Socket, ...args) {
    for (const [, key] of String(args[0]).matchAll(/incr\r\n\$\d+\r\n(\S+)/gi)) events.get(key)?.push('sent');
    return write.apply(this, args);
  });
});

afterAll(async () => {
  vi.restoreAllMocks();
  for (const client of [...advised.values(), resending]) await client.close();
  await Promise.all(hosts.map((host) => host.close()));
});

async function increment(client: AdvisedClient, key: string): Promise<void> {
  events.set(key, []);
  await client.send(['INCR', key]).catch(() => {});
  events.get(key)?.push('ended');
}

const incrementAll = (step: string) =>
  Promise.all([...advised].map(([name, client]) => increment(client, `${name}:${step}`)));
const countOf = (client: AdvisedClient, key: string) =>
  vi.waitFor(async () => Number(await client.send(['GET', key])), 60_000);

async function expectAtMostOnce(steps: readonly string[]): Promise<void> {
  for (const [name, client] of advised)
    for (const key of steps.map((step) => `${name}:${step}`)) {
      const count = await countOf(client, key);
      expect(`${events.get(key)?.join()} ${count}`, key).toMatch(/^(sent,ended [01]|ended 0)$/);
    }
}

it('sends no command twice or after its timeout if the event loop is busy', async () => {
  const calls = incrementAll('busy');
  setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1700));
  await calls;
  await expectAtMostOnce(['busy']);
});

it('ends every call while the servers stand still, sends none of them later, and works again', async () => {
  await countOf(resending, 'control');
  await Promise.all(controls.map((server) => server.freeze()));
  const steps = Array.from({ length: 10 }, (_, at) => `stalled-${at}`);
  const calls = steps.map((step, at) => delay(200 * at).then(() => incrementAll(step)));
  await Promise.all([...calls, increment(resending, 'control')]);
  await Promise.all(controls.map((server) => server.thaw()));
  await expectAtMostOnce(steps);
  await countOf(resending, 'control');
  expect(events.get('control')).toEqual(['sent', 'ended', 'sent']);
});
