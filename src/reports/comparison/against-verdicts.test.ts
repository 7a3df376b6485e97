/** The sentences, rows and cases of `compare --against` for changes that occur together. */
import { describe, expect, it } from 'vitest';
import { omit } from '../../base/omit.js';
import type { Costs, Coverage, LockFinding, Story, ThresholdResult } from '../../contract/index.js';
import type { AgainstDocument, RealTimePart } from '../../measure/compare/against-document.js';
import { costChanges } from '../../measure/compare/cost-changes.js';
import { judge } from '../../measure/compare/judge.js';
import { setsOf, type Changes } from '../../measure/compare/steady.testing.js';
import { caseLinesOf, csvRowsOf, linesOf, remarksOf } from '../shared/lines.testing.js';
import { againstPage, revisionRemarks, thresholdCase } from './against-page.js';
import { changed, compared, version, type Counted } from './against.testing.js';

const origin = { file: 'src/lock.mjs', line: 14, packages: [] };
const passes = expect.stringMatching(
  /^lock is no worse than main in mistakes.*counted costs.*\. Left out: [^:]*$/,
) as string;
const uncounted = { ...version(), costs: null };
const noCosts = 'Not counted: all costs, because the lock cannot run in virtual time.';
const mistake: LockFinding = { name: 'never-expires', isMistake: true, text: 'the key stays' };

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
  const metrics = judge(setsOf(6, candidate, more), { throughput: 0.25, p50: 0.25, isStrict: true }, 1);
  return { keys, verdict, why: '', metrics, violations: { baseline: 0, candidate: 0 }, folder: null };
}

