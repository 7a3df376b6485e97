/** Says in plain words what a failed check saw, and what it counts. */
import { formatCount, formatMs } from '../../base/units.js';
import { countOf, plural } from '../../base/words.js';
import type { RunResult, Verdict } from '../../contract/index.js';
import { isExclusion, isInvalid } from '../../verify/checks/shared/run-checks.js';
import { assess } from '../../measure/metrics/assessment.js';
import { reasonOf, sentence } from '../shared/evidence.js';
import { damageOf } from './run-facts.js';
import { hasBlockedRenewal, hasKeptExclusion, kindOf, type Incident } from './incidents.js';
import { simulationCheck } from './simulated.js';
import { subjectOf } from '../../rules/subject.js';

interface Wording {
  readonly text: string;
  /** What the check counts, in the singular and the plural. Missing if it counts overlapping holders. */
  readonly noun?: readonly [one: string, many?: string];
}

const wordings: ReadonlyMap<string, Wording> = new Map<string, Wording>([
  ['mutual-exclusion', { text: 'two clients held the lock at the same time' }],
  ['overstay', { text: 'a client kept working after its lease had expired' }],
  ['granted-in-time', { text: 'an acquire returned an expired lease', noun: ['expired lease'] }],
  ['deadlock-freedom', { text: 'the lock was stuck while clients waited', noun: ['stuck lock'] }],
  ['availability', { text: 'the lock was unavailable with enough servers running', noun: ['outage'] }],
  ['validity-honoured', { text: 'the lock vanished while its lease was valid', noun: ['lost lock'] }],
  ['fencing-order', { text: 'fencing tokens did not always increase', noun: ['bad token'] }],
  [
    'lost-lease-signalled',
    { text: 'a client lost the lock, but was not notified and kept working', noun: ['silent loss', 'silent losses'] },
  ],
  ['keys-left', { text: 'keys remained after all clients had released the lock', noun: ['leaked key'] }],
  [
    'contiguity',
    { text: 'a client used the data after the next holder had started', noun: ['late access', 'late accesses'] },
  ],
  ['lost-updates', { text: 'an update of the protected data was lost', noun: ['lost update'] }],
  ['accounting', { text: 'the results cannot be trusted, because the records contradict each other' }],
  ['assumptions', { text: 'the results cannot be trusted, because something disturbed the measurement' }],
]);

function wordingOf(run: RunResult, verdict: Verdict): Wording {
  const { check, claimed } = verdict;
  if (subjectOf(run).hasOwnCheck) return { text: reasonOf(verdict), noun: ['failure'] };
  // The check is `claimed` if the lock issued a wrong token. Otherwise, the storage ignored a correct one.
  if (check === 'fencing-order' && !claimed)
    return { text: 'the storage accepted a write with an old fencing token', noun: ['stale write'] };
  if (check === 'overstay' && hasBlockedRenewal(run))
    return { text: 'a job ran twice, because its client blocked the event loop' };
  return wordings.get(kindOf(verdict)) ?? { text: `the ${check} check failed`, noun: ['failure'] };
}

export const isDataCheck = ({ check }: Verdict): boolean => check === 'contiguity' || check === 'lost-updates';

/** Returns whether a client changed the data too late, although the lock never had two holders. */
function isStaleWrite({ run, main, consequences }: Incident): boolean {
  const hasLostUpdates = [main, ...consequences].some(({ check }) => check === 'lost-updates');
  return isDataCheck(main) && hasLostUpdates && hasKeptExclusion(run);
}

/** Says what happened, without numbers. */
export function summaryOfIncident(incident: Incident): string {
  const { run, main } = incident;
  if (isStaleWrite(incident)) return 'a client wrote after its lease had expired';
  if (main.check === 'contiguity' && hasKeptExclusion(run)) return 'a client used the data after its lease had expired';
  return wordingOf(run, main).text;
}

/** Returns how often an incident happened. Values that later holders repeated after a stale write do not count. */
export function countOfIncident(incident: Incident): number {
  const { run, main } = incident;
  if (main.check !== 'lost-updates' && !isStaleWrite(incident)) return main.violations;
  return Math.min(main.violations, damageOf(run)?.count ?? Infinity);
}

/** Returns text such as "1 stale write". Null if the incident counts overlapping holders. */
export function namedCount(incident: Incident, count: number): string | null {
  const { run, main } = incident;
  if (main.check === 'contiguity' && isStaleWrite(incident)) return countOf(count, 'stale write');
  const { noun } = wordingOf(run, main);
  return noun === undefined ? null : `${formatCount(count)} ${plural(count, ...noun)}`;
}

/** Returns how often or when a check failed, such as "3 times". */
export function extentText({ check, violations, evidence }: Verdict, count = violations): string {
  const stalls = evidence.filter((one) => one.kind === 'stall');
  const longest = stalls.sort((a, b) => b.untilMs - b.fromMs - (a.untilMs - a.fromMs)).at(0);
  if (longest !== undefined) return `no acquire from ${formatMs(longest.fromMs)} to ${formatMs(longest.untilMs)}`;
  if (check === 'keys-left') return countOf(count, 'key');
  // One late job overlaps with every acquire that follows while it runs.
  if (check === 'overstay') return countOf(count, 'overlapping acquire');
  return countOf(count, 'time');
}

export const checkText = (run: RunResult, verdict: Verdict): string => wordingOf(run, verdict).text;

/** Describes one failed check with its numbers, for its evidence and for CI servers. */
export function failureText(run: RunResult, verdict: Verdict): string {
  const { check, violations, evidence } = verdict;
  if (check === simulationCheck) return evidence.map(sentence).join('\n');
  if (isInvalid(verdict)) return checkText(run, verdict);
  if (check === 'lost-updates' && run.resource === 'server') return repeatedWritesText(run, violations);
  if (!isExclusion(verdict)) return `${checkText(run, verdict)} (${extentText(verdict)})`;
  const { failures, checkedAcquires } = assess(run);
  const count = failures.find(isExclusion)?.violations ?? violations;
  return `${checkText(run, verdict)} (${countOf(count, 'time')} in ${formatCount(checkedAcquires)} checked acquires)`;
}

/** The harm counts only the stale writes. The check also counts the values that later holders repeated after them. */
function repeatedWritesText({ harm }: RunResult, repeated: number): string {
  if (harm === null) return `two clients read the same value, and both changed it (${countOf(repeated, 'time')})`;
  const { count, words } = harm;
  const cause = 'because two clients read the same value and both changed it';
  if (count === 0 || count >= repeated) return `${formatCount(repeated)} ${words}, ${cause}`;
  return `${formatCount(count)} ${words}, ${cause}. That set the data back, so ${formatCount(repeated)} values in total were written again`;
}
