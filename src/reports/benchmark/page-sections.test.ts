import { describe, expect, it } from 'vitest';
import { verdictOf } from '../../measure/run/own-locks.js';
import type { LockFinding, Result, RunResult, ThresholdResult } from '../../contract/index.js';
import { cleanSearch } from '../scorecard/cards.testing.js';
import { caseLinesOf } from '../shared/lines.testing.js';
import type { Page } from '../shared/page.js';
import { checkedPage, runPage } from './page.js';
import {
  failed,
  findingsOf,
  freeKey,
  passed,
  result,
  run,
  undecided,
  type RunChanges,
  withSetupWarnings,
} from './testing.js';
import { mainTables } from './lock-page.js';
import appReport from '../../apps/parts/report.js';

const pageOf = (...runs: RunResult[]): Page => runPage(result(runs), { appReport });
const titlesOf = ({ blocks }: Page): string[] => blocks.map((one) => ('title' in one ? one.title : one.kind));
const { environment } = result([]);
const zones = { roundTripsMs: [1, 30], servers: [['primary'], []], raisedMs: {} };

describe('the frame of a report', () => {
  it('names the run, and quotes its folder in the command that repeats it', () => {
    const page = runPage(result([run('a')], { folder: 'my runs', seed: 4 }));
    expect(page).toMatchObject({
      title: 'lockbench',
      verdict: { outcome: 'passed' },
      startedAt: '2026-03-02T10:15:30.000Z',
      partial: null,
      folder: 'my runs',
      servers: [],
      environment: '8 cores, a processor, linux 6.8, Node 20.20.2.',
      repeat: {
        text: 'To repeat this run with the same seed (4):',
        command: "npx lockbench --plan 'my runs/plan.json'",
      },
    });
    expect(['failovers', 'zones', 'trends'].filter((name) => name in page)).toEqual([]);
    expect(page.histograms?.()).toEqual([]);
  });

  it('gives only the seed of a run that was not stored', () => {
    expect(runPage(result([], { folder: null, seed: 4 })).repeat).toEqual({
      text: 'To repeat this run, use the same options and add:',
      command: '--seed 4',
    });
  });

  it('is undecided if one of the locks could not have shown a violation', () => {
    expect(pageOf(run('a'), run('b', { contenders: 1 })).verdict.outcome).toBe('undecided');
  });

  const using = (usedServers: number[] | null): RunResult => run('a', { lockTest: { ...cleanSearch, usedServers } });
  it.each<[string, ...RunResult[]]>([
    ['Redis 7'],
    ['Redis 7', using(null)],
    ['Redis 7', using([]), using([0])],
    ['servers that lockbench did not provide', using([])],
  ])('says that it measured on %s (case %#)', (text, ...runs) => {
    const servers = [{ name: 'primary', version: 'Redis 7', mode: 'process', settings: {} }];
    expect(runPage(result(runs, { environment: { ...environment, servers } })).servers).toEqual([text]);
  });

  it('has a map only if all locks ran in the same zones', () => {
    expect(pageOf(run('a', { zones })).zones).toMatchObject({ roundTripsMs: [1, 30] });
    expect(pageOf(run('a', { zones }), run('b')).zones).toBeUndefined();
  });
});

