/** The sentences, rows and cases of `compare --against` for changes that occur together. */
import { describe, expect, it } from 'vitest';
import { omit } from '../../base/omit.js';
import { growthNames } from '../../contract/growth.js';
import type { Costs, Coverage, LockFinding, TestCaseTrace } from '../../contract/index.js';
import type { AgainstDocument, RealTimePart } from '../../measure/compare/against-document.js';
import { costChanges } from '../../measure/compare/cost-changes.js';
import { evaluate } from '../../measure/compare/evaluate.js';
import { setsOf, type Changes } from '../../measure/compare/steady.testing.js';
import { csvRowsOf, linesOf } from '../shared/lines.testing.js';
import { againstPage } from './against-page.js';
import {
  acceptOf,
  caseNamesOf,
  changed,
  compared,
  diagnosticsOf,
  excessesOf,
  resultsOf,
  rowsOf,
  version,
  type Counted,
} from './against.testing.js';
import { statusIn } from '../shared/testing.js';

const origin = { file: 'src/lock.mjs', line: 14, packages: [] };
const bug: LockFinding = { name: 'never-expires', isMistake: true, text: 'the key stays' };

/** Returns a version that has only these costs. */
function only(values: Costs['values']): Counted {
  return version({}, {}, { values, whyMissing: 'it uses TLS' });
}

function timed(
  keys: RealTimePart['keys'],
  verdict: RealTimePart['verdict'],
  candidate: Changes = {},
  more = {},
): RealTimePart {
  const metrics = evaluate(setsOf(6, candidate, more), { throughput: 0.25, p50: 0.25, isStrict: true }, 1);
  return { keys, verdict, why: '', metrics, violations: { baseline: 0, candidate: 0 }, folder: null };
}

describe('the first line and the diagnostics', () => {
  const timedRowsOf = (more: Partial<AgainstDocument>): string[] =>
    rowsOf(againstPage(changed(more))).filter((row) => row.includes('contended |'));

  it('mark only the metric that has improved', () => {
    const fasterP99 = { acquireP99Us: { baseline: 9000, candidate: 1000 } };
    expect(timedRowsOf({ realTime: [timed('free', 'improvement', {}, fasterP99)] })).toEqual([
      'throughput, uncontended | 5,000/s | 5,000/s',
      'acquire p99, uncontended | 9.00ms | 1.00ms | ✓ improved [good]',
    ]);
  });

  it('mark only the metric that has regressed, although another one has improved', () => {
    const realTime = [timed('contended', 'regression', { locks: 2000, acquireP50Us: 600 })];
    expect(timedRowsOf({ realTime })).toEqual([
      'throughput, contended | 5,000/s | 10,000/s',
      'acquire p50, contended | 400us | 600us | ✗ regressed [violation]',
    ]);
    expect(excessesOf(againstPage(changed({ realTime })))).toEqual([
      'Change +50.0 %, limit +25.0 %. To allow it: --accept real-time',
    ]);
  });

  it.each([
    ['', ['Reason: main hangs.']],
    ['Add lock.js.', ['Reason: main hangs.', 'Add lock.js.']],
  ])('pass on the hint "%s" of a baseline that does not run', (hint, answer) => {
    const document = changed({ whyNoBaseline: 'main hangs' }, { baseline: null, costs: [], baselineFailure: { hint } });
    expect(againstPage(document)).toMatchObject({ verdict: { status: { verdict: 'INCONCLUSIVE' } }, answer });
  });

  it('warn of the lock of a crashed client from two TTLs on', () => {
    const keptFor = (ms: number): LockFinding => ({ name: 'kept-after-death', isMistake: false, ms });
    const page = againstPage(changed({}, { newNotes: [keptFor(2000), keptFor(2500)] }));
    expect(diagnosticsOf(page)).toMatchObject([
      { label: 'warning', summary: expect.stringContaining('2.50s') as string },
    ]);
    expect(statusIn(page).text).toContain('1 warning');
  });

  it('count a serious warning apart', () => {
    const page = againstPage(changed({}, { newNotes: [{ name: 'never-reconnects', isMistake: false, text: 'x' }] }));
    expect(statusIn(page).text).toMatch(/no regression, 1 serious warning$/);
  });

  it('put a cost with a known cause before those without one', () => {
    const before = version({}, {}, { retry: { ms: 20, origin } });
    const now = version(
      { 'cost.bytes': [4000], 'cost.wait': [9000], 'cost.waiterCommands': [60] },
      {},
      { retry: { ms: 90, origin } },
    );
    const page = againstPage(compared(before, now));
    expect(acceptOf(page)).toBe('--accept cost.wait=9ms,cost.bytes=4000,cost.waiterCommands=60');
    expect(diagnosticsOf(page).map(({ name }) => name)).toEqual(['[cost.wait]']);
  });

  it('count many skipped scaling metrics instead of naming them', () => {
    const missing = Object.fromEntries(growthNames.slice(0, 3).map((name) => [name, 'it hung']));
    const page = againstPage(compared(version({}, { missing }), version({}, { missing })));
    expect(statusIn(page).skipped).toContain('3 scaling metrics');
  });
});

