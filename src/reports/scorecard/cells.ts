/** Chooses the term for each cell of the scorecard, and builds the explanation that a click on the cell shows. */
import { withFullStop } from '../../base/command-line.js';
import { formatMs } from '../../base/units.js';
import { countOf } from '../../base/words.js';
import { ruleTexts } from '../../contract/finding-names.js';
import type { FaultOutcome } from '../../contract/index.js';
import { isGood, isOpen, type ScorecardCell } from '../../scorecard/cell.js';
import type { RowName } from '../../scorecard/event-names.js';
import { eventOf, fullTitleOf, type ScorecardEvent } from '../../scorecard/events.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { fencingAdvice } from '../shared/advice.js';
import type { Cell } from '../shared/page.js';
import { cellOf, definitionOf, isUnsafe, outcomeLabels, type Result, type Term } from './vocabulary.js';

/** Returns the outcome that was predicted instead of this cell's. Undefined if the result is no surprise. */
export function missedPrediction(cell: ScorecardCell): NonNullable<ScorecardCell['prediction']> | undefined {
  const { outcome, prediction, simulated } = cell;
  if (prediction === null || isOpen(cell) || prediction.outcome === outcome) return undefined;
  // Simulations do not test availability. So a simulated pass is no surprise, even if an outage was predicted.
  return simulated === true && outcome === 'held' && prediction.outcome === 'no lock' ? undefined : prediction;
}

const endsSessions = /^(restart|reset|failover|promote-)/;

const termsOfRules: Readonly<Record<string, Term>> = {
  overlap: 'TWO HOLDERS',
  'granted-late': 'LATE GRANT',
  'fence-not-growing': 'BAD TOKEN',
};

