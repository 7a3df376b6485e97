import { expect, it } from 'vitest';
import type { LockFinding, ThresholdResult } from '../../contract/index.js';
import type { CallsAgainstDocument, Hold } from '../../measure/compare/calls/document.js';
import { regressionsOf } from '../../measure/compare/calls/regressions.js';
import { caseLinesOf, csvRowsOf, linesOf } from '../shared/lines.testing.js';
import { at, call, pageOf } from './calls.testing.js';

const pay = call('pay');
const loop = call(
  'pay',
  { roundTrips: 19, requests: [{ text: 'SELECT price', count: 16, place: at(7) }] },
  { connections: 2 },
);
const mail = { effects: [{ text: 'mail', count: 1, place: at(9) }] };
// The release takes one more round trip: 1,000 ms / 20 and 1,000 ms / 4.
const longer =
  'pay holds order:* for 19 round trips instead of 3, because app.ts:7 sends "SELECT price" 16 times. With 1 ms for a round trip, one such lock allows 50 calls per second instead of 250';
const passes = 'shop is no worse than main in mistakes and holds.';

it('shows a query in a loop in each format', () => {
  const page = pageOf(
    [call('ship', { roundTrips: 6 }), pay, call('undo')],
    [loop, call('ship', {}, { holds: [] }), call('list', { roundTrips: 1 })],
  );
  const answer = [
    `${longer}.`,
    'If you want this, add --accept cost.hold:pay=19ms',
    'New calls: list.',
    'Calls that are gone: undo.',
  ];
  expect(page).toMatchObject({
    title: 'Comparison',
    outcome: 'failed',
    answer,
    isForReview: true,
    partial: null,
    intro: [expect.stringContaining('played 40 orders')],
    suites: [
      {
        name: 'shop against main',
        summary: expect.stringContaining(`${answer.join('\n')}\nLeft out: `) as string,
        properties: { exitCode: 4 },
      },
    ],
  });
  expect(page.blocks.flatMap(linesOf)).toEqual([
    'main | now',
    'pay: round trips | 5 | 21',
    'pay: connections at once | 1 | 2',
    'pay holds order:* | 3 round trips | 19 round trips | ✗ worse [violation]',
    'ship: round trips | 8 | 5',
    'ship: connections at once | 1 | 1',
    'ship holds order:* | 6 round trips | -',
    'list: round trips | - | 3',
    'list: connections at once | - | 1',
    'list holds order:* | - | 1 round trip',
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

it.each<[string, Partial<Hold>, string]>([
  [
    '96 ms',
    { sleepMs: 96 },
    'holds order:* for 99 ms instead of 3, of which it sleeps 96. With 1 ms for a round trip, one such lock allows 10 calls per second instead of 250',
  ],
  ['1 effect', mail, 'now causes "mail" (app.ts:9) while it holds order:*'],
  ['1 effect', { ...mail, kind: 'transaction' }, 'now causes "mail" (app.ts:9) inside order:*'],
  ['all ids', { blocks: ['pay'], place: null }, 'now keeps out calls of pay for other ids while it holds order:*'],
])('a hold with %s is a loss, and the way back is a gain', (cell, change, loss) => {
  expect(pageOf([pay], [call('pay', change)]).answer[0]).toBe(`pay ${loss}.`);
  const back = pageOf([call('pay', change)], [pay]);
  expect(back).toMatchObject({ outcome: 'passed', answer: [passes] });
  expect(linesOf(back.blocks[0])).toContain(
    `pay holds order:* | 3 round trips, ${cell} | 3 round trips | ✓ better [good]`,
  );
});

it.each([
  ['accepted', 'Accepted'],
  ['repair', 'Allowed, because a mistake of main is repaired'],
] as const)('still shows a loss with the excuse "%s"', (excuse, title) => {
  const regressions = regressionsOf([pay], [loop]).map((one) => ({ ...one, excuse }));
  const page = pageOf([pay], [loop], { regressions, exitCode: 0 });
  expect(page.answer).toEqual([
    'shop: no new mistake was found, and each worse hold is allowed.',
    `${title}: ${longer}.`,
  ]);
  expect(linesOf(page.blocks[0])).toContain(`pay holds order:* | 3 round trips | 19 round trips | ${excuse}`);
  expect(caseLinesOf(page)[1]).toMatch(/^passed/);
});

const finding = (name: string, more = {}) =>
  ({ name, isMistake: true, calls: ['pay', 'ship'], ...more }) as LockFinding;
const thresholds = [true, false].map(
  (ok) => ({ text: 'cost.hold<1ms', ok, observed: 3000, unit: 'us' }) as ThresholdResult,
);

it.each<[Partial<CallsAgainstDocument>, string, ...string[]]>([
  [
    { isIdentical: true },
    'skipped',
    'shop is the same as on main: all files and packages are identical. So lockbench did not look for mistakes.',
  ],
  [
    { whyUndecided: 'setup fails', exitCode: 6, notTested: ['pay'] },
    'error',
    'shop: not decided, because setup fails.',
  ],
  [
    { baseline: null, whyNoBaseline: 'main lacks it' },
    'passed',
    'shop was not compared with main, because main lacks it. Not decided: mistakes and holds.',
  ],
  [
    { notTested: ['ship'] },
    'passed',
    'shop was not compared with main in full. Not decided: ship. Passed: mistakes and holds.',
  ],
  [
    { orders: [12, 40] },
    'passed',
    `${passes} Left out: some orders.`,
    'The search played 12 of 40 orders. A longer --budget plays more.',
  ],
  [{ thresholds, exitCode: 4 }, 'passed', 'The threshold cost.hold<1ms is not met: the value is 3.00ms.'],
  [
    { oldMistakes: [finding('a'), finding('b')] },
    'passed',
    passes,
    'As on main: a of pay+ship, b of pay+ship. To see more: npx lockbench simulate',
  ],
  [
    {
      unclearMistakes: [finding('a')],
      notes: [
        finding('b', { ignore: ['orders.at'] }),
        finding('c', { isQuestion: true }),
        finding('d', { isAccepted: true }),
      ],
    },
    'passed',
    'shop was not compared with main in full. Not decided: mistakes. Passed: holds.',
    'Not known to be new: a of pay+ship. Accepted: d of pay+ship. Questions: c of pay+ship. Notes: b of pay+ship (orders.at). To see more: npx lockbench simulate',
  ],
])('does not hide the limit %# of a comparison', (more, search, ...answer) => {
  const page = pageOf([pay], [pay], more);
  expect(page.answer).toEqual(answer);
  expect(page.suites[0].cases[0].outcome).toBe(search);
});

it('says that --inconclusive fail has failed a mistake that may be old', () => {
  const unclear = { unclearMistakes: [finding('a')], exitCode: 4 };
  const page = pageOf([pay], [pay], unclear);
  const text = 'shop has a mistake that may be new or old. With --inconclusive fail, this fails the comparison';
  expect(page.answer).toEqual([`${text}.`, 'Not known to be new: a of pay+ship. To see more: npx lockbench simulate']);
  expect(caseLinesOf(page).filter((line) => !line.startsWith('passed'))).toEqual([
    `failure | mistake | not known to be new | ${text}`,
  ]);
  // A regression or a threshold gives the same exit code without that option.
  for (const other of [pageOf([pay], [loop], unclear), pageOf([pay], [pay], { ...unclear, thresholds })])
    expect([...other.answer, ...caseLinesOf(other)].join()).not.toContain('--inconclusive');
});

it('gives a new mistake its replay, its line and its story', () => {
  const story = { text: 'pay,ship', events: [], calls: ['pay', 'ship'] };
  const mistake = finding('lost-update', {
    text: 'a write is lost',
    accept: 'lost-update:pay',
    file: 'src/app.ts',
    place: 'app.ts:12',
    story,
  });
  const page = pageOf([], [], { newMistakes: [mistake], exitCode: 5 });
  const text = 'pay and ship have a new mistake: a write is lost [lost-update]';
  expect(page.answer).toEqual([
    `${text}.`,
    'To play this story again: npx lockbench simulate --story pay,ship',
    'If it is harmless, add --accept lost-update:pay',
  ]);
  expect(caseLinesOf(page)[1]).toBe(`failure | mistake | lost-update:pay | ${text} | src/app.ts:12`);
  expect(page.blocks).toMatchObject([{ title: 'What happened: lost-update of pay and ship', isDetail: false }]);
});
