// @module-tag long
/** Measures correct lock files with unusual limits, which must not be blamed. */
import { afterAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../contract/index.js';
import { stallLimitMs } from '../../verify/checks/deadlock-freedom.js';
import { contextOf } from '../../verify/checks/shared/run-checks.js';
import { historyOf } from '../../verify/checks/testing.js';
import { describePlan } from '../../plan/describe.js';
import { answerOf } from '../../reports/benchmark/testing.js';
import { runPage } from '../../reports/benchmark/page.js';
import { flawless, lockFiles } from './lock-files.testing.js';
import { withTest } from './own-locks.js';
import { planOf } from './testing.js';
import { wholeRoundOf } from '../../rules/round-plan.js';

const { file, measure, remove } = lockFiles();
afterAll(remove);

describe('a lock that needs whole seconds, and takes an error as a busy lock', () => {
  const strategy = file(
    'seconds.mjs',
    `import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = new Redis(urls[0]);
  return {
    acquire: async (key, ttlMs) => (await redis.set(key, 'x', 'EX', ttlMs / 1000, 'NX').catch(() => null)) && { key },
    release: ({ key }) => redis.del(key),
  };
};`,
  );

  it('gets whole seconds in each part of a run, and the plan names the TTL of late releases', async () => {
    const plan = await planOf({ strategy: `${strategy},single` });
    expect(plan.measurements.map(({ settings }) => settings.ttlMs ?? plan.ttlMs)).toEqual([2000, 2000, 1000]);
    expect(describePlan(plan).join('\n')).toMatch(/^late-release phase: .* TTL 1s, unless the search for bugs/m);
    expect(describePlan(await planOf({ strategy: 'single' })).join('\n')).toMatch(
      /^late-release phase: .* TTL 200ms$/m,
    );
  });

  it('is not blamed for a --ttl that the server refuses, and the report shows the error', async () => {
    const result = await measure({
      strategy,
      keys: '1',
      ttl: '50ms',
      wait: '50ms',
      retry: 'fixed:5ms',
      duration: '1200ms',
    });
    expect(result.exitCode).toBe(6);
    expect(answerOf(result).join('\n')).toMatch(
      /rejected [\d,]+ commands: ERR value is not an integer.*\n.*use --ttl 1s/,
    );
  });

  it('is not decided in the test of late releases if a stored plan has a shorter TTL there', async () => {
    const short = ({ measurements: [, hot, late], ...plan }: Plan): Plan => ({
      ...plan,
      measurements: [
        { ...hot, windowMs: 400 },
        { ...late, windowMs: 200, settings: { ...late.settings, ttlMs: 200, waitMs: 50 } },
      ],
    });
    const result = await measure({ strategy, duration: '5s' }, flawless, short);
    const { answer, intro } = runPage(result);
    expect(result.exitCode).toBe(0);
    expect(answer.join('\n')).toMatch(
      /after lease expiry is inconclusive\. .* with a TTL of 200ms, .* ERR value is not an integer/,
    );
    expect(intro).toContain('TTL in the late-release phase: 200ms');
  });
});

describe('a lock that waits by itself', () => {
  // One client gets its lock a second after lockbench has stopped waiting for it. Another one stays in a queue.
  const strategy = file(
    'waits.mjs',
    `import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
export default ({ urls }) => {
  const redis = new Redis(urls[0]);
  let calls = 0;
  return {
    async withLock(key, ttlMs, job) {
      const call = (calls += 1);
      if (call === 2) await sleep(7800);
      if (call === 3) await redis.rpush(key + ':queue', 'x').then(() => new Promise(() => {}));
      while (!(await redis.set(key, 'x', 'PX', 60_000, 'NX'))) await sleep(5);
      await job();
      await redis.del(key);
      if (call === 2) await redis.call('RELEASED');
    },
  };
};`,
  );

  it('has a valid run without errors if clients still wait at the end', async () => {
    const options = { strategy, keys: '1', contenders: '3', ttl: '200ms', wait: '100ms', duration: '500ms' };
    const { exitCode, runs } = await measure(options);
    const [{ errors, incidents, verdicts, nodeFailures }] = runs;
    expect([exitCode, errors]).toEqual([0, {}]);
    expect(incidents).toEqual([expect.stringMatching(/2 clients were still waiting/)]);
    expect(verdicts.find(({ check }) => check === 'keys-left')!.verdict).toBe('undecided');
    // The error for an unknown command shows that the late client has released its lock.
    expect(nodeFailures).toMatchObject([{ count: 1, message: expect.stringContaining('RELEASED') }]);
  });

  it('may stay free for as long as its waiting clients took in the test with real jobs', async () => {
    const plan = await planOf({ strategy });
    const [own] = plan.strategies;
    const test = { ...flawless, handOverMs: 2900 };
    const limits = [own, withTest(own, new Map([[own.label, test]]))].map((one) =>
      stallLimitMs(contextOf(wholeRoundOf(plan), one, null, []), historyOf([])),
    );
    expect(limits[1] - limits[0]).toBe(2900);
  });
});
