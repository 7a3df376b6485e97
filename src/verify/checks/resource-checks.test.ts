import { describe, expect, it } from 'vitest';
import type { Check, CheckContext, History, Verdict } from '../../contract/index.js';
import { isViolation } from './shared/run-checks.js';
import { countHarm } from './shared/resource-operations.js';
import contiguity from './contiguity.js';
import fencingOrder from './fencing-order.js';
import lostUpdates from './lost-updates.js';
import { arrived, context, historyOf, shown, verdictOf, type Arrival, type Step } from './testing.js';

const evaluate = (check: Check, history: History, more: Partial<CheckContext> = {}): Verdict =>
  verdictOf(check, history, more)!;
const at = (steps: readonly Arrival[], rows: readonly Step[] = [], lost: readonly string[] = []): History =>
  historyOf(rows, { resource: arrived(steps), lost });
const fences = { claims: { ...context.claims, fences: true } };
const costOnly = { harm: { one: 'entry computed twice', many: 'entries computed twice', costOnly: true } };

/**
 * Contender 1 reads a value and is paused. Contender 2 then updates the value, and contender 1 overwrites this update.
 */
const pausedBeforeWrite: readonly Arrival[] = [
  { at: 1, contender: 1, op: 'read', value: 6, fence: 33 },
  { at: 1200, contender: 2, op: 'read', value: 6, fence: 34 },
  { at: 1210, contender: 2, op: 'write', value: 7, fence: 34 },
  { at: 1300, contender: 1, op: 'write', value: 7, fence: 33 },
];
const leases: readonly Step[] = [
  { contender: 1, enter: 0, leave: 1000, validUntil: 1000 },
  { contender: 2, enter: 1100, leave: 1220, validUntil: 2100 },
];
const inTurn: readonly Arrival[] = [
  { at: 1, contender: 1, op: 'read', value: 0, fence: 1 },
  { at: 2, contender: 1, op: 'write', value: 1, fence: 1 },
  { at: 11, contender: 2, op: 'read', value: 1, fence: 2 },
  { at: 12, contender: 2, op: 'write', value: 2, fence: 2 },
  { at: 21, contender: 1, grant: 1, op: 'read', value: 2, fence: 3 },
  { at: 22, contender: 1, grant: 1, op: 'write', value: 3, fence: 3 },
];
const refusedInstead: readonly Arrival[] = [
  ...pausedBeforeWrite.slice(0, 3),
  { ...pausedBeforeWrite[3], op: 'refusedWrite', value: NaN },
];

describe('lost updates at the resource', () => {
  it('pass if no value is written to the same item twice', () => {
    expect(evaluate(lostUpdates, at(inTurn))).toMatchObject({ verdict: 'pass', violations: 0, samples: 3 });
    const elsewhere = [
      { at: 1, contender: 1, op: 'write', value: 1 },
      { at: 2, contender: 2, op: 'write', value: 1, item: 1 },
      { at: 3, contender: 3, op: 'write', value: 1, key: 1 },
    ] as const;
    expect(evaluate(lostUpdates, at(elsewhere)).verdict).toBe('pass');
  });

  it('fail if a value is written twice, and name the damage in the words of the workload', () => {
    const harm = { one: 'unit oversold', many: 'units oversold', costOnly: false };
    const verdict = evaluate(lostUpdates, at(pausedBeforeWrite, leases), { harm });
    expect(verdict).toMatchObject({ verdict: 'fail', violations: 1, claimed: true });
    expect(shown(verdict)[0]).toBe(
      'key 0: client c2 (acquire 0) wrote the value 7 at +1.210000 s, and client c1 (acquire 0) wrote the same value again at +1.300000 s (unit oversold)',
    );
    const drawn = shown(verdict).slice(1).join('\n');
    for (const words of ['c1 reads 6', 'c2 reads 6', 'c2 writes 7', 'c1 writes 7']) expect(drawn).toContain(words);
  });

  it('count each repeated write of a value', () => {
    const steps = [1, 2, 2, 2, 1].map((value, i) => ({ at: i, contender: i, op: 'write', value }) as const);
    expect(evaluate(lostUpdates, at(steps)).violations).toBe(3);
    expect(countHarm(arrived(steps))).toBe(3);
    const afterLateWrite = [1, 2, 3, 2, 3, 4].map((value, i) => ({ at: i, contender: i, op: 'write', value }) as const);
    expect(countHarm(arrived(afterLateWrite))).toBe(1);
    expect(countHarm({ kind: 'memory', believed: [10, 5], found: [7, 6] })).toBe(4);
    expect(countHarm(null)).toBe(0);
  });

  it('ignore writes that the resource refused', () =>
    expect(evaluate(lostUpdates, at(refusedInstead)).verdict).toBe('pass'));

  it('are undecided if records are missing or nothing was written, but fail if a violation was found', () => {
    expect(evaluate(lostUpdates, at(inTurn, [], ['the resource'])).verdict).toBe('undecided');
    expect(evaluate(lostUpdates, at([])).verdict).toBe('undecided');
    expect(evaluate(lostUpdates, at(pausedBeforeWrite, leases, ['worker 0'])).verdict).toBe('fail');
  });

  it('are not checked if the lock only saves duplicate work', () => {
    expect(verdictOf(lostUpdates, at(pausedBeforeWrite), costOnly)).toBeNull();
  });
});

