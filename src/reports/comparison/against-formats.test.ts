/** The answer, the table and the CI cases of `compare --against` must tell the same facts. */
import { describe, expect, it } from 'vitest';
import type { GrowthFigure, GrowthName } from '../../contract/growth.js';
import type { LockFinding, ThresholdResult } from '../../contract/index.js';
import type { ProbeChange } from '../../contract/probes.js';
import type { AgainstDocument, RealTimePart } from '../../measure/compare/against-document.js';
import type { Metric } from '../../measure/compare/judge.js';
import { caseLinesOf, csvRowsOf, linesOf, remarksOf } from '../shared/lines.testing.js';
import { againstPage, revisionRemarks } from './against-page.js';
import { changed, compared, version } from './against.testing.js';

const origin = { file: 'src/lock.mjs', line: 14, packages: [] };
const exists = { commands: [{ name: 'EXISTS', roundTrip: 1, isRelease: false, origin }] };
const grown = (name: GrowthName, large: number, more: Partial<GrowthFigure> = {}): GrowthFigure => ({
  name,
  small: 1,
  large,
  grows: large > 9,
  ...more,
});
const growing = (...figures: GrowthFigure[]) => version({}, { figures });
const passes = expect.stringMatching(
  /^lock is no worse than main in mistakes.*counted costs.*\. Left out: [^:]*$/,
) as string;

describe('a change with a loss, a gain and an accepted cost', () => {
  const before = version({ 'cost.roundTrips': [1], 'cost.acquire': [9000], 'cost.bytes': [300], 'cost.commands': [7] });
  const now = version(
    { 'cost.roundTrips': [2], 'cost.acquire': [4000], 'cost.bytes': [5000], 'cost.commands': [7] },
    {},
    exists,
  );
  const pageOf = () => againstPage(compared({ ...before, mistakes: ['late-release'] }, now, 'cost.bytes'));
  const loss = 'a free lock takes 2 round trips instead of 1, because lock.mjs:14 sends EXISTS';

  it('leads with the loss', () => {
    const answer = [
      `lock is slower than on main: ${loss}.`,
      'This is a trade, because late-release was not found any more and a free lock takes 4.00ms instead of 9.00ms.',
      'If you want this, add --accept cost.roundTrips=2',
    ];
    expect(pageOf()).toMatchObject({
      title: 'Comparison',
      outcome: 'failed',
      answer,
      partial: null,
      intro: ['Costs are counted in virtual time, where a round trip takes 1 ms.'],
      suites: [
        {
          name: 'lock against main',
          summary: expect.stringContaining(`${answer.join('\n')}\nLeft out: `) as string,
          properties: { revision: 'main', commit: 'a', exitCode: 4 },
        },
      ],
    });
  });

  it('sorts the table, the worst row first', () => {
    expect(pageOf().blocks.flatMap(linesOf)).toEqual([
      'main | now',
      'round trips for a free lock | 1 | 2 | ✗ lock.mjs:14 [violation]',
      'bytes sent for each job | 300 | 5,000 | accepted',
      'time for a free lock | 9.00ms | 4.00ms | ✓ better [good]',
      'mistakes | late-release | none | ✓ better [good]',
      'round trips for its release | 0 | 0',
      'commands for each job | 7 | 7',
      'wait with 8 clients, p90 | 0us | 0us',
      'from a release to the next holder | 0us | 0us',
      'jobs that overtake a waiting client | 0 % | 0 %',
      'commands of a waiter per second | 0 | 0',
      'left behind by 1,000 jobs | nothing | nothing',
    ]);
  });

  it('gives the same figures to CI, spreadsheets and charts', () => {
    const page = pageOf();
    expect(caseLinesOf(page).filter((line) => !/: (0|nothing)/.test(line))).toEqual([
      'passed | validity | search for mistakes',
      `failure | cost | cost.roundTrips | ${loss} | src/lock.mjs:14`,
      'passed | cost | cost.acquire | time for a free lock: 4.00ms',
      'passed | cost | cost.commands | commands for each job: 7',
      'passed | cost | cost.bytes | each job sends 5,000 bytes instead of 300',
    ]);
    expect(csvRowsOf(page)[2]).toEqual({
      answer: 'worse',
      notDecided: '',
      leftOut: 'probes; CPU time; real time',
      strategy: 'lock',
      revision: 'a',
      cost: 'cost.acquire',
      unit: 'us',
      baseline: 9000,
      candidate: 4000,
      verdict: 'better',
    });
    expect(page.points[2]).toEqual({
      name: 'lock: cost.acquire',
      unit: 'us',
      value: 4000,
      extra: 'time for a free lock',
      better: 'smaller',
    });
  });
});

