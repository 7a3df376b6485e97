/** Wraps a built-in lock or a lock library in the `LockModule` interface, so that the simulator can run it. */
import { InvalidStrategy } from '../../user-code/invalid-strategy.js';
import { noCancel } from '../../base/cancel.js';
import { after, nowMs, sleep, wallClock } from '../../base/clock.js';
import { loadStrategy } from '../../user-code/plugins.js';
import { freshSeed, seededRandom, tokenSource } from '../../base/random.js';
import { retryPolicy } from '../../base/retry.js';
import { loadBackend, openBackend } from '../../backends/open-client.js';
import type { Grant, LockFacts, LockModule, StrategyEnv, StrategyPlan } from '../../contract/index.js';
import { ExtensionRefused } from '../test-cases/call.js';

const settings = { connectTimeoutMs: 1_000, readyWaitMs: 5_000, clientName: 'simulation' } as const;

interface Held extends LockFacts {
  readonly grant: Grant;
}

function heldOf(grant: Grant): Held {
  return {
    grant,
    ...(grant.fence === undefined ? {} : { fence: grant.fence }),
    get expiresAt() {
      return wallClock().getTime() + grant.validUntilMs - nowMs();
    },
  };
}

/** Ends the simulation if a strategy breaks its interface. The caller would report that as a bug of the lock. */
function refuseIfInvalid<T>(result: Promise<T>): Promise<T> {
  void Promise.resolve(result).catch((error: unknown) => {
    if (error instanceof InvalidStrategy) throw error;
  });
  return result;
}

export async function moduleOfDesign(plan: StrategyPlan): Promise<LockModule> {
  const design = await loadStrategy(plan);
  await loadBackend(plan);
  return async ({ urls }) => {
    const endpoints = urls.map((url) => {
      const { hostname: host, port } = new URL(url);
      return { host, port: Number(port), tls: false };
    });
    const { client } = await openBackend(plan, endpoints, { ...settings, scripts: design.scripts ?? [] });
    const env: StrategyEnv = {
      nowMs,
      after,
      sleep,
      random: seededRandom(freshSeed()),
      token: tokenSource(),
      retry: retryPolicy(plan.retry),
    };
    const session = await refuseIfInvalid(design.open(client, env, plan.options));
    const extend = async ({ grant }: Held, ttlMs: number): Promise<boolean> => {
      // Checks the expiry before extending, because some libraries do not report that the lock was lost.
      if (nowMs() >= grant.validUntilMs) return false;
      const { kind } = await session.extend!(grant, ttlMs);
      if (kind === 'refused') throw new ExtensionRefused();
      return kind === 'extended';
    };
    return {
      async acquire(key, ttlMs, waitMs) {
        const outcome = await session.acquire(key, { ttlMs, waitMs, cancel: noCancel });
        return outcome.kind === 'granted' ? heldOf(outcome.grant) : null;
      },
      release: (held) => refuseIfInvalid(session.release((held as Held).grant)),
      ...(session.extend === undefined ? {} : { extend }),
    };
  };
}
