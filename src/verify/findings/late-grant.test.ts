import { afterAll, expect, it } from 'vitest';
import { comparedVersions, type AgainstPlan } from '../../measure/compare/against.js';
import { newLateGrant } from '../../measure/compare/new-bugs.js';
import { lockFiles } from '../../measure/run/lock-files.testing.js';
import { planOf } from '../../measure/run/testing.js';
import { simulate } from '../virtual-time/simulate.js';

const { file, remove } = lockFiles();
afterAll(remove);

const source = `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
  const free = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])";
  export const release = ({ key, token }) => redis.eval(free, 1, key, token);
  export async function acquire(key, ttlMs) {
    const [token, startMs] = [crypto.randomUUID(), performance.now()];
    if (!(await redis.set(key, token, 'PX', ttlMs, 'NX'))) return null;
    if (process.env.CHECKS === 'no' || performance.now() - startMs < 0.9 * ttlMs) return { key, token };
    await release({ key, token });
  }`;

it('calls a late grant a new bug only if the old version was tested and had none', async () => {
  const plan = await planOf({ strategy: file('lock.mjs', source), env: ['REDIS_URL', 'CHECKS=no'] });
  const testOf = async (CHECKS: string) => {
    const strategy = { ...plan.strategies[0], envValues: { CHECKS } };
    return (await simulate({ strategy, stories: 4, isCompared: true, signal: new AbortController().signal })).test!;
  };
  const [careful, careless] = await Promise.all(['yes', 'no'].map(testOf));
  expect([careful.lateGrant, careless.findings.filter(({ isMistake }) => isMistake)]).toEqual([null, []]);
  expect(newLateGrant(careful, careless)).toMatchObject([
    {
      name: 'granted-late',
      isMistake: true,
      lockWords: expect.any(Array),
      story: { text: expect.stringContaining('pause-acquire') },
    },
  ]);
  const harmless = [
    newLateGrant(careless, careless),
    newLateGrant(careless, careful),
    newLateGrant(null, careless),
    newLateGrant({}, careless),
  ];
  expect(harmless.flat()).toEqual([]);
  const bugsWith = async (accepted: string[]) => {
    const [before, now] = [careful, careless].map((test) => ({ ...test, strategy: plan.strategies[0] }));
    const against = { accepted, thresholds: [] } as unknown as AgainstPlan;
    const { newMistakes } = await comparedVersions(before, now, null, against, new AbortController().signal);
    return newMistakes.map(({ name }) => name);
  };
  expect([await bugsWith([]), await bugsWith(['granted-late'])]).toEqual([['granted-late'], []]);
});
