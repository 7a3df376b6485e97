/** Finds out where a lock from a user's file connects, without sending anything there. */
import { RequestChild } from '../../base/child-process.js';
import { isEndlessLoop } from '../../base/user-code/endless-loops.js';
import { loadLimitMs, whileLoading } from '../../base/user-code/load-limit.js';
import type { OtherServer } from '../../backends/other-servers.js';
import type { BackendName } from '../../contract/index.js';
import type { LockSource } from '../real-time/protocol.js';

export interface FirstLook {
  /** The servers that lockbench has not named. */
  readonly servers: readonly OtherServer[];
  /** The backend whose protocol the lock uses with the servers that lockbench has named. Null if it is unknown. */
  readonly speaks: BackendName | null;
  /** The reason why lockbench cannot see all connections, such as "starts threads". Null if it can. */
  readonly unseen: string | null;
  /** The packages that the file gets from lockbench, because they are not installed beside it. */
  readonly standIns: readonly string[];
}

export interface LookRequest {
  readonly kind: 'look';
  readonly strategy: LockSource;
}

/** Time in ms for the first use of the lock, beside the time for loading. */
const useLimitMs = 15_000;

/** The results by file, variables and servers, because several parts of a command need them. */
const looks = new Map<string, Promise<FirstLook>>();

export function lookAtLock(strategy: LockSource): Promise<FirstLook> {
  const key = JSON.stringify([strategy.file, strategy.env, strategy.topology, strategy.backend]);
  if (!looks.has(key)) looks.set(key, look(strategy));
  return looks.get(key)!;
}

async function look(strategy: LockSource): Promise<FirstLook> {
  if (strategy.file!.startsWith('exec:'))
    return { servers: [], speaks: null, unseen: 'is another program', standIns: [] };
  const main = new URL('./first-look-main.js', import.meta.url);
  const options = { env: process.env, quiet: true };
  const child = new RequestChild<LookRequest, FirstLook & { readonly kind: 'looked' }>(strategy.label, main, options);
  try {
    return await whileLoading(
      strategy.label,
      child.ask({ kind: 'look', strategy }, loadLimitMs() + useLimitMs, 'looked'),
    );
  } catch (error) {
    if (!child.isLost || isEndlessLoop(error)) throw error;
    // The lock has ended or blocked its process. The later tests report this, and guard its connections too.
    return { servers: [], speaks: null, unseen: null, standIns: [] };
  } finally {
    await child.kill();
  }
}