describe('the sections', () => {
  it('are only the findings if nothing was measured', () => {
    expect([pageOf(), runPage(result([], withSetupWarnings('x')))].map(titlesOf)).toEqual([[], ['Findings']]);
  });

  it('of a calm run have no timeline, rate, thresholds or faults', () => {
    expect(titlesOf(pageOf(run('a')))).toEqual(['table', 'table', 'Findings', 'Setup', 'Checks']);
  });

  it('begin with the costs below the main table, unless there is a baseline', () => {
    const firstTitles = (given: Result): string[] => mainTables(given).map(({ columns }) => columns[0].title);
    const runs = [run('a', { freeKey: freeKey() })];
    const times = { freeLockUs: 1, meanWaitUs: 2, throughputHz: 3 };
    const baseline = {
      path: 'old',
      strategy: 'a',
      startedAt: '2026-02-01',
      projectCommit: null,
      optionChanges: null,
      counts: [],
      times,
    };
    expect(firstTitles(result(runs))).toEqual(['throughput', 'round trips']);
    expect(firstTitles(result(runs, { baseline }))).toEqual(['throughput']);
  });

  it('list the findings by their level, without repeating a violation', () => {
    const changes = { verdicts: [failed('mutual-exclusion', 1)], incidents: ['a restart'] };
    const findings = findingsOf(result([run('a', { ...changes, orphans: { count: 1, longestMs: 5 } })]));
    expect(findings.map(({ level }) => level)).toEqual(['warning', 'note']);
  });

  it('of checked records have failures, then doubts, then checks without a result', () => {
    const verdicts = [undecided('overstay', 'it hung'), failed('accounting', 1, ['a gap']), failed('own', 1)];
    const { blocks } = checkedPage(result([run('a', { verdicts })], withSetupWarnings('a file is missing')));
    expect(blocks[0]).toMatchObject({ kind: 'diagnostic', name: '[own]' });
    expect(blocks.find((block) => block.kind === 'findings')?.findings.map(({ text }) => text)).toEqual([
      'the run is inconclusive, because a gap',
      'a file is missing',
      'the overstay check is inconclusive: it hung',
    ]);
  });
});

describe('the findings of the simulation', () => {
  const outline = { number: 1, trouble: 'partition', mistake: null } as const;
  const story = { ...outline, events: [{ kind: 'client', atMs: 1500, text: 'A enters', line: null }] } as const;
  const bug: LockFinding = { name: 'late-release', isMistake: true, text: 'A deleted the lock of B', story };
  const warning = (name: LockFinding['name']): LockFinding => ({ name, isMistake: false, text: 'it is odd' });
  const accepted = { ...bug, isMistake: false, isAccepted: true, story: { ...story, mistake: 'overlap' } } as const;
  const testedWith = (...findings: LockFinding[]): RunChanges => {
    const lockTest = { ...cleanSearch, findings };
    return { lockTest, verdicts: [verdictOf(lockTest)] };
  };
  const diagnosticsOf = (...runs: RunResult[]) => pageOf(...runs).blocks.filter((block) => block.kind === 'diagnostic');

  it('have the stored sentence of an older result, and its trace', () => {
    expect(diagnosticsOf(run('a', testedWith(bug)))).toMatchObject([
      {
        name: '[late-release] in a',
        summary: 'A deleted the lock of B',
        trace: { events: [{ time: '1.500s', text: 'A enters', place: '' }] },
      },
    ]);
  });

  it.each<[string, LockFinding[], (boolean | undefined)[]]>([
    ['fold the trace from the second bug on', [bug, bug], [false, true]],
    ['fold the trace if a command replays it', [{ ...bug, lockWords: ['./lock.mjs'] }], [true]],
    ['fold the trace of a warning', [{ ...bug, isMistake: false }], [true]],
    ['have no trace without events', [{ ...bug, story: outline }], [undefined]],
  ])('%s', (_, findings, areDetails) => {
    expect(diagnosticsOf(run('a', testedWith(...findings))).map(({ trace }) => trace?.isDetail)).toEqual(areDetails);
  });

  it.each<[LockFinding[], string[]]>([
    [
      [bug, warning('no-renewal'), warning('fixed-lease'), warning('other-servers')],
      ['bug [late-release] in a', 'table', 'warning [fixed-lease] in a', 'warning [other-servers] in a'],
    ],
    [
      [warning('no-renewal'), warning('never-reconnects'), accepted],
      ['serious warning [never-reconnects] in a', 'table', 'warning [no-renewal] in a'],
    ],
  ])('stand above or below the table of the short report: case %#', (findings, expected) => {
    const { blocks } = pageOf(run('a', testedWith(...findings)));
    const shown = blocks.flatMap((block) => {
      if (block.isDetail) return [];
      if (block.kind === 'diagnostic') return `${block.label} ${block.name}`;
      return block.kind === 'table' ? 'table' : [];
    });
    expect(shown).toEqual(expected);
    expect(blocks.filter(({ kind }) => kind === 'diagnostic')).toHaveLength(findings.length);
  });

  it('appear once for all failovers of a lock', () => {
    const times = { serversReadyMs: 1, worksMs: 2, watchedMs: 3, newProcessMs: 4, unansweredMs: 0 };
    const runs = (['crash', 'silent'] as const).map((how) =>
      run(`ours (${how})`, {
        ...testedWith(bug),
        failover: { lock: 'ours', how, recovery: 'recovered', stuckProcesses: 0, lastError: null, ...times },
      }),
    );
    expect(diagnosticsOf(...runs)).toMatchObject([{ name: '[late-release] in ours' }]);
  });
});

