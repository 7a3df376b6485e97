/**
 * Prints messages that GitHub Actions shows as annotations of a job. Special characters are escaped as in @actions/core
 * (packages/core/src/command.ts). GitHub shows only ten annotations of each level.
 */
import { assessmentOf, statusIn } from './shared/assessment.js';
import { relative } from 'node:path';
import { visible } from '../base/terminal-text.js';
import { linesOf } from './shared/diagram.js';
import type { JunitCase, Page, Reporter } from './shared/page.js';
import { skippedLines } from './shared/status.js';

/** The labels for test cases whose names are fixed by JUnit, by group and name. */
const caseLabels: ReadonlyMap<string, string> = new Map([
  ['validity/search for mistakes', 'bug check'],
  ['mistake/not known to be new', 'possibly new bug'],
  ['real time/free keys', 'uncontended benchmark'],
  ['real time/contended keys', 'contended benchmark'],
  ['probe/jobs at once', 'keys locked in parallel'],
]);

const labelled = (one: JunitCase): JunitCase => ({
  ...one,
  name: caseLabels.get(`${one.group}/${one.name}`) ?? one.name,
});

export default {
  name: 'github',
  help: 'messages for the page of a GitHub Actions job: failures, invalid results and main metrics',
  render(page) {
    const { suites, partial } = page;
    const found = (level: 'error' | 'warning', outcome: JunitCase['outcome']): string[] =>
      suites.flatMap((suite) =>
        onePerLine(suite.cases.filter((one) => one.outcome === outcome).map(labelled)).map(
          ({ name, message, evidence = [], place }) =>
            annotation(level, `${suite.name}: ${name}`, [message, ...linesOf(evidence)].join('\n'), place),
        ),
      );
    return [
      ...found('error', 'failure'),
      ...found('warning', 'error'),
      ...(partial === null ? [] : [annotation('warning', 'lockbench: not complete', partial)]),
      ...statusAnnotations(page),
      ...suites.map(({ name, summary }) => annotation('notice', `lockbench: ${name}`, summary)),
    ].join('');
  },
} satisfies Reporter;

/** Returns the status, and a line for each warning. A failure's level is left to the annotations that explain it. */
function statusAnnotations(page: Page): readonly string[] {
  const { status, warnings } = assessmentOf(page);
  const level = status === 'WARN' || status === 'INCONCLUSIVE' ? 'warning' : 'notice';
  const lines = warnings.map(
    ({ code, lock, message }) => `warning [${code}]${lock === null ? '' : ` in ${lock}`}: ${message}`,
  );
  const headline = statusIn(page);
  const opening = headline === null ? [] : [headline.text, ...skippedLines(headline)];
  const text = [...opening, ...lines].filter((line) => line !== '').join('\n');
  return status === null && warnings.length === 0
    ? []
    : [annotation(level, `lockbench: ${status ?? 'warnings'}`, text)];
}

/** Merges the cases that mark the same source line. */
function onePerLine(cases: readonly JunitCase[]): readonly JunitCase[] {
  const keyOf = (one: JunitCase): string =>
    one.place ? `${relative('', one.place.file)}:${one.place.line}` : String(cases.indexOf(one));
  return [...Map.groupBy(cases, keyOf)].map(([, all]) => ({
    ...all[0],
    name: all.map(({ name }) => name).join(', '),
    message: all.map(({ message }) => message).join('\n'),
    evidence: all.flatMap(({ evidence = [] }) => evidence),
  }));
}

function annotation(
  level: 'error' | 'warning' | 'notice',
  title: string,
  text: string,
  place?: JunitCase['place'],
): string {
  // GitHub needs the path from the top of the repository.
  const where = place && {
    file: relative(process.env['GITHUB_WORKSPACE'] ?? '', place.file),
    line: String(place.line),
  };
  const properties = Object.entries({ ...where, title }).map(
    ([name, value]) => `${name}=${escaped(value).replaceAll(':', '%3A').replaceAll(',', '%2C')}`,
  );
  return `::${level} ${properties.join(',')}::${escaped(text)}\n`;
}

function escaped(text: string): string {
  return visible(text).replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');
}
