/**
 * Lists the lock files in `test-data/locks/` with their expected findings. The first line of each file says what is
 * right or wrong with it. A language model wrote these labels.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { LockFinding, LockFindingName, TraceEvent } from '../../contract/index.js';
import type { RawOptions } from '../../plan/options.js';
import { lockFindingText } from '../../reports/shared/lock-findings.js';
import { simulate } from '../../verify/virtual-time/simulate.js';
import { planSimulation } from '../simulate-options.js';
import { captionOf, timeOf } from '../../reports/shared/trace.js';

export interface LockFile {
  /** Folder and file name without the extension, such as `broken/fails-open`. */
  readonly name: string;
  readonly path: string;
  /** The problem that lockbench must report for this lock. Null if the lock is correct on a single server. */
  readonly expected: LockFindingName | null;
  readonly options: { readonly env?: string; readonly nodes?: string };
}

const expected: Readonly<Record<string, LockFindingName | null>> = {
  'abandoned-attempt-renews': 'renewal-goes-on',
  'blpop-timeout-in-milliseconds': 'never-granted',
  'data-under-lock-key': 'call-fails',
  'del-if-my-clock-says-valid': 'late-release',
  'error-in-job-leaves-lock': 'kept-after-failure',
  'expiry-by-client-clock': 'client-clocks',
  'extend-checks-first-expiry': 'call-fails',
  'extend-keeps-old-expiry': 'false-extension',
  'extend-only-without-expiry': 'call-fails',
  'extend-takes-free-lock': 'false-extension',
  'extend-takes-over': 'false-extension',
  'fails-open': 'fails-open',
  'fence-counter-expires': 'fence-expires',
  'first-job-closes-connection': 'call-fails',
  'getset-clears-expiry': 'extended-by-others',
  'gives-up-and-works-anyway': 'fails-open',
  'global-mutex': 'overwrites-lock',
  'heartbeat-after-lock': 'overwrites-lock',
  'heartbeat-by-set': 'overwrites-lock',
  'job-timeout-frees-lock': 'released-early',
  'leader-never-steps-down': 'no-command',
  // Only --fault pause-acquire makes this a bug.
  'lease-counted-from-answers': null,
  'lease-passed-to-local-waiter': 'renewal-stops',
  'local-mutex-kept-after-error': 'never-granted',
  'loser-overwrites-lock': 'overwrites-lock',
  'no-timeout': 'stuck',
  'noscript-swallowed': 'release-fails',
  // Only a failover shows this bug.
  'old-primary': null,
  'one-timer': 'renewal-stops',
  'permit-lost-after-pop': 'locked-out',
  'permit-returned-twice': 'overwrites-lock',
  'pexpire-renewal': 'false-extension',
  'plain-del-without-script': 'late-release',
  'prefix-hides-missing-expiry': 'never-expires',
  'queue-drops-slow-waiter': 'livelock',
  'queue-keeps-dead-waiter': 'locked-out',
  'quorum-of-reachable': 'no-majority',
  'random-fence': 'fence-not-growing',
  'redlock-using': 'renewal-missing-after-wait',
  'reentrant-count-resent': 'renewal-goes-on',
  'release-other-prefix': 'release-without-effect',
  'release-retries-for-ever': 'never-returns',
  'renewal-adds-up': 'lease-grows',
  'renewal-outlives-failed-release': 'renewal-goes-on',
  'renewal-passes-seconds': 'short-lease',
  'renewal-stops-after-lost-lease': 'renewal-stops',
  'renewal-too-rare': 'renewal-too-rare',
  'setnx-then-expire': 'never-expires',
  'shard-at-random': 'overlap',
  'shard-by-process': 'overlap',
  'shard-fallback': 'overlap',
  'shard-release-elsewhere': 'release-without-effect',
  'short-lease': 'short-lease',
  'stale-renewal-entry': 'renewal-stops',
  'start-clears-locks': 'deletes-lock',
  'timed-out-acquire': 'blocks-itself',
  'timestamp-as-owner': 'shared-token',
  'token-on-shared-object': 'late-release',
  'token-per-process': 'late-release',
  'two-clear-expired-lock': 'deletes-lock',
  // Only a Redis Cluster shows this bug.
  'two-keys-in-cluster': null,
  'waiter-holds-pool': 'kept-after-job',
  'waiter-marks-value': 'call-fails',
  'waiters-prolong-dead-lock': 'extended-by-others',
  'watch-without-multi': 'late-release',
  'watchdog-30s': 'renewal-stops',
  'works-after-giving-up': 'not-refused',
  'zero-is-true': 'not-refused',
};

