import { expect, it } from 'vitest';
import type { LockFinding, LockTest } from '../../contract/index.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import { type Cell, type Page } from '../shared/page.js';
import { textsOf } from '../shared/lines.testing.js';
import { printed } from '../shared/testing.js';
import table from '../table.js';
import { scorecardPage } from './page.js';

const single: ScorecardRow = {
  strategy: 'single',
  backend: 'redis',
  servers: 1,
  topology: 'single',
  hasTokens: false,
  hasMistake: false,
  freeLockUs: 300,
  cells: [],
};

function rowOf({ blocks }: Page, label: string): Cell[] {
  const tables = blocks.filter((block) => block.kind === 'table');
  return tables.flatMap(({ rows, columns }) =>
    rows.flatMap((row, at) => (row.label === label ? columns.map(({ cells }) => cells[at]) : [])),
  );
}

function answerFor(
  findings: readonly LockFinding[],
  untested: LockTest['untested'] = [],
  more: Partial<ScorecardRow> = {},
): readonly string[] {
  const lockTest: LockTest = { ttlMs: 1000, findings, untested, renews: false, keyParts: null, usedServers: [0] };
  const hasMistake = findings.some(({ isMistake }) => isMistake);
  const own: ScorecardRow = { ...single, strategy: './own.mjs', freeLockUs: 100, hasMistake, lockTest, ...more };
  const card = {
    schemaVersion: 1,
    startedAt: '',
    trials: 1,
    partial: false,
    full: false,
    rows: [own, single],
  } as const;
  return textsOf(scorecardPage(card, 0, ''));
}

it('does not call a lease in PostgreSQL immune to a clock that jumps', () => {
  const card = { schemaVersion: 1, startedAt: '', trials: 1, partial: false, full: false } as const;
  const rows = ['postgres', 'postgres-lease'].map((strategy) => ({
    ...single,
    strategy,
    backend: 'postgres' as const,
    ...(strategy === 'postgres' && { endsWithSession: true as const }),
  }));
  expect(rowOf(scorecardPage({ ...card, rows }, 0, ''), 'clock jumps')).toMatchObject([
    { text: '-' },
    { text: 'not tested' },
  ]);
});

it('says how often a lock broke, and what was predicted', () => {
  const cell: ScorecardRow['cells'][number] = {
    fault: 'kill',
    outcome: 'BROKEN',
    prediction: { outcome: 'no lock', why: '' },
    outageMs: 3000,
    refusedOperations: 0,
    trials: 10,
    outcomes: { BROKEN: 3, held: 7 },
    why: '',
    command: '',
    folder: null,
  };
  const card = { schemaVersion: 1, startedAt: '', trials: 10, partial: false, full: false } as const;
  const [shown] = rowOf(
    scorecardPage({ ...card, rows: [{ ...single, cells: [{ ...cell, event: 'server dies' }] }] }, 0, ''),
    'server dies',
  );
  expect(shown).toMatchObject({ text: 'HELD TWICE 3 of 10', level: 'violation', remark: 'predicted: unavailable' });
});

it('a lock with a mistake comes first, and is not recommended', () => {
  const [first, ...others] = answerFor([{ name: 'late-release', isMistake: true }]);
  expect(first).toContain('./own.mjs: two clients held the lock at the same time [late-release]');
  expect(others.join('\n')).toMatch(/^A lock with a mistake .*\nTo generate a lock .* --like single\n[^]*use single/);
  expect(others.join('\n')).not.toContain('./own.mjs');
});

it('does not show a restart in green if the lock rests on a job that stops at once', () => {
  const lease = { ...single, backend: 'postgres' as const, cells: cellsOf({ restart: 'held' }) };
  const cells = rowOf(
    scorecardPage({ ...card, rows: [lease, { ...lease, endsWithSession: true }] }, 0, ''),
    'restart with data',
  );
  expect(cells.map(({ text, isGood }) => [text, isGood])).toEqual([
    ['one holder', true],
    ['if job stops', undefined],
  ]);
});

it('leads with the event that only the lock of the user fails, and names its command', () => {
  const [stuck, held, twice] = cellsOf({ failover: 'no lock', restart: 'held', story: 'BROKEN' });
  const lockTest: LockTest = {
    ttlMs: 1000,
    findings: [],
    untested: [],
    renews: false,
    keyParts: null,
    usedServers: [0],
  };
  const shared = { ...twice, event: 'connection breaks' } as const;
  const own: ScorecardRow = {
    ...single,
    strategy: 'own',
    lockTest,
    cells: [shared, { ...stuck, event: 'server dies', outageMs: 14_200, command: 'again' }],
  };
  const known: ScorecardRow = { ...single, cells: [shared, { ...held, event: 'server dies', outageMs: 3260 }] };
  const page = scorecardPage({ ...card, rows: [own], known }, 0, '');
  expect(page.answer).toEqual(['own does not work again after a server dies.']);
  expect(rowOf(page, 'server dies').slice(0, 2)).toMatchObject([{ text: 'not within 14s' }, { text: 'after 3.3s' }]);
  expect(textsOf(page)).toContain('To repeat "server dies": again');
});

