/** Each part of `src/apps/` that the core loads, in real load tests of small apps on Redis. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { bench, makeTempFolder, removeTempFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const lockRun = join(import.meta.dirname, '../../../../test-data/released/d6527bca/results/own-lock');

function loadTest(app: string, options: string): Promise<Ended> {
  const room = makeTempFolder();
  writeFileSync(join(room, 'shop.calls.mjs'), app);
  const words = `./shop.calls.mjs --env REDIS_URL -d 300ms --warmup 0 --workers 1 --format json ${options}`;
  return bench(words.trim().split(' '), { room }).ended;
}

it('sweeps an app, finds the lock that --env turns on, and reports a run of it after that of a lock', async () => {
  const app = `import { Redis } from 'ioredis';
const redis = new Redis(process.env.REDIS_URL);
async function pay({ id }) {
  if (process.env.LOCKING !== 'on') return redis.incr('paid');
  if (await redis.set('lock:' + id, 'held', 'PX', 1000, 'NX')) await redis.del('lock:' + id);
}
export default { calls: { pay } };`;
  const out = makeTempFolder();
  const swept = await loadTest(app, `--env LOCKING=on --keys 50,100 --out ${out}`);
  expect(swept.out, swept.err).not.toBe('');
  const [{ result }] = (JSON.parse(swept.out) as Sweep).runs;
  expect(result?.runs[0].calls?.locks).toMatchObject([{ pattern: 'lock:*', ttlMs: 1000 }]);

  const both = await bench(['report', lockRun, String(result?.folder)]).ended;
  expect([both.code, both.out], both.err).toEqual([0, expect.stringContaining('shop')]);
});

it('names the line at which an app calls process.exit', async () => {
  const { out, err } = await loadTest('export default { calls: { pay: () => process.exit(1) } };', '');
  expect(out + err).toMatch(/process\.exit\(1\).* in \S*shop\.calls\.mjs:1/);
});
