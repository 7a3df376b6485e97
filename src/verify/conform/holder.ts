/** Runs a client in another process. A test case can then kill or freeze this process while the client holds a lock. */
import { isGuardStop, LockbenchError } from '../../contract/index.js';
import { failRequest, RequestChild } from '../../user-code/child-process.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import type { LockUnderTest, Contention, Interval, OtherProcess } from './types.js';
import { Violation } from './verify.js';

export interface HolderSpec {
  readonly lockUnderTest: LockUnderTest;
  readonly endpoints: readonly NodeEndpoint[];
  readonly number: number;
}

export type HolderRequest =
  | { readonly kind: 'open'; readonly spec: HolderSpec }
  | { readonly kind: 'hold'; readonly key: string; readonly ttlMs: number }
  | { readonly kind: 'contend' | 'enqueue'; readonly contention: Contention }
  /** Asks for the result of the most recent `enqueue` request. */
  | { readonly kind: 'collect' };

export type HolderAnswer =
  | { readonly kind: 'opened' }
  | { readonly kind: 'enqueued' }
  | { readonly kind: 'held'; readonly validUntilMs: number }
  | { readonly kind: 'contended'; readonly intervals: readonly Interval[] };

const limitMs = 20_000;

export async function startHolder(spec: HolderSpec): Promise<OtherProcess> {
  const child = new RequestChild<HolderRequest, HolderAnswer>(
    'the second client',
    new URL('./holder-main.js', import.meta.url),
    { env: process.env, extraEnv: spec.lockUnderTest.envValues, quiet: true },
  );
  /** Reports any failure of the other process as a failure of the tested lock. */
  const blame = (error: Error): never => {
    if (error instanceof LockbenchError && isGuardStop(error.code)) failRequest(error);
    throw new Violation(child.isLost ? error.message : `a client in a second process failed: ${error.message}`);
  };
  await child.ask({ kind: 'open', spec }, limitMs, 'opened').catch(async (error: Error) => {
    await child.kill();
    blame(error);
  });
  return {
    hold: async (key, ttlMs) =>
      (await child.ask({ kind: 'hold', key, ttlMs }, limitMs, 'held').catch(blame)).validUntilMs,
    contend: async (contention) =>
      (await child.ask({ kind: 'contend', contention }, limitMs, 'contended').catch(blame)).intervals,
    async enqueue(contention) {
      await child.ask({ kind: 'enqueue', contention }, limitMs, 'enqueued').catch(blame);
      const pending = child.ask({ kind: 'collect' }, limitMs, 'contended').then(({ intervals }) => intervals, blame);
      // Prevent an unhandled rejection, because a test case that kills the process never awaits this promise.
      pending.catch(() => {});
      return { pending };
    },
    freeze: () => void process.kill(child.pid, 'SIGSTOP'),
    kill: () => child.kill(),
  };
}
