/** Reads the words that older scorecards have in the place of a term, and the reasons that have been reworded. */
import type { ScorecardCell, TestCaseTerm } from '../scorecard/cell.js';

/** By the beginning of `words`. Its time is also in `ms`. */
const terms: Readonly<Record<string, TestCaseTerm>> = {
  after: 'handoff',
  'does not wait': 'does not wait',
  'told after': 'aborted',
  'told late': 'ABORTED LATE',
  'no signal': 'NOT ABORTED',
  'extend fails': 'extend fails',
  'process ends': 'process exits',
  'locked up to': 'down',
  'locked for over': 'still down',
  'locked until TTL': 'down until TTL',
  'no timeout': 'no timeout',
};

const reasons: ReadonlyMap<string, string> = new Map([
  ['this story cannot be played with this lock in real time', 'this test case needs the simulated clock'],
  ['no job began in a trial story', 'no job started, even without a fault'],
  ['the waiter did not get the lock in this story', 'the waiter never acquired the lock'],
  ['jobs of this length need a longer run in real time', 'jobs of this length need a longer benchmark'],
  ['an old process did not get even a free lock', 'a process from before the failover could not acquire an unused key'],
]);

export const currentReason = (stored: string): string => reasons.get(stored) ?? stored;

export function currentCell(stored: ScorecardCell): ScorecardCell {
  const { words, why, symptom } = stored;
  const term = stored.term ?? Object.entries(terms).find(([start]) => words?.startsWith(start))?.[1];
  return {
    ...stored,
    ...(term && { term }),
    why: currentReason(why),
    ...(symptom && { symptom: currentReason(symptom) }),
  };
}