it('recommends a lock that has sustained the load, and blames no design for this machine', () => {
  const load = { clients: 8, holdMs: 2, rateHz: 300, keys: 1, latencyMs: [] };
  const run = {
    time: 'real',
    mostHz: null,
    isLowerBound: false,
    waitUs: { p50: null, p99: null },
    why: '',
    command: '',
  } as const;
  const fenced = { ...single, hasTokens: true, cells: cellsOf({ 'pause-before-write': 'refused' }) };
  const rows = ['etcd', 'zookeeper'].map((strategy, at) => ({
    ...fenced,
    strategy,
    underLoad: { ...run, carries: at === 1 },
  }));
  const page = scorecardPage({ ...card, load, rows }, 0, '');
  expect([rowOf(page, 'etcd')[0].text, rowOf(page, 'shared data')[0].text]).toEqual(['not shown here', 'zookeeper']);
});

it.each<[string, Parameters<typeof answerFor>]>([
  ['uses other servers', [[{ name: 'other-servers', isMistake: false, servers: ['db:5432'] }]]],
  ['was not tested completely', [[], ['dead-client']]],
  [
    'waits for ever',
    [[{ name: 'story', isMistake: false, story: { number: 7, trouble: 'silent-connection', mistake: 'stuck' } }]],
  ],
])('a lock that %s is neither recommended nor called wrong', (_, given) => {
  const others = answerFor(...given);
  expect(others.join('\n')).toContain('use single');
  expect(others.join('\n')).toMatch(/inconclusive|a call hangs/);
});

const card = { schemaVersion: 1, startedAt: '', trials: 1, partial: false, full: false } as const;

function cellsOf(outcomes: Readonly<Record<string, ScorecardRow['cells'][number]['outcome']>>): ScorecardRow['cells'] {
  const empty = {
    prediction: null,
    outageMs: null,
    refusedOperations: 0,
    trials: 1,
    why: '',
    command: '',
    folder: null,
  };
  return Object.entries(outcomes).map(([fault, outcome]) => ({ ...empty, fault, outcome }));
}

it.each([
  [
    'held',
    'not decided',
    "use postgres-lease (a row in a PostgreSQL table; the lock's database must not fail over to an asynchronous replica; not tested: holder crashes, server dies, network splits, restart without data, clock jumps and server down for 3 s).",
  ],
  ['BROKEN', 'no lock', 'shared data none of these'],
] as const)(
  'names conditions and untested faults with a lock for shared data, if a synchronous replica is %s',
  (synchronous, kill, text) => {
    const cells = cellsOf({
      kill,
      'promote-lagging': 'BROKEN',
      'promote-synchronous': synchronous,
      'pause-before-write': 'refused',
    });
    const lease = { ...single, strategy: 'postgres-lease', backend: 'postgres', hasTokens: true, cells } as const;
    expect(printed(table, scorecardPage({ ...card, rows: [single, lease] }, 0, '')).replace(/\s+/g, ' ')).toContain(
      text,
    );
  },
);

it('tells once that a lock breaks without any fault', () => {
  const cells = cellsOf({ kill: 'BROKEN', cut: 'BROKEN' });
  const broken = { ...single, strategy: 'other', hasMistake: true, breaksWithoutFault: 'its command', cells };
  const page = scorecardPage({ ...card, full: true, rows: [broken, single] }, 0, '');
  expect(textsOf(page).filter((line) => line.startsWith('other'))).toEqual([
    expect.stringMatching(/without any fault.*its command/),
  ]);
  expect(JSON.stringify(page.blocks)).not.toContain('"other');
});

it.each([
  ['virtual', /^No lock that can be recommended sustains .* Use more keys/],
  ['real', /^On this machine, single did not sustain/],
] as const)('a lock that is too slow in %s time', (time, text) => {
  const load = { clients: 8, holdMs: 2, rateHz: 300, keys: 1, latencyMs: [] };
  const underLoad = {
    time,
    carries: false,
    mostHz: 200,
    isLowerBound: false,
    waitUs: { p50: null, p99: null },
    why: '',
    command: '',
  };
  expect(scorecardPage({ ...card, load, rows: [{ ...single, underLoad }] }, 0, '').answer[0]).toMatch(text);
});

it('says which lock the last step has rejected, and which one it has not confirmed', () => {
  const load = { clients: 8, holdMs: 2, rateHz: 300, keys: 1, latencyMs: [] };
  const waitUs = { p50: null, p99: null };
  const run = { time: 'real', mostHz: null, isLowerBound: false, waitUs, command: 'its command' } as const;
  const failed = { ...single, confirmation: { ...run, carries: false, why: '3 of 900 jobs did not get their lock' } };
  const open = { ...single, strategy: 'redlock', confirmation: { ...run, carries: null, why: 'nothing was measured' } };
  const answer = (...rows: ScorecardRow[]): string => textsOf(scorecardPage({ ...card, load, rows }, 0, '')).join('\n');
  expect(answer(failed)).toMatch(/^No lock can be recommended .*\nsingle is not recommended, because 3 of 900 jobs/);
  expect(answer(failed, open)).toMatch(
    /No real run has confirmed that redlock sustains[^]*duplicate work, use redlock/,
  );
});
