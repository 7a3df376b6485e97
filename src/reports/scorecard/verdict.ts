/**
 * Builds the first lines of a scorecard. A user's lock or load passes or fails, so it gets a status line. A comparison
 * of built-in locks always exits with 0, and starts with the decision instead, because PASS would read as "these locks are safe".
 */
import { withFullStop } from '../../base/command-line.js';
import { countOf, firstFew, inWords } from '../../base/words.js';
import { exitCodes } from '../../contract/index.js';
import { isOpen } from '../../scorecard/cell.js';
import { cellsWorseThanSingle, choose, unwanted } from '../../scorecard/choice.js';
import { titleOf } from '../../scorecard/events.js';
import { isUntested, bugsOf, type ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { findingSentence, graveNotes, untestedText, warningsOf } from '../shared/lock-findings.js';
import type { Page } from '../shared/page.js';
import { statusOf, type StatusParts } from '../shared/status.js';
import { missedPrediction, resultOf, unsafeCount } from './cells.js';
import { decisionTexts, limitsOf, ownLoadText } from './decision.js';
import { carryText, impossibleTexts } from './load.js';
import { hasBug, problemsOf } from './own-lock.js';
import { definitionOf, isUnavailable, isUnsafe, terms } from './vocabulary.js';
import { statusVerdict } from '../shared/verdict.js';
import { additionOf } from './other-setup.js';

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

/** Says in words what the worst test of a user's lock has shown. Empty if the lock was safe and available in all. */
function worstText(own: ScorecardRow): readonly string[] {
  const results = own.cells.map((cell) => ({ cell, result: resultOf(own, cell) }));
  const bad = results.filter(({ result }) => isUnsafe(result) || isUnavailable(result));
  const worst = bad.toSorted((a, b) => terms.indexOf(a.result.term) - terms.indexOf(b.result.term)).at(0);
  if (worst === undefined) return [];
  const addition = additionOf(own, worst.cell);
  const meaning = definitionOf(worst.result.term).meaning.replace(/^\w+: /, '');
  return [`Its worst result, in "${titleOf(own, worst.cell)}${addition ? `, with ${addition}` : ''}": ${meaning}.`];
}

const loadDoubts = ({ benchmark }: ScorecardRow): readonly string[] =>
  (benchmark?.figures?.warnings ?? []).slice(0, 1).map((text) => withFullStop(`Warning under your load: ${text}`));

/** A result that contradicts the prediction for its design may be a gap in the test, so nobody should rely on it. */
function surpriseTexts(rows: readonly ScorecardRow[]): readonly string[] {
  const surprises = rows.flatMap((row) =>
    row.cells.filter(missedPrediction).map((cell) => `${row.strategy} in "${titleOf(row, cell)}"`),
  );
  if (surprises.length === 0) return [];
  return [`Not as predicted, so see "Unexpected results": ${inWords(firstFew(surprises))}.`];
}

function untestedReasons({ lockTest }: ScorecardRow): readonly string[] {
  if (lockTest?.usedServers?.length === 0) return ['Reason: the lock never connected to the test servers.'];
  return lockTest?.untested.length ? [`The simulation was ${untestedText(lockTest.untested)}.`] : [];
}

function ownOpening(own: ScorecardRow, card: Scorecard, exitCode: number): Opening {
  const parts = { exitCode, subject: own.strategy, counts: findingCounts([own]) };
  if (own.breaksWithoutFault !== undefined)
    return opening({ ...parts, isConclusive: false, result: 'unsafe even without a fault' }, []);
  const lessSafe = cellsWorseThanSingle(own, card.rows).map((cell) => titleOf(own, cell));
  if (exitCode === exitCodes.violation && lessSafe.length > 0) {
    const remarks = [`Unsafe under: ${lessSafe.join('; ')}`];
    return opening({ ...parts, result: 'less safe than single, the simplest Redis lock', remarks }, []);
  }
  const underLoad = isUntested(own) ? null : ownLoadText(own, card);
  if (underLoad !== null) {
    const hasWarning = choose(card.rows).kept === undefined;
    const against = own.lockTest?.findings.filter(({ name }) => unwanted.has(name)) ?? [];
    const summaries = against.map((finding) => finding.explanation?.summary ?? findingSentence(finding));
    const remarks =
      exitCode === exitCodes.ok ? summaries.slice(0, 1).map((text) => `But in the simulation, ${text}`) : [];
    return opening(
      { exitCode, subject: underLoad, hasWarning, remarks },
      [...worstText(own), ...loadDoubts(own)],
      true,
    );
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
  const worse = problemsOf(own, card).flatMap(({ reference, cell }) =>
    reference === 'better' ? titleOf(own, cell) : [],
  );
  if (worse.length > 0) {
    const result = `worse than the built-in lock under ${countOf(worse.length, 'fault')}, no bugs found`;
    const comparison = [`Worse than the built-in lock: ${worse.join('; ')}.`];
    return opening({ ...tested, hasWarning: true, result }, [...comparison, ...worstText(own)], true);
  }
  return opening(
    { ...tested, result: 'no bugs found' },
    [...worstText(own), 'PASS does not mean that the lock is safe.'],
    remarks.length > 0,
  );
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

function decidedOpening(card: Scorecard, exitCode: number, shown: readonly ScorecardRow[]): Opening {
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
  const [decision, limits] = [decisionTexts(card), limitsOf(card)];
  const withDecision = ({ verdict, answer }: Opening): Opening => ({ verdict, answer: [...answer, ...decision] });
  const hasFirstFailed = exitCode === exitCodes.violation || (exitCode === exitCodes.invalid && limits === null);
  const hasLoadFailed = load !== undefined && exitCode === exitCodes.threshold;
  if (first !== undefined && !hasLoadFailed && (first.lockTest !== undefined || hasFirstFailed)) {
    const own = ownOpening(first, card, exitCode);
    const sustained = load === undefined ? [] : [withFullStop(carryText(load, choose(rows).simplest, rows))];
    return withDecision({ ...own, answer: [...own.answer, ...sustained] });
  }
  if (hasLoadFailed) return loadOpening({ ...card, load }, exitCode);
  if (load !== undefined) return withDecision(loadOpening({ ...card, load }, exitCode));
  if (rows.every(({ freeLockUs }) => freeLockUs === null))
    return opening({ exitCode, isConclusive: false, subject: 'No lock could be measured' }, []);
  if (limits !== null) return opening({ exitCode, subject: decision[0] }, decision.slice(1), true);
  if (shown.length === 0)
    return { verdict: { kind: 'plain', outcome: 'undecided' }, answer: ['Every lock is unsafe even without a fault.'] };
  const isClean = shown.every((row) => unsafeCount(row) === 0 && !row.cells.every(isOpen));
  return { verdict: { kind: 'plain', outcome: isClean ? 'passed' : 'undecided' }, answer: decision };
}

/** @param shown The locks that the tables show. */
export function openingOf(card: Scorecard, exitCode: number, shown: readonly ScorecardRow[]): Opening {
  const { verdict, answer } = decidedOpening(card, exitCode, shown);
  return { verdict, answer: [...answer, ...surpriseTexts(shown)] };
}
