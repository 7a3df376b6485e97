import { expect, it } from 'vitest';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { lockComparison } from '../../measure/compare/checks/of-lock.js';
import csv from '../csv.js';
import github from '../github.js';
import html from '../html.js';
import junit from '../junit.js';
import markdown from '../markdown.js';
import table from '../table.js';
import { againstPage } from './against-page.js';
import { changed, compared, version } from './against.testing.js';
import { statusLines } from '../shared/status.js';
import { printed, statusIn } from '../shared/testing.js';
import { costChanges } from '../../measure/compare/cost-changes.js';

const slower = compared(version(), version({ 'cost.roundTrips': [2], 'cost.commands': [3], 'cost.acquire': [2000] }));
const stuck = {
  name: 'cost.manyNames',
  baseline: 2,
  candidate: null,
  verdict: 'unknown',
  isAccepted: false,
  why: 'it hung',
} as const;

const noBaseline = { baseline: null, costs: costChanges(null, version().costs, []) };
const fewerJobs = { baseline: 20, candidate: 5, verdict: 'lower' } as const;

it.each<[string, string, string, string, AgainstDocument]>([
  ['no worse', 'PASS', 'real time', 'throughput', changed({})],
  ['not compared', 'INCONCLUSIVE', 'probes', 'real-server probes', { ...changed({ partial: true }), exitCode: 130 }],
  ['not compared', 'PASS', 'probes', 'real-server probes', changed({ probes: [stuck] })],
  ['not compared', 'INCONCLUSIVE', 'speed', 'performance', changed({ whyNoBaseline: 'it is new' }, noBaseline)],
  ['worse', 'PASS', 'real time', 'throughput', changed({ jobsAtOnce: fewerJobs })],
  ['worse', 'FAIL', 'probes', 'real-server probes', slower],
])('answers "%s" with %s, and names %s in every format (case %#)', (answer, verdict, part, label, document) => {
  const page = againstPage(document);
  const text = statusLines(statusIn(page)).join('\n');
  expect([lockComparison(document).answer.verdict, statusIn(page).verdict]).toEqual([answer, verdict]);
  expect(text).toContain(label);
  expect(/no regression([.,]|$)/m.test(text)).toBe(answer === 'no worse');
  for (const format of [table, markdown, html, github, junit]) {
    const [unfolded] = printed(format, page).replace(/\s+/g, ' ').split('<summary>Details');
    expect([unfolded.includes(verdict), unfolded.includes(label)], format.name).toEqual([true, true]);
  }
  for (const format of [junit, csv]) expect(printed(format, page), format.name).toContain(part);
});

it('labels the annotation of a test case whose JUnit name is fixed', () => {
  const page = againstPage(changed({}, { candidate: { ...version(), isDecided: false } }));
  expect(printed(github, page)).toContain('::warning title=lock against main%3A bug check::');
  expect(printed(junit, page)).toContain('<testcase name="search for mistakes"');
});

it('gives one changed line one annotation', () => {
  const text = printed(github, againstPage({ ...slower, changedLines: { 'lock.mjs': [7] } }));
  expect(text.match(/^::error.*/gm)).toEqual([expect.stringMatching(/line=7,.*roundTrips.*acquire.*commands/)]);
});
