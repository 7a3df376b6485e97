/** Stops a user's lock from silently using servers other than the test servers, such as a production Redis. */
import { announcement, notAllowedError, wrongServerError } from '../backends/other-servers.js';
import type { ServerPermission } from '../user-code/permission.js';
import { unseenText } from '../user-code/server-use.js';
import { LockbenchError, type StrategyPlan } from '../contract/index.js';
import type { RawOptions } from '../plan/options.js';
import { listHint } from '../verify/own-lock/env-hint.js';
import { lookAtLock } from '../verify/own-lock/first-look.js';
import { requireSentinels } from '../verify/own-lock/sentinel-hint.js';
import { agrees } from './consent.js';
import type { Progress } from './progress.js';
import { backends } from '../backends/registry.js';

export interface LocksOfCommand {
  /** All locks that the command runs. */
  readonly locks: readonly StrategyPlan[];
  /** True if the locks run only in a simulation, and so cannot reach a real server. Default: false */
  readonly isVirtual?: boolean;
}

/**
 * Decides whether the user's locks may connect to servers other than the test servers. In a terminal, may ask the user
 * for permission. Without one, the answer is no. Throws if a lock needs a forbidden server.
 */
export async function permissionFor(
  { locks, isVirtual = false }: LocksOfCommand,
  args: RawOptions,
  progress: Pick<Progress, 'note'>,
): Promise<ServerPermission> {
  const isAllowed = args['allow-other-servers'] === true;
  const files = locks.filter(({ file }) => file !== null);
  const own = [...new Map(files.map((lock) => [`${lock.backend} ${lock.file}`, lock])).values()];
  const looks = await Promise.all(own.map(async (lock) => ({ lock, ...(await lookAtLock(lock)) })));
  await Promise.all(own.map(requireSentinels));
  for (const { lock, speaks, servers, hasSetup } of looks) {
    const { label, backend, env } = lock;
    if (servers.some(({ address }) => address.includes(',')))
      throw new LockbenchError('BAD_PLUGIN', `${label} takes a list of addresses for one host`, listHint(lock) ?? '');
    if (speaks !== null && speaks !== backend)
      throw new LockbenchError(
        'BAD_ARGUMENT',
        `${label} uses a client for ${backends[speaks].product}, but the selected backend is ${backends[backend].product}`,
        `Use --backend ${speaks}.`,
      );
    if (hasSetup && env !== undefined && backend !== 'postgres')
      progress.note(
        `${label}: its function setup is not called, because that only creates tables for PostgreSQL. Call it in your file`,
      );
    if (env !== undefined && backend !== 'redis')
      progress.note(`${label}: runs on ${backends[backend].product}. To choose another backend, set --backend`);
  }
  for (const { lock, servers } of isAllowed ? [] : looks)
    for (const error of servers.map((server) => wrongServerError(lock, server))) if (error !== null) throw error;
  for (const { lock, standIns } of looks)
    if (standIns.length > 0)
      progress.note(
        `${lock.label}: uses ${standIns.join(' and ')} from lockbench, because your project does not have ${standIns.length === 1 ? 'this package' : 'these packages'}`,
      );
  const known: string[] = [];
  for (const { lock, servers, unseen } of isVirtual ? [] : looks) {
    if (unseen !== null) progress.note(`${lock.label}: ${unseenText(unseen)}`);
    const unknown = servers.filter(({ address }) => !known.includes(address));
    const addresses = unknown.map(({ address }) => address);
    if (addresses.length === 0) continue;
    const text = announcement(lock, unknown);
    if (isAllowed) progress.note(text);
    else if (!(await agrees(text))) throw notAllowedError(lock, unknown);
    known.push(...addresses);
  }
  return { allowsAll: isAllowed, known };
}
