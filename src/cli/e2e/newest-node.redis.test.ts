/** A user's code that reads `Temporal.Now`, or that causes deprecation warnings. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { bench, makeTempFolder, removeTempFolders, runFolders, type Ended } from '../testing.js';

afterAll(removeTempFolders);

const root = join(import.meta.dirname, '../../../..');
const correctLock = readFileSync(join(root, 'docs/our-lock.mjs'), 'utf8');
const shortBenchmark = '--keys 1 --duration 600ms --warmup 0 --workers 2 --strategy';

/** Returns how the command ended, and the content of lock.log. That is null if the file does not exist. */
async function run(words: string, file: string, code: string): Promise<Ended & { readonly log: string | null }> {
  const room = makeTempFolder();
  writeFileSync(join(room, file), code);
  const env = { BENCH_STORIES: '11' };
  const ended = await bench([...words.split(' '), `./${file}`], { room, env }).ended;
  const logs = existsSync(join(room, 'results')) ? runFolders(room).map((folder) => join(folder, 'lock.log')) : [];
  const log = logs.find((path) => existsSync(path));
  return { ...ended, log: log === undefined ? null : readFileSync(log, 'utf8') };
}

describe('Temporal.Now', () => {
  const keep = 'const { instant } = Temporal.Now; const now = () => instant().epochMilliseconds;\n';

  it.each([
    ['the simulated clock', 'simulate'],
    ['the wall clock', 'simulate --real-time'],
  ])('shows the bug of a lock that trusts it, on %s', async (_, command) => {
    const broken = readFileSync(join(root, 'test-data/locks/broken/expiry-by-client-clock.mjs'), 'utf8');
    const testCase = 'ttl=1000,p2@0+800,p1@200+200,fast-clock@p1.0+60000';
    const { code, out } = await run(
      `${command} --story ${testCase}`,
      'our.mjs',
      keep + broken.replaceAll('Date.now', 'now'),
    );
    expect(out).toContain('[client-clocks]');
    expect(code).toBe(5);
  });

  it('follows a clock fault in a benchmark', async () => {
    const watch = `const firstMs = now();
      setInterval(() => now() < firstMs - 3_000_000 && console.log('set back'), 20).unref();\n`;
    const words = `--fault client-clock-step@100ms,by=3600s ${shortBenchmark}`;
    expect((await run(words, 'our.mjs', keep + watch + correctLock)).log).toContain('set back');
  });

  it('follows the skipped time in an application test', async () => {
    const app = `import Redis from 'ioredis';
      const redis = new Redis(process.env.REDIS_URL);
      async function wait() {
        const startMs = now();
        await new Promise((resolve) => setTimeout(resolve, 20_000));
        await redis.set('waited', now() - startMs >= 20_000 ? 'yes' : 'no');
      }
      export default { calls: { wait }, check: async () => (await redis.get('waited')) !== 'no' };`;
    const { code, out, err } = await run('simulate --env REDIS_URL --story wait:1,wait:1', 'our.calls.mjs', keep + app);
    expect(code, out + err).toBe(0);
  });
});

it("logs the deprecation warnings of the user's lock, and none of lockbench", async () => {
  const warn = "setTimeout(() => process.emitWarning('old lock', 'DeprecationWarning'), 300).unref();\n";
  const { log, err } = await run(shortBenchmark, 'our.mjs', warn + correctLock);
  const warnings = `${log}\n${err}`.match(/DeprecationWarning.*/g);
  expect([...new Set(warnings)]).toEqual(['DeprecationWarning: old lock']);
});
