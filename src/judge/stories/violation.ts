import type { LockError } from '../../base/user-code/user-code.js';
import type { LockFindingName, LockRule } from '../../contract/index.js';
import type { Job, KeyState, Request } from './history.js';

/**
 * The recorded fact that has cost `job` its exclusive lock.
 * - changed: a request has deleted, overwritten or re-timed its key, and `state` is the result
 * - not-taken: the job began although its commands had taken the key on only so many `servers`
 * - expired: its key lived for less than the TTL
 * - not-extended: `extend` reported a success that the key does not show
 * - server-lost: the server has lost the key without a request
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
  /** The name for `--accept`. It is derived from the facts, and decides nothing else. */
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
}
