/** Puts the answer of a comparison into words, and into every format. */
import type { GateAnswer } from '../../contract/gate-answer.js';
import type { Page, TestCase } from './page.js';
import { inWords } from './text.js';

function gapTexts({ notDecided, leftOut }: GateAnswer): readonly string[] {
  const lists = Object.entries({ 'Not decided': notDecided, 'Left out': leftOut });
  return lists.flatMap(([title, parts]) => (parts.length === 0 ? [] : `${title}: ${inWords(parts)}`));
}

/**
 * Returns the first line for a version that is not worse.
 * @param why The one reason for all that was not decided, if there is one.
 */
export function gateSentence(answer: GateAnswer, subject: string, other: string, why: string | null): string {
  const { verdict, compared } = answer;
  if (verdict === 'no worse')
    return [`${subject} is no worse than ${other} in ${inWords(compared)}`, ...gapTexts(answer)].join('. ');
  const lead = `${subject} was not compared with ${other}${compared.length > 0 ? ' in full' : ''}${why === null ? '' : `, because ${why}`}`;
  return [lead, ...gapTexts(answer), ...(compared.length > 0 ? [`Passed: ${inWords(compared)}`] : [])].join('. ');
}

/** @param position Where the answer's columns go in the CSV. Default: at the end */
export function withGateAnswer(page: Page, answer: GateAnswer, position = page.csvTable.columns.length): Page {
  const { verdict, notDecided, leftOut } = answer;
  const gaps = gapTexts(answer).join('. ');
  const isTold =
    gaps === '' || page.answer.slice(0, page.isForReview ? 1 : Infinity).some((text) => text.includes(gaps));
  const fields = { answer: verdict, notDecided: notDecided.join('; '), leftOut: leftOut.join('; ') };
  const skipped: TestCase[] =
    verdict === 'not compared' ? [{ name: verdict, group: 'answer', outcome: 'skipped', message: gaps }] : [];
  const { columns, rows } = page.csvTable;
  return {
    ...page,
    ...(page.outcome === 'passed' && verdict === 'not compared' && { outcome: 'undecided' }),
    gaps: [...(isTold ? [] : [`${gaps}.`]), ...(page.gaps ?? [])],
    suites: page.suites.map((suite) => ({
      ...suite,
      summary: suite.summary.includes(gaps) ? suite.summary : `${suite.summary}\n${gaps}.`,
      properties: { ...fields, ...suite.properties },
      // A report must not look complete to a CI server that shows only the cases.
      cases: suite.cases.every(({ outcome }) => outcome === 'passed') ? [...suite.cases, ...skipped] : suite.cases,
    })),
    csvTable: {
      columns: columns.toSpliced(position, 0, ...Object.keys(fields)),
      rows: rows.map((row) => row.toSpliced(position, 0, ...Object.values(fields))),
    },
  };
}
