/**
 * Builds the first lines of a scorecard. A user's lock or load passes or fails, so it gets a status line. A comparison
 * of built-in locks always exits with 0, and gets a summary instead, because PASS would read as "these locks are safe".
 */
import { withFullStop } from '../../base/command-line.js';
import { countOf, inWords } from '../../base/words.js';
import { exitCodes } from '../../contract/index.js';
import { isOpen } from '../../scorecard/cell.js';
import { cellsWorseThanSingle, choose } from '../../scorecard/choice.js';
import { titleOf } from '../../scorecard/events.js';
import { isUntested, bugsOf, type ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { graveNotes, untestedText, warningsOf } from '../shared/lock-findings.js';
import type { Page } from '../shared/page.js';
import { statusOf, type StatusParts } from '../shared/status.js';
import { resultOf } from './cells.js';
import { designAnswer, unsafeCount } from './first-sentence.js';
import { carryText, impossibleTexts } from './load.js';
import { hasBug, problemsOf } from './own-lock.js';
import { isUnavailable } from './vocabulary.js';
import { statusVerdict } from '../shared/verdict.js';

type Opening = Pick<Page, 'verdict' | 'answer'>;

/** @param hasCaveat True for a pass that should not be green. */
function opening(parts: StatusParts, answer: readonly string[], hasCaveat = false): Opening {
  const isDecided = parts.isConclusive !== false && !hasCaveat;
  return { verdict: statusVerdict(statusOf(parts), isDecided), answer };
}

function findingCounts(rows: readonly ScorecardRow[]): Readonly<Record<string, number>> {
  const tests = rows.flatMap(({ lockTest }) => lockTest ?? []);
  const serious = tests.flatMap(({ findings }) => graveNotes(findings)).length;
  return {
    bug: tests.flatMap(bugsOf).length,
    'serious warning': serious,
    warning: tests.flatMap(warningsOf).length - serious,
  };
}

function bugOpening(rows: readonly ScorecardRow[]): Opening {
  const subject = inWords(rows.map(({ strategy }) => strategy));
  return opening({ exitCode: exitCodes.violation, subject, counts: findingCounts(rows) }, [
    'A lock with a bug is not tested further. Fix it, and run the scorecard again.',
  ]);
}

/** Returns a remark such as "Unsafe under 4 faults, unavailable under 1 fault". Empty if there is no such result. */
function faultRemarks(row: ScorecardRow): readonly string[] {
  const unsafe = unsafeCount(row);
  const unavailable = row.cells.filter((cell) => isUnavailable(resultOf(row, cell))).length;
  if (unsafe === 0) return unavailable === 0 ? [] : [`Unavailable under ${countOf(unavailable, 'fault')}`];
  return [`Unsafe under ${countOf(unsafe, 'fault')}${unavailable === 0 ? '' : `, unavailable under ${unavailable}`}`];
}

function comparisonTexts(own: ScorecardRow, card: Scorecard): readonly string[] {
  const problems = problemsOf(own, card);
  const intros = {
    better: 'Worse than the built-in lock',
    same: 'Not specific to your lock, because a built-in lock has the same result',
  };
  return Object.entries(intros).flatMap(([kind, intro]) => {
    const titles = problems.filter(({ reference }) => reference === kind).map(({ cell }) => titleOf(own, cell));
    return titles.length === 0 ? [] : `${intro}: ${titles.join('; ')}.`;
  });
}

function untestedReasons({ lockTest }: ScorecardRow): readonly string[] {
  if (lockTest?.usedServers?.length === 0) return ['Reason: the lock never connected to the test servers.'];
  return lockTest?.untested.length ? [`The simulation was ${untestedText(lockTest.untested)}.`] : [];
}

function ownOpening(own: ScorecardRow, card: Scorecard, exitCode: number): Opening {
  const parts = { exitCode, subject: own.strategy, counts: findingCounts([own]) };
  if (own.breaksWithoutFault !== undefined)
    return opening({ ...parts, isConclusive: false, result: 'unsafe even without a fault' }, []);
  if (exitCode === exitCodes.violation) {
    const worse = cellsWorseThanSingle(own, card.rows).map((cell) => titleOf(own, cell));
    const remarks = [`Unsafe under: ${worse.join('; ')}`];
    return opening({ ...parts, result: 'less safe than single, the simplest Redis lock', remarks }, []);
  }
  if (exitCode !== exitCodes.ok || isUntested(own))
    return opening({ ...parts, isConclusive: false, result: 'testing is incomplete' }, untestedReasons(own));
  const faults = faultRemarks(own);
  const remarks = own.underLoad?.carries === false ? [...faults, 'Did not sustain your load'] : faults;
  const open = own.cells.filter(isOpen);
  const countOfOutcome = (outcome: string): string[] => {
    const count = open.filter((cell) => cell.outcome === outcome).length;
    return count === 0 ? [] : [countOf(count, 'test')];
  };
  const [skipped, inconclusive] = ['not tested', 'not decided'].map(countOfOutcome);
  const tested = { ...parts, skipped, inconclusive, remarks };
  const comparison = comparisonTexts(own, card);
  const worse = problemsOf(own, card).filter(({ reference }) => reference === 'better').length;
  if (worse > 0) {
    const result = `worse than the built-in lock under ${countOf(worse, 'fault')}, no bugs found`;
    const answer = ['These results do not change the exit code.', ...comparison];
    return opening({ ...tested, hasWarning: true, result }, answer, true);
  }
  const caveat =
    remarks.length > 0
      ? 'These results do not change the exit code, so PASS does not mean that the lock is safe.'
      : 'This does not prove that the lock is safe.';
  return opening({ ...tested, result: 'no bugs found' }, [caveat, ...comparison], remarks.length > 0);
}

function loadOpening({ rows, load }: Scorecard & Required<Pick<Scorecard, 'load'>>, exitCode: number): Opening {
  const [impossible, ...reasons] = impossibleTexts(load);
  if (impossible !== undefined) return opening({ exitCode: exitCodes.threshold, subject: impossible }, reasons);
  const { simplest } = choose(rows);
  const isConclusive = simplest?.underLoad?.carries === true;
  const unsafe = isConclusive ? unsafeCount(simplest) : 0;
  const parts = {
    exitCode,
    isConclusive,
    subject: carryText(load, simplest, rows),
    inconclusive: simplest?.confirmation?.carries === null ? ['the final load test'] : [],
    remarks: unsafe === 0 ? [] : [`It is unsafe under ${countOf(unsafe, 'fault')}`],
  };
  return opening(parts, exitCode === exitCodes.threshold ? ['Use more keys or clients, or shorter jobs.'] : []);
}

/** @param shown The locks that the tables show. */
export function openingOf(card: Scorecard, exitCode: number, shown: readonly ScorecardRow[]): Opening {
  const { rows, load, partial } = card;
  if (partial) {
    const parts = {
      exitCode,
      isConclusive: false,
      subject: 'Scorecard',
      result: 'interrupted, so some tests are missing',
    };
    return opening({ ...parts, counts: findingCounts(rows) }, []);
  }
  if (rows.some(hasBug)) return bugOpening(rows.filter(hasBug));
  const first = rows.at(0);
  const hasFirstFailed = exitCode === exitCodes.violation || exitCode === exitCodes.invalid;
  if (first !== undefined && exitCode !== exitCodes.threshold && (first.lockTest !== undefined || hasFirstFailed)) {
    const own = ownOpening(first, card, exitCode);
    if (load === undefined) return own;
    return { ...own, answer: [...own.answer, withFullStop(carryText(load, choose(rows).simplest, rows))] };
  }
  if (load !== undefined) return loadOpening({ ...card, load }, exitCode);
  if (rows.every(({ freeLockUs }) => freeLockUs === null))
    return opening({ exitCode, isConclusive: false, subject: 'No lock could be measured' }, []);
  if (shown.length === 0)
    return { verdict: { kind: 'plain', outcome: 'undecided' }, answer: ['Every lock is unsafe even without a fault.'] };
  const outcome = shown.some((row) => unsafeCount(row) > 0) ? 'undecided' : 'passed';
  return { verdict: { kind: 'plain', outcome }, answer: designAnswer(shown) };
}