describe('the test suite for CI', () => {
  it('has the settings of the run, and the evidence of each check', () => {
    const verdicts = [passed('accounting'), failed('own', 1, ['at 2s']), undecided('overstay', 'it hung')];
    const given = result([run('a', { verdicts, nodes: 3 })], { folder: 'out', seed: 4, exitCode: 5 });
    expect(runPage(given).suites).toMatchObject([
      {
        name: 'a',
        durationMs: 10_000,
        properties: {
          seed: 4,
          plan: 'out/plan.json',
          lockbench: '0.1.0',
          client: 'ioredis',
          nodes: 3,
          exitCode: 5,
          partial: false,
        },
        cases: [
          { outcome: 'passed', message: '', evidence: [] },
          { outcome: 'failure', evidence: ['at 2s'] },
          { outcome: 'skipped', evidence: ['it hung'] },
          { name: 'validity', group: 'validity', outcome: 'passed', message: '' },
        ],
      },
    ]);
  });

  it.each<[string, RunChanges]>([
    ['violations not checked', { verdicts: [] }],
    ['violations inconclusive', { verdicts: [undecided('mutual-exclusion', 'x')] }],
    ['1 violation found in 31,204 acquires', { verdicts: [failed('mutual-exclusion', 1)] }],
    ['0 violations found in 1,200 acquires', { verdicts: [passed('mutual-exclusion'), passed('assumptions', 1200)] }],
  ])('has a summary that ends with "%s"', (text, changes) => {
    expect(pageOf(run('a', changes)).suites[0].summary).toBe(
      `throughput 3,120/s, wait.mean 8.12ms, wait.p99 41.2ms, ${text}`,
    );
  });

  it('skips a threshold that could not have failed, and lists all reasons why the run is not valid', () => {
    const limit = { text: 'violations<1', ok: true, observed: 0, metric: 'violations' } as ThresholdResult;
    const verdicts = [
      passed('mutual-exclusion'),
      failed('accounting', 1, ['a gap']),
      failed('assumptions', 1, ['a jump']),
    ];
    expect(caseLinesOf(pageOf(run('a', { contenders: 1, thresholds: [limit], verdicts }))).slice(3)).toEqual([
      'skipped | threshold | violations<1 | inconclusive, because this run could not have shown a violation (1 client, 1 key)',
      'error | validity | validity | a gap; a jump',
    ]);
  });

  it('of an app speaks of calls, and quotes the reason of a failed check', () => {
    const calls = { calls: [], locks: [], hottestKeys: [], pool: null, servers: null, leftOut: [] };
    const page = pageOf(run('app', { calls, verdicts: [failed('own', 1, ['a call hung'])] }));
    expect([page.suites[0].summary, caseLinesOf(page)[0]]).toEqual([
      '3,120 calls per second, p99 41.2ms',
      'failure | check | own | a call hung',
    ]);
    expect(titlesOf(page).filter((title) => title !== 'table')).toEqual([]);
  });
});
