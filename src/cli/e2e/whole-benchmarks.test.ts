/** Checks the numbers of whole benchmarks against arithmetic. A slow machine cannot break any of these bounds. */
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Sweep } from '../../measure/sweeps/sweep.js';
import { removeTempFolders, makeTempFolder } from '../testing.js';
import { jsonOf } from './whole.testing.js';

afterAll(removeTempFolders);

const short = '--warmup 0 --workers 1';

it('counts two commands for each server of a lock, and two round trips', async () => {
  const { runs } = await jsonOf(`single setnx redlock@nodes=3 redlock ${short} --duration 400ms`);
  expect(runs.map(({ freeKey }) => [freeKey?.commandsPerGrant, freeKey?.roundTripsPerGrant])).toEqual([
    [2, 2],
    [2, 2],
    [6, 2],
    [10, 2],
  ]);
});

it.each([
  'single-fair',
  'single-notify,single-fenced',
  'redlock-fair@nodes=3',
  'redlock-fenced@nodes=3,failover@waitReplicas=1',
])('%s runs at most 50 jobs of 20 ms per second on one key', async (locks) => {
  const { runs } = await jsonOf(`--strategy ${locks} --warmup 0 -c 4 --keys 1 --hold 20ms --think 0 --duration 600ms`);
  for (const { grantsInWindow, durationMs, verdicts } of runs) {
    expect(grantsInWindow).toBeGreaterThan(0);
    expect(grantsInWindow).toBeLessThanOrEqual(durationMs / 20 + 1);
    expect(verdicts.find(({ check }) => check === 'mutual-exclusion')?.verdict).toBe('pass');
  }
});

it('makes the given number of acquires, and loses no update', async () => {
  const { runs } = await jsonOf(`single ${short} --keys 1 --operations 60 --hold 1ms --think 0 --workload counter`);
  // The requests that have begun at the end are finished too.
  expect(runs[0].grants).toBeGreaterThanOrEqual(60);
  expect(runs[0].verdicts.find(({ check }) => check === 'lost-updates')?.verdict).toBe('pass');
});

it('loses updates without a lock', async () => {
  const { runs } = await jsonOf(`none ${short} --keys 1 --operations 60 --hold 5ms --think 0 --workload counter`, 5);
  expect(runs[0].harm?.count).toBeGreaterThan(0);
  expect(runs[0].verdicts.find(({ check }) => check === 'lost-updates')?.verdict).toBe('fail');
});

it('makes 40 requests in a second at --rate 40', async () => {
  const { runs } = await jsonOf(`single ${short} --rate 40 --keys 100 --hold 1ms --duration 1s`);
  expect(runs[0].requests).toMatchObject({ asked: 40, failed: 0, gaveUp: 0 });
});

it('needs at least one round trip of --latency for an acquire, and fails a limit below it', async () => {
  const limit = '--threshold wait.mean<30ms';
  const { runs } = await jsonOf(`single ${short} --key-choice own --latency 30ms --duration 1s ${limit}`, 4);
  expect(runs[0].waitUs.mean).toBeGreaterThanOrEqual(30_000);
  expect(runs[0].thresholds).toMatchObject([{ ok: false, observed: runs[0].waitUs.mean }]);
});

it('waits for the third fastest of five servers', async () => {
  const { runs } = await jsonOf(`redlock ${short} --key-choice own --latency 1ms,1ms,25ms,40ms,40ms --duration 600ms`);
  expect(runs[0].waitUs.mean).toBeGreaterThanOrEqual(25_000);
});

it('renews a lease for a job that outlasts it', async () => {
  const load = '--keys 1 -c 2 --hold 1500ms --ttl 1s --extend-every 200ms --operations 2';
  const { runs } = await jsonOf(`redlock@nodes=3 --warmup 0 ${load}`);
  expect(runs[0].grants).toBeGreaterThanOrEqual(2);
  // Each job is renewed at most after 200, 400, ... and 1400 ms, and at least once.
  expect(runs[0].latencyUs.extend?.count).toBeGreaterThanOrEqual(1);
  expect(runs[0].latencyUs.extend?.count).toBeLessThanOrEqual(runs[0].grants * 7);
});

it('measures one round of each point of a sweep before the next round of any', async () => {
  const room = makeTempFolder();
  const sweep = await jsonOf<Sweep>(`single ${short} --keys 1 --hold 2ms,4ms --duration 1500ms`, 0, room);
  const rounds = sweep.runs.flatMap(({ result }, point) =>
    globSync(join(room, result?.folder ?? '', 'history/*chosen*')).map((path) => ({
      point,
      atMs: statSync(path).birthtimeMs,
    })),
  );
  const order = rounds.toSorted((a, b) => a.atMs - b.atMs).map(({ point }) => point);
  // After its last round, each point has a control run without a lock.
  expect(order.join('')).toMatch(/^(0101(0+)1+|1010(1+)0+)$/);
  for (const { settings, result } of sweep.runs)
    expect(result?.runs[0].throughputHz).toBeLessThanOrEqual(1000 / parseInt(settings['hold']) + 2);
});

it('finds two holders if one of two workers has a clock at half speed', async () => {
  // A holder then relies on its lease of 1 s for 2 s, while the waiters of the other worker wake up on time.
  const fault = '--fault client-clock-drift@100ms,rate=0.5 --ttl 1s --duration 3s';
  const { runs } = await jsonOf(`single-notify --warmup 0 --workers 2 --contenders 2 ${fault}`, 5);
  expect(runs[0].faults).toMatchObject([{ what: expect.stringContaining('outside worker 0') }]);
  expect(runs[0].verdicts.find(({ check }) => check === 'mutual-exclusion')?.verdict).toBe('fail');
});
