/** Builds the lists below the scorecard's tables: all faults, unexpected results, and tests without a result. */
import { isOpen } from '../../scorecard/cell.js';
import { titleOf } from '../../scorecard/events.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Block, Fact } from '../shared/page.js';
import { missedPrediction, resultOf } from './cells.js';
import { mitigationCommands } from './mitigations.js';
import { cellOf, definitionOf, outcomeLabels, terms, type Result } from './vocabulary.js';

function faultText(fault: string, { time, trials }: Result): string {
  const detail = trials === undefined ? time : `${trials.join(' of ')} trials`;
  return detail === undefined ? fault : `${fault} (${detail})`;
}

/** Lists each lock's faults by result, because `--full` has too many locks and faults for a table. */
function allFaults(rows: readonly ScorecardRow[], trials: number): readonly Block[] {
  const tests = rows.flatMap((row) =>
    row.cells.filter(({ event }) => !event).map((cell) => ({ row, cell, result: resultOf(row, cell, trials) })),
  );
  const used = terms.filter((term) => tests.some(({ result }) => result.term === term));
  if (used.length === 0) return [];
  const facts = rows.flatMap((row) =>
    used.flatMap((term) => {
      const some = tests.filter((test) => test.row === row && test.result.term === term);
      const faults = some.map(({ cell, result }) => faultText(cell.fault, result));
      return faults.length === 0 ? [] : { labels: [row.strategy], text: `${term}: ${faults.join(', ')}` };
    }),
  );
  const legend = used.map((term) => ({ labels: [term], text: definitionOf(term).meaning }));
  return [
    { kind: 'facts', title: 'All faults', facts },
    { kind: 'facts', title: 'Legend for all faults', facts: legend },
  ];
}

function unexpectedResults(row: ScorecardRow): readonly Fact[] {
  return row.cells.flatMap((cell) => {
    const predicted = missedPrediction(cell);
    if (predicted === undefined) return [];
    const { text } = cellOf(resultOf(row, cell));
    return {
      labels: [row.strategy],
      text: `${titleOf(row, cell)}: ${text}, but expected ${outcomeLabels[predicted.outcome]}. The assumption was: ${predicted.why}`,
    };
  });
}

/** Lists a lock's tests that have no result, grouped by the reason. A lock that is `missing` has a note instead. */
function reasons(row: ScorecardRow): readonly Fact[] {
  const { strategy, cells, missing } = row;
  if (missing !== undefined) return [];
  const groups = Map.groupBy(cells.filter(isOpen), ({ outcome, why }) => `${outcomeLabels[outcome]}. Reason: ${why}`);
  return [...groups].map(([text, some]) => ({
    labels: [strategy],
    text: some.length === cells.length ? text : `${some.map((cell) => titleOf(row, cell)).join('; ')}: ${text}`,
  }));
}

export function listsOf(rows: readonly ScorecardRow[], isFull: boolean, trials: number): readonly Block[] {
  const lists = [
    { title: 'Unexpected results', facts: rows.flatMap(unexpectedResults) },
    { title: 'Tests without a result', facts: rows.flatMap(reasons) },
    { title: 'Commands that test the mitigations', facts: mitigationCommands(rows), isDetail: true },
  ];
  return [
    ...(isFull ? allFaults(rows, trials) : []),
    ...lists.flatMap((list): readonly Block[] => (list.facts.length === 0 ? [] : [{ kind: 'facts', ...list }])),
  ];
}
