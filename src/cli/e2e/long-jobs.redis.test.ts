import { afterAll, expect, it } from 'vitest';
import type { Result, RunResult } from '../../contract/index.js';
import { bench, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

async function runOf(options: string): Promise<{ readonly code: number | null; readonly run: RunResult }> {
  const { code, out } = await bench(`--strategy single --warmup 100ms --format json ${options}`.split(' ')).ended;
  return { code, run: (JSON.parse(out) as Result).runs[0] };
}

it('fails if a job outlasts its lease and its renewals, and the next one starts', async () => {
  const lease = '--ttl 200ms --auto-extend --max-extensions 1 --retry fixed:10ms';
  const { code, run } = await runOf(`--keys 1 -c 2 --hold 700ms ${lease} -d 1500ms`);
  expect([code, run.assessment?.reason]).toEqual([5, 'overstay']);
  expect(run.overrunJobs).toBe(run.requests.succeeded);
});

it('is inconclusive if the rare long jobs of a percentile did not run', async () => {
  const hold = 'p50=1ms,p99.98=2ms,p99.99=60s,max=60s';
  const { code, run } = await runOf(`--keys 1 --rate 50 --hold ${hold} --threshold wait.p90<5s -d 2500ms --seed 1`);
  expect(run.thresholds).toMatchObject([{ ok: false, missingJobs: { leastMs: 54_000 } }]);
  expect(code).toBe(6);
});

it('counts the key of a crashed holder as an outage while other keys work', async () => {
  const { code, run } = await runOf(
    '--keys 5000 -c 2 --ttl 1s --fault crash-holder@200ms -d 3s --threshold outage<500ms',
  );
  expect(run.outages).toContainEqual(expect.objectContaining({ blockedKeys: 1 }));
  expect(code).toBe(4);
});

it('measures long jobs at the same time, with the same requests, and sees them give up', async () => {
  const load = '--keys 2 -c 16 --rate 30 --load random --hold 100ms --wait 300ms -d 3s --seed 1';
  const { out, err } = await bench(`--strategy single,single-fair ${load} --format json`.split(' ')).ended;
  const { runs, comparisons } = JSON.parse(out) as Result;
  // Whether the CPU stays idle depends on the machine.
  const isShared = !err.includes('one after another');
  expect(runs.map(({ isConcurrent = false, repeats }) => [isConcurrent, repeats[0].blocks?.length])).toEqual([
    [isShared, 6],
    [isShared, 6],
  ]);
  // Two keys serve at most 20 of the 30 requests per second.
  for (const { throughputHz, requests } of runs)
    expect([throughputHz! <= 20, requests.gaveUp > 0]).toEqual([true, true]);
  expect(runs[0].requests.asked).toBe(runs[1].requests.asked);
  expect(comparisons[0].ratio).not.toBeNull();
});
