/** Says where users get a lock for their own app: from `lockbench init --like`, or from a package. */
import { commandLine } from '../base/command-line.js';
import type { BackendName, TopologyKind } from '../contract/index.js';

/** The built-in locks for which `init --like` has code. */
export const generatedLocks = ['single', 'single-fair', 'failover-sentinel', 'redlock', 'postgres-lease'] as const;
type Generated = (typeof generatedLocks)[number];

/** The libraries without a flaw of their own in docs/known-locks.md. */
const packages: ReadonlyMap<string, string> = new Map([
  ['redis-semaphore', 'npm install redis-semaphore'],
  ['redis-semaphore-redlock', 'npm install redis-semaphore'],
  ['redlock-v4', 'npm install redlock@4'],
  ['redis-py', 'pip install redis'],
  ['kazoo', 'pip install kazoo'],
]);

const hasTokens = 'has fencing tokens too, but needs PostgreSQL with durable commits, and has no queue';
/** For each other lock, the nearest generated one, and how that differs. */
const nearest: ReadonlyMap<string, readonly [Generated, string]> = new Map([
  ['setnx', ['single', 'expires if its holder crashes']],
  ['single-del', ['single', "never releases another client's lock"]],
  ['single-notify', ['single-fair', 'also serves waiters in order']],
  ['failover', ['single', 'follows one address to the new primary, and never waits for a replica']],
  ['redlock-fair', ['redlock', 'does not serve waiters in order']],
  ['single-fenced', ['postgres-lease', hasTokens]],
  ['redlock-fenced', ['postgres-lease', hasTokens]],
  ['etcd', ['postgres-lease', hasTokens]],
  ['zookeeper', ['postgres-lease', hasTokens]],
  ['postgres', ['postgres-lease', 'is a row with a TTL instead of an advisory lock, and has no queue']],
  ['redlock-v5', ['redlock', 'does not block its own retries after a split vote']],
  ['sesamecare-redlock', ['redlock', 'does not block its own retries after a split vote']],
  ['redlock-universal', ['redlock', 'counts its lease from before the acquire']],
  ['simple-redis-mutex', ['single-fair', "never extends another client's lock, and has no fencing tokens"]],
]);

export interface LockSource {
  readonly command: string;
  readonly isPackage?: true;
  /** The lock that the command gives, and how it differs. Missing if it is the lock that was asked for. */
  readonly substitute?: { readonly design: string; readonly text: string };
}

export const initCommandFor = (design: string): string => commandLine(`init lock.ts --like ${design}`);

/** @param strategy A built-in lock with its options, such as `redlock@quorum=all` */
export function sourceOf(strategy: string): LockSource | null {
  const [design, ...options] = strategy.split('@');
  const install = packages.get(design);
  if (install !== undefined) return { command: install, isPackage: true };
  const isGenerated = generatedLocks.some((one) => one === design);
  if (isGenerated && options.length === 0) return { command: initCommandFor(design) };
  const [other, difference] = nearest.get(design) ?? [design, `lacks ${options.join(', ')}`];
  if (other === design && !isGenerated) return null;
  return { command: initCommandFor(other), substitute: { design: other, text: `${other}, which ${difference}` } };
}

/**
 * Returns the line that leads from a result to the code. Empty unless that code is exactly the lock that was measured.
 * @param failed The locks that have failed a check, and must not be offered
 */
export function sourceTexts(strategy: string, failed: readonly string[] = []): readonly string[] {
  const source = sourceOf(strategy);
  const isOffered = source !== null && source.substitute === undefined && !failed.includes(strategy);
  return isOffered ? [`To use ${strategy} in your app: ${source.command}`] : [];
}

/** Names the lock that comes closest to one without code of its own. Undefined if there is none. */
export function nearestChoiceText(strategy: string): string | undefined {
  const { command, substitute } = sourceOf(strategy) ?? {};
  return substitute && `The nearest choice to ${strategy} for your app is ${substitute.text}: ${command}`;
}

/** Returns the generated lock for these servers. Null if there is none. */
export function generatedFor(backend: BackendName, layout: TopologyKind): Generated | null {
  if (backend !== 'redis') return backend === 'postgres' ? 'postgres-lease' : null;
  if (layout === 'quorum') return 'redlock';
  return layout === 'sentinel' ? 'failover-sentinel' : 'single';
}
