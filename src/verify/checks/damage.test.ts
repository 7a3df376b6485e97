/** The evidence and the exceptions of the checks that look at the protected data. */
import { describe, expect, it } from 'vitest';
import type { Check, CheckContext, History, Verdict } from '../../contract/index.js';
import contiguity from './contiguity.js';
import lostUpdates from './lost-updates.js';
import { failed, notDecided, passed, reason } from './outcomes.testing.js';
import { arrived, historyOf, verdictOf, type Arrival, type Step } from './testing.js';

/** Each client writes the value 7, one in each ms. */
function writesOf(...contenders: number[]): Partial<History> {
  return { resource: arrived(contenders.map((contender, at): Arrival => ({ at, contender, op: 'write', value: 7 }))) };
}

function pairsOf({ evidence }: Verdict): unknown[] {
  return evidence.map(
    (one) => one.kind === 'resource' && [one.what, one.operation.atMs, one.other?.atMs, one.diagram?.holders.length],
  );
}

const leases = (firstMs: number, secondMs: number): Step[] => [
  { contender: 1, enter: -2, leave: 50, validUntil: firstMs - 2 },
  { contender: 2, enter: -1, leave: 60, validUntil: secondMs - 1 },
];

it('contiguity counts all late operations, shows four, and draws the first with both holders', () => {
  const verdict = verdictOf(contiguity, historyOf(leases(900, 900), writesOf(1, 2, 2, 1, 3, 2, 1, 2, 1)))!;
  expect(verdict).toMatchObject({ check: 'contiguity', violations: 5, samples: 3 });
  expect(pairsOf(verdict)).toEqual([
    ['late', 3, 1, 2],
    ['late', 5, 4, undefined],
    ['late', 6, 4, undefined],
    ['late', 7, 4, undefined],
  ]);
});

it('contiguity applies unless two holders only cost time', () => {
  const history = historyOf([], writesOf(1, 1));
  expect(verdictOf(contiguity, history, { harm: null })).toEqual(passed('contiguity', 1));
  expect(verdictOf(contiguity, history, { harm: { one: 'a', many: 'b', costOnly: true } })).toBeNull();
  expect(verdictOf(contiguity, { ...history, resource: { kind: 'memory', believed: [], found: [] } })).toBeNull();
});

describe('lost updates', () => {
  const name = 'lost-updates';

  it('are all counted, four are shown, and the first is drawn with both holders', () => {
    const verdict = verdictOf(lostUpdates, historyOf(leases(900, 900), writesOf(1, 2, 3, 4, 5, 6)), { harm: null })!;
    expect(verdict).toMatchObject({ check: name, violations: 5, samples: 6 });
    expect(verdict.evidence[0]).toHaveProperty('harm', null);
    expect(pairsOf(verdict)).toEqual([
      ['written-twice', 1, 0, 2],
      ['written-twice', 2, 0, undefined],
      ['written-twice', 3, 0, undefined],
      ['written-twice', 4, 0, undefined],
    ]);
  });

  it('in memory are found even if no client has counted an update', () => {
    const history = historyOf([], { resource: { kind: 'memory', believed: [0], found: [2] } });
    expect(verdictOf(lostUpdates, history, { holdMs: null })).toMatchObject({ verdict: 'fail', violations: 2 });
  });

  it('in memory are ignored by a delay, but not by a job that is too long', () => {
    const history = historyOf([], { resource: { kind: 'memory', believed: [4, 9], found: [4, 6] } });
    const missing = { kind: 'count', what: 'updates', seen: 6, expected: 9, key: 1 } as const;
    const evaluated = (holdMs: number) => verdictOf(lostUpdates, history, { holder: 'naive', holdMs });
    expect(evaluated(20)).toEqual(notDecided(name, reason('late-holder'), missing));
    expect(evaluated(900)).toEqual(failed(name, 3, 13, missing));
  });
});

describe.each<Check>([contiguity, lostUpdates])('$name, with jobs of 300 ms', (check) => {
  const given: Partial<CheckContext> = { holder: 'naive', holdMs: 300 };

  it.each([
    ['undecided', 900, 200],
    ['fail', 200, 900],
  ])('gives "%s" if the earlier holder had %d ms and the next one %d ms', (verdict, firstMs, secondMs) => {
    expect(verdictOf(check, historyOf(leases(firstMs, secondMs), writesOf(1, 2, 1)), given)?.verdict).toBe(verdict);
  });
});

it.each<[string, Check, Partial<History>]>([
  ['contiguity', contiguity, writesOf()],
  ['lost-updates on a server', lostUpdates, writesOf()],
  ['lost-updates in memory', lostUpdates, { resource: { kind: 'memory', believed: [0, 0], found: [0, 0] } }],
])('%s is not decided without a write, and says why', (_, check, unused) => {
  expect([[], ['worker 1']].map((lost) => verdictOf(check, historyOf([], { ...unused, lost })))).toEqual([
    notDecided(check.name, reason('nothing-written')),
    notDecided(check.name, reason('records-missing', 'worker 1')),
  ]);
});
