import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { emptyHistogram, recordNs } from '../../record/histogram.js';
import type { RoundSpec } from '../round-spec.js';
import { planOf } from '../testing.js';
import { writeSecond } from './seconds-files.js';

it('fills every column of seconds.csv from its own source', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lockbench-seconds-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const plan = await planOf({ strategy: 'single', rate: '70' });
  const spec = { plan, strategy: plan.strategies[0], phase: 'contended', round: 3 } as unknown as RoundSpec;
  const response = emptyHistogram();
  for (let sample = 1; sample <= 1000; sample += 1) recordNs(response, sample * 1e6);
  const from = {
    atMs: 1000,
    grants: 100,
    failed: 200,
    errors: 300,
    responses: 0,
    response: emptyHistogram(),
    busyMs: [],
    cpuNs: [1e6, 2e6, 0],
    heapBytes: [99, 99, 0],
    keptBytes: [],
    queuedNs: [],
    waiting: 0,
  };
  // The counters of the third worker arrive for the first time.
  const usage = { cpuNs: [4e6, 7e6, 500e6], heapBytes: [11, 33, 22] };
  const to = { ...from, ...usage, atMs: 2004, grants: 105, failed: 206, errors: 307, responses: 1000, response };
  writeSecond(folder, spec, from, to, new Date(0));
  const [names, values] = readFileSync(join(folder, 'seconds.csv'), 'utf8')
    .split(/\r?\n/)
    .map((line) => line.split(','));
  const { p50Us, p90Us, p99Us, maxUs, ...others } = Object.fromEntries(names.map((name, at) => [name, values[at]]));
  expect(others).toEqual({
    time: '1970-01-01T00:00:00.000Z',
    strategy: 'single',
    measurement: 'contended',
    round: '3',
    durationMs: '1004',
    wantedHz: '70',
    grants: '5',
    failed: '6',
    errors: '7',
    workerCpuUs: '8000',
    workerHeapBytes: '33',
  });
  // The histogram rounds down to its buckets, so this compares steps of 10 ms.
  expect([p50Us, p90Us, p99Us, maxUs].map((us) => Math.round(Number(us) / 10_000))).toEqual([50, 90, 99, 100]);
});
