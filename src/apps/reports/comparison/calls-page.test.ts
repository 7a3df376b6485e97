import { expect, it } from 'vitest';
import { skippedLines } from '../../../reports/shared/status.js';
import type { LockFinding, ThresholdResult } from '../../../contract/index.js';
import type { CallsAgainstDocument, Hold } from '../../compare/document.js';
import { regressionsOf } from '../../compare/regressions.js';
import { caseLinesOf, csvRowsOf } from '../../../reports/shared/lines.testing.js';
import {
  acceptOf,
  caseNamesOf,
  diagnosticsOf,
  excessesOf,
  linesLabelled,
  rowsOf,
} from '../../../reports/comparison/against.testing.js';
import { at, call, pageOf } from './calls.testing.js';
import { statusIn } from '../../../reports/shared/testing.js';

const pay = call('pay');
const loop = call(
  'pay',
  { roundTrips: 19, requests: [{ text: 'SELECT price', count: 16, place: at(7) }] },
  { connections: 2 },
);
const mail = { effects: [{ text: 'mail', count: 1, place: at(9) }] };
// The release takes one more round trip: 1,000 ms / 20 and 1,000 ms / 4.
const longer =
  'pay holds order:* for 19ms instead of 3ms, which limits each such lock to 50 calls per second instead of 250, because app.ts:7 sends "SELECT price" 16 times';

it('shows a query in a loop in each format', () => {
  const page = pageOf(
    [call('ship', { roundTrips: 6 }), pay, call('undo')],
    [loop, call('ship', {}, { holds: [] }), call('list', { roundTrips: 1 })],
  );
  expect(page).toMatchObject({
    verdict: {
      outcome: 'failed',
      status: {
        verdict: 'FAIL',
        text: 'shop against main: 1 regression',
        skipped: ['hold times of the new call list'],
      },
    },
    isForReview: true,
    partial: null,
    intro: [expect.stringContaining('40 interleavings')],
    suites: [{ name: 'shop against main', properties: { exitCode: 4 } }],
  });
  expect(diagnosticsOf(page)).toMatchObject([{ name: '[cost.hold:pay]', source: at(7) }]);
  expect(excessesOf(page)).toEqual(['Change +16.0ms, limit +5.00ms. To allow it: --accept cost.hold:pay=19ms']);
  expect(['New calls', 'Removed calls'].map((label) => linesLabelled(page, label)[0].text)).toEqual(['list', 'undo']);
  expect(rowsOf(page).slice(2)).toEqual([
    'pay holds order:* | 3ms | 19ms | ✗ regressed [violation]',
    'ship holds order:* | 6ms | -',
    'list holds order:* | - | 1ms',
    'pay: round trips | 5 | 21',
    'pay: PostgreSQL connections | 1 | 2',
    'ship: round trips | 8 | 5',
    'ship: PostgreSQL connections | 1 | 1',
    'list: round trips | - | 3',
    'list: PostgreSQL connections | - | 1',
  ]);
  expect(caseLinesOf(page)).toEqual([
    'passed | validity | search for mistakes',
    `failure | cost | cost.hold:pay | ${longer} | app.ts:7`,
    'passed | cost | ship',
    'skipped | cost | list',
  ]);
  expect(csvRowsOf(page)[2]).toEqual({
    answer: 'worse',
    notDecided: '',
    leftOut: 'the holds of the new call list',
    strategy: 'shop',
    revision: 'a',
    call: 'pay',
    cost: 'cost.hold',
    unit: 'us',
    baseline: 3000,
    candidate: 19_000,
  });
  expect(page.points[2]).toEqual({
    name: 'shop: pay: cost.hold',
    unit: 'us',
    value: 19_000,
    extra: '',
    better: 'smaller',
  });
});

it.each<[Partial<Hold>, string, string]>([
  [{ sleepMs: 96 }, 'holds order:* for 99ms instead of 3ms', 'pay holds order:* | 99ms | 3ms'],
  [mail, 'side effect "mail" while it holds order:*', 'pay: side effects within order:* | 1 | 0'],
  [{ ...mail, kind: 'transaction' }, 'side effect "mail" inside order:*', 'pay: side effects within order:* | 1 | 0'],
  [{ blocks: ['pay'], place: null }, 'blocks calls of pay for other ids', 'pay: order:* blocks other ids | yes | no'],
])('a hold with %j is a regression, and the way back is an improvement', (change, text, row) => {
  const plain = call('pay', { kind: change.kind ?? 'lock' });
  const there = pageOf([plain], [call('pay', change)]);
  expect(diagnosticsOf(there)).toMatchObject([{ summary: expect.stringContaining(text) as string }]);
  expect(rowsOf(there).filter((line) => line.includes('✗'))).toHaveLength(1);
  const back = pageOf([call('pay', change)], [plain]);
  expect(statusIn(back)).toMatchObject({ verdict: 'PASS', text: 'shop against main: no regression' });
  expect(rowsOf(back)).toContain(`${row} | ✓ improved [good]`);
});

