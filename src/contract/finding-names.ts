/** The names of all findings about a lock. They are stable, because users name them with `--accept`. */

/**
 * The mistakes that a search can find, each with the rule that it breaks. The rule is the field `mistake` of a story.
 * docs/results.md explains the names.
 */
export const mistakeRules = {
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
  'granted-late': 'granted-late',
  'late-write': 'late-write',
  'renewal-stops': 'renewal-stops',
  'renewal-missing-after-wait': 'renewal-stops',
  'renewal-without-effect': 'renewal-stops',
  'renewal-too-rare': 'renewal-too-rare',
  'fence-not-growing': 'fence-not-growing',
  'fence-expires': 'fence-not-growing',
  'never-expires': 'never-expires',
  'row-never-expires': 'never-expires',
  'lease-grows': 'never-expires',
  'wrong-unit': 'wrong-unit',
  'renewal-goes-on': 'renewal-goes-on',
  'never-released': 'renewal-goes-on',
  'extended-by-others': 'renewal-goes-on',
  'never-granted': 'never-granted',
  'locked-out': 'locked-out',
  'unlock-on-other-connection': 'locked-out',
  'needs-all-servers': 'locked-out',
  'lost-script': 'lost-script',
} as const;
export type MistakeName = keyof typeof mistakeRules;

/** Findings that are no mistakes: the lock is safe, and other clients get it again. */
export const noteNames = [
  'crashes',
  'stuck',
  'blocks-itself',
  'never-reconnects',
  'release-fails',
  'release-without-effect',
  'kept-after-job',
  'kept-after-failure',
  'kept-after-death',
  'long-lease',
  'works-after-disconnect',
  'lost-wake-up',
  'slow-recovery',
  'leak',
  'unusual-name',
  'no-renewal',
  'fixed-renewal',
  'fixed-lease',
  'no-stories',
  'other-servers',
  'unused-servers',
] as const;

/** Only stored results of earlier versions have the name `story`. Their field `story` names the mistake. */
export type LockFindingName = MistakeName | (typeof noteNames)[number] | 'story';

export function isMistakeName(name: string): name is MistakeName {
  return Object.hasOwn(mistakeRules, name);
}
