/** Follows requests through real clients, and checks the timeline that a worker would report. */
import { afterAll, describe, expect, it } from 'vitest';
import type { RequestTimeline, Result, RunResult } from '../../../contract/index.js';
import type { RawOptions } from '../../../plan/options.js';
import { summaryOfRun } from '../../../reports/benchmark/answer.js';
import { requestTraces } from '../../../reports/benchmark/one-request.js';
import { profileTables } from '../../../reports/benchmark/traffic.js';
import { lockFiles } from '../../run/lock-files.testing.js';

const { file, measure, remove } = lockFiles();
afterAll(remove);

const clients = {
  ioredis: `import Redis from 'ioredis'; const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 5000 }).on('error', () => {}); const send = (name, ...args) => redis.call(name, ...args); export const close = () => redis.disconnect();`,
  pipelined: `import Redis from 'ioredis'; const redis = new Redis(process.env.REDIS_URL, { enableAutoPipelining: true }).on('error', () => {}); const send = (name, ...args) => redis[name.toLowerCase()](...args); export const close = () => redis.disconnect();`,
  'node-redis': `import { createClient } from 'redis'; const redis = await createClient({ url: process.env.REDIS_URL }).on('error', () => {}).connect(); const send = (...words) => redis.sendCommand(words.map(String)); export const close = () => redis.destroy();`,
};

/** `send` is on line 1, `before` on line 4, and `release` on line 7. */
function adapter(name: string, client: string, before: string, release = "await send('DEL', key);"): string {
  return file(
    `${name}.mjs`,
    `${client}
    import { setTimeout as sleep } from 'node:timers/promises'; let calls = 0;
    export async function acquire(key, ttlMs) {
      calls += 1; ${before}
      return (await send('SET', key, 'ann@example.com', 'PX', ttlMs, 'NX')) === 'OK' && { key };
    }
    export async function release({ key }) { ${release} }`,
  );
}

const run = (strategy: string, options: RawOptions = {}): Promise<Result> =>
  measure({ strategy, env: 'REDIS_URL', keys: '1', contenders: '1', duration: '400ms', ...options });
const rowsOf = ({ request }: RunResult) =>
  request!.lines.filter(({ text }) => !text.includes('gap')).map(({ place, text }) => [place, text]);

describe('the slowest request', () => {
  it.each(Object.entries(clients))('has its sleep, its commands and their lines, with %s', async (name, client) => {
    const { runs } = await run(adapter(name, client, 'await sleep(120);'));
    expect(rowsOf(runs[0])).toEqual([
      [`${name}.mjs:4`, 'sleeps'],
      [`${name}.mjs:1`, 'SET KEY <1> PX 2000 NX → OK'],
      [null, 'has the lock, and runs its job'],
      [`${name}.mjs:1`, 'DEL KEY → 1'],
      [null, 'release returns'],
    ]);
    expect(runs[0].request).toMatchObject({ kind: 'slowest', isSlowAtOnce: true });
    expect(runs[0].request!.lines[0].ms).toBeGreaterThan(115);
    expect(requestTraces(runs)).toMatchObject([{ isLeading: true }]);
  });

  it("shows lockbench's retries, but only in the full report", async () => {
    const release = "await send('PEXPIRE', key, 150);";
    const { runs } = await run(adapter('retried', clients.ioredis, '', release), { retry: 'fixed:2ms' });
    const [refused, paused] = runs[0].request!.lines.filter(({ text }) => !text.includes('gap'));
    expect(refused.text).toMatch(/^SET KEY .* → nil$/);
    expect(paused.text).toBe('lockbench waits to retry, after acquire returns without the lock');
    expect([refused.count > 12, paused.count]).toEqual([true, refused.count]);
    expect(runs[0].request!.lines.length).toBeLessThan(9);
    expect([paused.isOpen, paused.ms >= paused.count]).toEqual([undefined, true]);
    expect(
      requestTraces([{ ...runs[0], request: { ...runs[0].request!, isSlowAtOnce: undefined as never } }]),
    ).toMatchObject([{ isDetail: true }]);
  });

  it('has a gap where the lock waits for something else, and a cancelled timer leaves no line', async () => {
    const before =
      'const timer = setTimeout(() => {}, 5000); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120); clearTimeout(timer);';
    const { runs } = await run(adapter('gap', clients.ioredis, before));
    expect(runs[0].request!.lines[0]).toMatchObject({ text: 'a gap without a command or a sleep', place: null });
    expect(JSON.stringify(runs[0].request)).not.toContain('sleeps');
  });
});

