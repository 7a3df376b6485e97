import { expect, it } from 'vitest';
import { appRunnerOf } from '../simulation/app-runner.testing.js';
import { countCosts } from './costs.js';

const appRunner = appRunnerOf(`import Redis from 'ioredis';
const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
async function sweep() {
  await redis.set('lock', 1, 'PX', 5000, 'NX');
  for (const key of 'abc') await redis.get(key);
  await redis.del('lock');
}
export default { jobs: { sweep }, calls: { add: () => redis.incr('a'), fail() { throw new Error('no key'); } } };`);

it('counts the lock of a job for that job, and keeps the error of a call', async () => {
  expect(await countCosts(appRunner, '')).toMatchObject([
    { name: 'add', roundTrips: 1, holds: [] },
    { name: 'fail', failure: 'no key' },
    { name: 'the job sweep', roundTrips: 5, holds: [{ name: 'lock', roundTrips: 3 }] },
  ]);
});
