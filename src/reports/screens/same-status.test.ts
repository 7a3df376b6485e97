/** Every format must give the status and the warning codes of the terminal. */
import { describe, expect, it } from 'vitest';
import type { Simulation } from '../../contract/index.js';
import { currentAgainst } from '../../stored/against.js';
import { currentComparison } from '../../stored/comparison.js';
import { currentResult } from '../../stored/run.js';
import { currentScorecard } from '../../stored/scorecard.js';
import { runPage } from '../benchmark/page.js';
import { failing, fault, result, run } from '../benchmark/testing.js';
import { againstPage } from '../comparison/against-page.js';
import { callsAgainstPage } from '../../apps/reports/comparison/calls-page.js';
import { comparisonPage } from '../comparison/page.js';
import csv from '../csv.js';
import github from '../github.js';
import html from '../html.js';
import json from '../json.js';
import junit from '../junit.js';
import markdown from '../markdown.js';
import { scorecardPage } from '../scorecard/page.js';
import { withUnwrittenReport, type PageAssessment } from '../shared/assessment.js';
import { withBlocked } from '../shared/blocked.js';
import type { Page } from '../shared/page.js';
import { parseXml, printed } from '../shared/testing.js';
import { callsPage } from '../../apps/reports/simulation/calls-page.js';
import { simulationExitCode } from '../simulation/common.js';
import { simulationPage } from '../simulation/page.js';
import { sweepPage } from '../sweep/page.js';
import { sweepOf } from '../sweep/testing.js';
import table from '../table.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { recordOf, storedScreens } from './screens.testing.js';

function storedPage(name: string): Page {
  if (name.startsWith('benchmark') || name === 'compare-stored-baseline')
    return runPage(currentResult(recordOf(name), name));
  if (name === 'compare-two-locks') return comparisonPage(currentComparison(recordOf(name)));
  if (name === 'compare-application') return callsAgainstPage(recordOf(name));
  if (name.startsWith('compare')) return againstPage(currentAgainst(recordOf(name)));
  if (name.startsWith('scorecard')) {
    const card = recordOf<Required<Scorecard>>(name);
    return scorecardPage(currentScorecard(card), card.exitCode, '');
  }
  const simulation = recordOf<Simulation>(name);
  const pageOf = ['simulate-race', 'simulate-application-pass'].includes(name) ? callsPage : simulationPage;
  return pageOf(simulation, simulationExitCode(simulation), '');
}

interface Seen {
  readonly status: string | null;
  readonly codes: readonly string[];
}

const seen = (status: string | null | undefined, codes: readonly string[]): Seen => ({
  status: status || null,
  codes: [...new Set(codes)].filter(Boolean).sort(),
});

const bracketed = (text: string): string[] =>
  [...text.matchAll(/\b(?:warning|question) \[([^\]]+)]/g)].flatMap(([, names]) => names.split(', '));

/** Reads a report for people. A benchmark lists its codes on one line, and other reports in their diagnostics. */
function inText(text: string, status: RegExp): Seen {
  const listed = /Warning codes: ((?:[a-z-]+,\s+)*[a-z-]+)/.exec(text)?.[1].split(/,\s+/);
  return seen(status.exec(text)?.[1], listed ?? bracketed(text));
}

