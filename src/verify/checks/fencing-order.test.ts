import { describe, expect, it } from 'vitest';
import { rowFlags, type History, type Verdict } from '../../contract/index.js';
import fencingOrder from './fencing-order.js';
import { counted, notDecided, passed, reason } from './outcomes.testing.js';
import { arrived, context, historyOf, verdictOf, type Arrival, type Step } from './testing.js';

const name = 'fencing-order';
const fences = { claims: { ...context.claims, fences: true } };

/** Each operation is a read by a client of its own, unless it says otherwise. */
function evaluated(operations: Partial<Arrival>[], steps: Step[] = [], more: Partial<History> = {}): Verdict {
  const resource = arrived(operations.map((one, at) => ({ at, contender: at, op: 'read', ...one })));
  return verdictOf(fencingOrder, historyOf(steps, { resource, ...more }), fences)!;
}

function problemsOf({ evidence }: Verdict): string[] {
  return evidence.map((one) => {
    if (one.kind !== 'resource') return one.kind;
    return `${one.what}: ${one.operation.contender}${one.other === null ? '' : ` after ${one.other.contender}`}`;
  });
}

const write = (fence: number, more: Partial<Arrival> = {}): Partial<Arrival> => ({ op: 'write', fence, ...more });

it('does not apply without a storage server', () => {
  const inMemory = historyOf([], { resource: { kind: 'memory', believed: [], found: [] } });
  expect([historyOf([]), inMemory].map((history) => verdictOf(fencingOrder, history, fences))).toEqual([null, null]);
});

it('says why it cannot decide, but lets no missing record hide a violation', () => {
  const lost = { lost: ['worker 1'] };
  expect(evaluated([])).toEqual(notDecided(name, reason('no-tokens')));
  expect(evaluated([write(1)], [], lost)).toEqual(notDecided(name, reason('records-missing', 'worker 1')));
  expect(evaluated([write(2), write(1)], [], lost).verdict).toBe('fail');
});

it('counts each grant once, and accepts the token 0 and the same token for two keys', () => {
  const again = { contender: 0, grant: 1 };
  expect(evaluated([write(0), write(0, { key: 1 }), write(1, again), write(1, again)])).toEqual(passed(name, 3));
});

it('counts all wrong grants, and shows three of each kind', () => {
  const verdict = evaluated([{}, {}, {}, {}, { fence: 7 }, { fence: 7 }, { fence: 7 }]);
  expect(verdict).toMatchObject({ verdict: 'fail', claimed: true, violations: 6, samples: 7 });
  expect(problemsOf(verdict)).toEqual([
    'no-token: c0',
    'no-token: c1',
    'no-token: c2',
    'shared-token: c5 after c4',
    'shared-token: c6 after c4',
  ]);
});

it.each<[string, Partial<Arrival>[], string[]]>([
  [
    'after the newest write',
    [write(1), write(5), write(3), write(4)],
    ['old-token: c2 after c1', 'old-token: c3 after c1'],
  ],
  ['not after a read', [{ fence: 5 }, write(3)], []],
  ['not on another key', [write(5), write(3, { key: 1 })], []],
  ['not within one grant', [write(5), write(3, { contender: 0 })], []],
  ['not if it is equal', [write(5), write(5)], ['shared-token: c1 after c0']],
  ['as a refusal of a read', [write(5), { op: 'refusedRead', fence: 3 }], ['refused-read: c1 after c0']],
  ['in place of a refusal', [write(5), { op: 'refusedWrite', fence: 3 }, write(4)], ['old-token: c2 after c0']],
])('reports an old token %s', (_, operations, problems) => expect(problemsOf(evaluated(operations))).toEqual(problems));

it('counts the reads with an old token', () => {
  expect(evaluated([write(5), { fence: 3 }, { fence: 6 }, { fence: 4 }, { fence: 7 }, { fence: 8 }])).toEqual({
    ...passed(name, 6),
    evidence: [counted('reads-with-old-token', 2, 0)],
  });
});

describe('a token that is smaller than an earlier one', () => {
  const turn = (contender: number, more: Partial<Step> = {}): Step => {
    return { contender, enter: 100 * contender, leave: 100 * contender + 50, validUntil: 900, ...more };
  };
  const tokens = (...all: number[]): Partial<Arrival>[] => all.map((fence) => ({ fence }));
  const fell = ['token-fell: c1 after c0'];

  it.each<[string, Partial<Step>, Partial<Step>, string[]]>([
    ['counts if the first holder leaves at that moment', { leave: 100 }, {}, fell],
    ['does not count if the first holder is still inside', { leave: 101 }, {}, []],
    ['counts if the lease of the first holder has ended', { leave: 300, validUntil: 90 }, {}, fell],
    ['does not count if it arrives after its lease', {}, { validUntil: 100 }, []],
    ['does not count for a request without an answer', {}, { flags: rowFlags.unknown }, []],
    ['does not count if the grants are for another key than the data', { key: 1 }, { key: 1 }, []],
  ])('%s', (_, first, second, problems) => {
    expect(problemsOf(evaluated(tokens(5, 3), [turn(0, first), turn(1, second)]))).toEqual(problems);
  });

  it.each<[number[], string[]]>([
    [
      [5, 3, 4, 6],
      ['token-fell: c1 after c0', 'token-fell: c2 after c0'],
    ],
    [[1, 5, 0, 6], ['token-fell: c2 after c1']],
    [
      [5, 5, 4, 6],
      ['shared-token: c1 after c0', 'token-fell: c2 after c0'],
    ],
    [[5, -1, 6, 7], ['no-token: c1']],
  ])('is compared with the largest one of %j', (all, problems) => {
    const steps = all.map((_, contender) => turn(contender));
    expect(problemsOf(evaluated(tokens(...all), steps))).toEqual(problems);
  });

  it('is compared with a holder that outlasted another one', () => {
    const steps = [turn(0, { leave: 180 }), turn(1), turn(2)];
    expect(problemsOf(evaluated(tokens(5, 3, 4), steps))).toEqual(['token-fell: c2 after c0']);
  });

  it('is shown at the time of its grant, although other grants of its client did not use the data', () => {
    const steps = [turn(0), ...[1, 2, 3, 4].map((at) => turn(at, { contender: 1 }))];
    const verdict = evaluated([{ fence: 5 }, { fence: 6 }, { at: 320, contender: 1, grant: 2, fence: 3 }], steps);
    expect(verdict.evidence).toMatchObject([
      { what: 'token-fell', operation: { contender: 'c1', grant: 2, atMs: 300, token: '3' }, other: { token: '6' } },
    ]);
  });
});
