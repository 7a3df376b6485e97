// @module-tag long
/** Tests that a stall after the loss of the leader is blamed on the lock only if the servers have a new leader. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runsEtcd } from '../../backends/etcd/etcd.testing.js';
import { runsZookeeper } from '../../backends/zookeeper/zookeeper.testing.js';
import { delay } from '../../base/clock.js';
import { workingFolders } from '../../base/processes.testing.js';
import { exitCodes, type Result, type Verdict } from '../../contract/index.js';
import { bench, makeTempFolder, removeTempFolders } from '../testing.js';
import { benchUntilHit } from '../../faults/missed.testing.js';

afterAll(removeTempFolders);

function availabilityIn(json: string): Verdict | undefined {
  return (JSON.parse(json) as Result).runs[0].verdicts.find(({ check }) => check === 'availability');
}

/** Returns a strategy that refuses every request after its first second. */
const stuck = (name: string): string => `
  import real from '${new URL(`../../../strategies/${name}.js`, import.meta.url).href}';
  export default { ...real, name: 'stuck', async open(client, env, options) {
    const session = await real.open(client, env, options);
    const acquire = session.acquire.bind(session);
    let firstMs;
    session.acquire = async (key, request) => {
      firstMs ??= env.nowMs();
      if (env.nowMs() < firstMs + 1000) return acquire(key, request);
      await env.sleep(request.waitMs, request.cancel);
      return { kind: 'refused', why: 'busy', tries: 1 };
    };
    return session;
  } };`;

describe.each([
  { name: 'zookeeper', runs: runsZookeeper, durationMs: 9000, target: 'leader' },
  { name: 'etcd', runs: runsEtcd, durationMs: 9000, target: 'leader' },
  { name: 'failover-sentinel', runs: true, durationMs: 16_000, target: 'primary' },
])('$name', ({ name, runs, durationMs, target }) => {
  const load = `--keys 1 --workers 1 --ttl 1s --wait 30s --warmup 0 --duration ${durationMs}ms`;
  const options = `${load} --fault kill:${target}@1s --json`.split(' ');

  it.skipIf(!runs)('is not blamed if the machine keeps the election from ending', async () => {
    const run = bench(['--strategy', name, ...options]);
    await run.says('fault kill');
    // Only one voter keeps running, and it is no majority.
    const [, ...stopped] = [...workingFolders()].filter(
      ([, folder]) => folder.startsWith(run.room) && /(node|sentinel)-\d$/.test(folder),
    );
    for (const [pid] of stopped) process.kill(pid, 'SIGSTOP');
    await delay(durationMs - 1000);
    for (const [pid] of stopped) process.kill(pid, 'SIGCONT');
    const { code, out, err } = await run.ended;
    expect(availabilityIn(out), err).toMatchObject({ verdict: 'undecided', evidence: [{ what: 'leaderless-ms' }] });
    const failed = (JSON.parse(out) as Result).runs[0].verdicts.filter(({ verdict }) => verdict === 'fail');
    expect(code, JSON.stringify(failed)).not.toBe(exitCodes.violation);
  });

  it.skipIf(!runs)('is blamed if it is stuck although the servers have a leader', async () => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'stuck.mjs'), stuck(name));
    const { code, out, err } = await benchUntilHit(['--strategy', './stuck.mjs', ...options], { room });
    expect(code, err + JSON.stringify(availabilityIn(out))).toBe(exitCodes.violation);
    expect(availabilityIn(out)).toMatchObject({ verdict: 'fail' });
  });
});