describe('contiguity', () => {
  it('passes grants that use the resource one after another, separately for each key', () => {
    expect(evaluate(contiguity, at(inTurn))).toMatchObject({ verdict: 'pass', samples: 3 });
    const twoKeys = [
      { at: 1, contender: 1, op: 'read' },
      { at: 2, contender: 2, op: 'read', key: 1 },
      { at: 3, contender: 1, op: 'write', value: 1 },
      { at: 4, contender: 2, op: 'write', value: 1, key: 1 },
    ] as const;
    expect(evaluate(contiguity, at(twoKeys)).verdict).toBe('pass');
  });

  it('fails when an older grant writes after a newer one has started, although their leases do not overlap', () => {
    const verdict = evaluate(contiguity, at(pausedBeforeWrite, leases));
    expect(verdict).toMatchObject({ verdict: 'fail', violations: 1, claimed: true });
    expect(shown(verdict)[0]).toBe(
      'key 0: client c1 (acquire 0) used the protected data too late, at +1.300000 s. The next holder, client c2 (acquire 0), had already started at +1.200000 s',
    );
    expect(shown(verdict).join('\n')).toContain('c1 writes 7');
  });

  it('distinguishes two grants of the same contender', () => {
    const steps = [
      { at: 1, contender: 1, op: 'read' },
      { at: 2, contender: 1, grant: 1, op: 'read' },
      { at: 3, contender: 1, op: 'write', value: 1 },
    ] as const;
    expect(evaluate(contiguity, at(steps)).violations).toBe(1);
  });

  it('is no violation with a unique key, unless work was done twice', () => {
    const violates = (steps: readonly Arrival[]): boolean =>
      isViolation(evaluate(contiguity, at(steps, leases), { fencing: 'unique' }));
    const lateRead = [...pausedBeforeWrite.slice(0, 3), { ...pausedBeforeWrite[3], op: 'read' } as const];
    expect(evaluate(contiguity, at(lateRead, leases)).verdict).toBe('fail');
    expect([violates(lateRead), violates(pausedBeforeWrite)]).toEqual([false, true]);
  });

  it('ignores operations that the resource refused', () =>
    expect(evaluate(contiguity, at(refusedInstead)).verdict).toBe('pass'));

  it('is undecided if records are missing, and does not apply if the resource was not recorded', () => {
    expect(evaluate(contiguity, at(inTurn, [], ['the resource'])).verdict).toBe('undecided');
    expect(verdictOf(contiguity, historyOf([]))).toBeNull();
  });
});

