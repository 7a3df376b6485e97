import { resolve as absolute } from 'node:path';
import { LockbenchError, type Fencing } from '../../../contract/index.js';
import { RequestChild } from '../../../user-code/child-process.js';
import type { ResourceAddress } from './frames.js';

const startMs = 10_000;
/** Time limit for the process to close its connections and to write its log. */
const endMs = 10_000;

export type ResourceRequest =
  | {
      readonly kind: 'open';
      /** Folder for the log of reads and writes. Null disables the log. */
      readonly folder: string | null;
      readonly fencing: Fencing;
      /** The address at which remote workers reach this machine. Null if all workers are local. */
      readonly publicHost: string | null;
    }
  | { readonly kind: 'end' };

export type ResourceAnswer =
  | { readonly kind: 'ready'; readonly address: ResourceAddress }
  | { readonly kind: 'ended'; readonly operations: number; readonly problem: string | null };

export interface ResourceEnd {
  readonly operations: number;
  /** Error messages if the log could not be written. Empty if there was no error. */
  readonly lost: readonly string[];
}

export interface ResourceProcess {
  readonly address: ResourceAddress;
  readonly pid: number;
  /** Ends the process after it has written its log to disk. Call this method when all workers have ended. */
  stop(): Promise<ResourceEnd>;
}

/**
 * Starts the process that stores the test data.
 * @param onLost Called if the process ends unexpectedly
 * @param publicHost The address at which remote workers reach this machine. Null if all workers are local
 */
export async function startResource(
  folder: string | null,
  fencing: Fencing,
  onLost: (text: string) => void,
  publicHost: string | null = null,
): Promise<ResourceProcess> {
  const lostError = (reason: string): LockbenchError =>
    new LockbenchError(
      'WORKER_LOST',
      `the lockbench process that stores the test data failed: ${reason}`,
      'The machine may be overloaded. Run the test again.',
    );
  const child = new RequestChild<ResourceRequest, ResourceAnswer>(
    'the resource',
    new URL('./server-main.js', import.meta.url),
    { lostError, isBusy: true },
  );
  let stopping: Promise<ResourceEnd> | null = null;
  const stop = async (): Promise<ResourceEnd> => {
    try {
      const { operations, problem } = await child.ask({ kind: 'end' }, endMs, 'ended');
      return { operations, lost: problem === null ? [] : [problem] };
    } catch (error) {
      return { operations: 0, lost: [(error as Error).message] };
    } finally {
      await child.kill();
    }
  };
  const request = { kind: 'open', folder: folder === null ? null : absolute(folder), fencing, publicHost } as const;
  try {
    const { address } = await child.ask(request, startMs, 'ready');
    void child.ended.then((reason) => {
      if (stopping === null) onLost(lostError(reason).message);
    });
    return { address, pid: child.pid, stop: () => (stopping ??= stop()) };
  } catch (error) {
    await child.kill();
    throw error;
  }
}
