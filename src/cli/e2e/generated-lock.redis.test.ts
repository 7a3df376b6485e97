/** The Redis locks of `init --like` under wrong settings, failovers and outages, with both clients. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { inspect, promisify } from 'node:util';
import { Redis } from 'ioredis';
// Loading this package during a test would block the other tests for longer than their commands may take.
import 'redis';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startServer, type TestServer } from '../../backends/redis/client/testing.js';
import { delay } from '../../base/clock.js';
import { codeLike } from '../generated-lock.js';
import { makeTempFolder, removeTempFolders } from '../testing.js';

type Job<T> = (lease: { signal: AbortSignal }) => Promise<T>;
interface Lock {
  withLock<T>(name: string, ttlMs: number, job: Job<T>, waitMs?: number, maxHoldMs?: number): Promise<T>;
  close(): Promise<void>;
  LockTimeout: typeof Error;
  /** The process warnings of this copy. */
  warnings: string[];
}

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const variants = (['single', 'single-fair', 'redlock'] as const).flatMap((design) =>
  ['ioredis', 'redis'].map((client) => ({ design, client, id: `${design}-${client}` })),
);
const secret = 'right-secret';
/** Longer than every test, so a lock that is free again was released. */
const longMs = 600_000;
/** Limit for a step that must succeed. */
const patienceMs = 30_000;
const done = async (): Promise<string> => 'done';
const urlOf = (port: number, password = secret): string => `redis://${password && `:${password}@`}127.0.0.1:${port}`;
const cleanups: (() => unknown)[] = [];

let room: string;
let servers: TestServer[];
let ports: number[];
let replicaPort: number;
let admins: Redis[];

const node = (words: readonly string[], env: NodeJS.ProcessEnv = {}) =>
  promisify(execFile)(process.execPath, words, { cwd: room, env: { ...process.env, ...env }, timeout: 2 * patienceMs });
const envOf = (urls: readonly string[]) => ({ REDIS_URL: urls[0] ?? '', REDIS_URLS: urls.join() });

