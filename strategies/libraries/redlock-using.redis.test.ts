// @module-tag long
/** Shows on plain servers, without lockbench's search, the bug of `test-data/locks/broken/redlock-using.mjs`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { privateServers } from '../../src/servers/private.testing.js';

interface Lock {
  withLock(name: string, ttlMs: number, job: (signal: AbortSignal) => Promise<unknown>): Promise<unknown>;
  close(): Promise<void>;
}

const file = new URL('../../../test-data/locks/broken/redlock-using.mjs', import.meta.url);
const ttlMs = 1000;

it('using() of redlock 5 does not extend the lease of a client that has waited', async () => {
  const { servers, close } = await privateServers('redis', { kind: 'quorum', nodes: 3, replicas: 0 });
  const urls = servers.endpoints.map(({ host, port }) => `redis://${host}:${port}`);
  const open = ((await import(file.href)) as { default(setup: object): Lock }).default;
  const [first, waiter, third] = [open({ urls }), open({ urls }), open({ urls })] as const;
  const seen: string[] = [];
  /** The release throws if the lease has ended. */
  const run = (lock: Lock, job: Parameters<Lock['withLock']>[2]): Promise<unknown> =>
    lock.withLock('the-lock', ttlMs, job).catch(() => {});
  try {
    let waiting: Promise<unknown> | undefined;
    await run(first, async () => {
      waiting = run(waiter, async (signal) => {
        await sleep(ttlMs / 2);
        seen.push(signal.aborted ? 'the waiter is aborted' : 'the waiter goes on');
        await run(third, async () => void seen.push('a third client works'));
        seen.push('the waiter ends');
      });
      await sleep(1.1 * ttlMs);
    });
    await waiting;
    expect(seen).toEqual(['the waiter is aborted', 'a third client works', 'the waiter ends']);
  } finally {
    await Promise.all([first, waiter, third].map((lock) => lock.close()));
    await close();
  }
});
