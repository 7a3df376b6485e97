import { describe, expect, it } from 'vitest';
import type { Replay, ThresholdResult } from '../../contract/index.js';
import type { BenchmarkLoad, BenchmarkResult } from '../../scorecard/benchmark.js';
import { exitCodeOf } from '../../scorecard/exit-code.js';
import type { ScorecardRow } from '../../scorecard/row.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { firstScreenOf } from '../shared/first-screen.js';
import type { Table } from '../shared/page.js';
import { cell, cleanSearch, event, loadResult, pageOf, row } from './cards.testing.js';

const limit = { text: 'wait.p99<250ms', metric: 'wait.p99', operator: '<', limit: 250_000, unit: 'us' } as const;
const recorded = { waitMs: { p99: 568 }, gaveUp: 0 };
const replay = { file: '/logs/traffic.csv', requests: 2000, fileRequests: 2000, speed: 1, recorded } as Replay;
const load = {
  replay,
  load: 'replay',
  rateHz: 110,
  durationMs: 15_000,
  holdMs: 12,
  keys: 9,
  latencyMs: [],
  waitMs: 5000,
};
const benchmark: BenchmarkLoad = { ...load, thresholds: [{ ...limit, strategy: null }] };

function waits(ms: number, waiter: 'own' | 'generated' | 'lockbench' = 'generated'): { benchmark: BenchmarkResult } {
  const threshold: ThresholdResult = { ...limit, observed: 1000 * ms, ok: ms < 250, why: '' };
  const figures = {
    p99Us: 1000 * ms,
    isLowerBound: false,
    failedShare: 0,
    thresholds: [threshold],
    warnings: [],
    waiter,
  };
  return { benchmark: { outcome: threshold.ok ? 'meets' : 'misses', figures } };
}
const invalid = { benchmark: { ...waits(9).benchmark, outcome: 'inconclusive', why: 'the machine paused' } } as const;

type More = Partial<ScorecardRow>;
const lost = [cell('restart-empty', 'BROKEN'), cell('clock-jump', 'BROKEN')];
const single = (more: More = {}, name = 'single') => row(name, [event('server dies', 'no lock'), ...lost], more);
const failover = (more: More = {}) =>
  row('failover', [event('server dies', 'held', { outageMs: 3900 }), cell('promote-lagging', 'BROKEN'), ...lost], {
    topology: 'replicated',
    servers: 3,
    ...more,
  });
const redlock = (more: More = {}) =>
  row('redlock', [event('server dies', 'held', { outageMs: 0 }), event('one copy lost', 'held'), ...lost], {
    topology: 'quorum',
    servers: 5,
    ...more,
  });
const ours = (more: More = {}) =>
  row('ours', [event('server dies', 'held', { outageMs: 5000 }), event('planned switch', 'BROKEN'), ...lost], {
    lockTest: cleanSearch,
    ...more,
  });

function screenOf(rows: ScorecardRow[], more: Partial<Scorecard> = { benchmark }) {
  const exitCode = exitCodeOf({ rows, ...more } as unknown as Scorecard, rows[0].lockTest && rows[0].strategy);
  const { top, tables } = firstScreenOf(pageOf(rows, more, exitCode));
  const { rows: labels, columns, remarks } = tables[0] as Table;
  const lines = labels.map(({ label }, at) => [label, ...columns.map(({ cells }) => cells[at].text)].join(' | '));
  return { exitCode, top, lines, remarks, titles: tables.map((block) => 'title' in block && block.title) };
}