describe('the answer', () => {
  const fasterP99 = { acquireP99Us: { baseline: 9000, candidate: 1000 } };
  const fallen = version({ 'cost.roundTrips': [3], 'cost.releaseRoundTrips': [2], 'cost.commands': [5] });
  const counters = { name: 'growth.names.counters', small: 1, large: 2000, grows: true } as const;
  const countersNote = 'Note: after 2,000 lock names, 2,000 counters stay for good instead of 1.';
  const higherCpu = { baseline: 20, candidate: 30, verdict: 'higher', isAccepted: false, grown: [] } as const;
  const keptFor = (ms: number): LockFinding => ({ name: 'kept-after-death', isMistake: false, ms });

  it.each<[string, () => AgainstDocument, string[]]>([
    [
      'names only two of three gains',
      () => compared(fallen, version()),
      ['lock is no worse than main in mistakes and counted costs. Left out: probes, CPU time and real time.'],
    ],
    [
      'names only the mistake that is gone',
      () => compared({ ...version(), mistakes: ['a', 'b'] }, { ...version(), mistakes: ['a'] }),
      ['lock is no worse than main in mistakes and counted costs. Left out: probes, CPU time and real time.'],
    ],
    [
      'names no repair after a search without a result',
      () => compared({ ...version(), mistakes: ['a'] }, { ...version({ 'cost.commands': [3] }), isDecided: false }),
      [
        'lock: inconclusive: faults, because the lock crashed early or too many test cases had no result.',
        'lock costs more than on main: each job sends 3 commands instead of 0.',
        'If you want this, add --accept cost.commands=3',
      ],
    ],
    [
      'names a gain beside more CPU time',
      () => changed({ cpu: higherCpu }, {}, compared(version({ 'cost.commands': [5] }), version())),
      ['lock is worse than on main: a job takes 30.0us of CPU time instead of 20.0us. This is only a note.'],
    ],
    [
      'names a repair beside an unknown speed',
      () => compared({ ...uncounted, mistakes: ['a'] }, uncounted),
      [
        'lock was not compared with main in full. Not decided: counted costs. Left out: probes, CPU time and real time. Passed: mistakes.',
        noCosts,
      ],
    ],
    [
      'trusts real time if no cost was counted',
      () => changed({ realTime: [timed('free', 'equivalent')] }, {}, compared(uncounted, uncounted)),
      [expect.stringContaining('Passed: mistakes and real time with free keys') as string, noCosts],
    ],
    [
      'leaves the speed open if only the new version has costs, and real time is not decided',
      () =>
        changed(
          { realTime: [{ ...timed('contended', 'invalid'), why: 'it stalled' }] },
          {},
          compared(uncounted, version()),
        ),
      [
        'lock was not compared with main in full. Not decided: counted costs and real time with contended keys. Left out: probes, CPU time and real time with free keys. Passed: mistakes.',
        'Not counted on main: all costs, because the lock cannot run in virtual time.',
        'In real time, contended keys were not decided, because it stalled. This does not fail the comparison.',
      ],
    ],
    [
      'does not call a note accepted',
      () => compared(version(), version({}, { figures: [counters] })),
      [passes, countersNote],
    ],
    [
      'names an accepted slowdown of one of two loads',
      () =>
        changed({ realTime: [timed('free', 'equivalent'), timed('contended', 'regression')], accepted: ['real-time'] }),
      ['lock has no new mistake. You have accepted that it is slower in real time.'],
    ],
    [
      'does not call a lock faster for its p99 alone',
      () => changed({ realTime: [timed('free', 'improvement', {}, fasterP99)] }),
      [passes],
    ],
    [
      'does not call a lock faster if another metric is worse',
      () => changed({ realTime: [timed('contended', 'regression', { locks: 2000, acquireP50Us: 600 })] }),
      [
        'lock is slower than on main in real time, with contended keys: acquire p50 +50.0 %. If you want this, add --accept real-time',
      ],
    ],
    [
      'has no empty hint',
      () => changed({ whyNoBaseline: 'main hangs' }, { baseline: null, costs: [], baselineFailure: { hint: '' } }),
      ['lock: not decided, because main hangs.'],
    ],
    [
      'keeps the full stops inside a hint',
      () =>
        changed(
          { whyNoBaseline: 'main hangs' },
          { baseline: null, costs: [], baselineFailure: { hint: 'Add lock.js' } },
        ),
      ['lock: not decided, because main hangs.', 'Add lock.js.'],
    ],
    [
      'notes the lock of a dead client from two TTLs on',
      () => changed({}, { newNotes: [keptFor(2000), keptFor(2500)] }),
      [passes, 'Note: if a holder crashes, its lock stays held for 2.50s.'],
    ],
  ])('%s', (_, of, answer) => {
    expect(againstPage(of()).answer).toEqual(answer);
  });

  it('puts a cost with a known cause before those without one', () => {
    const before = version({}, {}, { retry: { ms: 20, origin } });
    const now = version(
      { 'cost.bytes': [4000], 'cost.wait': [9000], 'cost.waiterCommands': [60] },
      {},
      { retry: { ms: 90, origin } },
    );
    expect(againstPage(compared(before, now)).answer.at(-1)).toBe(
      'If you want this, add --accept cost.wait=9ms,cost.bytes=4000,cost.waiterCommands=60',
    );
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
      outcome: 'not valid',
      isForReview: true,
      repeat: null,
      environment: '',
      startedAt: 'noon',
      folder: 'results/one',
      partial: 'the comparison was interrupted',
      document,
    });
    expect(page.blocks.flatMap(linesOf)).toEqual([
      'main | now',
      'commands for each job | 3 | not counted | not judged',
      'bytes sent for each job | not counted | 90 | not judged',
      'hand-over to one waiter | 700us | 800us',
      'mistakes | none | none',
    ]);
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
    expect(caseLinesOf(page).filter((line) => !line.startsWith('skipped'))).toEqual([
      'passed | validity | search for mistakes',
      'passed | cost | cost.acquire | time for a free lock: 1.10ms',
      'error | cost | cost.commands | commands for each job: not counted',
      'passed | probe | cost.wakeUp | the hand-over to a waiter takes 800us instead of 700us',
    ]);
  });

  it('has one spreadsheet row for each cost without probes', () => {
    expect(againstPage(changed({})).csvTable.rows).toHaveLength(11);
  });

  it('does not judge the costs of a new lock', () => {
    const candidate = { ...only({ 'cost.commands': [3] }), mistakes: [mistake.name] };
    const exact = { baseline: null, candidate, costs: costChanges(null, candidate.costs, []), newMistakes: [mistake] };
    const document = changed({}, exact);
    const page = againstPage({ ...document, exact: omit(document.exact, 'newGrowths') });
    expect(page.blocks.flatMap(linesOf)).toEqual([
      'now',
      'mistakes | never-expires | ✗ new [violation]',
      'commands for each job | 3',
    ]);
  });

  it('has one row for each new growth', () => {
    const figures = (['growth.names.keys', 'growth.names.scripts'] as const).map((name, at) => ({
      name,
      small: 1,
      large: 2000 + at,
      grows: true,
    }));
    const { blocks } = againstPage(compared(version(), version({}, { figures }), 'growth.names.keys'));
    expect(linesOf(blocks[0]).filter((line) => line.includes('lock names'))).toEqual([
      'scripts in the server after 2,000 lock names | - | 2,001 | ✗ worse [violation]',
      'keys and entries that stay after 2,000 lock names | - | 2,000 | accepted',
    ]);
  });

  it('passes each decided load, also with --inconclusive fail', () => {
    const realTime = [timed('free', 'improvement'), timed('contended', 'equivalent')];
    expect(caseLinesOf(againstPage(changed({ realTime, inconclusiveFails: true }, { costs: [] })))).toEqual([
      'passed | validity | search for mistakes',
      'passed | real time | free keys | improvement',
      'passed | real time | contended keys | equivalent',
      'skipped | answer | not compared | Not decided: counted costs. Left out: probes and CPU time',
    ]);
  });

  it.each([
    [[], 'no bugs found'],
    [['late-release'], 'no other bugs found'],
  ])('says what the search has tried beside the mistakes %j', (mistakes, found) => {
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
      `lock: ${found}. Tested on a simulated clock: 3 fault types at each of 7 injection points and all 90 fault pairs.`,
    );
  });

  it('shows the story of the first new mistake, and folds the others', () => {
    const story = (more: Partial<Story>) => ({ number: 1, ...more }) as Story;
    const events = (text: string) => [{ kind: 'client', atMs: 1500, text, line: null } as const];
    const newMistakes: LockFinding[] = [
      { ...mistake, story: story({ events: events('A dies') }) },
      { ...mistake, name: 'late-release', story: story({ events: events('B pauses') }) },
      { ...mistake, story: story({}) },
      mistake,
    ];
    const [table, ...stories] = againstPage(
      changed({ workTree: { commit: null, hasChanges: false } }, { newMistakes }),
    ).blocks;
    expect(stories.map((block) => [block.isDetail, ...linesOf(block)])).toEqual([
      [false, 'What happened: never-expires', '1.500s  A dies'],
      [true, 'What happened: late-release', '1.500s  B pauses'],
    ]);
    expect(remarksOf(table)).toEqual(['main is a. Now is no commit.']);
  });

  it('takes the line of a mistake from the end of its place', () => {
    const oldMistakes = [{ ...mistake, file: 'C:/lock.mjs', place: 'C:/lock.mjs:11' }, mistake];
    const { cases } = againstPage(changed({}, { oldMistakes, costs: [] })).suites[0];
    expect(cases.map(({ place }) => place)).toEqual([undefined, { file: 'C:/lock.mjs', line: 11 }, undefined]);
  });
});

it('a met threshold passes without a message', () => {
  const met = { text: 'cost.commands<3', ok: true, observed: 2, unit: 'number' } as ThresholdResult;
  expect(thresholdCase(met)).toEqual({ name: 'cost.commands<3', group: 'threshold', outcome: 'passed', message: '' });
});

it('lists exactly six packages without a rest', () => {
  const packages = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => ({ name, baseline: '1', candidate: '2' }));
  expect(revisionRemarks(changed({ packages }), []).at(-1)).toBe(
    'Packages that differ: a 1 → 2, b 1 → 2, c 1 → 2, d 1 → 2, e 1 → 2 and f 1 → 2.',
  );
});