it('prefers a request that failed, with the reply that its lock has swallowed', async () => {
  const before = `if (calls % 5 === 0) await send('HGET', key).catch(() => new Promise((done) => setTimeout(done, 8))).then(() => { throw new RangeError('no lock'); }); else await sleep(30);`;
  const { runs } = await run(adapter('fails', clients.ioredis, before), { retries: '0' });
  expect(runs[0].request!.kind).toBe('failed');
  expect(rowsOf(runs[0])).toEqual([
    ['fails.mjs:1', expect.stringMatching(/^HGET KEY → error: ERR wrong number of arguments/)],
    ['fails.mjs:4', 'sleeps'],
    ['fails.mjs:4', 'acquire throws RangeError: no lock'],
  ]);
});

it('shows a request whose release has thrown', async () => {
  const release = "await send('DEL', key); throw new RangeError('too late');";
  const { runs } = await run(adapter('release', clients.ioredis, '', release));
  expect([runs[0].request!.kind, rowsOf(runs[0]).at(-1)]).toEqual([
    'failed',
    ['release.mjs:7', 'release throws RangeError: too late'],
  ]);
});

it('counts the releases that send no command, but not those that send it later', async () => {
  const release =
    "if (calls % 4 === 1) setImmediate(() => send('DEL', key)); else if (calls % 4 > 1) await send('DEL', key);";
  const { runs } = await run(adapter('silent', clients.ioredis, '', release), { keys: '100000', duration: '600ms' });
  const { silentReleases = 0, jobs } = runs[0].profile!;
  expect(Math.abs(silentReleases - jobs / 4)).toBeLessThan(3);
  expect(profileTables(runs)[0].remarks).toContainEqual(expect.stringMatching(/ of \d+ releases sent no command/));
});

it('says that it cannot follow another client', async () => {
  const client = 'const send = async () => { throw new Error("down"); };';
  const { runs } = await run(adapter('unknown', client, ''), { retries: '0' });
  expect(runs[0].request).toMatchObject({ kind: 'failed', hasUnknownClient: true } satisfies Partial<RequestTimeline>);
  expect(requestTraces(runs)[0].events.at(-1)!.text).toContain('cannot be followed');
});

const hang = "if (calls > 3) await send('PING').then(() => send('BLPOP', `${key}:never`, 0));";

it.concurrent.each([
  ['acquire', hang, undefined],
  ['release', '', `await send('DEL', key); ${hang}`],
])(
  'leads with requests whose %s hangs, also if that began in an unwatched round',
  async (call, before, release) => {
    const free = { keys: '2', workers: '2', wait: '100ms', 'key-choice': 'own', hold: '0', think: '0' };
    const client = clients.ioredis.replace('commandTimeout: 5000', '');
    const result = await run(adapter(`hung-${call}`, client, before, release), free);
    const [one] = result.runs;
    expect([one.isWatched, one.request]).toMatchObject([true, { kind: 'hung', hungCount: 2 }]);
    expect(rowsOf(one).slice(-2)).toEqual([
      [`hung-${call}.mjs:1`, expect.stringMatching(/^BLPOP .* → no reply$/)],
      [null, `${call} has not returned`],
    ]);
    const { answer } = summaryOfRun(result);
    expect(answer[0]).toMatch(
      /^hung-\w+: 2 requests hung for up to .*, also while no job ran on their keys.*\.mjs:1\.$/,
    );
    expect(answer.join()).not.toContain('too short');
  },
  90_000,
);
