// @module-tag long
/** Runs with a rate or a ramp say what happened when. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { startRedis } from '../../backends/redis/redis-process.testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import type { Plan, Result } from '../../contract/index.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

const single = ['--strategy', 'single', '--warmup', '0'];
const stored = (room: string, name: string): string => readFileSync(join(runFolders(room)[0]!, name), 'utf8');

eachCase([['100..5000'], long(['100 - 5000']), long(['100...5000'])], 'the rate %s is a ramp', async (rate) => {
  const { out, err } = await bench([...single, '--rate', rate, '--dry-run']).ended;
  expect(JSON.parse(out || '{}') as Plan, err).toMatchObject({ rateHz: 100, rampToHz: 5000, durationMs: 60_000 });
});

it('refuses a ramp that does not rise', async () => {
  const { code, err } = await bench([...single, '--rate', '500..100']).ended;
  expect([code, err]).toEqual([2, expect.stringContaining('from a low rate to a higher one')]);
});

it('says when a server did not answer, and has its seconds after a crash', async () => {
  const server = await startRedis({ dir: makeTempFolder(), name: 'theirs' });
  const load = ['--redis', `127.0.0.1:${server.endpoint.port}`, '--keys', '100', '--rate', '100', '--duration', '5min'];
  const run = bench([...single, ...load]);
  try {
    await run.says('left, ');
    server.kill('SIGSTOP');
    await run.says('no reply from primary');
    // The process is still running.
    expect(stored(run.room, 'seconds.csv')).toMatch(/^time,strategy,.*\r?\n\d{4}-[^,]+Z,single,/);
    server.kill('SIGCONT');
    await run.says('no client acquired the lock for');
    run.kill('SIGINT');
    const { out } = await run.ended;
    expect(out.replace(/\s+/g, ' ')).toMatch(
      /no client acquired the lock for .* \(\d\d:\d\d:\d\d UTC\), because the server did not reply/,
    );
    expect(stored(run.room, 'report.html')).toContain('no reply for ');
    const [{ grants }] = (JSON.parse(stored(run.room, 'summary.json')) as Result).runs;
    const rows = stored(run.room, 'seconds.jsonl').trim().split('\n');
    const counted = rows.reduce((sum, row) => sum + (JSON.parse(row) as { grants: number }).grants, 0);
    // Each client can get one more lock after the end.
    expect(Math.abs(counted - grants)).toBeLessThanOrEqual(grants / 2);
    expect(counted).toBeGreaterThan(0);
  } finally {
    await server.crash();
  }
});

it('ends a ramp where its threshold fails', async () => {
  // Jobs of 50 ms allow at most 20 locks per second.
  const load = ['--hold', '50ms', '--wait', '1s', '--rate', '40..80', '--duration', '10min'];
  const run = bench([...single, ...load, '--threshold', 'wait.max<40ms', '--abort-on-fail', '--format', 'json']);
  const { code, out, err } = await run.ended;
  expect(code, err).toBe(4);
  expect((JSON.parse(out) as Result).runs[0]!.course!.limits).toMatchObject([{ threshold: 'wait.max<40ms' }]);
});