function timed(
  verdict: Metric['verdict'],
  estimate: number,
  more: Partial<RealTimePart> = {},
): Partial<AgainstDocument> {
  const change = { estimate, low: estimate - 0.3, high: estimate + 0.1 };
  const rate: Metric = {
    name: 'throughput',
    unit: 'hz',
    gated: true,
    baseline: 800,
    candidate: 800 * (1 + estimate),
    change,
    verdict,
    floor: 0.25,
    smallest: 0.3,
  };
  const metrics = [{ ...rate, name: 'cycleP50', unit: 'us', gated: false } as const, rate];
  return {
    realTime: [
      { keys: 'free', verdict, why: '', metrics, violations: { baseline: 0, candidate: 0 }, folder: null, ...more },
    ],
  };
}
const late: LockFinding = {
  name: 'late-release',
  isMistake: true,
  text: 'A deleted the lock of B',
  file: 'src/lock.mjs',
  place: 'lock.mjs:11',
};
const endless: LockFinding = { name: 'never-expires', isMistake: true, text: 'the key stays' };
const leak: LockFinding = { name: 'leak', isMistake: false, text: 'timers stay' };
const limit = (text: string, ok: boolean, observed: number | null) =>
  ({ text, ok, observed, unit: 'us', why: 'it was not counted' }) as ThresholdResult;
const probe = (name: ProbeChange['name'], baseline: number, candidate: number): ProbeChange => ({
  name,
  baseline,
  candidate,
  verdict: candidate > baseline ? 'worse' : 'better',
  isAccepted: false,
});
const undecided = { ...version(), isDecided: false };
const scripts = 'growth.names.scripts';
const manyScripts = 'after 2,000 lock names, the server has got 2,000 scripts instead of 3';
const untested = 'inconclusive: faults, because the lock crashed early or too many test cases had no result';
const lostBytes = version({ 'cost.bytes': undefined as never }, {}, { whyMissing: 'it uses TLS' });

interface Example {
  readonly of: () => AgainstDocument;
  readonly answer: readonly string[];
  /** Some rows of the table. */
  readonly rows?: readonly string[];
  /** All CI cases that have not passed. */
  readonly cases?: readonly string[];
}

