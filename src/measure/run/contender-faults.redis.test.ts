// @module-tag long
import { afterEach, describe, expect, it } from 'vitest';
import {
  rowFlags,
  type AffectedContender,
  type GrantRows,
  type Isolate,
  type TraceStep,
} from '../../contract/index.js';
import { delay } from '../../base/clock.js';
import accounting from '../../verify/checks/accounting.js';
import { historyOf, verdictOf } from '../../verify/checks/testing.js';
import type { RawOptions } from '../../plan/options.js';
import { startRun, type Ended, type TestRun } from './testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { grantsInMemory } from '../record/testing.js';

const eventTimeoutMs = 30_000;
const ttlMs = 200;

let run: TestRun;
afterEach(() => run.close());

async function start(isolate: Isolate, raw: RawOptions = {}): Promise<void> {
  run = await startRun({ strategy: 'single', isolate, ttl: `${ttlMs}ms`, contenders: '2', duration: '60s', ...raw });
}

const flagged = ({ flags }: GrantRows, flag: number): number[] =>
  [...flags.keys()].filter((row) => (flags[row] & flag) !== 0);

function expectSums({ counters, rows }: Ended): void {
  const verdict = verdictOf(accounting, historyOf([], { counters, rows: grantsInMemory(rows) }));
  expect(verdict).toMatchObject({ verdict: 'pass', evidence: [] });
}

/** Returns the step in which an affected client got its lock. Its token is an alias, because a trace has no real ones. */
function grantOf({ trace, rows }: Ended, { contender, atMs }: AffectedContender): TraceStep {
  const grants = trace.filter(({ what, atNs }) => what === 'granted' && atNs <= atMs * 1e6);
  return grants.findLast(({ atNs }) => rows.contender[rows.enterNs.indexOf(atNs)] === contender)!;
}

describe.each(['thread', 'process'] as const)('in a %s', (isolate) => {
  const tags = isolate === 'process' ? ['long'] : [];
  it('a holder is paused beyond its lease, together with its worker, but not the main thread', { tags }, async () => {
    await start(isolate);
    const caught = await run.contenders.affectAt('granted', 2, { kind: 'stand-still', ms: 10 * ttlMs }, eventTimeoutMs);
    // The main thread has a turn while the pause lasts.
    expect(await Promise.race([caught!.over, delay(0).then(() => 'running')])).toBe('running');
    const { stoodStillMs, outcome } = await caught!.over;
    expect(stoodStillMs).toBeGreaterThanOrEqual(10 * ttlMs);
    expect(['released', 'lost']).toContain(outcome);
    expect(caught).toMatchObject({ key: '0', name: `w${caught!.worker}.${caught!.contender % 2}` });
    expect(caught!.token).toMatch(/^[0-9a-f]{32}$/);
    const ended = await run.end();
    expectSums(ended);
    const granted = grantOf(ended, caught!);
    const steps = ended.trace.filter(({ what }) => what === 'stalls' || what === 'continues');
    expect(steps.map(({ what, token }) => [what, token])).toEqual([
      ['stalls', granted.token],
      ['continues', granted.token],
    ]);
    const row = ended.rows.enterNs.indexOf(granted.atNs);
    expect(ended.rows.leaveNs[row]).toBeLessThanOrEqual(ended.rows.validUntilNs[row] + 1000);
    expect(ended.trace.some(({ what, answer }) => what === 'SET' && answer === 'OK')).toBe(true);
    expect(ended.trace.some(({ what, answer }) => what === 'compare-and-delete' && answer === '1')).toBe(true);
  });

  it('a holder is paused between its last check and its write', async () => {
    await start(isolate, { workload: 'counter', holder: 'naive' });
    const caught = await run.contenders.affectAt('checked', 1, { kind: 'stand-still', ms: 2 * ttlMs }, eventTimeoutMs);
    const { stoodStillMs, outcome } = await caught!.over;
    expect(stoodStillMs).toBeGreaterThanOrEqual(2 * ttlMs);
    expect(outcome).toBe('lost');
    const ended = await run.end();
    expectSums(ended);
    expect(flagged(ended.rows, rowFlags.releaseLost)).toHaveLength(1);
  });

  it('a holder is paused before it reads the answer to its extension', { tags }, async () => {
    await start(isolate, { hold: '100ms', 'extend-every': '20ms', wait: '1s', holder: 'naive' });
    const caught = await run.contenders.affectAt(
      'extend-sent',
      1,
      { kind: 'stand-still', ms: 2 * ttlMs },
      eventTimeoutMs,
    );
    const { stoodStillMs } = await caught!.over;
    expect(stoodStillMs).toBeGreaterThanOrEqual(2 * ttlMs);
    const ended = await run.end();
    expectSums(ended);
    // The server extended the lease, but the client read the answer only after the lease had ended.
    const granted = grantOf(ended, caught!);
    const answered = ended.trace.find(
      ({ token, what, answer }) => token === granted.token && what === 'compare-and-expire' && answer !== null,
    );
    expect(answered).toMatchObject({ answer: '1' });
    expect(flagged(ended.rows, rowFlags.lost).length).toBeGreaterThan(0);
    expect(flagged(ended.rows, rowFlags.lossTold)).toEqual(flagged(ended.rows, rowFlags.lost));
  });

  it('a holder is kept inside for a share of its lease, or until it is let go', { tags }, async () => {
    await start(isolate, { ttl: '20s', hold: '0' });
    const keep = { kind: 'keep-inside', share: 0.01, mostMs: 60_000 } as const;
    const first = await run.contenders.affectAt('granted', 1, keep, eventTimeoutMs);
    expect((await first!.over).outcome).toBe('released');
    const second = await run.contenders.affectAt('granted', 1, { ...keep, share: 1000 }, eventTimeoutMs);
    second!.letGo();
    expect((await second!.over).outcome).toBe('released');
    const ended = await run.end();
    expectSums(ended);
    const insideMs = (holder: AffectedContender): number => {
      const { atNs } = grantOf(ended, holder);
      const row = ended.rows.enterNs.indexOf(atNs);
      return (ended.rows.leaveNs[row] - atNs) / 1e6;
    };
    expect(insideMs(first!)).toBeGreaterThan(150);
    expect(insideMs(first!)).toBeLessThan(10_000);
    expect(insideMs(second!)).toBeLessThan(10_000);
  });

  it('a fault is disarmed if its event does not happen in time, and several faults can be armed at once', async () => {
    await start(isolate, { hold: '0' });
    const [never, ...others] = await Promise.all([
      run.contenders.affectAt('extend-sent', 1, { kind: 'stand-still', ms: 1 }, 100),
      run.contenders.affectAt('granted', 1, { kind: 'stand-still', ms: 1 }, eventTimeoutMs),
      run.contenders.affectAt('granted', 2, { kind: 'stand-still', ms: 1 }, eventTimeoutMs),
    ]);
    expect(never).toBeNull();
    for (const caught of others) expect((await caught!.over).outcome).toBe('released');
    // With a time limit of 0, the fault may or may not fire. Both results are correct.
    const outcomes = await Promise.all(
      Array.from({ length: 50 }, () => run.contenders.affectAt('granted', 1, { kind: 'stand-still', ms: 0 }, 0)),
    );
    const paused = outcomes.filter((one) => one !== null);
    await Promise.all(paused.map(({ over }) => over));
    const { trace } = await run.end();
    expect(trace.filter(({ what }) => what.endsWith('stalls'))).toHaveLength(others.length + paused.length);
  });

  it('the wall clock of every worker is moved, and moved back', async () => {
    await start(isolate);
    const forthMs = await run.contenders.stepWallClock(-5000);
    expect(Math.abs(forthMs + 5000)).toBeLessThan(1000);
    expect(Math.abs((await run.contenders.stepWallClock(5000)) - 5000)).toBeLessThan(1000);
    expectSums(await run.end());
  });
});

