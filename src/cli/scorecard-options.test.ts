import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { silent } from '../base/observer.js';
import { LockbenchError, type Plan } from '../contract/index.js';
import { openCatalogue } from '../plan/catalogue.js';
import type { RawOptions } from '../plan/options.js';
import { resolvePlan } from '../plan/resolve.js';
import { benchmarkLocks, shippedAs } from '../scorecard/benchmark.js';
import type { Args } from './args.js';
import { parseArguments } from './parse.js';
import { benchmarkPlanOf, writeCode } from './scorecard-options.js';
import { prepareScorecard } from './scorecard.js';
import { makeTempFolder, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

const folder = makeTempFolder();
const [load, lock] = ['requests.csv', 'lock.mjs'].map((name) => join(folder, name));
writeFileSync(load, 'at,key,held_ms\n08:00:00.5,a,5\n08:00:09,a,2500\n08:00:09.5,a,5');
writeFileSync(lock, 'export default { withLock: (name, ttlMs, job) => job() };');

const planOf = async (options: RawOptions, ...words: string[]) =>
  (await prepareScorecard({ _: ['scorecard', ...words], ...options } as Args, () => {})).plan;

it('plans a benchmark for a file or a threshold, and simulates any other load', async () => {
  const file = { load, columns: 'requested=at,key=key,duration=held_ms', duration: '2s', wait: '3s' };
  expect(await planOf(file)).toMatchObject({ benchmark: { replay: { requests: 2 }, waitMs: 3000, thresholds: [] } });
  expect(await planOf({ ...file, where: 'at=08:00:09' })).toMatchObject({ benchmark: { replay: { requests: 1 } } });
  const limited = await planOf({ rate: '50', threshold: 'failed<1%' });
  expect([limited, 'load' in (limited as object)]).toMatchObject([
    { benchmark: { rateHz: 50, thresholds: [{ limit: 0.01 }] } },
    false,
  ]);
  expect(Object.keys((await planOf({ rate: '50' }))!)).toEqual(['strategies', 'trials', 'full', 'load']);
});

it.each([
  [{ rate: '50', threshold: 'outage<1s' }, /cannot check outage<1s, because its fault tests use short timers/],
  [{ rate: '50', threshold: 'single:failed<1%' }, /holds all locks to the same limits/],
  [{ threshold: 'failed<1%' }, /--threshold applies to a load/],
  [{ rate: '50', duration: '5s' }, /--duration needs --load FILE or --threshold/],
  [{ rate: '50', where: 'a=b' }, /--where needs --load FILE/],
  [{ rate: 'max', threshold: 'failed<1%' }, /expected one number/],
])('refuses %j', (options, message) => expect(planOf(options)).rejects.toThrow(message));

it("always tests single beside a user's lock", async () => {
  expect(await planOf({ strategy: 'redlock' }, lock)).toMatchObject({ strategies: [lock, 'redlock', 'single'] });
  expect(await planOf({ strategy: ['redlock', lock] })).toMatchObject({ strategies: [lock, 'redlock', 'single'] });
  expect(await planOf({ strategy: 'redlock' })).toMatchObject({ strategies: ['redlock'] });
});

describe('the lock that is measured', async () => {
  const catalogue = await openCatalogue({ strategy: lock });
  const resolve = (options: RawOptions) => resolvePlan(options, catalogue, 0);
  const tools = { resolve, out: folder, lockTests: new Map(), signal: new AbortController().signal };
  const shipped = (strategy: string) =>
    shippedAs(
      strategy,
      { waitMs: 3000 },
      { ...tools, writeCode: (design, settings) => writeCode(folder, design, settings, 0) },
    );
  const retry = { kind: 'uniform', minMs: 10, maxMs: 30 };

  it('has a TTL that outlasts its jobs', () => {
    const ttlOf = (hold: string) => benchmarkPlanOf({ strategy: 'single', rate: '0.1', hold }, resolve).ttlMs;
    expect(['5ms', '3s'].map(ttlOf)).toEqual([2000, 10_000]);
  });

  it("is the generated one, on the row's servers", async () => {
    expect(await shipped('redlock')).toMatchObject({
      lock: { label: 'redlock', file: expect.stringContaining('redlock-code'), topology: { nodes: 5 } },
      code: expect.stringMatching(/--like redlock --wait 3s$/),
    });
  });

  it('is built in, and retries like the generated single, if it has no code or other options', async () => {
    for (const name of ['failover', 'redlock@nodes=3,quorum=all'])
      expect(await shipped(name)).toMatchObject({ lock: { file: null, retry }, persistence: 'none' });
    expect(await shipped('etcd')).toMatchObject({ persistence: 'always' });
  });

  it('has fsync if its fault tests have it, and is inconclusive if its run fails', async () => {
    const refuse = ({ persistence }: Plan) =>
      Promise.reject(new LockbenchError('BAD_ARGUMENT', `fsync ${persistence}`));
    const options = { ...tools, writeCode: () => Promise.resolve(null) };
    const results = await benchmarkLocks(['single', 'etcd'], resolve({ strategy: 'single' }), options, silent, refuse);
    expect([...results.values()]).toEqual(
      ['none', 'always'].map((fsync) => ({ outcome: 'inconclusive', why: `fsync ${fsync}` })),
    );
  });

  it("is the user's with its own retries", async () => {
    expect((await shipped(lock)).lock.retry).toMatchObject({ ...retry, onlyIfSingleAttempt: true });
  });
});

it.each([
  [
    ['./a.mjs', 'single-fair', 'redlock@nodes=3'],
    ['scorecard', './a.mjs'],
    ['single-fair', 'redlock@nodes=3'],
  ],
  [['single', './a.mjs'], ['scorecard', './a.mjs'], ['single']],
  [['single', 'redlock'], ['scorecard'], ['single', 'redlock']],
])('takes the locks %j as arguments', async (words, _, strategy) => {
  expect(await parseArguments(['scorecard', ...words], ['scorecard'])).toMatchObject({ _, strategy });
});