const examples: Record<string, Example> = {
  'no change': {
    of: () => changed(timed('equivalent', 0)),
    answer: [passes],
    rows: ['real time, free keys | 800/s | 800/s'],
  },
  'two new mistakes': {
    of: () =>
      changed(
        { changedLines: { 'lock.ts': [5, 9] } },
        { newMistakes: [late, endless], candidate: { ...version(), mistakes: [late.name, endless.name] } },
      ),
    answer: [
      'lock has a new mistake: A deleted the lock of B [late-release].',
      'Another new mistake: the key stays [never-expires].',
    ],
    rows: ['mistakes | none | late-release, never-expires | ✗ lock.mjs:11 [violation]'],
    cases: [
      'failure | mistake | late-release | A deleted the lock of B | src/lock.mjs:11',
      'failure | mistake | never-expires | the key stays\nLine 5 is the first changed line of this file. | lock.ts:5',
    ],
  },
  'an old mistake': {
    of: () => changed({ changedLines: { 'lock.ts': [5] } }, { oldMistakes: [endless], newNotes: [leak] }),
    answer: [passes, 'As on main, the key stays [never-expires].'],
    cases: ['skipped | mistake | never-expires | as on main: the key stays'],
  },
  'a new lock': {
    of: () => changed({ whyNoBaseline: 'main lacks it' }, { baseline: null, costs: [], newNotes: [leak] }),
    answer: [
      'lock was not compared with main, because main lacks it. Not decided: mistakes and speed. The search found no mistake in the new version.',
      'Note: timers stay.',
    ],
    rows: ['now', 'mistakes | none'],
  },
  'a broken lock without a working baseline': {
    of: () =>
      changed(
        { whyNoBaseline: 'main does not load' },
        { baseline: null, costs: [], newMistakes: [endless], baselineFailure: { hint: 'Commit lock.js.' } },
      ),
    answer: [
      'lock is broken: the key stays [never-expires].',
      'lock: not decided, because main does not load.',
      'Commit lock.js.',
    ],
    cases: ['error | validity | baseline | main does not load', 'failure | mistake | never-expires | the key stays'],
  },
  'identical files': {
    of: () => changed({ isIdentical: true }, { candidate: { ...undecided, costs: null }, costs: [] }),
    answer: [
      'lock is the same as on main: all files and packages are identical.',
      'So lockbench did not measure its speed or look for mistakes. To test the lock itself, use npx lockbench simulate.',
    ],
    rows: ['mistakes | none | not tested'],
    cases: ['skipped | validity | search for mistakes | all files and packages are the same as on main'],
  },
  'a search without a result': {
    of: () => changed({}, { candidate: undecided }),
    answer: [`lock: ${untested}.`],
    rows: ['mistakes | none | not decided'],
    cases: [`error | validity | search for mistakes | ${untested}`],
  },
  'two holders in real time': {
    of: () => changed(timed('equivalent', 0, { violations: { baseline: 0, candidate: 3 } })),
    answer: ['lock is less safe than on main: two clients held the lock at the same time in real time.'],
    cases: ['failure | real time | mutual exclusion | two clients held the lock at the same time'],
  },
  'half the throughput': {
    of: () => changed(timed('regression', -0.5)),
    answer: [
      'lock is slower than on main in real time, with free keys: throughput -50.0 %. If you want this, add --accept real-time',
    ],
    rows: ['real time, free keys | 800/s | 400/s | ✗ worse [violation]'],
    cases: ['failure | real time | free keys | with free keys: throughput -50.0 %'],
  },
  'an accepted throughput': {
    of: () => changed({ ...timed('regression', -0.5), accepted: ['real-time'] }),
    answer: ['lock has no new mistake. You have accepted that it is slower in real time.'],
    rows: ['real time, free keys | 800/s | 400/s | accepted'],
  },
  'four times the throughput': {
    of: () => changed(timed('improvement', 3)),
    answer: [passes],
    rows: ['real time, free keys | 800/s | 3,200/s | ✓ better [good]'],
  },
  // With 30 % fewer locks per second, each takes 1 / 0.7 = 1.43 times as long.
  noise: {
    of: () => changed(timed('inconclusive', 0)),
    answer: [
      'lock was not compared with main in full. Not decided: real time with free keys. Left out: probes, CPU time and real time with contended keys. Passed: mistakes and counted costs.',
      'In real time, free keys were not decided, because the measurements vary too much. lock could be up to 43 % slower. This does not fail the comparison.',
    ],
    rows: ['real time, free keys | 800/s | 800/s | not decided'],
    cases: ['skipped | real time | free keys | inconclusive'],
  },
  'a stall with --inconclusive fail': {
    of: () =>
      changed({
        ...timed('inconclusive', 0, { verdict: 'invalid', why: 'it stalled', metrics: [] }),
        inconclusiveFails: true,
      }),
    answer: [
      'lock was not compared with main in full. Not decided: real time with free keys. Left out: probes, CPU time and real time with contended keys. Passed: mistakes and counted costs.',
      'In real time, free keys were not decided, because it stalled. With --inconclusive fail, this fails the comparison.',
    ],
    rows: ['real time, free keys | - | - | not decided'],
    cases: ['failure | real time | free keys | it stalled'],
  },
  thresholds: {
    of: () =>
      changed(
        { changedLines: { 'lock.ts': [5] } },
        { thresholds: [limit('a<9ms', true, 1), limit('b<1ms', false, 3000), limit('c<2ms', false, null)] },
      ),
    answer: [
      'The threshold b<1ms is not met: the value is 3.00ms.',
      'The threshold c<2ms is not met: it was not counted.',
    ],
    cases: [
      'failure | threshold | b<1ms | The threshold b<1ms is not met: the value is 3.00ms',
      'failure | threshold | c<2ms | The threshold c<2ms is not met: it was not counted',
    ],
  },
  'a cost that is no longer counted': {
    of: () => compared(version(), lostBytes),
    answer: ['lock: not decided, because cost.bytes can no longer be counted: it uses TLS.'],
    rows: ['bytes sent for each job | 0 | not counted | not judged'],
    cases: ['error | cost | cost.bytes | bytes sent for each job: not counted'],
  },
  'a cost that was never counted': {
    of: () => compared(lostBytes, lostBytes),
    answer: [passes, 'Not counted: cost.bytes, because it uses TLS.'],
    cases: ['skipped | cost | cost.bytes | bytes sent for each job: not counted'],
  },
  'no costs at all': {
    of: () => compared({ ...version(), costs: null }, { ...version(), costs: null }),
    answer: [
      'lock was not compared with main in full. Not decided: counted costs. Left out: probes, CPU time and real time. Passed: mistakes.',
      'Not counted: all costs, because the lock cannot run in virtual time.',
    ],
  },
  'an accepted trade': {
    of: () =>
      changed(
        timed('equivalent', 0),
        {},
        compared(
          version({ 'cost.roundTrips': [2], 'cost.commands': [8] }),
          version({ 'cost.roundTrips': [3], 'cost.commands': [5] }),
          'cost.roundTrips=3',
        ),
      ),
    answer: [
      'lock has no new mistake. You have accepted that a free lock takes 3 round trips instead of 2.',
      'Because of the accepted costs, only free keys were measured in real time. These costs allow 1.5 times the time.',
    ],
  },
  'a growth beside a cost': {
    of: () =>
      compared(growing(grown(scripts, 3)), version({ 'cost.commands': [4] }, { figures: [grown(scripts, 2000)] })),
    answer: [
      `lock scales worse than on main: ${manyScripts}.`,
      'Also, each job sends 4 commands instead of 0.',
      `If you want this, add --accept cost.commands=4,${scripts}=2000`,
    ],
    cases: [
      'failure | cost | cost.commands | each job sends 4 commands instead of 0',
      `failure | growth | ${scripts} | ${manyScripts}`,
    ],
  },
  'a growth beside a new connection': {
    of: () =>
      compared(growing(grown(scripts, 3)), version({ 'cost.connections': [1] }, { figures: [grown(scripts, 2000)] })),
    answer: [
      'lock costs more than on main: each job opens 1 connection instead of 0.',
      `Also, ${manyScripts}.`,
      `If you want this, add --accept cost.connections=1,${scripts}=2000`,
    ],
    rows: ['new connections for each job | 0 | 1 | ✗ worse [violation]'],
    cases: [
      'failure | cost | cost.connections | each job opens 1 connection instead of 0',
      `failure | growth | ${scripts} | ${manyScripts}`,
    ],
  },
  'a counted and a larger measured growth': {
    of: () =>
      compared(
        growing(grown('growth.keys.serverTime', 8)),
        growing(
          grown('growth.keys.serverTime', 80_000),
          grown('growth.keys.commands', 12, { cause: { how: 'sends', command: 'SCAN', origin } }),
        ),
      ),
    answer: [
      'lock scales worse than on main: with 100,000 other keys, each job sends 12 commands instead of 1, because lock.mjs:14 sends SCAN.',
      'If you want this, add --accept growth.keys.serverTime=120ms,growth.keys.commands=12',
    ],
    rows: ['commands for each job with 100,000 other keys | - | 12 | ✗ lock.mjs:14 [violation]'],
    cases: [
      'failure | growth | growth.keys.serverTime | with 100,000 other keys, each job keeps the server busy for 80.0ms instead of 8.00us',
      'failure | growth | growth.keys.commands | with 100,000 other keys, each job sends 12 commands instead of 1, because lock.mjs:14 sends SCAN | src/lock.mjs:14',
    ],
  },
  'an accepted growth': {
    of: () => compared(growing(grown(scripts, 3)), growing(grown(scripts, 2000)), scripts),
    answer: [
      `lock has no new mistake. You have accepted that ${manyScripts}.`,
      'Real time was not measured, so more CPU time would not be seen.',
    ],
    rows: ['scripts in the server after 2,000 lock names | 3 | 2,000 | accepted'],
  },
  'a mended growth': {
    of: () => compared(growing(grown(scripts, 2000)), growing(grown(scripts, 3))),
    answer: ['lock is no worse than main in mistakes and counted costs. Left out: probes, CPU time and real time.'],
    rows: ['scripts in the server after 2,000 lock names | 2,000 | 3 | ✓ better [good]'],
  },
  'a growth that is no longer counted': {
    of: () => compared(growing(grown(scripts, 3)), version({}, { missing: { [scripts]: 'it hung' } })),
    answer: [`lock: not decided, because ${scripts} can no longer be counted: it hung.`],
    cases: [`error | growth | ${scripts} | it hung`],
  },
  'faster polling': {
    of: () =>
      changed(
        {
          probes: [
            probe('cost.wakeUp', 90_000, 3000),
            probe('cost.waiterRequests', 10, 400),
            probe('cost.rowsRead', 2, 2000),
          ],
        },
        { candidate: version({}, {}, exists) },
      ),
    answer: [
      'lock costs more than on main: a waiter sends 400 requests per second instead of 10.',
      'Also, beside 2,000 held locks, a job reads 2,000 rows instead of 2.',
      'This is a trade, because the hand-over to a waiter takes 3.00ms instead of 90.0ms.',
      'If you want this, add --accept cost.waiterRequests=600,cost.rowsRead=3000',
      'Contended keys were not measured, because sleeping waiters make a lock look fast there.',
    ],
    rows: [
      'hand-over to one waiter | 90.0ms | 3.00ms | ✓ better [good]',
      'requests of one waiter per second | 10 | 400 | ✗ worse [violation]',
    ],
    cases: [
      'failure | probe | cost.waiterRequests | a waiter sends 400 requests per second instead of 10 | src/lock.mjs:14',
      'failure | probe | cost.rowsRead | beside 2,000 held locks, a job reads 2,000 rows instead of 2 | src/lock.mjs:14',
    ],
  },
  'more CPU time': {
    of: () =>
      changed({
        probes: [
          { ...probe('cost.rowsRead', 2, 0), candidate: null, verdict: 'unknown', why: 'it hung' },
          { ...probe('cost.wakeUp', 5, 70_000), isAccepted: true },
        ],
        cpu: {
          baseline: 20,
          candidate: 90,
          verdict: 'worse',
          isAccepted: false,
          grown: [{ ...origin, name: '', isInPackage: false, addedUs: 60 }],
        },
      }),
    answer: [
      'lock costs more than on main: a job takes 90.0us of CPU time instead of 20.0us (lock.mjs:14 has grown most). Warning: only the new version could not finish the probe cost.rowsRead: it hung.',
      'If you want this, add --accept real-time',
      'The CPU time of a job has grown most in a function (src/lock.mjs:14, about 60us).',
      'Not counted: cost.rowsRead, because it hung.',
    ],
    rows: [
      'CPU time of the client for each job | 20.0us | 90.0us | ✗ lock.mjs:14 [violation]',
      'hand-over to one waiter | 5.00us | 70.0ms | accepted',
      'rows read beside 2,000 held locks | 2 | not counted | not judged',
    ],
    cases: [
      'skipped | probe | cost.rowsRead | it hung',
      'failure | probe | CPU time | a job takes 90.0us of CPU time instead of 20.0us (lock.mjs:14 has grown most) | src/lock.mjs:14',
    ],
  },
};

