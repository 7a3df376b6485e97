import { expect, it } from 'vitest';
import type { AgainstDocument } from '../../measure/compare/against-document.js';
import { lockAnswer } from '../../measure/compare/gate-answer.js';
import csv from '../csv.js';
import github from '../github.js';
import html from '../html.js';
import junit from '../junit.js';
import markdown from '../markdown.js';
import table from '../table.js';
import { againstPage } from './against-page.js';
import { changed, compared, version } from './against.testing.js';
import { printed } from '../shared/testing.js';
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

it.each<[string, string, AgainstDocument]>([
  ['no worse', 'real time', changed({})],
  ['not compared', 'probes', changed({ partial: true })],
  ['not compared', 'probes', changed({ probes: [stuck] })],
  [
    'not compared',
    'speed',
    changed(
      { whyNoBaseline: 'main lacks the file' },
      { baseline: null, costs: costChanges(null, version().costs, []) },
    ),
  ],
  ['worse', 'real time', changed({ jobsAtOnce: { baseline: 20, candidate: 5, verdict: 'lower' } })],
  ['worse', 'probes', slower],
])('answers "%s", and names %s in every format (case %#)', (verdict, part, document) => {
  expect(lockAnswer(document).verdict).toBe(verdict);
  for (const format of [table, markdown, html, github, junit, csv]) {
    const [text] = printed(format, againstPage(document)).replace(/\s+/g, ' ').split('<summary>Details');
    expect([text.includes(part), text.includes('no worse')], format.name).toEqual([true, verdict === 'no worse']);
  }
});

it('gives one changed line one annotation', () => {
  const text = printed(github, againstPage({ ...slower, changedLines: { 'lock.mjs': [7] } }));
  expect(text.match(/^::error.*/gm)).toEqual([expect.stringMatching(/line=7,.*roundTrips.*acquire.*commands/)]);
});
