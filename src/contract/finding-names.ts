/**
 * Names of the problems that lockbench can find in a lock. They must not change, because users pass them to `--accept`.
 */

/**
 * Maps the name of each lock bug to the rule that the bug breaks. JSON results store the rule in `TestCaseTrace.mistake`.
 * docs/findings.md explains the names.
 */
export const bugRules = {
  overlap: 'overlap',
  'fails-open': 'overlap',
  'no-command': 'overlap',
  'not-refused': 'overlap',
  'shared-token': 'overlap',
  'no-majority': 'overlap',
  'job-not-awaited': 'overlap',
  'released-early': 'overlap',
  'late-release': 'overlap',
  'repeated-release': 'overlap',
  'deletes-lock': 'overlap',
  'overwrites-lock': 'overlap',
  'short-lease': 'overlap',
  'false-extension': 'overlap',
  'client-clocks': 'overlap',
  'shared-session': 'overlap',
  'no-transaction': 'overlap',
  'server-lost-lock': 'overlap',
  'mixed-versions': 'overlap',
  'replay-overlap': 'overlap',
  'granted-late': 'granted-late',
  'late-write': 'late-write',
  'renewal-stops': 'renewal-stops',
  'renewal-missing-after-wait': 'renewal-stops',
  'renewal-without-effect': 'renewal-stops',
  'renewal-too-rare': 'renewal-too-rare',
  'fence-not-growing': 'fence-not-growing',
  'fence-expires': 'fence-not-growing',
  'call-fails': 'call-fails',
  'never-expires': 'never-expires',
  'row-never-expires': 'never-expires',
  'lease-grows': 'never-expires',
  'wrong-unit': 'wrong-unit',
  'renewal-goes-on': 'renewal-goes-on',
  'never-released': 'renewal-goes-on',
  'extended-by-others': 'renewal-goes-on',
  'never-granted': 'never-granted',
  'never-returns': 'never-returns',
  'locked-out': 'locked-out',
  'unlock-on-other-connection': 'locked-out',
  'needs-all-servers': 'locked-out',
  livelock: 'locked-out',
  'lost-script': 'lost-script',
} as const;
export type BugName = keyof typeof bugRules;

/** Names of warnings. They do not count as bugs, because the lock stays safe and becomes available again. */
export const noteNames = [
  'crashes',
  'stuck',
  'blocks-itself',
  'never-reconnects',
  'call-fails-on-wall-clock',
  'extension-limit',
  'throws-after-expiry',
  'slow-without-minority',
  'release-fails',
  'release-without-effect',
  'kept-after-job',
  'kept-after-failure',
  'kept-after-death',
  'long-lease',
  'works-after-disconnect',
  'no-signal',
  'lost-wake-up',
  'slow-recovery',
  'leak',
  'unusual-name',
  'no-renewal',
  'fixed-renewal',
  'fixed-lease',
  'longer-ttl',
  'session-lock',
  'no-stories',
  'other-servers',
  'unused-servers',
] as const;

/** The rules that a test case can violate, the most serious first, each with the summary of its finding. */
export const ruleTexts = {
  overlap: 'two clients held the lock at the same time',
  'foreign-write': "a client modified another client's lock while its lease was valid",
  'late-write': 'a client wrote its result after the next client had acquired the lock. No lock can prevent this',
  'granted-late': 'an acquire succeeded although its lease had already expired',
  'renewal-stops': 'a running job lost its lock despite automatic renewal',
  'fence-not-growing': 'a fencing token was not larger than an earlier one',
  'call-fails': 'a call of the lock fails although no fault was injected',
  'never-expires': 'an unreleased lock stays held far longer than its TTL',
  'renewal-goes-on': 'the lock keeps being renewed although no job is running',
  'never-returns': 'a call never returns although the server is responsive',
  'locked-out': 'a client can no longer acquire the lock although no job is running',
  'works-after-disconnect':
    'a dropped connection released the lock, but its job kept running alongside the next holder',
  'no-signal': 'a renewal failed, but the job was not aborted',
  crashes: 'the lock crashes its process',
  stuck: 'a call hangs if its connection dies, because it has no timeout',
  'never-reconnects': 'after a dropped connection, the process never acquires the lock again',
  'kept-after-job': 'the lock stays held after its job',
  'blocks-itself': 'keys left by failed acquires block the lock until they expire',
  'lost-wake-up': 'a waiting client missed the release of the lock',
  'slow-recovery': 'after a fault, an acquire failed although nobody held the lock',
  'extension-limit': 'the lock limits how often or for how long a lease can be renewed',
  'throws-after-expiry': 'a call throws after its job has succeeded, because the lease had expired',
  'unusual-name': 'a long lock name with spaces, quotes and line breaks cannot be acquired',
} as const;
export type LockRule = keyof typeof ruleTexts;

/** Names of bugs in the calls of an app. docs/calls.md explains them. */
const callBugs = ['race', 'deadlock', 'pool-exhausted', 'check-fails', 'half-done'] as const;
export const callFindingNames = [...callBugs, 'leftovers', 'retried-deadlock', 'throws', 'crashes'] as const;
export type CallFindingName = (typeof callFindingNames)[number];

export function isCallBug(name: CallFindingName): boolean {
  return callBugs.some((one) => one === name);
}

/** Name of a problem in a lock or in calls. */
export type LockFindingName = BugName | (typeof noteNames)[number] | CallFindingName;

export function isBugName(name: string): name is BugName {
  return Object.hasOwn(bugRules, name);
}
