/** Starts a process with a user's lock, and asks it for the steps of a probe. */
import { LockbenchError } from '../../../contract/index.js';
import type { RealSetup } from '../../../verify/real-time/real-runner.js';
import { RequestChild } from '../../../user-code/child-process.js';
import { loadLimitMs } from '../../../user-code/load-limit.js';
import type { OpenOptions, StepRequest, Steps } from './client-main.js';

export type Client = <Kind extends keyof Steps>(
  kind: Kind,
  ...values: Parameters<Steps[Kind]>
) => Promise<Awaited<ReturnType<Steps[Kind]>>>;

interface ClientOptions extends OpenOptions {
  /** Time limit of each step, in ms. Default: 12 s */
  readonly stepLimitMs?: number;
  /** Flags for Node.js. */
  readonly flags?: readonly string[];
}

export const cannotFinish = (why: string): Error => new LockbenchError('BAD_PLUGIN', why);

/** Returns why a probe has not finished. Throws an error that is a bug of lockbench. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof LockbenchError) || error.code === 'INTERNAL') throw error;
  return error.message;
}

/** Runs `use` with a new process for each setup, and then kills them. */
export async function withClients<T>(
  setups: readonly RealSetup[],
  { stepLimitMs = 12_000, flags = [], ...opening }: ClientOptions,
  use: (...clients: readonly Client[]) => Promise<T>,
): Promise<T> {
  const [{ signal }] = setups;
  if (signal.aborted) throw cannotFinish('the comparison was interrupted');
  const main = new URL('./client-main.js', import.meta.url);
  const options = { env: process.env, quiet: true, isApp: true, flags, lostError: cannotFinish };
  const children = setups.map(
    ({ strategy }) =>
      new RequestChild<StepRequest, { kind: 'done'; result: never }>(strategy.label, main, {
        ...options,
        extraEnv: strategy.envValues,
      }),
  );
  const clients = children.map((child): Client => async (kind, ...values): Promise<never> => {
    const limitMs = stepLimitMs + (kind === 'open' ? loadLimitMs() : 0);
    return (await child.ask({ kind, values }, limitMs, 'done')).result;
  });
  const kill = (): Promise<unknown> => Promise.all(children.map((child) => child.kill()));
  const stop = (): void => void kill();
  signal.addEventListener('abort', stop);
  try {
    await Promise.all(setups.map(({ strategy, endpoints }, at) => clients[at]('open', strategy, endpoints, opening)));
    return await use(...clients);
  } catch (error) {
    throw signal.aborted ? cannotFinish('the comparison was interrupted') : error;
  } finally {
    signal.removeEventListener('abort', stop);
    await kill();
  }
}