it.each([
  ['accepted', 'accepted', 'Accepted'],
  ['repair', 'allowed', 'Allowed'],
] as const)('still shows a regression with the excuse "%s"', (excuse, word, label) => {
  const regressions = regressionsOf([pay], [loop]).map((one) => ({ ...one, excuse }));
  const page = pageOf([pay], [loop], { regressions, exitCode: 0 });
  expect(statusIn(page)).toMatchObject({ verdict: 'PASS', text: `shop against main: 1 ${word} regression` });
  expect(linesLabelled(page, label)[0].text).toContain(longer);
  expect(rowsOf(page)).toContain(`pay holds order:* | 3ms | 19ms | ${word}`);
  expect([caseLinesOf(page)[1].split(' ')[0], acceptOf(page)]).toEqual(['passed', undefined]);
});

const finding = (name: string, more = {}) =>
  ({ name, isMistake: true, text: 'it is wrong', calls: ['pay', 'ship'], ...more }) as LockFinding;
const thresholds = [true, false].map(
  (ok) => ({ text: 'cost.hold<1ms', ok, observed: 3000, unit: 'us' }) as ThresholdResult,
);

const notes = [
  finding('b', { isMistake: false }),
  finding('c', { isMistake: false, isQuestion: true }),
  finding('d', { isMistake: false, isAccepted: true }),
];

it.each<[Partial<CallsAgainstDocument>, string, string, string, ...string[]]>([
  [{ isIdentical: true }, 'skipped', 'PASS', 'all files and packages are identical\nSkipped: bug check, performance.'],
  [
    { whyUndecided: 'setup fails', exitCode: 6, notTested: ['pay'] },
    'error',
    'INCONCLUSIVE',
    'the comparison is incomplete. Inconclusive: bug check, pay.',
    'Reason: setup fails.',
  ],
  [
    { baseline: null, whyNoBaseline: 'main lacks it' },
    'passed',
    'INCONCLUSIVE',
    'nothing was compared. Inconclusive: bug comparison, hold time comparison.',
    'Reason: main lacks it.',
  ],
  [{ notTested: ['ship'] }, 'passed', 'PASS', 'no regression in what was compared. Inconclusive: ship.'],
  [{ orders: [12, 40] }, 'passed', 'PASS', 'no regression\nSkipped: 28 of 40 interleavings.'],
  [
    { thresholds, exitCode: 4 },
    'passed',
    'FAIL',
    '1 failed threshold',
    'The threshold cost.hold<1ms is not met: the value is 3.00ms.',
  ],
  [{ oldMistakes: [finding('a'), finding('b')] }, 'passed', 'PASS', 'no regression, 2 existing bugs'],
  [
    { unclearMistakes: [finding('a')], notes },
    'passed',
    'PASS',
    'no regression in what was compared, 1 possibly new bug, 1 accepted finding, 1 open question, 1 warning. Inconclusive: bug check.',
  ],
])('names the limit %# of a comparison in its first lines', (more, search, verdict, text, ...answer) => {
  const page = pageOf([pay], [pay], more);
  const status = statusIn(page);
  expect([status.verdict, page.answer]).toEqual([verdict, answer]);
  expect([status.text, ...skippedLines(status)].join('\n')).toBe(`shop against main: ${text}`);
  expect(page.suites[0].cases[0].outcome).toBe(search);
});

it('folds existing bugs and warnings, but shows a bug that may be new', () => {
  const page = pageOf([pay], [pay], { oldMistakes: [finding('a')], unclearMistakes: [finding('e')], notes });
  expect(diagnosticsOf(page).map(({ label, isDetail }) => [label, isDetail])).toEqual([
    ['possibly new bug', false],
    ['existing bug', true],
    ['warning', true],
    ['question', true],
    ['accepted', true],
  ]);
  expect(linesLabelled(page, 'Existing')[0].code).toBe('npx lockbench simulate');
});

it('says that --inconclusive fail has failed a bug that may be old', () => {
  const unclear = { unclearMistakes: [finding('a')], exitCode: 4 };
  const page = pageOf([pay], [pay], unclear);
  expect(statusIn(page).text).toContain('--inconclusive fail');
  expect(caseNamesOf(page).filter((line) => !line.startsWith('passed'))).toEqual([
    'failure | mistake | not known to be new',
  ]);
  // A regression or a threshold gives the same exit code without that option.
  for (const other of [pageOf([pay], [loop], unclear), pageOf([pay], [pay], { ...unclear, thresholds })])
    expect([statusIn(other).text, ...caseLinesOf(other)].join()).not.toContain('--inconclusive');
});

it('gives a new bug its replay, its line and its --accept', () => {
  const story = { text: 'pay,ship', events: [], calls: ['pay', 'ship'] };
  const place = { file: 'src/app.ts', place: 'app.ts:12' };
  const bug = finding('lost-update', { text: 'a write is lost', accept: 'lost-update:pay', story, ...place });
  const page = pageOf([], [], { newMistakes: [bug], exitCode: 5 });
  const [{ label, place: shown, actions }] = diagnosticsOf(page);
  expect([label, shown]).toEqual(['new bug', 'src/app.ts:12']);
  expect(actions.slice(0, 2)).toMatchObject([
    { code: 'npx lockbench simulate --story pay,ship' },
    { text: expect.stringContaining('--accept lost-update:pay') as string },
  ]);
  expect(caseLinesOf(page)[1]).toBe(
    'failure | mistake | lost-update:pay | new bug [lost-update] in pay and ship: a write is lost | src/app.ts:12',
  );
});
