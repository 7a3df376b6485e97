/** Runs test cases with locks as people write them. The same lock must always break in the same test case, or never. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { eachCase, long } from '../../base/cases.testing.js';
import { firstBug } from '../../cli/e2e/locks.testing.js';
import { simulateLock, type SimulatedLock, type SimulateOptions } from '../../api/simulate.js';

const folder = mkdtempSync(join(tmpdir(), 'lockbench-stories-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const free = `redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0", 1, key, token)`;
const renew = `redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('pexpire', KEYS[1], ARGV[2]) or 0", 1, key, token, ttlMs)`;
const take = "(await redis.set(key, token, 'PX', ttlMs, 'NX')) === 'OK'";

interface LockFile {
  readonly acquire?: string;
  readonly release?: string;
  readonly withLock?: string;
  readonly extend?: string;
  readonly options?: string;
  /** Code outside of the exported function. */
  readonly top?: string;
}

function lockFile({
  acquire,
  release = free,
  withLock,
  extend,
  options = '{ commandTimeout: 1000 }',
  top,
}: LockFile): string {
  const connect = `const redis = new Redis(process.env.REDIS_URL, ${options});`;
  const body =
    withLock === undefined
      ? `async acquire(key, ttlMs) { const token = randomUUID(); ${acquire ?? `return ${take} && { key, token };`} },
         release: async ({ key, token }) => ${release},
         ${extend === undefined ? '' : `extend: ({ key, token }, ttlMs) => ${extend},`}`
      : `async withLock(key, ttlMs, job) { const token = randomUUID(); ${withLock} },`;
  return `import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
${top === undefined ? '' : `${connect} ${top}`}
export default () => { ${top === undefined ? connect : ''} return { ${body} }; };`;
}

const testCases = 44;
let files = 0;
function written(file: LockFile | string): string {
  const path = join(folder, `lock-${(files += 1)}.mjs`);
  writeFileSync(path, typeof file === 'string' ? file : lockFile(file));
  return path;
}

function run(file: LockFile | string, options: SimulateOptions = {}): Promise<SimulatedLock> {
  return simulateLock(written(file), { env: 'REDIS_URL', stories: testCases, ...options });
}

/** Returns a correct lock that runs `code` before each attempt. */
const before = (code: string): LockFile => ({ acquire: `${code}; return ${take} && { key, token };` });

/** Returns a Redlock that asks one server after the other, until it has a majority. `isRenewed` may use the variable `count`. */
const sequentialRedlock = (isRenewed: string, otherwise: string): string => `import { randomUUID } from 'node:crypto';
import Redis from 'ioredis';
export default ({ urls }) => {
  const servers = urls.map((url) => new Redis(url, { commandTimeout: 200 }));
  const onAll = (send) => Promise.allSettled(servers.map(send));
  return { async withLock(key, ttlMs, job) {
    const [token, startMs] = [randomUUID(), performance.now()];
    let [missing, count] = [2, 0];
    for (const redis of servers) if (missing > 0) try { if (${take}) missing -= 1; ${otherwise} } catch {}
    const timer = setInterval(() => { count += 1; if (${isRenewed}) onAll((redis) => ${renew}); }, ttlMs / 3);
    try { if (missing === 0 && performance.now() - startMs < 0.5 * ttlMs) await job(); }
    finally { clearInterval(timer); await onAll((redis) => ${free}); }
  } };
};`;

