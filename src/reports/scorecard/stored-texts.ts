/** Maps values in `scorecard.json` to what reports print. Programs read these values, so they cannot be reworded. */
import type { Result, Term } from './vocabulary.js';

/** The values of `words`. The group captures the time. */
const termsOfWords: readonly (readonly [RegExp, Term])[] = [
  [/^after (\S+)$/, 'handoff'],
  [/^does not wait$/, 'does not wait'],
  [/^told after (\S+)$/, 'aborted'],
  [/^told late, after (\S+)$/, 'ABORTED LATE'],
  [/^no signal$/, 'NOT ABORTED'],
  [/^extend fails$/, 'extend fails'],
  [/^process ends$/, 'process exits'],
  [/^locked up to (\S+)$/, 'down'],
  [/^locked for over (\S+)$/, 'still down'],
  [/^locked until TTL$/, 'down until TTL'],
  [/^no timeout in \S+$/, 'no timeout'],
];

export function resultOfWords(words: string | undefined): Result | undefined {
  for (const [pattern, term] of termsOfWords) {
    const match = pattern.exec(words ?? '');
    if (match !== null) return { term, time: match.at(1) };
  }
  return undefined;
}

const reasons: ReadonlyMap<string, string> = new Map([
  ['this story cannot be played with this lock in real time', 'this test case needs the simulated clock'],
  ['no job began in a trial story', 'no job started, even without a fault'],
  ['the waiter did not get the lock in this story', 'the waiter never acquired the lock'],
  ['jobs of this length need a longer run in real time', 'jobs of this length need a longer benchmark'],
  ['an old process did not get even a free lock', 'a process from before the failover could not acquire an unused key'],
]);

/** Returns the text to print for a value of `why` or `symptom`. */
export function reasonText(stored: string): string {
  return reasons.get(stored) ?? stored;
}
