/** Puts the findings about a user's own lock into words. */
import type { LockFinding, LockTest, LockTestPart } from '../../contract/index.js';
import { commandLine, withFullStop } from '../../base/command-line.js';
import { formatMs } from '../../base/units.js';
import { serverUseText } from '../../base/server-use.js';
import { shellQuoted } from '../../base/shell-text.js';
import { storyText } from './story-text.js';
import { inWords } from './text.js';

/** Returns what was found and what to do about it, without the name of the lock. */
export function lockFindingText(finding: LockFinding): string {
  const { name, ms = 0, story, lockWords = ['FILE'], reason } = finding;
  const time = formatMs(ms);
  switch (name) {
    case 'overlap':
      return `two clients worked at the same time. The second one got the lock after ${time}, although the lease of the first one had not ended`;
    case 'job-not-awaited':
      return 'the lock is released while its job is still running, because `withLock` does not wait for the job. Write `await job()`';
    case 'released-early':
      return `the lock is released after ${time}, although its job is still running. The next client then works at the same time. Keep the lock until the job has ended`;
    case 'short-lease':
      return `two clients worked at the same time, because the lock expires after ${time}, long before the end of its TTL. Check the unit of the expiry`;
    case 'renewal-stops':
      return `two clients worked at the same time. The lock extends its lease, but not until the job ends: after ${time}, another client got it`;
    case 'renewal-too-rare':
      return `a job that takes longer than the TTL loses the lock, because the lease is extended only every ${time}. Extend it several times per TTL, such as every third of the TTL`;
    case 'renewal-missing-after-wait':
      return `if a client had to wait for the lock, its lease is not extended in time. Another client got the lock ${time} after the job had begun, and both worked at the same time`;
    case 'late-release':
      return 'a client that finishes after the end of its lease releases the lock of the next client, and a third client gets it. A release must delete only the lock of its own client, so each lock needs a new token';
    case 'never-expires':
      return 'the lock never expires, so nobody gets it again if its client dies. Set the expiry in the command that takes the lock: SET key token NX PX 10000';
    case 'wrong-unit':
      return `the lock of a dead client stays for ${time}, because the TTL is in milliseconds, but the lock uses it as seconds. In Redis, use PX and not EX`;
    case 'release-without-effect':
      return 'the release has no effect. The lock is free only when its TTL ends. Check that the release deletes the key that the lock has set';
    case 'never-granted':
      return `a waiting client did not get the lock within ${time} after the job of its holder had ended`;
    case 'never-released':
      return 'if a job fails, its lock is never released, so no other client gets it again. Release the lock, and stop extending it, in a `finally` block';
    case 'renewal-goes-on':
      return 'some time after a release, nobody gets the lock any more, because the client still extends it. Stop the timer that extends the lease when the job ends';
    case 'extended-by-others':
      return 'the lock of a dead client never expires as long as other clients try to get it, because each attempt extends its expiry. Set the expiry only together with the lock: SET key token NX PX 10000';
    case 'fence-not-growing':
      return 'the fencing tokens do not grow, so the storage cannot know which client is the newest. Each lock needs a larger token than all locks before it';
    case 'fence-expires':
      return `the fencing tokens begin again after a pause of ${time}, because their counter expires. The storage then refuses the new client. A counter of fencing tokens must never expire`;
    case 'story':
      return `${storyText(story!)} To see what happens: ${commandLine(`simulate ${lockWords.map(shellQuoted).join(' ')} --story ${story!.number}`)}`;
    case 'no-stories':
      return `lockbench did not look for mistakes that need a certain moment: ${reason}`;
    case 'no-renewal':
      return 'a job that takes longer than the TTL loses the lock, because this lock does not extend its lease. Use a TTL that is longer than each job, extend the lease while the job is running, or let the storage check fencing tokens';
    case 'fixed-renewal':
      return `the lock extends its lease every ${time}, whatever the TTL is. Use it only with a TTL that is several times as long`;
    case 'fixed-lease':
      return `the lock ignores the TTL. It expires after ${time}`;
    case 'kept-after-job':
      return `after a job has ended, the lock stays for another ${time}`;
    case 'kept-after-failure':
      return `if a job fails, its lock stays for ${time}, and other clients must wait. Release it in a \`finally\` block`;
    case 'kept-after-death':
      return `if a client dies, its lock is free again after ${time}`;
    case 'other-servers':
    case 'unused-servers':
      return serverUseText(finding)!;
  }
}

const parts: Readonly<Record<LockTestPart, string>> = {
  'long-jobs': 'jobs that take longer than the TTL',
  'late-release': 'releases after the end of the lease',
  'dead-client': 'clients that die',
  'failed-jobs': 'jobs that fail',
  waiting: 'clients that wait',
};

/** Returns the mistakes of a lock. If there are none, returns its limits and what could not be tested. */
export function lockTestSentences({ findings, untested, ttlMs }: LockTest): readonly string[] {
  const mistakes = findings.filter(({ isMistake }) => isMistake);
  // With every lease, the lock of a dead client stays until its TTL ends.
  const notes = findings.filter(({ name, ms = 0 }) => name !== 'kept-after-death' || ms > 2 * ttlMs);
  const texts = (mistakes.length > 0 ? mistakes : notes).map(lockFindingText);
  return [...texts, ...(untested.length > 0 && mistakes.length === 0 ? [untestedText(untested)] : [])];
}

export function untestedText(untested: readonly LockTestPart[]): string {
  return `not decided: ${inWords(untested.map((part) => parts[part]))}`;
}

/**
 * Returns what users should know about their own lock, although it is no mistake, and what could not be tested. Leaves
 * out that the lock of a dead client stays until its TTL ends, because this is so with every lease.
 */
export function lockNotes(strategy: string, { findings, untested, ttlMs }: LockTest): readonly string[] {
  const notes = findings.filter(
    ({ name, isMistake, ms = 0 }) => !isMistake && (name !== 'kept-after-death' || ms > 2 * ttlMs),
  );
  return [
    ...notes.map((one) => withFullStop(`${strategy}: ${lockFindingText(one)}`)),
    ...(untested.length === 0 ? [] : [`${strategy}: ${untestedText(untested)}.`]),
  ];
}