const readers: Readonly<Record<string, (page: Page) => Seen>> = {
  terminal: (page) => inText(printed(table, page), /^(PASS|WARN|FAIL|INCONCLUSIVE)\b/m),
  'short terminal': (page) =>
    inText(table.render(page, { columns: 80, colour: false, brief: true }), /^(PASS|WARN|FAIL|INCONCLUSIVE)\b/m),
  markdown: (page) => inText(printed(markdown, page).replaceAll('\\', ''), /^\*\*(PASS|WARN|FAIL|INCONCLUSIVE)\b/m),
  html(page) {
    const body = printed(html, page).replace(/<b class="pill \w+">/, '§');
    const text = body.replace(/<[^>]+>/g, ' ').replace(/\s+/g, ' ');
    return inText(text, /§(PASS|WARN|FAIL|INCONCLUSIVE)\b/);
  },
  json(page) {
    const { status, warnings } = (JSON.parse(printed(json, page)) as { assessment: PageAssessment }).assessment;
    return seen(
      status,
      warnings.map(({ code }) => code),
    );
  },
  csv(page) {
    const [status, codes] = printed(csv, page).split('\r\n').at(-2)!.split(',').slice(-2);
    return seen(status, codes.split(';'));
  },
  junit(page) {
    const properties = parseXml(printed(junit, page)).children.flatMap(({ children }) => children[0].children);
    const valuesOf = (name: string): string[] =>
      properties.filter(({ attributes }) => attributes['name'] === name).map(({ attributes }) => attributes['value']);
    return seen([...new Set(valuesOf('status'))].join(), valuesOf('warnings').join(';').split(';'));
  },
  github(page) {
    const [line = '', status] = /^::\w+ title=lockbench%3A ([A-Z]+)::.*/m.exec(printed(github, page)) ?? [];
    return seen(status, bracketed(line.replaceAll('%0A', '\n')));
  },
};

function expectEverywhere(page: Page, expected: Seen): void {
  const all = Object.entries(readers).map(([format, read]) => [format, read(page)]);
  expect(all).toEqual(Object.keys(readers).map((format) => [format, expected]));
}

const problemsIn = (page: Page): number => {
  const { attributes } = parseXml(printed(junit, page));
  return Number(attributes['failures']) + Number(attributes['errors']);
};

it.each(storedScreens())('the stored screen %s has one status and one list of codes', (name) => {
  const page = storedPage(name);
  expectEverywhere(page, readers['terminal'](page));
});

describe('a run that exits with 0', () => {
  const untested = { contenders: 1, faults: [fault()] };
  const sweep = (changes: Parameters<typeof run>[1]) => sweepOf({ ttl: ['1s', '2s'] }, () => [run('a', changes)]);

  it.each([
    ['PASS', [], {}],
    ['WARN', ['requests-failed'], failing(3000)],
    ['INCONCLUSIVE', ['exclusion-untested'], untested],
  ])('ends in %s, alone and in a sweep, and fails no JUnit case', (status, codes, changes) => {
    for (const page of [runPage(result([run('a', changes)])), sweepPage(sweep(changes))]) {
      expectEverywhere(page, { status, codes });
      expect(problemsIn(page)).toBe(0);
    }
  });

  it('marks a WARN in JUnit and on GitHub, for the lock that caused it', () => {
    const page = runPage(result([run('a'), run('b', failing(3000))]));
    const [a, b] = parseXml(printed(junit, page)).children.map((suite) => JSON.stringify(suite));
    expect(a).not.toContain('requests-failed');
    expect(b).toMatch(/"name":"requests-failed".{0,120}"name":"skipped"/);
    expect(printed(github, page)).toMatch(/^::warning title=lockbench%3A WARN::.*warning \[requests-failed] in b: /m);
    const rows = printed(csv, page).trim().split('\r\n');
    expect(rows.map((row) => row.split(',').slice(-4))).toEqual([
      ['status', 'warnings', 'overallStatus', 'overallWarnings'],
      ['PASS', '', 'WARN', 'requests-failed'],
      ['WARN', 'requests-failed', 'WARN', 'requests-failed'],
    ]);
  });

  it('lists a blocked side effect once', () => {
    const page = withBlocked(withBlocked(runPage(result([run('a')])), ['skipped x']), ['skipped x']);
    expectEverywhere(page, { status: 'PASS', codes: ['blocked-effect'] });
    expect(page.warnings).toHaveLength(1);
  });
});

it.each(['benchmark-default', 'simulate-application-pass'])('%s is no pass if a report cannot be written', (name) => {
  const page = withUnwrittenReport(storedPage(name));
  expectEverywhere(page, { status: 'INCONCLUSIVE', codes: readers['json'](storedPage(name)).codes });
  expect(problemsIn(page)).toBe(1);
});

it('an interrupted run has an error in JUnit, although all its checks have passed', () => {
  expect(problemsIn(runPage(result([run('a')], { partial: true, exitCode: 130 })))).toBe(1);
});