describe('the page', () => {
  it('has the facts of its document, and no row or point for a cost that was not counted', () => {
    const probes = [
      { name: 'cost.wakeUp', baseline: 700, candidate: 800, verdict: 'same', isAccepted: false } as const,
    ];
    const base = compared(
      only({ 'cost.commands': [3], 'cost.acquire': [1000] }),
      only({ 'cost.acquire': [1100], 'cost.bytes': [90] }),
    );
    const document = changed({ probes, startedAt: 'noon', folder: 'results/one', partial: true }, {}, base);
    const page = againstPage(document);
    expect(page).toMatchObject({
      verdict: { outcome: 'not valid' },
      isForReview: true,
      repeat: null,
      environment: '',
      startedAt: 'noon',
      folder: 'results/one',
      partial: 'the comparison was interrupted',
      document,
    });
    expect(rowsOf(page).slice(2, 5)).toEqual([
      'commands per acquire + release | 3 | not counted | inconclusive [warning]',
      'bytes sent per acquire + release | not counted | 90 | inconclusive [warning]',
      'handoff to one waiter | 700us | 800us',
    ]);
    expect(Object.values(resultsOf(page))).toEqual(['no new bugs', 'inconclusive', 'no regression', 'inconclusive']);
    expect(page.points.map(({ name, value }) => [name, value])).toEqual([
      ['lock: cost.acquire', 1100],
      ['lock: cost.bytes', 90],
    ]);
    expect(Object.values(csvRowsOf(page).at(-1)!).slice(0, 7)).toEqual([
      'lock',
      'a',
      'cost.wakeUp',
      'us',
      700,
      800,
      'same',
    ]);
    expect(caseNamesOf(page).filter((line) => !line.startsWith('skipped'))).toEqual([
      'passed | validity | search for mistakes',
      'passed | cost | cost.acquire',
      'error | cost | cost.commands',
      'passed | probe | cost.wakeUp',
    ]);
  });

  it('has one spreadsheet row for each cost without probes', () => {
    expect(againstPage(changed({})).csvTable.rows).toHaveLength(12);
  });

  it('does not compare the costs of a new lock', () => {
    const candidate = { ...only({ 'cost.commands': [3] }), mistakes: [bug.name] };
    const exact = { baseline: null, candidate, costs: costChanges(null, candidate.costs, []), newMistakes: [bug] };
    const document = changed({}, exact);
    const page = againstPage({ ...document, exact: omit(document.exact, 'newGrowths') });
    expect(rowsOf(page)).toEqual([
      'this change',
      'never-expires | present | ✗ new [violation]',
      'commands per acquire + release | 3',
    ]);
    expect(Object.values(resultsOf(page))).toEqual(['1 bug', 'not compared']);
  });

  it('has one row for each new growth', () => {
    const figures = (['growth.names.keys', 'growth.names.scripts'] as const).map((name, at) => ({
      name,
      small: 1,
      large: 2000 + at,
      grows: true,
    }));
    const page = againstPage(compared(version(), version({}, { figures }), 'growth.names.keys'));
    expect(rowsOf(page).filter((line) => line.includes('lock names'))).toEqual([
      'scripts cached for 2,000 lock names | - | 2,001 | ✗ regressed [violation]',
      'keys left by 2,000 lock names | - | 2,000 | accepted',
    ]);
  });

  it('passes each decided load, also with --inconclusive fail', () => {
    const realTime = [timed('free', 'improvement'), timed('contended', 'equivalent')];
    expect(caseNamesOf(againstPage(changed({ realTime, inconclusiveFails: true }, { costs: [] })))).toEqual([
      'passed | validity | search for mistakes',
      'passed | real time | free keys',
      'passed | real time | contended keys',
      'skipped | answer | not compared',
    ]);
  });

  it.each([
    [[], 'no bugs found'],
    [['late-release'], 'no other bugs found'],
  ])('says what the search has tried beside the bugs %j', (mistakes, found) => {
    const coverage: Coverage = {
      time: 'virtual',
      steps: 7,
      faults: 3,
      singles: [21, 21],
      pairs: [90, 90],
      randomStories: 0,
      played: {},
      leftOut: [],
      undecided: 0,
    };
    expect(againstPage(changed({}, { candidate: { ...version(), mistakes, coverage } })).intro[1]).toBe(
      `lock: ${found}. Tested on a simulated clock: 3 fault types at each of 7 injection points and all 90 combinations of two faults.`,
    );
  });

  it('shows the trace of the first new bug, and folds the others', () => {
    const testCase = (more: Partial<TestCaseTrace>) => ({ number: 1, ...more }) as TestCaseTrace;
    const events = (text: string) => [{ kind: 'client', atMs: 1500, text, line: null } as const];
    const newMistakes: LockFinding[] = [
      { ...bug, story: testCase({ events: events('A dies') }) },
      { ...bug, name: 'late-release', story: testCase({ events: events('B pauses') }) },
      { ...bug, story: testCase({}) },
      bug,
    ];
    const diagnostics = diagnosticsOf(againstPage(changed({}, { newMistakes })));
    expect(diagnostics.map(({ trace }) => trace && [trace.isDetail, linesOf(trace)[1]])).toEqual([
      [false, '1.500s  A dies'],
      [true, '1.500s  B pauses'],
      undefined,
      undefined,
    ]);
  });

  it('takes the line of a bug from the end of its place', () => {
    const oldMistakes = [{ ...bug, file: 'C:/lock.mjs', place: 'C:/lock.mjs:11' }, bug];
    const { cases } = againstPage(changed({}, { oldMistakes, costs: [] })).suites[0];
    expect(cases.map(({ place }) => place)).toEqual([undefined, { file: 'C:/lock.mjs', line: 11 }, undefined]);
  });
});

it.each([
  ['', 0, 'not run with these options'],
  ['cost.commands', 4, 'an earlier check failed'],
])('says why the real servers were skipped after a rise of "%s"', (cost, exitCode, reason) => {
  const document = compared(version(), version(cost === '' ? {} : { [cost]: [3] }));
  expect(document.exitCode).toBe(exitCode);
  expect(rowsOf(againstPage(document)).slice(-2)).toEqual([`(${reason})`, `(${reason})`]);
  expect(Object.values(resultsOf(againstPage(document))).slice(-2)).toEqual(['skipped', 'skipped']);
});

it('says that costs were counted on a real server', () => {
  const page = againstPage(changed({}, { candidate: version({}, {}, { isAtRealServer: true }) }));
  expect([Object.keys(resultsOf(page))[1], page.intro]).toEqual(['Counted on a real server', []]);
});
