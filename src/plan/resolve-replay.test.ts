import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, it } from 'vitest';
import { systemTempFolder } from '../base/temp-folder.js';
import type { Plan } from '../contract/index.js';
import { keyLimitHz } from '../measure/metrics/capacity.js';
import { loadHeading } from '../reports/benchmark/loads.js';
import { run } from '../reports/benchmark/testing.js';
import { loadOfResult, reusedLoad, shownLoad } from '../rules/load-options.js';
import { withRate } from '../rules/replay.js';
import { roundPlanOf, warmupPlanOf } from '../rules/round-plan.js';
import { replayedRequests } from '../user-code/traffic/traffic-file.js';
import { catalogueFor } from './catalogue.js';
import { describePlan } from './describe.js';
import type { RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { restorePlan, storedOptions } from './stored-plan.js';
import { unusedOptions } from './unused-options.js';

const folder = mkdtempSync(join(systemTempFolder(), 'lockbench-replay-'));
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const burst = write('burst.csv', `time_ms,key,duration_ms\n${'1,a,50\n'.repeat(99)}19500,a,50\n`);
const withoutJobs = write('keys.csv', 'time_ms,key\n1,a\n2,a\n3,a\n1500,b\n');

async function planOf(options: RawOptions): Promise<Plan> {
  const raw = { strategy: 'single,single-fair', load: burst, workers: 2, ...options };
  return resolvePlan(raw, await catalogueFor(raw, true), 1);
}
const restored = async (plan: Plan): Promise<Plan> => restorePlan(plan, await catalogueFor(storedOptions(plan)));

it('measures long jobs for the length of the file, at the same time, without a queue from a warm-up', async () => {
  const plan = await planOf({ threshold: 'wait.p99<1s' });
  expect(plan).toMatchObject({ load: 'replay', rateHz: 5, durationMs: 20_000, keys: 1, holdMs: 50, warmupMs: 300 });
  expect(plan.measurements).toMatchObject([{ windowMs: 20_000, windows: 1, queueWarmupMs: 0, isConcurrent: true }]);
  expect(describePlan(plan).slice(1, 4)).toEqual([
    'replay of all of burst.csv: 100 requests in 20s (columns requested=time_ms,key=key,duration=duration_ms)',
    expect.stringContaining('taken as those of the requests'),
    expect.stringMatching(/1 key, hold 50ms, 5 requests per second on average$/),
  ]);
  expect(unusedOptions({ think: 1, duration: '5m' }, plan)).toHaveLength(2);
});

it('has a client for each request of a burst, even on one key', async () => {
  // One worker gets 50 requests, and the reserve is a quarter and four standard deviations.
  expect((await planOf({})).contenders).toBe(Math.ceil(1.25 * 50 + 4 * Math.sqrt(50)));
  expect((await planOf({ clients: 4 })).contenders).toBe(2);
});

it('keeps clients for waiting requests until they would have their lock or give up', async () => {
  const rows = Array.from({ length: 100 }, (_, at) => `${100 * at + 1},a,200\n`).join('');
  const load = write('queue.csv', `time_ms,key,duration_ms\n${rows}`);
  const contendersOf = async (wait: string) =>
    (await planOf({ load, wait, workers: 1, retry: 'full-jitter' })).contenders;
  const withReserve = (peak: number): number => Math.ceil(1.25 * peak + 4 * Math.sqrt(peak));
  // Ten requests arrive per second, and each stays for the wait and its job.
  expect(await contendersOf('3s')).toBe(withReserve(33));
  // Request n waits 101 n ms at a fair lock, and stays 202 n + 701 ms. At 9,900 ms, those from 31 on are there.
  expect(await contendersOf('60s')).toBe(withReserve(69));
});

it('takes the jobs from --hold if the file has none, and the limit of the rate from its hottest key', async () => {
  const plan = await planOf({ load: withoutJobs, hold: '10ms' });
  expect([plan.holdMs, plan.keys, keyLimitHz(plan)]).toEqual([10, 2, 1000 / 7.5]);
  expect(await restored(plan)).toEqual(plan);
});

it('replays the same part at every rate, also from a stored plan', async () => {
  const recorded = await planOf({ duration: '10s', clients: 8 });
  const doubled = await planOf({ duration: '10s', clients: 8, rate: 19.8 });
  expect(doubled).toMatchObject({ durationMs: 5000, holdMs: 50, replay: { requests: 99, speed: 2 } });
  expect(unusedOptions({ duration: '10s' }, recorded)).toEqual([]);
  expect(withRate(recorded, 19.8)).toEqual(doubled);
  expect(await restored(doubled)).toEqual(doubled);
});

it('repeats the load of a stored result, and shows a changed file as a difference', async () => {
  const { replay, rateHz, durationMs } = await planOf({ rate: 10 });
  const stored = run('single', {
    replay: replay!,
    durationMs,
    load: { shape: 'replay', targetHz: rateHz, achievedHz: 1 },
  });
  expect((await planOf(reusedLoad(loadOfResult(stored)))).replay).toEqual(replay);
  expect(shownLoad({ ...stored, replay: { ...replay!, sha256: 'other' } })).not.toEqual(shownLoad(stored));
  expect(loadHeading({ ...stored, keys: 2, keyChoice: 'recorded', holdMs: 50 }).settings).toEqual(
    expect.arrayContaining(['10 requests/s (burst.csv × 2)', '2 keys', 'recorded jobs (mean 50ms)']),
  );
});

const logged = write('logged.csv', 'at,lock,waited,held\n1000,a,0,100\n1050,b,300,50\n1200,c,400,\n');
const columns = 'released=at:ms,key=lock,duration=held:ms,wait=waited:ms';

it('keeps the columns in a stored plan and in a stored result, and reads the file anew for other columns', async () => {
  const plan = await planOf({ load: logged, columns });
  expect(await restored(plan)).toEqual(plan);
  const stored = run('single', { replay: plan.replay!, load: { shape: 'replay', targetHz: 3, achievedHz: 1 } });
  expect([loadOfResult(stored)['columns'], shownLoad(stored)['--columns']]).toEqual([columns, columns]);
  const other = await planOf({ load: logged, columns: columns.replace('released', 'requested') });
  const startsOf = (one: Plan): number[] => [...replayedRequests(one)!.atMs].map(Math.round);
  expect([startsOf(plan), startsOf(other)]).toEqual([
    [0, 100, 200],
    [0, 50, 200],
  ]);
  expect(unusedOptions({ columns }, plan)).toEqual([]);
  expect(unusedOptions({ columns }, await planOf({ load: 'closed' }))).toHaveLength(1);
});

it('keeps --where in a stored plan and in a stored result, and reads the file anew for other rows', async () => {
  const load = write('kinds.csv', 'time_ms,key,msg\n0,a,"lock, shared"\n5,b,cache hit\n9,c,"lock, shared"');
  const where = ['msg=lock, shared', 'msg=lock busy'];
  const plan = await planOf({ load, where });
  expect(await restored(plan)).toEqual(plan);
  const stored = run('single', { replay: plan.replay!, load: { shape: 'replay', targetHz: 3, achievedHz: 1 } });
  expect([loadOfResult(stored)['where'], shownLoad(stored)['--where']]).toEqual([
    where,
    'msg=lock busy, msg=lock, shared',
  ]);
  const other = await planOf({ load, where: ['msg=cache hit', 'msg=lock busy'] });
  expect([plan, other].map((one) => replayedRequests(one)!.atMs.at(-1))).toEqual([9, expect.closeTo(0)]);
  expect(unusedOptions({ where }, await planOf({ load: 'closed' }))).toHaveLength(1);
});

it('runs with a column that may be the duration only with --hold, also after a run that had it', async () => {
  const load = write('unclear.csv', 'time_ms,key,exec_ms\n1,a,50\n');
  const plan = await planOf({ load, hold: '5ms' });
  expect(await restored(plan)).toEqual(plan);
  await expect(planOf({ load })).rejects.toMatchObject({
    message: expect.stringContaining('may be in the column "exec_ms"'),
    hint: expect.stringContaining('--columns MOMENT=time_ms,key=key,duration=NAME'),
  });
});

it('does not ask for the duration again when it reads the file of a plan for the first time', async () => {
  const { replay } = await planOf({ load: write('read.csv', 'time_ms,key,exec_ms\n1,a,70\n'), hold: '5ms' });
  const text = 'time_ms,key,exec_ms\n1,a,80\n';
  const unread = { file: write('unread.csv', text), sha256: createHash('sha256').update(text).digest('hex') };
  expect(replayedRequests({ replay: { ...replay!, ...unread } })).toMatchObject({ keys: { length: 1 }, jobsMs: null });
});

it.each([
  [gzipSync('time,key'), /is compressed with gzip/, /gunzip -c/],
  ['PK\x03\x04', /is a zip archive/, /unzip/],
  ['[\n {"time":1799138980}]', /is a JSON array/, /jq -c '.\[\]'/],
  ['[\n{"time":1799138980,"key":"a"},\n{"time":1799138981,"key":"a"}\n]', /is a JSON array/, /jq -c '.\[\]'/],
  ['{\n  "time": 1799138980,\n  "key": "a"\n}', /several lines for each object/, /jq -c \. /],
  ['-[ RECORD 1 ]--\ntime | 08:00:00\nkey  | a', /psql's expanded display/, /psql --csv/],
  ['time=08:00:00 msg="got it, finally" key=a', /is logfmt/, /as CSV or as JSON lines/],
])('says what a file is that has another format, and how to convert it: %#', async (content, message, hint) => {
  await expect(planOf({ load: write('other.csv', content) })).rejects.toMatchObject({
    message: expect.stringMatching(message),
    hint: expect.stringMatching(hint),
  });
});

it('sends no recorded request in the warm-up or in the uncontended phase', async () => {
  const plan = await planOf({ strategy: 'redlock', zones: '1ms,2ms,3ms' });
  const [lock] = plan.strategies;
  const rounds = [warmupPlanOf(plan, lock, 100), roundPlanOf(plan, 'free', lock), roundPlanOf(plan, 'chosen', lock)];
  expect(rounds.map((round) => replayedRequests(round)?.keys.length)).toEqual([undefined, undefined, 100]);
  expect(warmupPlanOf(await planOf({}), lock, 100).replay).toBeUndefined();
});

it('notices that the file of a stored plan has changed, but keeps its rows for a run that has begun', async () => {
  const load = write('changing.csv', 'time_ms,key\n1,a\n');
  const plan = await planOf({ load });
  write('changing.csv', 'time_ms,key\n1,a\n2,b\n');
  await expect(restored(plan)).rejects.toThrow(/changing.csv has changed/);
  expect(replayedRequests(plan)?.keys).toHaveLength(1);
  expect(() => replayedRequests({ replay: { ...plan.replay!, sha256: 'other' } })).toThrow(/has changed/);
});

it.each([
  [{ keys: 5 }, /Remove --keys/],
  [{ 'key-choice': 'zipf' }, /Remove --key-choice/],
  [{ operations: 5 }, /instead of --operations/],
  [{ machines: 2 }, /Remove --machines/],
  [{ hold: '5ms' }, /Remove --hold/],
  [{ hold: '5ms..9ms' }, /Remove --hold/],
  [{ rate: '5..50' }, /a ramp would distort/],
  [{ rate: 0.001 }, /Use a higher --rate/],
  [{ strategy: 'single', topology: 'sentinel', fault: 'failover' }, /needs a constant load/],
  [{ strategy: './docs/payments.calls.mjs' }, /application test makes calls/],
  [{ load: 'replay' }, /needs a file/],
  [{ load: 'missing.csv' }, /--load missing.csv: the file does not exist/],
  [{ load: 'randm' }, /Did you mean random/],
])('refuses %j', (options, message) => expect(planOf(options)).rejects.toThrow(message));
