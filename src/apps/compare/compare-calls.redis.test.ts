import { dirname } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { silent } from '../../base/observer.js';
import { lockFiles } from '../../measure/run/lock-files.testing.js';
import { compareCalls, type CallsAgainstPlan } from './compare-calls.js';

const files = lockFiles();
afterAll(files.remove);

function versionOf(label: string, calls: string): CallsAgainstPlan['candidate'] {
  const file = files.file(
    `${label}.calls.mjs`,
    `import Redis from 'ioredis';
    const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
    export default { calls: { ${calls} } };`,
  );
  return {
    file,
    label,
    variables: { redis: ['REDIS_URL'], postgres: [] },
    sql: null,
    faults: [],
    accepted: [],
    seed: 1,
  };
}

it('reports lost protection together with the other new bugs', async () => {
  const baseline = versionOf(
    'old',
    `pay: async () => (await redis.get('paid')) ?? redis.mset('paid', 1, 'booked', 1),`,
  );
  const candidate = versionOf(
    'new',
    `pay: async () => (await redis.get('paid')) ?? redis.set('paid', 1).then(() => redis.set('booked', 1)),
    count: async () => redis.set('count', Number(await redis.get('count')) + 1)`,
  );
  const facts = { strategy: 'app', accepted: [], isIdentical: false, revision: { name: 'main' } };
  const plan = { facts, baseline, candidate, thresholds: [], inconclusiveFails: false } as unknown as CallsAgainstPlan;
  const { exitCode, newMistakes } = await compareCalls(plan, {
    out: dirname(candidate.file),
    observer: silent,
    signal: new AbortController().signal,
    interruptedExitCode: () => 130,
    explain: (error) => error,
  });
  expect([exitCode, ...newMistakes.map(({ name, calls }) => `${name} in ${calls?.[0]}`)]).toEqual([
    5,
    'race in count',
    'half-done in pay',
  ]);
});
