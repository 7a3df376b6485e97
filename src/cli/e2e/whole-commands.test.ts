/** Runs each other command once, through all its layers, and checks results that follow from the lock's design. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { openCatalogue } from '../../plan/catalogue.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../testing.js';
import { jsonOf, printedBy } from './whole.testing.js';
import { root } from '../../package.testing.js';
import type { Result } from '../../contract/index.js';

afterAll(removeTempFolders);

const short = '--warmup 0 --workers 1 --keys 1 --operations 40 --hold 1ms --think 0';

it('scorecard shows what one server can and cannot do, and the round trip to its zone', async () => {
  // A built-in lock without its server does not fail the scorecard, even if it is listed first.
  const words = 'scorecard --strategy etcd,single --zones 5ms,9ms --duration 1s --format json'.split(' ');
  const { code, out, err } = await bench(words, { env: { BENCH_ETCD: join(makeTempFolder(), 'missing') } }).ended;
  expect(code, err + out).toBe(0);
  const [etcd, single] = (JSON.parse(out) as Scorecard).rows;
  expect(etcd.missing).toContain('BENCH_ETCD');
  const outcomes = Object.fromEntries(single.cells.map(({ fault, outcome }) => [fault, outcome]));
  expect(outcomes).toMatchObject({
    'restart-empty': 'BROKEN',
    'clock-jump': 'BROKEN',
    'pause-before-write': 'late write',
    'crash-holder': 'held',
    failover: 'no lock',
  });
  expect(single.benchmark?.figures?.freeLockUs).toBeGreaterThanOrEqual(5000);
});

it('scorecard refuses a load that needs more keys than it has', async () => {
  // 300 jobs of 20 ms per second keep 6 keys busy all the time.
  expect(await printedBy('scorecard single --rate 300 --hold 20ms --keys 2', 4)).toMatch(/\b7 keys/);
});

it('report and check give the numbers of the run again', async () => {
  const room = makeTempFolder();
  const { runs } = await jsonOf(`single ${short}`, 0, room);
  const [folder] = runFolders(room);
  const again = await jsonOf(`report ${folder}`);
  expect([again.runs[0].grants, again.runs[0].waitUs]).toEqual([runs[0].grants, runs[0].waitUs]);
  // The checks also cover the acquires after the 40th, whose number depends on how soon the clients stop.
  const checked = /^PASS .*\n.*\(([\d,]+) acquires checked\)/.exec(await printedBy(`check ${folder}`))?.[1];
  expect(checked).toBe(runs[0].assessment?.checkedAcquires?.toLocaleString('en-US'));
  expect(runs[0].assessment?.checkedAcquires).toBeGreaterThanOrEqual(40);
});

it('compare counts five times the commands for five servers, against a stored run', async () => {
  const room = makeTempFolder();
  writeFileSync(join(room, 'before.json'), await printedBy('single --warmup 0 --duration 500ms --format json'));
  expect(await printedBy('compare --baseline before.json --candidate redlock', 4, room)).toMatch(
    /commands.* 2 .* 10\b/,
  );
});

it('simulate finds that a restart without data breaks a lock that never expires', async () => {
  expect(await printedBy('simulate setnx --fault restart-empty', 5)).toContain('bug [server-lost-lock]');
});

it('conform passes a lock that refuses a held key', async () => {
  expect(await printedBy('conform --strategy single --case refuses-a-held-lock')).toMatch(
    /\b1 passed|passed 1\b|1 of 1/,
  );
});

it("a user's lock is named before anything else, and sends the two commands of its code", async () => {
  const adapter = join(root, 'docs/our-lock.mjs');
  const words = `--env REDIS_URL --warmup 0 --workers 1 --duration 400ms --stories 0 --format json`.split(' ');
  const { code, out, err } = await bench([adapter, ...words]).ended;
  expect([code, err.split('\n').filter((line) => line.startsWith('inspecting'))], err).toEqual([
    0,
    [`inspecting ${adapter}`],
  ]);
  expect(err).toMatch(/^inspecting /);
  expect((JSON.parse(out) as Result).runs).toMatchObject([
    { backend: 'redis', nodes: 1, freeKey: { commandsPerGrant: 2 } },
  ]);
});

it('list names every lock and fault', async () => {
  const { strategies, faults } = await openCatalogue();
  const listed = (await Promise.all(['strategies', 'faults'].map((what) => printedBy(`list ${what}`)))).join();
  expect([...strategies, ...faults].filter(({ name }) => !listed.includes(name))).toEqual([]);
});

it('doctor finds the Redis that the other tests use', async () => {
  expect(await printedBy('doctor')).toMatch(/^ok +redis-server .* \d+\.\d+/m);
});
