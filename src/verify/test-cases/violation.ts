import type { LockError } from '../../user-code/user-code.js';
import type { LockFindingName, LockRule } from '../../contract/index.js';
import type { Call, Job, KeyState, Request } from './history.js';

/**
 * The recorded reason why `job` did not have the lock for itself.
 * - changed: a request deleted or overwrote the job's key, or changed its expiry. `state` is the result
 * - not-taken: the job began without the lock. `servers` is the number of servers on which it had taken the key
 * - expired: the job's key lived for less than the TTL
 * - not-extended: `extend` reported success, but did not extend the key
 * - server-lost: the server lost the key, and no request caused this
 * - released-beside: a third client released its lock while the job ran. The effect on the key is not known
 * - shared-session, no-transaction: see `sessions.ts`
 */
export type Cause = { readonly job: Job } & (
  | { readonly kind: 'changed'; readonly state: KeyState }
  | { readonly kind: 'not-taken'; readonly servers: number; readonly sharedToken: string | null }
  | {
      readonly kind:
        'expired' | 'not-extended' | 'server-lost' | 'released-beside' | 'shared-session' | 'no-transaction';
    }
);

/** A rule that one test run has broken, with the recorded facts. */
export interface Violation {
  readonly rule: LockRule;
  /** The name of the finding, as `--accept` takes it. It is more specific than `rule`, and derived from the facts. */
  readonly name: LockFindingName;
  /** The time at which the problem became certain. */
  readonly atMs: number;
  /** Names of the clients involved. With two lock holders, the later one comes first. */
  readonly clients: readonly string[];
  readonly ms?: number;
  /** The request that has broken the rule, or else the last one that shows the problem. */
  readonly request?: Request | undefined;
  readonly job?: Job | undefined;
  readonly cause?: Cause;
  readonly error?: LockError | null;
  /** For a failed call, the last change of the lock's key before that call or by it. */
  readonly lastChange?: KeyState | undefined;
  /** The acquire that sent `request`, and gave up before the reply. */
  readonly timedOut?: Call | undefined;
}

/** Returns whether a violation is about the failed call of its job, `job.failure`. */
export function isFailedCall({ rule }: Violation): boolean {
  return rule === 'call-fails' || rule === 'extension-limit';
}