/** Locks that cannot run with a simulated clock, each with its expected finding and its command-line options. */
export const realTimeLocks: readonly (readonly [
  lock: string,
  expected: LockFindingName | null,
  ...options: string[],
])[] = [
  ['postgres/advisory-on-pool.mjs', 'shared-session', '--env', 'PG_URL'],
  ['postgres/row-never-expires.mjs', 'row-never-expires', '--env', 'DATABASE_URL'],
  ['postgres/outside-transaction.mjs', 'no-transaction', '--env', 'PG_URL'],
  ['postgres/unlock-on-pool.mjs', 'unlock-on-other-connection', '--env', 'PGHOST'],
  ['postgres/row-without-owner.mjs', 'late-release', '--env', 'DATABASE_URL', '--sql', 'postgres/tables.sql'],
  ['postgres/failed-unlock-stays-in-pool.mjs', 'locked-out', '--env', 'DATABASE_URL'],
  ['postgres/failed-unlock-stays-in-pool-repaired.mjs', null, '--env', 'DATABASE_URL'],
  ['postgres/select-then-update.mjs', 'overlap', '--env', 'DATABASE_URL'],
  ['postgres/select-then-update-repaired.mjs', null, '--env', 'DATABASE_URL'],
  ['postgres/subquery.mjs', 'overlap', '--env', 'DATABASE_URL'],
  ['postgres/advisory.mjs', null],
  ['postgres/row-nowait.mjs', null, '--env', 'DATABASE_URL'],
  ['postgres/outside-transaction-repaired.mjs', null, '--env', 'PG_URL'],
  ['postgres/row-for-30s.mjs', null, '--env', 'DATABASE_URL', '--sql', 'postgres/tables.sql'],
  ...['php programs/twins.php', 'python3 programs/twins.py'].flatMap((program) =>
    (
      [
        ['setnx', 'never-expires'],
        ['nottl', 'never-expires'],
        ['getdel', 'late-release'],
        ['del', 'late-release'],
        ['correct', null],
      ] as const
    ).map(([kind, bug]) => [`exec:${program} ${kind}`, bug] as const),
  ),
  ['exec:php programs/no-ttl-but-tidy.php', 'never-expires'],
  ['exec:sh programs/slow-start.sh', null],
];

const folder = new URL('../../../../test-data/locks/', import.meta.url);
/** Absolute path of `test-data/locks/`. The paths in `realTimeLocks` are relative to it. */
export const locksFolder = fileURLToPath(folder);

export function lockFiles(kind: 'broken' | 'correct'): readonly LockFile[] {
  return readdirSync(new URL(kind, folder)).map((file) => {
    const path = fileURLToPath(new URL(`${kind}/${file}`, folder));
    const source = readFileSync(path, 'utf8');
    const [, nodes] = /--nodes (\d)/.exec(source) ?? [];
    const [env] = /REDIS_URLS?/.exec(source) ?? [];
    const options = {
      ...(env === undefined ? {} : { env }),
      ...(nodes === undefined ? {} : { nodes }),
    };
    const name = file.replace('.mjs', '');
    if (kind === 'broken' && !(name in expected)) throw new Error(`nobody has said which finding ${file} must get`);
    return { name: `${kind}/${name}`, path, options, expected: kind === 'broken' ? expected[name]! : null };
  });
}

/** Simulates a lock with injected faults, and returns the first bug that it finds. Much faster than a full search. */
export async function firstBug(
  lock: string,
  options: RawOptions,
): Promise<Partial<LockFinding> & { readonly text: string }> {
  const plan = await planSimulation(lock, options);
  const { simulation } = await simulate({ ...plan, isUnread: true, signal: new AbortController().signal });
  const found = simulation.findings?.find(({ isMistake }) => isMistake);
  if (found === undefined) return { text: `no mistake in ${simulation.stories} stories` };
  return {
    ...found,
    text: [lockFindingText(found), found.story?.text, ...(found.story?.events?.map(eventText) ?? [])].join('\n'),
  };
}

function eventText(event: TraceEvent): string {
  return `${timeOf(event)}  ${captionOf(event)}`;
}
