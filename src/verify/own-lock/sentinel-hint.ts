/** Finds out whether a user's lock is a client of Redis Sentinel that does not get what it needs. */
import { relative } from 'node:path';
import { commandLine } from '../../base/command-line.js';
import { shellQuoted } from '../../base/shell-text.js';
import { isSentinelVariable } from '../../user-code/server-variables.js';
import { standInMasterName } from '../../user-code/stand-in-server.js';
import { LockbenchError } from '../../contract/index.js';
import type { LockSource } from '../real-time/protocol.js';
import { lookAtLock } from './first-look.js';
import { envOptionsText } from '../../rules/env-values.js';

const topology = { kind: 'sentinel', nodes: 1, replicas: 2 } as const;

function commandWith({ file, envValues, dotenv }: LockSource, env: readonly string[]): string {
  const path = shellQuoted(`./${relative('', file ?? '')}`);
  return commandLine(`--strategy ${path}${envOptionsText({ env, envValues, dotenv })} --topology sentinel`);
}

/** Throws if the lock reaches the test servers only through sentinels, and the topology has none. */
export async function requireSentinels(lock: LockSource): Promise<void> {
  if (lock.env === undefined || lock.backend !== 'redis' || lock.topology.kind === 'sentinel') return;
  const { speaks, unseen } = await lookAtLock(lock);
  if (unseen !== null || speaks !== null) return;
  if ((await lookAtLock({ ...lock, topology })).masterName === null) return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `${lock.label} is a client of Redis Sentinel, but the topology ${lock.topology.kind} has no sentinels`,
    `Use: ${commandWith(lock, lock.env)}`,
  );
}

/** Throws if the lock asks the sentinels for its server, and so would bypass the proxies of `--latency`. */
export async function refuseLatency(lock: LockSource): Promise<void> {
  if (lock.topology.kind !== 'sentinel' || (await lookAtLock(lock)).masterName === null) return;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `--latency cannot delay ${lock.label}, because it connects to the address that the sentinels name`,
    `Use zones: ${commandWith(lock, lock.env ?? [])} --zones 1ms,1ms,1ms`,
  );
}

/** Returns a hint for a lock that has failed, if it lacks the sentinels or the name of the primary. */
export async function sentinelHint(lock: LockSource): Promise<string | null> {
  const { env: given = [] } = lock;
  let env = given;
  let look = await lookAtLock(lock, true);
  if (look.masterName === standInMasterName || (look.speaks !== null && look.masterName === null)) return null;
  // A lock may read its next variable only if the one before has a value.
  for (;;) {
    const wanted = [...new Set([...env, ...look.variables.filter(isSentinelVariable)])];
    if (wanted.length <= env.length) break;
    env = wanted;
    look = await lookAtLock({ ...lock, env, topology }, true);
  }
  if (look.masterName === null) return null;
  if (look.masterName !== standInMasterName)
    return `The lock asks the sentinels for ${JSON.stringify(look.masterName)}. The sentinels that lockbench starts know only "${standInMasterName}". Take the name from the argument masterName, or from a variable in --env, such as REDIS_MASTER_NAME.`;
  return `The lock reads ${env.slice(given.length).join(' and ')} for Redis Sentinel. Use: ${commandWith(lock, env)}`;
}