it.each(Object.entries(examples))('tells %s', (_, { of, answer, rows = [], cases = [] }) => {
  const page = againstPage(of());
  expect(page.answer).toEqual(answer);
  for (const row of rows) expect(linesOf(page.blocks[0])).toContain(row);
  expect(caseLinesOf(page).filter((line) => !/^(passed|skipped . answer)/.test(line))).toEqual(cases);
  expect(['passed', 'undecided'].includes(page.outcome)).toBe(cases.every((line) => line.startsWith('skipped')));
});

it('says where it has counted, and that it was interrupted', () => {
  const page = againstPage(
    changed(
      { ...timed('inconclusive', 0), probes: [], partial: true },
      { candidate: version({}, {}, { isAtRealServer: true }) },
    ),
  );
  expect(page.intro).toEqual(['Costs are counted at a real server.', 'The probes ran at a real server.']);
  expect(page.answer[0]).toContain('not compared with main in full, because the run was interrupted');
  expect(page.partial).toContain('interrupted');
  expect(remarksOf(page.blocks[0])).toEqual(['main is a. Now is b.']);
});

it('names both commits, and six packages with the updates first', () => {
  const added = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => ({ name, baseline: null, costs: [], candidate: '1' }));
  const packages = [
    { name: 'old', baseline: '2', candidate: null },
    ...added,
    { name: 'redis', baseline: '5', candidate: '6' },
  ];
  const revision = { name: 'main', commit: '1111111122', tip: '3333333344' };
  const workTree = { commit: '5555555566', hasChanges: true };
  expect(revisionRemarks({ revision, workTree, packages }, [limit('met', true, 1), limit('missed', false, 2)])).toEqual(
    [
      '✓ met',
      'main means 11111111 here, the commit that your change is built on. The branch is at 33333333. Now is 55555555 with uncommitted changes.',
      'Packages that differ: redis 5 → 6, old 2 → none, a none → 1, b none → 1, c none → 1, d none → 1 and 2 more.',
    ],
  );
});