describe('with thresholds', () => {
  const designs = [
    failover(waits(155, 'lockbench')),
    redlock(waits(139)),
    single(waits(93), 'single-fair'),
    single(waits(124)),
  ];

  it('starts with the decision and a row for each setup', () => {
    const { exitCode, top, lines, remarks, titles } = screenOf([ours(waits(565, 'own')), ...designs]);
    expect([exitCode, ...top]).toEqual([
      4,
      'FAIL  ours misses your limit wait.p99<250ms (measured 565ms)',
      'Its worst result, in "planned failover, with a replica": two clients held the lock at the same time.',
      'Use single-fair: it meets your limit on one server, but stops if its server dies.',
      'To survive that, use redlock, on 5 servers (keeps working).',
      expect.stringMatching(/^None of these locks protects data from a holder that stalls/),
    ]);
    expect(lines).toEqual([
      'ours | 1 | ✗ 565ms | 0 % | stays down | empty restart, clock jump',
      'failover | 3 | ✓ 155ms | 0 % | down 3.9s | failover, empty restart, clock jump',
      'redlock | 5 | ✓ 139ms | 0 % | keeps working | empty restart†, clock jump†',
      'single-fair | 1 | ✓ 93.0ms | 0 % | stays down | empty restart, clock jump',
      'single | 1 | ✓ 124ms | 0 % | stays down | empty restart, clock jump',
      'recorded |  | 568ms | 0 % |  | ',
    ]);
    expect(remarks).toEqual([
      'Load: traffic.csv, 110 requests/s. Limits: wait.p99<250ms.',
      expect.stringMatching(/^† only if a bare majority.* Downtimes depend/),
      expect.stringMatching(
        /^ours: its own retries and wait limit\. redlock, .* after 5s\. failover: retries about every 20ms/,
      ),
    ]);
    expect(titles.slice(1, 3)).toEqual(['Each lock under each fault', 'Recommendation']);
  });

  const stuck = { ...cleanSearch, findings: [{ name: 'stuck', isMistake: false }] } as never;
  const lessSafe = { cells: [cell('cut', 'BROKEN')] };

  it.each<[number, RegExp, ...ScorecardRow[]]>([
    [0, /^PASS {2}ours meets your limit Its worst result.* You can keep ours/, ours(waits(200)), ...designs],
    [5, /^FAIL {2}ours: less safe than single.* Use single-fair/, ours({ ...waits(200), ...lessSafe }), ...designs],
    [6, /^INCONCLUSIVE {2}ours has no valid result .*the machine paused .* Use single-fair/, ours(invalid), ...designs],
    [5, /^FAIL {2}ours was unsafe under your load/, ours({ benchmark: { outcome: 'unsafe' } }), ...designs],
    [4, /^FAIL {2}ours misses .* No suitable lock meets your limit/, ours(waits(300)), single(waits(300))],
    [0, /^PASS {2}Use redlock: it meets your limit on 5 servers\. None/, single(waits(300)), redlock(waits(9))],
    [0, /To survive that, use redlock/, single(waits(9)), failover(waits(9)), redlock(waits(9))],
    [0, /^PASS {2}Use single:.* this run found no such lock that meets/, single(waits(9)), redlock(invalid)],
    [4, /^FAIL {2}No suitable lock/, single({ ...waits(9), hasMistake: true }, 'setnx'), single(waits(300))],
    [4, /^FAIL {2}No suitable lock/, single(invalid), redlock(waits(300))],
    [6, /^INCONCLUSIVE {2}No suitable lock/, single(invalid)],
  ])('exits with %i, and says %s', (code, text, ...rows) => {
    const { exitCode, top } = screenOf(rows);
    expect([exitCode, top.join(' ')]).toEqual([code, expect.stringMatching(text)]);
  });

  it('does not fail a lock for its warnings, and fails one that --strategy names first', () => {
    const rows = [ours({ ...waits(200), lockTest: stuck }), single(waits(9))];
    expect(exitCodeOf({ rows, benchmark } as unknown as Scorecard, rows[0].strategy)).toBe(0);
    expect(
      exitCodeOf({ rows: [ours(waits(300)), single(waits(9))], benchmark } as unknown as Scorecard, undefined),
    ).toBe(4);
  });

  it('passes no limit of a lock that was unsafe', () => {
    const unsafe = single({ benchmark: { ...waits(9).benchmark, outcome: 'unsafe' } });
    expect(screenOf([unsafe]).lines[0]).toBe(
      'single | 1 | 9.00ms | 0 % | stays down | your load, empty restart, clock jump',
    );
  });

  it('marks the figures of a run that is not valid', () => {
    expect(screenOf([single(invalid)]).lines[0]).toMatch(/^single \| 1 \| \? 9\.00ms \| \? 0 %/);
  });
});

describe('without thresholds', () => {
  const fenced = row('etcd', [event('server dies', 'held', { outageMs: 500 }), cell('pause-before-write', 'refused')], {
    topology: 'cluster',
    servers: 3,
    hasTokens: true,
  });

  it.each<[RegExp, ...ScorecardRow[]]>([
    [
      /^Against duplicate jobs, use single:.* dies\. To survive that, use failover, on 3 servers \(down 3\.9s\)/,
      single(),
      failover(),
    ],
    [/use single:.* No lock by itself protects .*, as from etcd\.$/, single(), fenced],
    [/use etcd: [^,]* etcd protects data from a holder that stalls only if your storage checks/, fenced],
    [/^None of these locks can be recommended\. None of these locks protects/, single({ hasMistake: true }, 'setnx')],
    [/You can keep ours.* stops if its server dies\. Surviving that takes several servers/, ours(), single()],
  ])('says %s', (text, ...rows) => expect(screenOf(rows, {}).top.join(' ')).toMatch(text));

  it('passes over a lock that is far slower under recorded traffic', () => {
    const measured = (ms: number): More => ({ benchmark: { ...waits(ms).benchmark, outcome: 'measured' } });
    const { top } = screenOf([single(measured(2000)), redlock(measured(90))], {
      benchmark: { ...load, thresholds: [] },
    });
    expect(top[0]).toMatch(/use redlock/);
  });

  it('has columns for a load only if there is one, and says what is untested', () => {
    expect(screenOf([fenced], {}).lines).toEqual([
      expect.stringMatching(/^etcd \| 3 \| down 0\.5s \| none seen, \d untested$/),
    ]);
    const described = { load: { rateHz: 100, holdMs: 10, keys: 4, clients: 8, latencyMs: [] } };
    const { lines, remarks } = screenOf([single({ underLoad: loadResult({ failedShare: 0 }) })], described);
    expect([lines[0], remarks[0]]).toEqual([
      expect.stringContaining('| 31.0ms | 0 % |'),
      expect.stringContaining('simulated'),
    ]);
  });

  it('counts the replica of a tested setup, and the faults that only some locks get', () => {
    const cells = [cell('client-clock-drift', 'BROKEN'), event('server dies', 'held', { outageMs: 3400 })];
    const postgres = row('postgres-lease', cells, { setUp: { nodes: 1, replicas: 1, hasFsync: true } });
    expect(screenOf([postgres], {}).lines).toEqual(['postgres-lease | 2 | down 3.4s | 1 fault below']);
  });
});
