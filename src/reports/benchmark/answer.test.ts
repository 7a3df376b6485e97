import { describe, expect, it } from 'vitest';
import type { Evidence } from '../../contract/index.js';
import table from '../table.js';
import { printed } from '../shared/testing.js';
import { runPage } from './page.js';
import { uncounted, answerOf, failed, fault, latency, nothingMeasured, result, round, run } from './testing.js';

const answer = (...given: Parameters<typeof run>): string => answerOf(result([run(...given)])).join('\n');

describe('the first lines of a report', () => {
  it('say that nothing is decided if clients do not collide even without a lock', () => {
    const text = answer('single', { detectionPower: { grants: 900, violationsPer1000: 0 } });
    expect(text).toContain('Mutual exclusion is inconclusive: at this load');
    expect(text).not.toContain('No lock was held by two clients');
    const verdicts = [failed('mutual-exclusion', 1)];
    expect(answer('single', { verdicts, detectionPower: { grants: 900, violationsPer1000: 0 } })).not.toMatch(
      /inconclusive/,
    );
  });

  it('say that a run was too short, if clients got locks only after it', () => {
    const freeKey = {
      throughputHz: 0,
      acquireUs: latency(306_000, null, 400_000, 40),
      releaseUs: nothingMeasured,
      grants: 40,
      failed: 0,
      commandsPerGrant: 2,
      roundTripsPerGrant: 2,
      windows: [],
      ...uncounted,
    };
    const tooShort = run('single', { grants: 3, throughputHz: 0, repeats: [round(1, 0)], freeKey });
    const text = printed(table, runPage(result([tooShort])));
    expect(text).toContain('the measurement was too short for this load');
    expect(text).not.toContain('0 acquires per second');
    const row = text.split('\n').find((line) => line.startsWith('single  '))!;
    expect(row.split(/\s+/)).not.toContain('0');
    expect(answer('single', { freeKey: { ...freeKey, throughputHz: 900 } })).not.toContain('too short');
  });

  it('name the outage if a fault blocked the lock, whether its last holder began to wait in the warm-up or later', () => {
    const outages = [{ round: 1, fromMs: 2000, untilMs: 10_000, hasEnded: false }];
    for (const grants of [0, 1]) {
      const text = answer('single', { grants, grantsInWindow: 1, faults: [fault()], outages });
      expect(text).toMatch(/^single did not recover/);
      expect(text).not.toContain('inconclusive');
    }
  });

  it('say that lockbench was stopped while it measured free locks', () => {
    const freeKey = {
      throughputHz: 900,
      acquireUs: latency(300, 400, 500),
      releaseUs: nothingMeasured,
      grants: 40,
      failed: 0,
      commandsPerGrant: 2,
      roundTripsPerGrant: 2,
      windows: [],
      ...uncounted,
      standstillMs: 20_000,
    };
    const text = answer('single', { freeKey });
    expect(text).toContain('lockbench was suspended for 20.0 s');
    expect(text).toMatch(/^single: the run is inconclusive/);
  });

  it('say why late releases were not tested', () => {
    const error = 'the TTL is too short.';
    expect(answer('single', { lateHolders: { grants: 0, error } })).toMatch(
      /lease expiry is inconclusive.* too short\.$/m,
    );
    expect(answer('single', { lateHolders: { grants: 4 } })).not.toContain('inconclusive');
  });

  it.each([
    [1000, 'kill at 1.00s'],
    [2500, 'kill at 2.50s'],
    [9000, undefined],
  ])('say whether an outage from 2 s to 8 s began before a fault at %d ms', (startedMs, words) => {
    const stall: Evidence = {
      kind: 'stall',
      key: 0,
      fromMs: 2000,
      untilMs: 8000,
      serversDown: [],
      toleratesDown: 0,
      leaseMs: null,
    };
    const verdicts = [{ ...failed('deadlock-freedom', 1), evidence: [stall] }];
    const page = runPage(result([run('single', { verdicts, faults: [fault({ name: 'kill', what: '', startedMs })] })]));
    expect(page.answer[0]).toContain('(no acquire from 2.00s to 8.00s)');
    const lines = page.blocks.flatMap((block) => (block.kind === 'diagnostic' ? block.explanation : []));
    expect(lines.find(({ label }) => label === 'Fault')?.text).toBe(words);
  });

  it('tell how fencing tokens protected the data, but not if other late writes damaged it', () => {
    const operation = { contender: 'w0.1', grant: 3, atMs: 2900, item: 0, value: null, token: '33' };
    const refusal: Evidence = {
      kind: 'resource',
      what: 'refused-write',
      key: 0,
      operation,
      other: { ...operation, contender: 'w1.2', atMs: 1800, value: 7, token: '34' },
      harm: null,
      diagram: null,
    };
    const fencing = { ...failed('fencing-order', 0), verdict: 'pass' as const, evidence: [refusal] };
    const faults = [fault({ name: 'pause-before-write' })];
    const text = answer('etcd', { verdicts: [fencing], faults });
    expect(text).toMatch(/^etcd: the storage rejected a stale write, so the data was protected\. Client w0\.1 held /);
    expect(text).toContain('Client w1.2 had already acquired the lock with token 34');
    expect(answer('etcd', { verdicts: [fencing, failed('lost-updates', 1)], faults })).not.toContain('protected.');
  });
});

it('the short report shows every threshold with its value', () => {
  const threshold = { metric: 'acquire.p99', operator: '<', limit: 1, unit: 'us', why: '' } as const;
  const thresholds = [
    { ...threshold, text: 'acquire.p99<20ms', observed: 1930, ok: true },
    { ...threshold, text: 'acquire.p99<1ms', observed: 1930, ok: false },
  ];
  const page = runPage(result([run('single', { thresholds, repeats: [round(1, 3000)] })], { exitCode: 4 }));
  const text = table.render(page, { columns: 100, colour: false, brief: true });
  expect(text).toMatch(/^1 of 2 thresholds failed: acquire\.p99<1ms \(measured 1\.93ms/);
  expect(text).toContain('✓ acquire.p99<20ms: 1.93ms');
  expect(text).toContain('✗ acquire.p99<1ms: 1.93ms without waiting, failed');
  expect(printed(table, page)).toContain('✗ acquire.p99<1ms');
});

it('says that a unique key has prevented the damage, but only if it has', () => {
  const answerWith = (count: number, refusedOperations: number): string => {
    const harm = { words: 'invoices charged twice', count, costOnly: false };
    return answer('none', { fencing: 'unique', harm, refusedOperations });
  };
  expect(answerWith(0, 1310)).toContain(
    "0 invoices charged twice, because the storage's unique key rejected 1,310 duplicate writes",
  );
  expect(answerWith(2, 1310)).not.toContain('unique key');
  expect(answerWith(0, 0)).not.toContain('unique key');
});