/** Starts a proxy for one server. Unlike a `TcpProxy`, it can treat old and new connections differently. */
async function startProxy(target: number) {
  const pairs: (readonly [near: Socket, far: Socket])[] = [];
  let isHolding = false;
  const server = createServer((near) => {
    const far = connect(proxy.target, '127.0.0.1');
    pairs.push([near.on('error', () => {}), far.on('error', () => near.destroy())]);
    // `pipe` would stop reading when the client has gone.
    far.on('data', (bytes) => near.write(bytes)).on('end', () => near.end());
    if (!isHolding) near.pipe(far);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy = {
    target,
    url: urlOf((server.address() as AddressInfo).port),
    opened: () => pairs.length,
    /** Resolves when the server next answers on the connection that is the newest one now. */
    nextReply: () => once(pairs.at(-1)![1], 'data'),
    /** Holds the requests of the open connections back. New connections work. */
    silence: () => pairs.forEach(([near]) => near.unpipe()),
    freeze() {
      isHolding = true;
      proxy.silence();
    },
    thaw() {
      isHolding = false;
      for (const [near, far] of pairs) near.pipe(far);
    },
    cut: () => pairs.flat().forEach((socket) => socket.destroy()),
    stop() {
      server.close();
      proxy.cut();
    },
  };
  cleanups.push(proxy.stop);
  return proxy;
}

describe('the written Redis locks', () => {
  beforeAll(async () => {
    room = makeTempFolder();
    mkdirSync(join(room, 'node_modules'));
    for (const name of ['ioredis', 'redis', '@types'])
      symlinkSync(join(root, 'node_modules', name), join(room, 'node_modules', name));
    symlinkSync(root, join(room, 'node_modules', 'lockbench'));
    writeFileSync(join(room, 'package.json'), '{ "type": "module" }');
    const files = variants.flatMap(({ design, client, id }) => {
      const { lock, test } = codeLike(design, `./${id}.ts`, new Set([client]));
      const texts = { [`${id}.ts`]: lock, [`${id}-commonjs.cts`]: lock, [`${id}.test.ts`]: test };
      for (const [name, text] of Object.entries(texts)) writeFileSync(join(room, name), text);
      return Object.keys(texts);
    });
    const options = '--strict --noUncheckedIndexedAccess --skipLibCheck --module nodenext --target es2021 --types node';
    // vitest leaves files in a folder named dist to Node.
    const compiled = promisify(execFile)(
      join(root, 'node_modules', '.bin', 'tsc'),
      [...options.split(' '), '--outDir', 'dist', ...files],
      { cwd: room },
    ).catch((error: { stdout: string }) => expect.fail(error.stdout));
    servers = await Promise.all([1, 2, 3, 4].map(() => startServer(secret)));
    [replicaPort, ...ports] = servers.map(({ endpoint }) => endpoint.port);
    admins = ports.map((port) => new Redis(urlOf(port)));
    const replica = new Redis(urlOf(replicaPort));
    await replica.replicaof('127.0.0.1', ports[0]);
    replica.disconnect();
    await compiled;
  });

  afterAll(async () => {
    for (const cleanup of cleanups) await cleanup();
    for (const admin of admins) admin.disconnect();
    await Promise.all(servers.map((server) => server.stop()));
    removeTempFolders();
  });

  it('have a signal that reads the clock after a pause', async () => {
    const script = `const { withLock, close } = require('./dist/single-ioredis-commonjs.cjs');
      withLock('paused', 1000, async ({ signal }) => {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
        signal.throwIfAborted();
      }).catch((error) => console.log(error.message)).finally(close);`;
    expect((await node(['-e', script], envOf([urlOf(ports[0]!)]))).stdout).toContain('is lost');
  });

  describe.each(variants)('$id', { concurrent: true }, ({ design, id }) => {
    const count = design === 'redlock' ? 3 : 1;
    const variable = design === 'redlock' ? 'REDIS_URLS' : 'REDIS_URL';
    const direct = (password = secret): string[] => ports.slice(0, count).map((port) => urlOf(port, password));
    const startProxies = () => Promise.all(ports.slice(0, count).map(startProxy));

    /** Imports a copy of the file that has its own addresses and connections, like another process of the app. */
    async function load(urls = direct(), edit = (text: string) => text): Promise<Lock> {
      const file = join(room, 'dist', `${randomUUID()}.js`);
      const text = edit(readFileSync(join(room, 'dist', `${id}.js`), 'utf8'));
      const ownProcess = `export const warnings = [];
        const process = { env: ${JSON.stringify(envOf(urls))}, emitWarning: (text) => warnings.push(text) };`;
      writeFileSync(file, `${ownProcess}\n${text}`);
      const lock = (await import(pathToFileURL(file).href)) as Lock;
      cleanups.push(lock.close);
      return lock;
    }
    const use = (lock: Lock, name: string = randomUUID()) => lock.withLock(name, longMs, done, patienceMs);
    const errorOf = (call: Promise<unknown>): Promise<Error> =>
      call.then(
        () => expect.fail('the call did not fail'),
        (error: Error) => error,
      );
    async function loadBehindProxies() {
      const proxies = await startProxies();
      const lock = await load(proxies.map(({ url }) => url));
      await use(lock);
      return { lock, proxies };
    }

    it('passes the cases of its own test that use a server', async ({ expect }) => {
      const words = ['--test', '--test-reporter=tap', '--test-name-pattern=job|TTL', `dist/${id}.test.js`];
      expect((await node(words, envOf(direct()))).stdout).toMatch(/pass 5\n# fail 0/);
    });

    it('connects to nothing at the import, and lets the process end after close()', async ({ expect }) => {
      const proxies = await startProxies();
      const env = envOf(proxies.map(({ url }) => url));
      const start = `const lock = require('./dist/${id}-commonjs.cjs');`;
      await node(['-e', start], env);
      expect(proxies.map((proxy) => proxy.opened())).toEqual(proxies.map(() => 0));
      const closeEarly = `lock.withLock('early', 1000, async () => {}).catch((e) => console.log(e.message)); lock.close();`;
      expect((await node(['-e', start + closeEarly], env)).stdout).toContain('close()');
    });

    if (design === 'single')
      it(
        'keeps the lock of a job whose steps each block the process for longer than a command may take',
        { tags: ['long'] },
        async ({ expect }) => {
          const program = `const lock = require('./dist/${id}-commonjs.cjs');
        const job = async ({ signal }) => {
          for (let step = 0; step < 9; step++) {
            Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100);
            await fs.promises.stat('.');
          }
          console.log(signal.reason?.message ?? 'kept');
        };
        lock.withLock('${randomUUID()}', 8000, job, ${patienceMs}).finally(lock.close);`;
          expect((await node(['-e', program], envOf(direct()))).stdout).toBe('kept\n');
        },
      );

    it('names a wrong or missing password in each call, and does not show it', async ({ expect }) => {
      for (const password of ['wrong-secret', '']) {
        const lock = await load(direct(password));
        for (const waitMs of [longMs, longMs]) {
          const error = await errorOf(lock.withLock('report', longMs, done, waitMs));
          expect(error.message).toMatch(/Redis at 127\.0\.0\.1.*(WRONGPASS|NOAUTH)/);
          expect(inspect(error, { depth: null })).not.toContain('secret');
        }
      }
    });

    it('refuses missing and wrong addresses', async ({ expect }) => {
      const [first, ...rest] = direct();
      const wrong = [first.slice('redis://'.length), `"${first}"`, `${first}/x`, first.replace(secret, 'secret%')];
      const tooFew = design !== 'redlock' ? [] : [[first], rest, [first, first, rest[0]]];
      for (const urls of [[], ...wrong.map((url) => [url, ...rest]), ...tooFew]) {
        const { message } = await errorOf((await load(urls)).withLock('report', longMs, done, longMs));
        expect(message).toMatch(new RegExp(`^${variable} must`));
        expect(message).not.toContain('secret');
      }
      expect(await use(await load([...direct().map((url) => ` ${url}\r\n`), '']))).toBe('done');
    });

    it('rounds the TTL, and refuses wrong arguments', async ({ expect }) => {
      const lock = await load();
      expect(await lock.withLock(randomUUID(), longMs / 7, done, patienceMs)).toBe('done');
      await expect(lock.withLock('report', 30 * 86_400_000, done)).rejects.toThrow(/^ttlMs/);
      await expect(lock.withLock('report', longMs, done, NaN)).rejects.toThrow(/^waitMs/);
      await expect(lock.withLock('report', longMs, done, 0, 0)).rejects.toThrow(/^maxHoldMs/);
      await expect(lock.withLock('', longMs, done)).rejects.toThrow(/name/);
    });

    it('leaves a key of the app with the same name alone', async ({ expect }) => {
      const name = randomUUID();
      await Promise.all(admins.map((admin) => admin.set(name, 'cached')));
      await use(await load(), name);
      expect(await admins[0].get(name)).toBe('cached');
    });

    it('excludes old and new processes during the change-over in CHANGELOG.md', async ({ expect }) => {
      const name = randomUUID();
      const bare = await load(direct(), (text) => text.replace("keyPrefix = 'lock:'", "keyPrefix = ''"));
      const fresh = await load();
      const tryBoth = async () => {
        expect(await Promise.all(admins.map((admin) => admin.exists(name)))).toContain(1);
        await expect(fresh.withLock(name, longMs, done, 0)).rejects.toThrow(fresh.LockTimeout);
      };
      await bare.withLock(name, longMs, () => bare.withLock(`lock:${name}`, longMs, tryBoth));
    });

    it('aborts the signal if the servers have lost the key', async ({ expect }) => {
      const name = randomUUID();
      const job: Job<unknown> = async ({ signal }) => {
        const aborted = once(signal, 'abort');
        await Promise.all(admins.map((admin) => admin.set(`lock:${name}`, 'next holder')));
        await aborted;
        return signal.reason;
      };
      expect(String(await (await load()).withLock(name, 6_000, job, patienceMs))).toContain('no longer has it');
      expect(await admins[0].get(`lock:${name}`)).toBe('next holder');
    });

    it('finds the new primary after READONLY', async ({ expect }) => {
      const proxies = await Promise.all(direct().map(() => startProxy(replicaPort)));
      const lock = await load(proxies.map(({ url }) => url));
      expect((await errorOf(lock.withLock(randomUUID(), longMs, done, 0))).name).toBe('LockTimeout');
      proxies.forEach((proxy, index) => (proxy.target = ports[index]));
      expect(await use(lock)).toBe('done');
    });

    it.for(['silence', 'cut'] as const)(
      'keeps its lock on new connections after %s',
      { tags: ['long'] },
      async (fault, { expect }) => {
        const { lock, proxies } = await loadBehindProxies();
        // Leaves about nine seconds for new connections, because a busy machine can hold this process up.
        const ttlMs = 15_000;
        const job: Job<unknown> = async ({ signal }) => {
          for (const proxy of proxies) proxy[fault]();
          await delay(ttlMs);
          return signal.reason;
        };
        expect(await lock.withLock(randomUUID(), ttlMs, job, patienceMs)).toBeUndefined();
      },
    );

    it('releases a lock that a frozen server grants after the caller has given up', async ({ expect }) => {
      const { lock, proxies } = await loadBehindProxies();
      const name = randomUUID();
      const granted = Promise.any(proxies.map((proxy) => proxy.nextReply()));
      for (const proxy of proxies) proxy.freeze();
      expect((await errorOf(lock.withLock(name, longMs, done, 0))).message).toContain('no reply within');
      for (const proxy of proxies) proxy.thaw();
      await granted;
      expect(await use(lock, name)).toBe('done');
    });

    if (design !== 'redlock') return;

    it('keeps working if one server rejects the password, and warns once without showing it', async ({ expect }) => {
      const lock = await load([...direct().slice(0, 2), urlOf(ports[2], 'wrong-secret')]);
      await expect.poll(() => use(lock).then(() => lock.warnings), { timeout: patienceMs }).not.toEqual([]);
      expect(await use(lock)).toBe('done');
      expect(lock.warnings).toEqual([expect.stringMatching(`Redis at 127.0.0.1:${ports[2]} .*WRONGPASS`)]);
      expect(lock.warnings[0]).not.toContain('secret');
    });

    it('does not wait in a split vote for a server that has failed before', async ({ expect }) => {
      const { lock, proxies } = await loadBehindProxies();
      const name = randomUUID();
      await admins[0].set(`lock:${name}`, 'rival');
      proxies[2].freeze();
      const attempt = () => errorOf(lock.withLock(name, longMs, done, 0));
      await attempt();
      expect((await attempt()).message).toMatch(/1 yes, 1 no; no reply yet from 127/);
    });

    it('serves rivals while one server is frozen', async ({ expect }) => {
      const name = randomUUID();
      const apps = await Promise.all([1, 2, 3, 4].map(loadBehindProxies));
      for (const { proxies } of apps) proxies[2].freeze();
      let [inside, most] = [0, 0];
      const job = async () => {
        most = Math.max(most, ++inside);
        await delay(5);
        inside -= 1;
      };
      await Promise.all(apps.flatMap(({ lock }) => [1, 2, 3].map(() => lock.withLock(name, longMs, job, patienceMs))));
      expect(most).toBe(1);
    });
  });
});
