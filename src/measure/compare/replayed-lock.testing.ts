/** Replays requests through two versions of a small lock, on the simulated clock. */
import type { Costs, Plan, StrategyPlan } from '../../contract/index.js';
import type { LockFiles } from '../run/lock-files.testing.js';
import { planOf } from '../run/testing.js';
import { costsWithReplay } from './replay.js';

/** If LEASE is a number, it replaces the TTL. The lock waits DELAY ms before each acquire. */
const source = `import Redis from 'ioredis';
    import { setTimeout as sleep } from 'node:timers/promises';
    const redis = new Redis(process.env.REDIS_URL, { commandTimeout: 1000 }).on('error', () => {});
    const { LEASE, EXTENDS, DELAY } = process.env;
    const ifOwner = (call) => "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call(" + call + ")";
    export async function acquire(key, ttlMs) {
      const token = crypto.randomUUID();
      await sleep(Number(DELAY));
      return (await redis.set(key, token, 'PX', Number(LEASE) || ttlMs, 'NX')) && { key, token };
    }
    export const release = ({ key, token }) => redis.eval(ifOwner("'del', KEYS[1]"), 1, key, token);
    export const extend = EXTENDS === 'no' ? undefined : ({ key, token }, ttlMs) =>
      redis.eval(ifOwner("'pexpire', KEYS[1], ARGV[2]"), 1, key, token, Number(LEASE) || ttlMs);`;

/** @param rows The requests, each as `time_ms,key,duration_ms`. */
export function replayPlanOf({ file }: LockFiles, rows: readonly string[]): Promise<Plan> {
  const load = file('requests.csv', ['time_ms,key,duration_ms', ...rows].join('\n'));
  return planOf({ strategy: file('lock.mjs', source), env: ['REDIS_URL'], load });
}

export function versionOf({ strategies }: Plan, variables: object): StrategyPlan {
  return { ...strategies[0], envValues: { LEASE: 'ttl', EXTENDS: 'no', DELAY: '0', ...variables } };
}

/** Returns the costs of the old version, followed by those of the new one. */
export async function replayOf(plan: Plan, before: object, now: object): Promise<Costs[]> {
  const locks = [now, before].map((variables) => ({ strategy: versionOf(plan, variables) }));
  return (await costsWithReplay(plan, locks, new AbortController().signal)).toReversed();
}
