import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { allowPrograms, countingServer as server, Project } from './guard.testing.js';

/** Returns the statement that installs the guard. A refusal ends the process, as it ends a run. */
const guard = (allowed: readonly string[], more = ''): string =>
  `guardLockNetwork({ allowed: () => ${JSON.stringify(allowed)}, variables: [], ${more}
    onOther: (address) => (say('refused ' + address), process.exit()),
    refuse: ({ code }) => (say(code), process.exit()) });`;
const otherServers = new URL('../../backends/other-servers.js', import.meta.url);
const forever = 'await new Promise((go) => setTimeout(go, 60_000));';

it.each([
  ['a socket', "net.connect(PORT, 'localhost')"],
  ['TLS', "(await import('tls')).connect(PORT, '127.0.0.1')"],
  ['an HTTP request', "(await import('http')).get('http://127.0.0.1:PORT')"],
  ['fetch', "await fetch(new Request('http://127.0.0.1:PORT/a'))"],
])('refuses %s in a late call, and opens no connection', async (_, code) => {
  const other = await server();
  const app = `export async function call() { await sleep(1); ${code.replace('PORT', String(other.port))}; }`;
  const { said } = await new Project().run(app, { before: guard([]), after: `await callAsLock(app.call); ${forever}` });
  expect([said, other.connections]).toEqual([[`refused ${other.address}`], 0]);
});

it('refuses a connection that the import makes after a pause', async () => {
  const other = await server();
  const { said } = await new Project().run(`await sleep(5); net.connect(${other.port});`, { before: guard([]) });
  expect([said, other.connections]).toEqual([[`refused ${other.address}`], 0]);
});

it.each([
  ['a thread', `await once(new Worker("require('net').connect(PORT).resume()", { eval: true }), 'exit')`],
  ['a program', `cp.spawnSync(process.execPath, ['-e', "require('net').connect(PORT).resume()"])`],
])('lets %s reach only the allowed servers', async (_, code) => {
  const [named, other] = [await server(), await server()];
  const app = [named, other].map(({ port }) => code.replace('PORT', String(port))).join(';');
  const { said } = await new Project().run(app, { before: allowPrograms + guard([named.address]), after: forever });
  expect([said, named.connections, other.connections]).toEqual([['OTHER_SERVER'], 1, 0]);
});

it('blocks the connections of timers, and survives their uncaught errors', async () => {
  const other = await server();
  const { said, blocked } = await new Project().run(
    `setTimeout(async () => { await sleep(1); net.connect(${other.port}); });
    setTimeout(() => fetch('http://127.0.0.1:${other.port}'));
    export function call() {
      setTimeout(() => net.connect(${other.port}).on('error', ({ code }) => say(code)));
      setTimeout(async () => { const { get } = await import('http'); get('http://127.0.0.1:${other.port}'); });
    }`,
    {
      before: guard([]),
      after: "await callAsLock(app.call); await new Promise((go) => setTimeout(go, 500)); say('alive');",
    },
  );
  expect([said, other.connections]).toEqual([['ENETUNREACH', 'alive'], 0]);
  expect(blocked).toEqual([expect.stringContaining(`background connection to ${other.address} (app.mjs:`)]);
});

it.each([
  [
    'setInterval of node:timers',
    "(await import('timers')).setInterval(function () { clearInterval(this); late(); }, 5)",
  ],
  ['socket.setTimeout', 'new net.Socket().setTimeout(5, late)'],
  ['AbortSignal.timeout', "(globalThis.kept = AbortSignal.timeout(5)).addEventListener('abort', late)"],
  [
    'timer.refresh()',
    'let run = () => {}; const timer = setTimeout(() => run()); await sleep(20); run = late; timer.refresh()',
  ],
])('takes the work that follows from %s for background work', async (_, start) => {
  const other = await server();
  const { said, blocked } = await new Project().run(
    `const done = Promise.withResolvers();
    async function late() {
      await sleep(1);
      try { cp.execSync('touch file'); } catch ({ code }) { say(code); }
      net.connect(${other.port}).on('error', ({ code }) => (say(code), done.resolve()));
    }
    ${start};
    await Promise.race([done.promise, sleep(60_000)]);`,
    { before: guard([]) },
  );
  expect([said, other.connections, blocked.length]).toEqual([['EROFS', 'ENETUNREACH'], 0, 2]);
});

it('drops a datagram, and lets the code reach its own server', async () => {
  const udp = createSocket('udp4');
  await once(udp.bind(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void udp.close());
  const received: unknown[] = [];
  udp.on('message', (message) => received.push(message));
  const { said, blocked } = await new Project().run(
    `const udp = (await import('dgram')).createSocket('udp4');
    await new Promise((go) => udp.send('metric', ${udp.address().port}, '127.0.0.1', go));
    const own = net.createServer((socket) => socket.end('own')).listen(0, '127.0.0.1');
    await once(own, 'listening');
    say(String(await once(net.connect(own.address().port, '127.0.0.1'), 'data')));`,
    { before: guard([]) },
  );
  expect([said, received, blocked]).toEqual([['own'], [], [expect.stringContaining('a UDP server')]]);
});

it.each([true, false])('follows the announcement of an allowed server: %s', async (learns) => {
  const [announced, other] = [await server(), await server()];
  const named = await server(`-MOVED 3999 ${announced.address}\r\n`);
  const app = [named, announced, other]
    .map(({ port }) => `await once(net.connect(${port}).resume(), 'close');`)
    .join('');
  const { said } = await new Project().run(app, { before: guard([named.address], `learnsAddresses: ${learns},`) });
  const refused = learns ? other : announced;
  expect([said, announced.connections, other.connections]).toEqual([[`refused ${refused.address}`], Number(learns), 0]);
});

it.each([
  ['redis-cluster', true],
  ['sentinel', true],
  ['single', false],
])('lets a lock on the topology %s follow an announcement: %s', async (kind, follows) => {
  const [announced, other] = [await server(), await server()];
  const named = await server(`-MOVED 3999 ${announced.address}\r\n`);
  const app = [named, announced, other]
    .map(({ port }) => `await once(net.connect(${port}).resume(), 'close');`)
    .join('');
  const before = `const { guardConnections } = await import(${JSON.stringify(otherServers.href)});
    guardConnections({ lock: { label: 'lock', backend: 'redis' }, topology: { kind: '${kind}' },
      named: () => [{ host: '127.0.0.1', port: ${named.port} }], refuse: ({ code }) => (say(code), process.exit()) });`;
  const { said } = await new Project().run(app, { before });
  expect([said, announced.connections, other.connections]).toEqual([['OTHER_SERVER'], Number(follows), 0]);
});

it('takes an HTTP request from a loop that loading has left running for background work', async () => {
  const other = await server();
  const { said, blocked } = await new Project().run(
    `export const loop = sleep(50).then(() => fetch('http://${other.address}')).catch(({ code }) => say(code));`,
    { before: guard([]), after: 'await Promise.race([app.loop, new Promise((done) => setTimeout(done, 20_000))]);' },
  );
  expect([said, other.connections, blocked.length]).toEqual([['ENETUNREACH'], 0, 1]);
});
