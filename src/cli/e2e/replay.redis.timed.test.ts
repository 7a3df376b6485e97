import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Result } from '../../contract/index.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';

afterAll(removeTempFolders);

it('gives the calculated waits for recorded bursts on one key', async () => {
  const burstAt = (ms: number): string => `${ms},tenant-1,300\n`.repeat(5);
  const load = join(makeTempFolder(), 'requests.csv');
  writeFileSync(load, `time_ms,key,duration_ms\n${burstAt(0)}${burstAt(2500)}100,=other,50\n4400,=other,50\n`);
  const args = ['--strategy', 'single-fair', '--load', load, '--warmup', '300ms', '--format', 'json'];
  const { code, out } = await bench(args).ended;
  const [{ requests, latencyUs, load: shown }] = (JSON.parse(out) as Result).runs;
  expect([code, requests.asked, requests.succeeded, shown.keyNames]).toEqual([0, 12, 12, ['tenant-1', '<1>']]);
  // Each burst waits for 0, 1, 2, 3 and 4 jobs, and the other key for none. A slow machine adds only parts of a job.
  const inJobs = (us: number): number => Math.floor(us / 300_000 + 0.1);
  const { mean, max } = latencyUs.response;
  expect([inJobs(max!), inJobs((mean! * 12) / 4)]).toEqual([4, 5]);
});