describe.each(['ioredis', 'node-redis'] as const)('on %s', (client) => {
  eachCase(
    ['redlock', long('single'), long('failover@waitReplicas=1')],
    '%s is paused after its SET commands were sent',
    async (strategy) => {
      await start('thread', {
        strategy: `${strategy}`,
        client,
        contenders: '1',
        workers: '1',
        ttl: '300ms',
        wait: '0',
      });
      await delay(200);
      const caught = await run.contenders.affectAt('acquire-sent', 3, { kind: 'stand-still', ms: 600 }, eventTimeoutMs);
      expect(caught).toMatchObject({ token: expect.any(String), validUntilMs: null, key: '0' });
      const { stoodStillMs, outcome } = await caught!.over;
      expect(stoodStillMs).toBeGreaterThanOrEqual(600);
      // The servers granted the lock in time, but the client read the answers after the lease had ended.
      expect(['too-late', 'unknown']).toContain(outcome);
      const { trace } = await run.end();
      const still = trace.findIndex(({ what }) => what.endsWith('stalls'));
      const sets = trace.slice(0, still).filter(({ what }) => what === 'SET');
      expect(sets.at(-1)!.answer).toBeNull();
      const late = trace.slice(still).filter(({ token, answer }) => token === sets.at(-1)!.token && answer !== null);
      expect(late[0]).toMatchObject({ what: 'SET', answer: 'OK' });
    },
  );
});

describe('a crash', () => {
  eachCase(
    ['granted', long('checked'), long('extend-sent')] as const,
    'at %s leaves an unfinished record and a complete report',
    async (event) => {
      await start('process', { workload: 'counter', hold: '40ms', 'extend-every': '10ms', contenders: '4' });
      await delay(100);
      const caught = await run.contenders.affectAt(event, 2, { kind: 'crash' }, eventTimeoutMs);
      expect(await caught!.over).toEqual({ stoodStillMs: 0, outcome: 'crashed' });
      expect(run.workerPool.works(caught!.worker)).toBe(false);
      expect(run.incidents).toEqual([
        `lockbench killed worker ${caught!.worker} while its client ${caught!.name} held the lock on key 0`,
      ]);
      const ended = await run.end();
      expect(ended.reports.every((report) => typeof report !== 'string')).toBe(true);
      expectSums(ended);
      const open = flagged(ended.rows, rowFlags.open);
      expect(open.map((row) => ended.rows.contender[row])).toEqual([caught!.contender]);
      expect(ended.trace.at(-1)).toBeDefined();
      expect(ended.trace.filter(({ what }) => what === 'is killed')).toHaveLength(1);
      expect(run.incidents).toHaveLength(1);
    },
  );

  it('is refused in threads, as are actions that are impossible at an event', async () => {
    await start('thread');
    await expect(run.contenders.affectAt('granted', 1, { kind: 'crash' }, 100)).rejects.toThrow('--isolate process');
    const keep = { kind: 'keep-inside', share: 1, mostMs: 60_000 } as const;
    await expect(run.contenders.affectAt('checked', 1, keep, 100)).rejects.toThrow(
      'a fault cannot use the action "keep-inside" at the event "checked"',
    );
  });
});