describe('fencing order', () => {
  const rows: readonly Step[] = [
    { contender: 1, enter: 0, leave: 5, validUntil: 1000 },
    { contender: 2, enter: 10, leave: 15, validUntil: 1010 },
    { contender: 1, enter: 20, leave: 25, validUntil: 1020 },
  ];
  const tokens = (values: readonly number[], op: 'write' | 'refusedWrite' = 'write'): readonly Arrival[] =>
    inTurn.map((step, i) => {
      const grant = Math.floor(i / 2);
      return { ...step, fence: values[grant], ...(grant === 2 && step.op === 'write' ? { op } : {}) };
    });

  it('passes tokens that grow, even with gaps', () => {
    expect(evaluate(fencingOrder, at(tokens([1, 5, 9]), rows), fences)).toMatchObject({
      verdict: 'pass',
      claimed: true,
    });
  });

  it('fails if a later holder has a smaller token, even if the resource refused it', () => {
    const accepted = evaluate(fencingOrder, at(tokens([5, 6, 3]), rows), fences);
    expect(accepted).toMatchObject({ verdict: 'fail', violations: 1, claimed: true });
    expect(accepted.evidence).toHaveLength(3);
    const refused = evaluate(fencingOrder, at(tokens([5, 6, 3], 'refusedWrite'), rows), fences);
    expect(refused).toMatchObject({ verdict: 'fail', violations: 1 });
    expect(shown(refused)[0]).toBe(
      'key 0: client c1 (acquire 1) acquired the lock at +0.020000 s with fencing token 3, but an earlier holder, client c2 (acquire 0), already had the larger token 6',
    );
  });

  it('fails if two grants share a token, or a grant has none', () => {
    expect(shown(evaluate(fencingOrder, at(tokens([1, 2, 2]), rows), fences))[0]).toMatch(
      /client c2 .* got the same fencing token \(2\)/,
    );
    expect(shown(evaluate(fencingOrder, at(tokens([1, 2, -1]), rows), fences))[0]).toContain('sent no fencing token');
  });

  it('passes if an old token was refused, and tells how', () => {
    const verdict = evaluate(fencingOrder, at(refusedInstead, leases), fences);
    expect([verdict.verdict, ...shown(verdict)]).toEqual([
      'pass',
      'key 0: the storage rejected a write of client c1 at +1.300000 s, because its fencing token 33 was too old. Client c2 had already used the newer token 34',
      '                                            storage',
      '  +0.000000 s  c1 acquires the lock with token 33 until +1.000000 s',
      "  +1.000000 s  c1's lease expires",
      '  +1.100000 s        c2 acquires the lock with token 34 until +2.100000 s',
      '  +1.210000 s        c2 writes 7, token 34  OK',
      '  +1.220000 s        c2 finishes',
      '  +1.300000 s  c1 tries to write, token 33  refused',
      '               ^ the storage rejects this, because token 33 is older than token 34',
    ]);
    // Storage with unique keys does not look at the tokens.
    expect(evaluate(fencingOrder, at(refusedInstead, leases), { ...fences, fencing: 'unique' }).evidence).toEqual([]);
  });

  it('reports a write with an old token that the resource accepted', () => {
    const verdict = evaluate(fencingOrder, at(pausedBeforeWrite, leases), fences);
    // The tokens were correct, so the lock design is not to blame.
    expect(verdict).toMatchObject({ verdict: 'fail', violations: 1, claimed: false });
    expect(shown(verdict)[0]).toContain('accepted a write of client c1 (acquire 0) with the old fencing token 33');
  });

  it('does not compare the tokens of grants whose leases overlap', () => {
    const together = [
      { contender: 1, enter: 0, leave: 30, validUntil: 1000 },
      { contender: 2, enter: 10, leave: 35, validUntil: 1010 },
    ];
    const steps = [
      { at: 12, contender: 1, op: 'read', fence: 9 },
      { at: 13, contender: 2, op: 'read', fence: 8 },
    ] as const;
    expect(evaluate(fencingOrder, at(steps, together), fences).verdict).toBe('pass');
  });

  it('counts reads with an old token, but does not fail because of them', () => {
    const steps: readonly Arrival[] = [
      ...pausedBeforeWrite.slice(0, 3),
      { ...pausedBeforeWrite[3], op: 'read', value: 7 },
    ];
    const verdict = evaluate(fencingOrder, at(steps, leases), fences);
    expect([verdict.verdict, ...shown(verdict)]).toEqual([
      'pass',
      expect.stringContaining('accepted 1 read that had an old fencing token'),
    ]);
  });

  it('is undecided without tokens, and does not apply to designs without fencing tokens', () => {
    expect(evaluate(fencingOrder, at([]), fences).verdict).toBe('undecided');
    expect(evaluate(fencingOrder, at(tokens([1, 5, 9]), rows, ['worker 0']), fences).verdict).toBe('undecided');
    expect(verdictOf(fencingOrder, at(inTurn))).toBeNull();
  });
});