describe('a simulation', () => {
  eachCase(
    [
      [
        'imports, files and work in the thread pool',
        before(`const { readFile } = await import('node:fs/promises');
          const { gzip } = await import('node:zlib');
          await crypto.subtle.digest('SHA-256', await readFile(new URL(import.meta.url)));
          await (await import('node:util')).promisify((await import('node:fs')).readFile)(new URL(import.meta.url));
          await (await import('node:dns/promises')).lookup('localhost');
          await new Promise((done) => gzip(token, done))`),
      ],
      [
        'all kinds of timers',
        before(`clearTimeout(Number(setTimeout(() => redis.del(key), 30)));
          await (await import('node:util')).promisify(setTimeout)(1);
          await new Promise((done) => AbortSignal.timeout(1).addEventListener('abort', done))`),
      ],
      long([
        'text that is not ASCII, and bytes that are no text',
        before(`const bytes = Buffer.from([0, 13, 10, 200, 255]);
          const [text, echoed] = await Promise.all([redis.echo('Tür 🔒'), redis.echoBuffer(bytes)]);
          if (text !== 'Tür 🔒' || !echoed.equals(bytes)) return null`),
      ]),
      long(['a client that it creates only once', `let redis; ${lockFile({}).replace('const redis =', 'redis ??=')}`]),
      long(['a module that waits for its connection', { top: 'await redis.ping();' }]),
      long([
        'a transaction, and a second key that lives longer',
        before("await redis.multi().incr('n').expire('n', 99).exec()"),
      ]),
      long([
        'a timeout that most attempts miss on a slow network',
        { ...before('for (let at = 0; at < 8; at += 1) await redis.get(key)'), options: '{ commandTimeout: 20 }' },
      ]),
      long(['a timeout of its socket', { options: '{ socketTimeout: 700 }' }]),
      long(['the method extend', { extend: renew }]),
      long([
        'a client at the top of its module that waits by itself',
        {
          top: 'const tries = 40;',
          withLock: `let left = tries;
            while (!(${take})) { if ((left -= 1) < 0) throw new Error('busy'); await sleep(50 + 50 * Math.random()); }
            try { await job(); } finally { await ${free}; }`,
        },
      ]),
      long([
        'a queue that all clients of a process share',
        {
          top: `let turn = null;
            const nextTurn = () => (turn ??= new Promise((go) => setImmediate(() => { turn = null; go(); })));`,
          acquire: `await nextTurn(); return ${take} && { key, token };`,
        },
      ]),
      long([
        'a new script for each attempt, which it loads if the server does not know it',
        before(`const script = 'return "' + token + '"';
          const hash = (await import('node:crypto')).createHash('sha1').update(script).digest('hex');
          if ((await redis.script('EXISTS', hash))[0] === 0) await redis.script('LOAD', script);
          await redis.evalsha(hash, 0)`),
      ]),
      long([
        'a flag in a package, which the processes of a story share',
        {
          withLock: `if (Redis.isBusy || !(${take})) return;
            Redis.isBusy = true;
            await job().finally(() => { Redis.isBusy = false; return ${free}; });`,
        },
      ]),
      long(['a client that never connects again', { options: '{ commandTimeout: 1000, retryStrategy: () => null }' }]),
    ] as const,
    'blames no lock with %s',
    async (_, file) => {
      const { isBroken, message, stories: finished } = await run(file, { stories: 33 });
      expect(isBroken, message).toBe(false);
      expect(finished).toBe(33);
    },
    { tags: ['long'] },
  );

  eachCase(
    [
      [
        'overlap',
        'a plain DEL, in another database',
        { release: 'redis.del(key)', options: '{ db: 3, commandTimeout: 1000 }' },
      ],
      ['wrong-unit', 'seconds for milliseconds', before('ttlMs *= 1000')],
      long(['overlap', 'no key on the server', { acquire: 'return { key, token };' }]),
      long([
        'overlap',
        'a plain DEL, and a lease of its own',
        {
          ...before('ttlMs = 30_000'),
          release: 'redis.del(key)',
          options: '{ commandTimeout: 1000, autoResendUnfulfilledCommands: false }',
        },
      ]),
      long([
        'lost-script',
        'a script that it loads only once',
        { ...before('await redis.evalsha(await sha, 0)'), top: "const sha = redis.script('LOAD', 'return 1');" },
      ]),
      long([
        'locked-out',
        'a flag that stays if the release fails',
        {
          top: 'let isBusy = false;',
          options: '{ commandTimeout: 300 }',
          withLock: `if (isBusy || !(${take})) return;
            isBusy = true;
            try { await job(); } finally { await ${free}; isBusy = false; }`,
        },
      ]),
      long([
        'never-expires',
        'a renewal that removes the expiry',
        {
          withLock: `if (!(${take})) return;
            const timer = setInterval(() => redis.eval("return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('set', KEYS[1], ARGV[1])", 1, key, token).catch(() => {}), ttlMs / 3);
            try { await job(); } finally { clearInterval(timer); await ${free}; }`,
        },
      ]),
      long([
        'renewal-stops',
        'a renewal that waits behind BLPOP',
        {
          options: '{ commandTimeout: 6000 }',
          withLock: `if (!(${take})) return redis.blpop(key + ':free', 5);
            const timer = setInterval(() => ${renew}.catch(() => {}), ttlMs / 3);
            try { await job(); } finally { clearInterval(timer); await ${free}; }`,
        },
      ]),
      long([
        'overlap',
        'an expiry by the clock of the client',
        {
          acquire: "return (await redis.set(key, token, 'PXAT', Date.now() + ttlMs, 'NX')) === 'OK' && { key, token };",
        },
      ]),
      long([
        'never-expires',
        'an extension by a point in time',
        { extend: renew.replace('token, ttlMs', 'token, Date.now() + ttlMs') },
      ]),
      long([
        'overlap',
        'an extension that gives the lock up, and hides it',
        { extend: `${free}.then(() => sleep(600, true))` },
      ]),
      long(['wrong-unit', 'an extension in seconds', { extend: renew.replace('pexpire', 'expire') }]),
      long([
        'overlap',
        'an extension that only looks at the key',
        { extend: 'redis.get(key).then((owner) => owner === token)' },
      ]),
      long([
        'overlap',
        'GET and DEL in two commands',
        { release: '(await redis.get(key)) === token && redis.del(key)' },
      ]),
      long(['overlap', 'an extension of the lock of others', { extend: 'redis.pexpire(key, ttlMs)' }]),
      long([
        'renewal-stops',
        'a renewal that ends with the first error',
        {
          withLock: `if (!(${take})) return;
            let isOn = true;
            const loop = async () => { while (isOn) { await sleep(ttlMs / 3); if (isOn) await ${renew}; } };
            loop().catch(() => {});
            try { await job(); } finally { isOn = false; await ${free}; }`,
        },
      ]),
      long([
        'never-granted',
        'a message that nobody hears',
        {
          withLock: `while (!(${take})) {
              const listener = redis.duplicate({ commandTimeout: undefined });
              await listener.subscribe(key + ':free');
              await new Promise((go) => listener.once('message', go));
              listener.disconnect();
            }
            try { await job(); } finally { await ${free}; await redis.publish(key + ':free', '1'); }`,
        },
      ]),
    ] as const,
    'finds %s in a lock with %s',
    async (bug, _, file) => {
      const { story, text } = await firstBug(written(file), { env: 'REDIS_URL' });
      expect(story?.mistake, text).toBe(bug);
    },
  );

  it('tells that a program ends, because nobody handles an error', async () => {
    const path = join(folder, 'crash.mjs');
    writeFileSync(
      path,
      `import { createClient } from 'redis';
const client = createClient({ url: process.env.REDIS_URL });
const ready = client.connect();
export async function withLock(key, ttlMs, job) {
  await ready;
  if ((await client.set(key, 'me', { NX: true, PX: ttlMs })) !== 'OK') return;
  try { await job(); } finally { await client.del(key); }
}`,
    );
    const { found, isBroken, message } = await simulateLock(path, {
      env: 'REDIS_URL',
      fault: 'cut-replies',
      stories: 33,
    });
    expect(found?.mistake, message).toBe('crashes');
    expect(isBroken).toBe(false);
    expect(message).toMatch(/Cause +The process ended with an error event without a listener: Error: /);
  });

  eachCase(
    [long(['pipelined']), long(['node-redis']), long(['ioredis'])] as const,
    'runs the locks of lockbench with the client %s',
    async (client) => {
      expect(await simulateLock('single', { client, stories: 33 })).toMatchObject({ isBroken: false });
      expect(await simulateLock('single-del', { client, stories: testCases })).toMatchObject({
        found: { mistake: 'overlap' },
      });
    },
  );

  it('tells a lock how long the server has been running', { tags: ['long'] }, async () => {
    const acquire = `if (!(${take})) return null;
      const [, seconds] = /uptime_in_seconds:(\\d+)/.exec(await redis.info());
      return seconds * 1000 > ttlMs && { key, token };`;
    const options = { fault: 'restart-empty', stories: 33 };
    expect((await run({}, options)).found?.mistake).toBe('overlap');
    expect((await run({ acquire }, options)).found).toBeNull();
  });

  it('names the lines of a lock with node-redis', { tags: ['long'] }, async () => {
    const { message } = await run(`import { createClient } from 'redis';
export default async () => {
  const client = await createClient({ url: process.env.REDIS_URL }).on('error', () => {}).connect();
  return {
    acquire: async (key, ttlMs) => (await client.set(key, 'me', { NX: true, PX: ttlMs })) === 'OK' && { key },
    release: ({ key }) => client.del(key),
  };
};`);
    expect(message).toMatch(/sends DEL the-lock → 1 +line 6/);
    expect(message).toMatch(/sends SET the-lock .* OK +line 5/);
  });

  it('blames a missing timeout on the client, and not on the lock', { tags: ['long'] }, async () => {
    const { found, isBroken, message } = await run({ options: '{}' }, { stories: 600 });
    expect(found?.mistake, message).toBe('stuck');
    expect(isBroken).toBe(false);
  });

  it('tells whether the lock stays after a job that fails', { tags: ['long'] }, async () => {
    const careful = await run({ withLock: `if (${take}) await job().finally(() => ${free});` }, { stories: 1 });
    const careless = await run({ withLock: `if (${take}) await job().then(() => ${free});` }, { stories: 1 });
    expect([careful.staysAfterFailedJob, careless.staysAfterFailedJob]).toEqual([false, true]);
    expect(careless.message).toContain('after a job fails, its lock stays held for 1.00s');
  });

  it('tells whether a cron job can run twice', { tags: ['long'] }, async () => {
    const released = await run({}, { stories: 1 });
    const kept = await run({ release: 'null' }, { stories: 1 });
    expect([released.runsCronJobsTwice, kept.runsCronJobsTwice]).toEqual([true, false]);
  });

  eachCase([['clock-jump'], long(['flushall'])] as const, 'breaks every lock with %s', async (fault) => {
    const { found, message } = await simulateLock('single', { fault, stories: testCases });
    expect(found?.mistake, message).toBe('overlap');
    expect(found?.trouble).toBe(fault);
  });

  eachCase(
    [
      ['redlock', 'clock-jump', 'overlap'],
      long(['redlock', 'delayed-restart', undefined]),
      long(['redlock', 'cut', undefined]),
      long(['failover', 'promote-current', undefined]),
      long(['failover@waitReplicas=1', 'promote-lagging', 'overlap']),
      long(['failover@waitReplicas=all', 'promote-lagging', undefined]),
    ] as const,
    'runs test cases on several servers: %s with %s',
    async (lock, fault, bug) => {
      const { found, message } = await simulateLock(lock, { fault, stories: 33 });
      expect(found?.mistake, message).toBe(bug);
      // Short enough for people who do not know the lock.
      expect(found?.events.filter(({ kind }) => kind !== 'command').length ?? 0).toBeLessThan(13);
    },
    { tags: ['long'] },
  );

  eachCase(
    [
      long(['has no renewal', 'false', '', undefined]),
      long(['renews its lease', 'true', '', undefined]),
      long(['renews its lease only once', 'count === 1', '', 'renewal-stops']),
      long(['extends the key that refuses it', 'true', 'else await redis.pexpire(key, ttlMs);', 'renewal-goes-on']),
    ] as const,
    'tells the keys of a holder from those of failed attempts, if a lock on three servers %s',
    async (_, isRenewed, otherwise, bug) => {
      const file = sequentialRedlock(isRenewed, otherwise);
      const { story, text } = await firstBug(written(file), { nodes: '3', stories: '110' });
      expect(story?.mistake, text).toBe(bug);
    },
  );

  eachCase(
    [
      long(['no-expiry', 'never-expires']),
      long(['quorum-off-by-one', 'overlap']),
      long(['release-without-owner', 'overlap']),
    ] as const,
    'finds the bug of the broken design %s',
    async (design, bug) => {
      const file = fileURLToPath(new URL(`../../../test-data/mutants/${design}.js`, import.meta.url));
      const first = await simulateLock(file, { stories: testCases });
      expect(first.found?.mistake, first.message).toBe(bug);
      const again = await simulateLock(file, { story: first.found!.text! });
      expect(again.found).toEqual(first.found);
    },
  );

  it('tells how the storage refuses a late write', async () => {
    const { refusal } = await simulateLock('single-fenced', { fault: 'pause-before-write', stories: 33 });
    const traced = refusal!.events.filter(({ kind }) => kind === 'refusal').map(({ text }) => text);
    expect(traced[0]).toMatch(/^the storage rejects [ABC]'s write, because token \d+ is older than token \d+$/);
  });

  it('gives tokens that differ only in their end different placeholders', { tags: ['long'] }, async () => {
    const { found } = await run({
      top: 'const prefix = randomUUID(); let counter = 0;',
      acquire: "return (await redis.set(key, `${prefix}-${(counter += 1)}`, 'PX', ttlMs, 'NX')) === 'OK' && { key };",
      release: 'redis.del(key)',
    });
    const tokens = found!.events.flatMap(({ text }) => /sends SET \S+ (<\d+>)/.exec(text)?.[1] ?? []);
    expect(tokens.length).toBeGreaterThan(1);
    expect(new Set(tokens).size).toBe(tokens.length);
  });

  it('runs the same test case again', { tags: ['long'] }, async () => {
    // The test case must not depend on the real process, or on the time that an import takes.
    const file = {
      ...before("await redis.echo((await import('node:os')).hostname() + process.pid)"),
      release: 'redis.del(key)',
    };
    const first = await run(file);
    const again = await run(file, { story: first.found!.text! });
    expect(again.found).toEqual(first.found);
    expect(first.message).toContain(` --env REDIS_URL --story ${first.found!.text}`);
    expect(first.message).toMatch(/this deletes [ABC]'s lock/);
  });

  it('refuses what cannot run on a simulated clock', async () => {
    await expect(simulateLock('etcd')).rejects.toThrow('etcd cannot run on a simulated clock');
    await expect(simulateLock('single', { fault: 'promote-lagging' })).rejects.toThrow('needs a primary with replicas');
  });

  const caught = (code: string): LockFile => before(`try { ${code} } catch {}`);
  eachCase(
    [
      ['starts other programs', caught("(await import('node:child_process')).execSync('true')")],
      long(['starts threads', caught("new (await import('node:worker_threads')).Worker('', { eval: true })")]),
      long(['loads a native add-on', caught("process.dlopen({}, 'missing.node')")]),
      ['loads a native add-on', caught("(await import('node:ffi')).dlopen('missing.so')")],
      long(['uses keyspace notifications', caught("await redis.duplicate().subscribe('__keyevent@0__:expired')")]),
      long([
        'keeps its Redis client in a package',
        lockFile({}).replace('const redis =', 'const redis = Redis.client ??='),
      ]),
    ] as const,
    'refuses a lock that %s',
    async (reason, file) => {
      await expect(run(file)).rejects.toMatchObject({
        message: expect.stringContaining(reason) as string,
        hint: expect.stringMatching(/bench simulate \S+\.mjs --env REDIS_URL --real-time$/) as string,
      });
    },
  );

  eachCase(
    [
      ['released-early', `if (${take}) try { return job(); } finally { await ${free}; }`, 'after its job had started'],
      long(['not-refused', `${take}; await job();`, 'its last command had not acquired the lock']),
    ] as const,
    'names the cause %s of an overlap',
    async (cause, withLock, words) => {
      const { found, message } = await run({ withLock });
      expect(found?.cause, message).toBe(cause);
      expect(message.replace(/\s+/g, ' ')).toContain(words);
    },
    { tags: ['long'] },
  );

  it('finds no second holder if an extension gives the lock up, and says so later', { tags: ['long'] }, async () => {
    const { findings, message } = await run({ extend: `${free}.then(() => sleep(400, false))` });
    const bugs = findings.filter(({ isMistake }) => isMistake).map(({ name }) => name);
    expect(bugs, message).toEqual(['call-fails']);
  });

  it('does not pass a lock that nobody gets', { tags: ['long'] }, async () => {
    await expect(run(before('redis.sett()'))).rejects.toThrow(/:5: the lock threw an error: .* not a function/);
    await expect(run({ withLock: 'await ttlMs();' })).rejects.toMatchObject({
      hint: expect.stringContaining('calls withLock(name, ttlMs, job)') as string,
    });
  });

  it('reports all different bugs, except for the accepted ones', { tags: ['long'] }, async () => {
    const acquire = `try { return ${take} && { key, token }; } catch { return { key, token }; }`;
    const file = { acquire, release: 'redis.del(key)' };
    const bugs = ({ findings }: SimulatedLock): unknown =>
      findings.filter(({ isMistake }) => isMistake).map(({ name }) => name);
    expect(bugs(await run(file))).toEqual(expect.arrayContaining(['late-release', 'fails-open']));
    expect(bugs(await run(file, { accept: 'fails-open' }))).not.toContain('fails-open');
    const accepted = await run({ acquire }, { accept: 'fails-open' });
    expect(accepted.isBroken, accepted.message).toBe(false);
    expect(accepted.message).toMatch(/accepted\s+\[fails-open]/);
    await expect(run(file, { accept: 'fail-open' })).rejects.toThrow('fails-open');
  });

  it('does not pass a lock whose processes crash before any fault', { tags: ['long'] }, async () => {
    const file = before("setTimeout(() => { throw new Error('late'); }, 300)");
    await expect(run(file)).rejects.toThrow(/^INCONCLUSIVE/);
  });

  it('finds the packages of an app whose tsconfig.json has a baseUrl', { tags: ['long'] }, async () => {
    const app = join(folder, 'app');
    mkdirSync(join(app, 'node_modules', 'settings'), { recursive: true });
    writeFileSync(join(app, 'node_modules', 'settings', 'index.js'), 'exports.prefix = "shop:";');
    writeFileSync(join(app, 'package.json'), '{ "type": "module" }');
    writeFileSync(join(app, 'tsconfig.json'), '{ "compilerOptions": { "baseUrl": "." } }');
    writeFileSync(join(app, 'lock.ts'), `import { prefix } from 'settings'; ${lockFile(before('key = prefix + key'))}`);
    expect(await simulateLock(join(app, 'lock.ts'), { env: 'REDIS_URL', stories: 11 })).toMatchObject({
      isBroken: false,
    });
  });

  it('lets no dead process connect again', { tags: ['long'] }, async () => {
    // A plain DEL does harm only if it arrives late or twice.
    const { found, message } = await run({ release: 'redis.del(key)' }, { fault: 'crash-holder', stories: 110 });
    expect(found, message).toBeNull();
  });
});
