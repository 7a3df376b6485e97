/** Runs adapters on a real server, to see which rounds are watched and what a failure in an unwatched round does. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import type { Plan, Result } from '../../contract/index.js';
import { openCatalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { bench, makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import { readRounds } from '../../stored/round.js';
import { lockFiles } from './lock-files.testing.js';
import { mayBeUnwatched } from './watching.js';

const { file, measure, remove } = lockFiles();
afterAll(remove);
afterAll(removeTempFolders);

const catalogue = await openCatalogue();
const free = { 'key-choice': 'own', hold: '0', think: '0' };
const planOf = (options: RawOptions): Plan => resolvePlan({ strategy: 'single', ...options }, catalogue, 1);

it.each<[RawOptions, boolean[]]>([
  [{}, [true, false, false]],
  [free, [true]],
  [{ ...free, think: '5ms' }, [true]],
  [{ ...free, 'key-choice': 'uniform', keys: '100' }, [false]],
  [{ ...free, hold: '1ms' }, [false]],
  [{ ...free, latency: '1ms' }, [false]],
  [{ ...free, fault: 'freeze@1s+1s' }, [false]],
  [{ ...free, workload: 'inventory' }, [false]],
  [{ 'key-choice': 'own', hold: '0', rate: '100' }, [false]],
])('leaves only plain loops unwatched: %j', (options, expected) => {
  const plan = planOf(options);
  expect(plan.measurements.map((phase) => mayBeUnwatched(plan, phase, plan.strategies))).toEqual(expected);
});

/** `before` runs at the start of each acquire, and can use `calls`. */
const adapter = (name: string, before = ''): string =>
  file(
    name,
    `import Redis from 'ioredis';
    const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
    let calls = 0;
    export async function acquire(key, ttlMs) {
      calls += 1;
      ${before}
      return (await redis.set(key, 'held', 'PX', ttlMs, 'NX')) === 'OK' && { key };
    }
    export const release = ({ key }) => redis.del(key);
    export const close = () => redis.disconnect();`,
  );

const run = (strategy: string): Promise<Result> =>
  measure({ ...free, strategy, env: 'REDIS_URL', duration: '400ms', retries: '0' });
const kindsOf = ({ folder }: Result) => readRounds(folder!).map(({ round }) => round.watching ?? 'on');

it('times a lock unwatched, and counts its commands in a round that is not timed', async () => {
  const result = await run(adapter('plain.mjs'));
  const [one] = result.runs;
  expect(kindsOf(result).toSorted()).toEqual(['counting', 'off']);
  expect(one).toMatchObject({ isWatched: false, commandsPerGrant: expect.closeTo(2, 1), errors: {} });
  expect([one.repeats.length, one.requests.succeeded, one.waitUs.count]).toEqual([1, one.grants, one.grants]);
  expect(one.profile!.kinds.map(({ command }) => command).toSorted()).toEqual(['DEL', 'SET']);
  expect(one.profile!.jobs).toBeLessThan(one.grants * 2);
  expect(one.verdicts.filter(({ verdict }) => verdict === 'fail')).toEqual([]);
});

it('keeps one error, and measures all locks again with watching', async () => {
  const broken = adapter('once.mjs', "if (calls === 20) throw new RangeError('broken');");
  const { runs } = await run(`${adapter('sound.mjs')},${broken}`);
  expect(runs.map(({ isWatched, errors, requests }) => [isWatched, errors, requests.failed])).toEqual([
    [true, {}, 0],
    [true, { RangeError: 1 }, 1],
  ]);
  expect(runs[0].repeats.length).toBe(runs[1].repeats.length);
  expect(runs[1].incidents).toEqual([expect.stringContaining('measures again')]);
});

it('keeps one refusal too', async () => {
  const { runs } = await run(adapter('refuses.mjs', 'if (calls === 20) return null;'));
  expect([runs[0].isWatched, runs[0].requests.gaveUp]).toEqual([true, 1]);
});

it('counts the commands of a published library too', async () => {
  const { runs } = await measure({ ...free, strategy: 'redlock-v5@nodes=1', duration: '300ms' });
  expect(runs[0]).toMatchObject({ isWatched: false, commandsPerGrant: expect.closeTo(2, 1) });
});

it('drops the unwatched uncontended rounds of all locks', async () => {
  // A pause between two calls is the turn of the other lock, so both have had a round when this one throws.
  const before = `const now = performance.now();
    globalThis.turns = (globalThis.turns ?? 0) + Number(now - (globalThis.last ?? -1e9) > 100);
    globalThis.last = now;
    if (globalThis.turns > 2 && !key.includes('watched:')) throw new RangeError('broken');`;
  const strategy = `${adapter('steady.mjs')},${adapter('later.mjs', before)}`;
  const { runs } = await measure({ strategy, env: 'REDIS_URL' }, undefined, (plan) => ({
    ...plan,
    measurements: [{ ...plan.measurements[0], windows: 6, windowMs: 120 }],
  }));
  expect(runs.map(({ freeKey }) => [freeKey!.isWatched, freeKey!.windows.length])).toEqual([
    [true, 6],
    [true, 6],
  ]);
});

it('keeps watching in all later parts of a comparison', async () => {
  const log = file('kinds.txt', '');
  const before = `if (calls % 20 === 0) {
    const isWatched = key.includes('watched:');
    process.getBuiltinModule('fs').appendFileSync(${JSON.stringify(log)}, isWatched ? 'w' : 'u');
    if (!isWatched) throw new Error('broken');
  }`;
  const lock = adapter('compared.mjs', before);
  const words = ['--baseline', lock, '--candidate', lock, '--env', 'REDIS_URL', '--budget', '9s'];
  await bench(['compare', ...words, '--out', makeTempFolder()]).ended;
  expect(readFileSync(log, 'utf8')).toMatch(/^u+w+$/);
}, 120_000);
