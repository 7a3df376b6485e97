import { describe, expect, it } from 'vitest';
import { rowFlags, type Diagram, type TraceStep } from '../../../contract/index.js';
import { ns } from '../outcomes.testing.js';
import { arrived, context, historyOf, type Arrival } from '../testing.js';
import type { HoldingPeriod } from './overlaps.js';
import { findRefusal } from './refusals.js';
import {
  countHarm,
  countRefused,
  diagramOfGrants,
  resourceEvidence,
  SectionFinder,
  writesSeen,
} from './resource-operations.js';

/** Each operation is a write by a client of its own, unless it says otherwise. */
const operations = (...all: Partial<Arrival>[]) =>
  arrived(all.map((more, at) => ({ at, contender: at, op: 'write', ...more })));

it('finds the repeated values of each item and key, in the order of their repetition', () => {
  const { rows } = operations(
    { key: 1, value: 5 },
    { value: 5 },
    { item: 2, value: 5 },
    { op: 'read', value: 5 },
    { value: 3 },
    { key: 1, value: 5 },
    { item: 2, value: 5 },
    { value: 5 },
    { key: 1, item: 2, value: 5 },
    { value: 5 },
  );
  expect(writesSeen(rows)).toEqual({
    accepted: 9,
    repeated: [
      { first: 0, again: 5 },
      { first: 2, again: 6 },
      { first: 1, again: 7 },
      { first: 1, again: 9 },
    ],
    previous: Int32Array.of(-1, -1, -1, -1, 1, 0, 2, 4, -1, 7),
  });
});

it.each<[string, number, Partial<Arrival>]>([
  ['the stale holder', 2, { contender: 3 }],
  ['its next grant', 1, { contender: 3, grant: 1 }],
  ['another client', 1, { contender: 4 }],
])('if %s continues after a stale write, %d updates are lost', (_, harm, next) => {
  const values = [1, 2, 3, 2].map((value) => ({ value }));
  expect(countHarm(operations(...values, { ...next, value: 3 }))).toBe(harm);
});

it('does not blame a holder that repeats two values after the stale write of another', () => {
  const values = [1, 2, 3, 1].map((value) => ({ value }));
  expect(countHarm(operations(...values, { contender: 9, value: 2 }, { contender: 9, value: 3 }))).toBe(1);
});

it('counts refused reads and writes', () => {
  expect(countRefused(operations({}, { op: 'refusedRead' }, { op: 'read' }, {}, { op: 'refusedWrite' }))).toBe(2);
  expect([countRefused(null), countRefused({ kind: 'memory', believed: [3], found: [1] })]).toEqual([0, 0]);
});

describe('the refusal that a report shows', () => {
  const write = { op: 'refusedWrite', fence: 5 } as const;
  const read = { op: 'refusedRead', fence: 5 } as const;

  it.each<[string, Partial<Arrival>[], ReturnType<typeof findRefusal>]>([
    ['is a write before a read', [{ fence: 6 }, read, write, write], { refused: 2, newer: 0 }],
    ['is a read if no write was refused', [{ fence: 6 }, read], { refused: 1, newer: 0 }],
    ['follows from a write before a read', [{ op: 'read', fence: 6 }, { fence: 6 }, write], { refused: 2, newer: 1 }],
    [
      'follows from a read without a newer write',
      [{ fence: 5 }, { op: 'read', fence: 6 }, write],
      { refused: 2, newer: 1 },
    ],
    ['does not follow from another key', [{ key: 1, fence: 6 }, write], null],
    ['does not follow from a later write', [write, { fence: 6 }], null],
    ['is missing if nothing was refused', [{ fence: 6 }, { fence: 5 }], null],
  ])('%s', (_, all, refusal) => expect(findRefusal(operations(...all).rows)).toEqual(refusal));
});

it('describes two operations, and gives null for a missing value or token', () => {
  const { rows } = operations(
    { at: 7, grant: 2, item: 3, value: NaN },
    { at: 9, key: 4, grant: 5, value: 6, fence: 0 },
  );
  expect(resourceEvidence({ what: 'late' }, historyOf([]), context, rows, 1, 0)).toEqual({
    kind: 'resource',
    what: 'late',
    key: 4,
    operation: { contender: 'c1', grant: 5, atMs: 9, item: 0, value: 6, token: '0' },
    other: { contender: 'c0', grant: 2, atMs: 7, item: 3, value: null, token: null },
    harm: null,
    diagram: null,
  });
});

it('finds the grant of an operation by counting the answered requests of its client', () => {
  const finder = new SectionFinder(operations({ contender: 1, grant: 1, fence: 0 }, { contender: 2 }).rows, [0, 1]);
  const steps = [1, 1, 2, 1, 2, 1].map((contender, at) => ({
    contender,
    enter: 10 * at,
    leave: 10 * at + 5,
    validUntil: 900,
    flags: at === 1 ? rowFlags.unknown : 0,
  }));
  for (const block of historyOf(steps).rows.blocks()) finder.rows(block);
  expect(finder.found.map(({ contender, enterNs, fence }) => [contender, enterNs, fence])).toEqual([
    [2, ns(20), undefined],
    [1, ns(30), 0n],
  ]);
});

describe('the diagram of two operations', () => {
  const { rows } = operations(
    { at: 5, contender: 3 },
    { at: 20, contender: 2, op: 'read', value: 6 },
    { at: 30, contender: 4 },
    { at: 31, contender: 4 },
    { at: 32, contender: 4, grant: 1 },
    { at: 33, contender: 5, key: 1 },
    { at: 50, contender: 1, value: 7, item: 3, fence: 9 },
    { at: 60, contender: 2, value: 8 },
    { at: 70, contender: 6 },
  );
  const entry = (contender: number, enterMs: number, leaveMs: number, key = 0): HoldingPeriod => {
    return { key, contender, enterNs: ns(enterMs), leaveNs: ns(leaveMs), validUntilNs: ns(900), flags: 0 };
  };
  const step = (atMs: number, what: string, node: number | null): TraceStep => {
    return { atNs: ns(atMs), worker: 0, node, key: 'lock:0', token: 'a', what, answer: null };
  };
  const history = historyOf([], { trace: [step(8, 'SET', 0), step(9, 'waits', null), step(10, 'granted', null)] });
  const linesOf = ({ moments }: Diagram): string[] =>
    moments.map(({ atMs, event, text }) => `${atMs} ${text || event}`);

  it('begins with the first request, and counts the grants in between', () => {
    const diagram = diagramOfGrants(history, context, rows, [7, 6], [entry(2, 10, 80), entry(1, 45, 55)]);
    expect(diagram).toMatchObject({ contenders: ['c2', 'c1'], otherGrants: 2 });
    expect(linesOf(diagram)).toEqual([
      '8 SET',
      '9 waits',
      '10 enter',
      '20 reads 6',
      '45 enter',
      '50 writes 7 (item 3), token 9',
      '55 leave',
      '60 writes 8',
    ]);
  });

  it('has neither commands nor further operations in its short form', () => {
    const diagram = diagramOfGrants(history, context, rows, [6, 7], [entry(2, 10, 80)], true);
    expect(linesOf(diagram)).toEqual(['9 waits', '10 enter', '50 writes 7 (item 3), token 9', '60 writes 8']);
  });

  it('shows only the grants of its key that began before its end', () => {
    const entries = [entry(1, 60, 90), entry(1, 61, 91), entry(2, 40, 92, 1)];
    const { holders, moments } = diagramOfGrants(history, context, rows, [6, 7], entries);
    expect([holders.map(({ untilMs }) => untilMs), moments[0].atMs]).toEqual([[90], 20]);
  });
});
