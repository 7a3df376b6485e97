/** Decides whether a race that only real contention shows is new. The baseline can miss a rare one by luck. */
import { needsContention, type Contend, type Contention, type SearchedLock } from '../run/contention.js';
import type { ExactPart, RealTimePart } from './against-document.js';
import type { BugCheck } from './document.js';

/** Runs the baseline for so long that, if both versions have the race, it stays clean in under 5 % of the cases. */
async function contendLonger(baseline: SearchedLock, violations: number, contend: Contend): Promise<Contention> {
  // A frequent race needs no long run.
  const short = await contend(baseline);
  return short.violations > 0 ? short : contend(baseline, violations > 1 ? 5 : 20);
}

/**
 * Adds a race under real contention to the bugs of the test cases, unless one of those is new.
 * @param baselineOf Resolves with null if there is no baseline. Only called if the candidate has a race.
 */
export async function withRaces(
  { newMistakes, oldMistakes }: Omit<BugCheck, 'whyUndecided'>,
  candidate: SearchedLock,
  baselineOf: () => Promise<SearchedLock | null>,
  contend: Contend,
): Promise<readonly [BugCheck, Contention?]> {
  const known = { newMistakes, oldMistakes, whyUndecided: null };
  if (newMistakes.length > 0 || !needsContention(candidate)) return [known];
  const now = await contend(candidate);
  if (now.finding?.isMistake !== true) return [known, now];
  const baseline = await baselineOf();
  const old = baseline && (await contendLonger(baseline, now.violations, contend));
  if (old?.acquires === 0)
    return [{ ...known, whyUndecided: 'the candidate has a race that the baseline may have too' }, now];
  if (old === null || old.violations === 0) return [{ ...known, newMistakes: [now.finding] }, now];
  return [{ ...known, oldMistakes: [...oldMistakes, now.finding] }, now];
}

/** Does the same for `compare --against`. A race of unknown age is shown as a warning, and makes the search inconclusive. */
export async function exactWithRaces(
  exact: ExactPart,
  before: SearchedLock | null,
  now: SearchedLock,
  contend: Contend,
): Promise<ExactPart> {
  const [{ whyUndecided, ...bugs }, contention] = await withRaces(exact, now, async () => before, contend);
  if (contention === undefined) return exact;
  const { acquires, finding } = contention;
  const candidate = {
    ...exact.candidate,
    coverage: now.coverage && { ...now.coverage, contendedAcquires: acquires },
    mistakes: [...new Set([...exact.candidate.mistakes, ...(finding?.isMistake ? [finding.name] : [])])],
    isDecided: exact.candidate.isDecided && whyUndecided === null,
  };
  const unclear = finding && whyUndecided !== null ? [{ ...finding, isMistake: false }] : [];
  return { ...exact, ...bugs, candidate, newNotes: [...exact.newNotes, ...unclear] };
}

/** Looks for an existing race if only the candidate had two holders in the timed benchmark, which is as long for both. */
export async function withTimedRaces(
  exact: ExactPart,
  parts: readonly RealTimePart[],
  baseline: SearchedLock | null,
  contend: Contend,
): Promise<ExactPart> {
  const looksNew = parts.some(({ violations }) => violations.baseline === 0 && violations.candidate > 0);
  if (!looksNew || exact.oldMistakes.length > 0 || baseline === null || !needsContention(baseline)) return exact;
  const { finding } = await contendLonger(baseline, 1, contend);
  return finding === undefined ? exact : { ...exact, oldMistakes: [finding] };
}