/** The rows in which a lock that held shows no downtime, because their tests do not ask for it. */
const heldTerms: Readonly<Partial<Record<RowName, Term>>> = {
  'job throws': 'ok',
  'job outlasts the TTL': 'ok',
  'servers split': 'partly down',
  'replica stays': 'partly down',
  'network splits': 'partly down',
  'one clock jumps': 'ok*',
};

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)}s`;
const wholeSeconds = (ms: number): string => `${Math.floor(ms / 1000)}s`;

/** The terms of a test case that show a time, and its format. */
const timeFormats: Readonly<Partial<Record<Term, (ms: number) => string>>> = {
  handoff: formatMs,
  aborted: seconds,
  'ABORTED LATE': seconds,
  down: seconds,
  'still down': wholeSeconds,
};

function heldResult(row: ScorecardRow, cell: ScorecardCell): Result {
  const endsWithSession = row.lockTest === undefined ? row.endsWithSession : row.lockTest.endsWithConnection;
  if (endsWithSession && endsSessions.test(cell.fault)) return { term: 'UNSAFE UNLESS ABORTED' };
  const event = eventOf(row, cell);
  const term = event && heldTerms[event.name];
  if (term !== undefined) return { term };
  if (cell.outageMs === null) return { term: 'ok*' };
  if (cell.outageMs === 0) return { term: 'ok' };
  return { term: 'down', time: cell.outageMs < 100 ? '<0.1s' : seconds(cell.outageMs) };
}

function unavailableResult({ event, outageMs, prediction }: ScorecardCell): Result {
  if (event === undefined || heldTerms[event] === 'partly down') return { term: 'blocked' };
  if (event === 'job throws') return { term: 'not released' };
  // Only the design tells whether an outage is permanent. Any other one may end after the test.
  if (prediction?.outcome === 'no lock') return { term: event === 'holder crashes' ? 'not released' : 'blocked' };
  return outageMs ? { term: 'still down', time: wholeSeconds(outageMs) } : { term: 'no recovery' };
}

function resultOfOutcome(row: ScorecardRow, cell: ScorecardCell): Result {
  const { term, ms } = cell;
  if (term !== undefined) return { term, time: ms === undefined ? undefined : timeFormats[term]?.(ms) };
  switch (cell.outcome) {
    case 'BROKEN':
      return { term: termsOfRules[cell.rule ?? 'overlap'] ?? 'BROKEN' };
    case 'late write':
      return { term: 'STALE WRITE' };
    case 'no lock':
      return unavailableResult(cell);
    case 'refused':
      return { term: 'fenced' };
    case 'held':
      return heldResult(row, cell);
    case 'not decided':
      return { term: 'inconclusive' };
    case 'not tested':
      return { term: 'not tested' };
  }
}

/** @param trials The value of `--trials`. With more than one, a failure says how many trials it affected. */
export function resultOf(row: ScorecardRow, cell: ScorecardCell, trials = 1): Result {
  const result = resultOfOutcome(row, cell);
  if (trials === 1) return result;
  if (!isGood(cell)) {
    const failed = cell.outcomes?.[cell.outcome as FaultOutcome];
    return failed === undefined ? result : { ...result, trials: [failed, cell.trials] };
  }
  const blocked = cell.outcomes?.['no lock'];
  if (blocked === undefined || definitionOf(result.term).kind === 'unsafe') return result;
  return { term: 'blocked', trials: [blocked, cell.trials] };
}

export const unsafeCount = (row: ScorecardRow): number =>
  row.cells.filter((cell) => isUnsafe(resultOf(row, cell))).length;

function methodOf(cell: ScorecardCell): readonly string[] {
  const { simulated, trials } = cell;
  if (isOpen(cell) || cell.fault === 'story') return [];
  if (simulated === true) {
    const cases = isGood(cell) ? ` Ran ${countOf(trials, 'test case')}, each with another injection point.` : '';
    return [`Tested on a simulated clock, so the result is the same on every machine.${cases}`];
  }
  const doubt =
    isGood(cell) && trials < 10
      ? ' With so few trials, an unsafe lock can pass by chance. Add --trials 10 to repeat each test.'
      : '';
  return [`Tested in ${countOf(trials, 'trial')} on the wall clock.${doubt}`];
}

function meaningOf(result: Result, rule?: string): string {
  const ofRule = result.term === 'BROKEN' && Object.entries(ruleTexts).find(([name]) => name === rule)?.[1];
  return `${cellOf(result).text} (${ofRule || definitionOf(result.term).meaning}).`;
}

function explanationOf(cell: ScorecardCell, result: Result): readonly string[] {
  const { outcome, prediction, why, symptom, rule } = cell;
  const texts = [`Result: ${meaningOf(result, rule)}`];
  if (prediction?.outcome === outcome) texts.push(prediction.why);
  if (result.term === 'STALE WRITE') texts.push(fencingAdvice);
  if (symptom !== undefined) texts.push(`Observed: ${symptom}.`);
  if (why !== '') texts.push(withFullStop(`Reason: ${why}`));
  return [...texts, ...methodOf(cell)];
}

/**
 * Returns what a lock shows in a row of a table, even if no test ran.
 * @param isApplicable True if the row is known to apply, because another lock on the same servers has a result in it.
 */
export function resultIn(row: ScorecardRow, event: ScorecardEvent, trials: number, isApplicable = false): Result {
  const cell = event.cellOf(row);
  if (cell !== undefined) return resultOf(row, cell, trials);
  return { term: isApplicable || event.canHappen?.(row) ? 'not tested' : 'n/a' };
}

export function cellFor(row: ScorecardRow, event: ScorecardEvent, trials: number, isApplicable = false): Cell {
  const cell = event.cellOf(row);
  const result = resultIn(row, event, trials, isApplicable);
  const title = `${row.strategy}: ${fullTitleOf(event)}`;
  if (cell === undefined)
    return { ...cellOf(result), detail: { title, texts: [event.text, `Result: ${meaningOf(result)}`] } };
  const { story = [], command } = cell;
  const predicted = missedPrediction(cell);
  return {
    ...cellOf(result),
    ...(predicted && { remark: `expected: ${outcomeLabels[predicted.outcome]}` }),
    detail: { title, texts: [event.text, ...explanationOf(cell, result)], story, command },
  };
}
