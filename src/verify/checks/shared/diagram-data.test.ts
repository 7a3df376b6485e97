/** The data of a sequence diagram, before a report draws it. */
import { describe, expect, it } from 'vitest';
import {
  duringLimit,
  rowFlags,
  type Diagram,
  type FaultRecord,
  type History,
  type TraceStep,
} from '../../../contract/index.js';
import { ns } from '../outcomes.testing.js';
import { arrived, context, faultOf, historyOf, type Step } from '../testing.js';
import { diagramSourceOf } from './diagram-source.js';
import { diagramOf, overlapDiagram } from './diagram.js';

const holder = { contender: 1, enter: 100, leave: 900, validUntil: 950 };

/** Draws the clients 2 and 1 from 100 to 500 ms. */
function drawn(steps: Step[], more: Partial<History> = {}): Diagram {
  const scene = { key: 0, fromNs: ns(100), toNs: ns(500), contenders: [2, 1] };
  return diagramOf(diagramSourceOf(historyOf(steps, more)), context, scene);
}

const linesOf = ({ moments }: Diagram): string[] =>
  moments.map(({ atMs, event, fault, text }) =>
    `${Math.round(atMs)} ${event} ${fault ? `${fault}: ` : ''}${text}`.trim(),
  );

function step(atMs: number, what: string, node: number | null = null, answer: string | null = null): TraceStep {
  return { atNs: ns(atMs), worker: 0, node, key: 'lock:0', token: 'a', what, answer };
}

it('has the columns, moments and leases of the chosen clients', () => {
  const steps = [
    holder,
    { contender: 3, enter: 50, leave: 300, validUntil: 800 },
    { contender: 2, enter: 500, leave: 600, validUntil: Infinity },
  ];
  const trace = [step(100, 'granted'), step(150, 'SET', 2, 'OK'), step(151, 'SET', 1, 'nil')];
  const plain = { text: '', answers: [], hit: [] };
  const answers = [
    { server: 2, answer: 'OK' },
    { server: 1, answer: 'nil' },
  ];
  expect(drawn(steps, { trace, faults: [faultOf('cut', ['master 1'], 200, 400)] })).toEqual({
    contenders: ['c2', 'c1'],
    servers: ['master 1', 'master 2', 'master 3'],
    moments: [
      { ...plain, atMs: 100, event: 'enter', contender: 1 },
      { ...plain, atMs: 150, event: 'step', contender: 1, text: 'SET', answers },
      { ...plain, atMs: 200, event: 'fault', contender: null, fault: 'cut', text: 'cut to master 1', hit: [0] },
      { ...plain, atMs: 400, event: 'healed', contender: null, text: 'cut', hit: [0] },
      { ...plain, atMs: 500, event: 'enter', contender: 0 },
    ],
    holders: [
      { contender: 1, fromMs: 100, untilMs: 900, validUntilMs: 950 },
      { contender: 0, fromMs: 500, untilMs: 600, validUntilMs: null },
    ],
    leftOut: 0,
    otherGrants: 0,
  });
});

it.each<[Partial<Step>, ...string[]]>([
  [{ enter: 40, leave: 101 }, '40 enter', '101 leave'],
  [{ enter: 40, leave: 100 }, '100 leave'],
  [{ leave: 300, flags: rowFlags.open }, '100 enter'],
  [{ leave: 300, validUntil: 100 }, '100 enter', '300 leave'],
  [{ leave: 300.01, validUntil: 300 }, '100 enter', '300 lease-end', '300 leave'],
  [{ leave: 299.995, validUntil: 300 }, '100 enter', '300 lease-end'],
  [
    { leave: 300, validUntil: 400, releaseMs: 220 },
    '100 enter',
    '300 leave',
    '500 step releases the lock after its lease has expired',
  ],
])('shows a holder with %j', (more, ...lines) => expect(linesOf(drawn([{ ...holder, ...more }]))).toEqual(lines));

it('shows a late release before the grant that ends the diagram', () => {
  const next = { contender: 2, enter: 500, leave: 600, validUntil: 990 };
  const { moments } = drawn([next, { ...holder, leave: 300, validUntil: 400, releaseMs: 210 }]);
  expect(moments.at(-2)?.atMs).toBeLessThan(500);
});

it.each<[Partial<FaultRecord>, ...string[]]>([
  [{ startedMs: 500, healedMs: 600 }, '500 fault cut: held'],
  [{ startedMs: 501, healedMs: 600 }],
  [{ startedMs: 50, healedMs: 100 }, '50 fault cut: held', '100 healed cut'],
  [{ startedMs: 50, healedMs: 99 }],
  [{ healedMs: 500 }, '200 fault cut: held', '500 healed cut'],
  [{ healedMs: 200 }, '200 fault cut: held'],
  [{ healedMs: null, effective: false }, '200 fault cut: held (without effect)'],
])('shows a fault with %j', (more, ...lines) => {
  const faults = [{ ...faultOf('cut', [], 200, 300), what: 'held', ...more }];
  expect(linesOf(drawn([], { faults }))).toEqual(lines);
});

it('shows the answers of the storage in the last column, if it has refused something', () => {
  const resource = arrived([
    { at: 100, contender: 1, op: 'read', value: 4 },
    { at: 200, contender: 1, op: 'write', value: 5 },
    { at: 300, contender: 2, op: 'refusedRead', value: NaN },
    { at: 500, contender: 2, op: 'refusedWrite', value: NaN },
  ]);
  const { servers, moments } = drawn([], { resource, faults: [faultOf('cut', ['master 3'], 600, 700)] });
  expect(servers).toEqual(['storage']);
  expect(moments.map(({ event, text, answers }) => [event, text, answers])).toEqual([
    ['step', 'reads 4', [{ server: 0, answer: 'OK' }]],
    ['step', 'writes 5', [{ server: 0, answer: 'OK' }]],
    ['step', 'tries to read', [{ server: 0, answer: 'refused' }]],
    ['step', 'tries to write', [{ server: 0, answer: 'refused' }]],
  ]);
  expect(drawn([], { resource, faults: [faultOf('cut', ['master 3'], 400, 700)] }).servers).toEqual([
    'master 3',
    'storage',
  ]);
});

describe('the name of a server', () => {
  it('is its number if it has no other', () => {
    const trace = [step(100, 'granted'), step(150, 'SET', 5), step(151, 'SET', 3)];
    expect(drawn([holder], { trace }).servers).toEqual(['server 4', 'server 6']);
  });

  it.each([
    [199, 0, 'master 1'],
    [200, 0, 'replica 1'],
    [300, 0, 'replica 2'],
    [300, 1, 'master 2'],
  ])('follows the promotions: at %d ms, address %d belongs to %s', (atMs, node, name) => {
    const steps = [
      { atMs: 150, what: 'waits', server: null },
      { atMs: 200, what: 'promoted', server: 'replica 1', isPromoted: true },
      { atMs: 300, what: 'promoted', server: 'replica 2', isPromoted: true },
    ] as const;
    const faults = [{ ...faultOf('failover', ['master 3'], 150, 400), steps }];
    expect(drawn([holder], { faults, trace: [step(100, 'granted'), step(atMs, 'SET', node)] }).servers).toEqual([name]);
  });
});

describe('a diagram with more than fifteen moments', () => {
  const times = (length: number): number[] => Array.from({ length }, (_, at) => 101 + at);
  const missingOf = (all: number[], { moments }: Diagram): number[] =>
    all.filter((atMs) => !moments.some((one) => one.atMs === atMs));

  it('loses the steps of clients first, and then the commands in the middle', () => {
    const trace = times(16).map((atMs) => step(atMs, `step ${atMs}`, atMs === 102 ? null : 0));
    const diagram = drawn([holder], { trace: [step(100, 'granted'), ...trace] });
    expect([diagram.leftOut, missingOf(times(16), diagram)]).toEqual([2, [102, 108]]);
  });

  it('loses a command before a fault, and then the faults in the middle', () => {
    const faults = times(15).map((atMs) => faultOf('kill', [], atMs + 1, atMs + 1));
    const diagram = drawn([holder], { faults, trace: [step(100, 'granted'), step(101, 'SET', 0)] });
    expect(missingOf(times(16), diagram)).toEqual([101, 108]);
  });

  it('keeps its first and its last moment, even if they are the least important', () => {
    const faults = times(14).map((atMs) => faultOf('kill', [], atMs, atMs));
    const resource = arrived([100, 115].map((at) => ({ at, contender: 1, op: 'read' })));
    expect(missingOf([100, ...times(15)], drawn([], { faults, resource }))).toEqual([107]);
  });
});

describe('the diagram of an overlap', () => {
  const entering = { contender: 2, enter: 800, leave: 850, validUntil: 1800 };

  function overlapWith(others: Step[]): Diagram {
    const source = diagramSourceOf(historyOf([holder, entering, ...others]));
    const at = (ms: number) => source.sections({ key: 0, fromNs: ns(ms), toNs: ns(ms) });
    const inside = at(100).find(({ contender }) => contender === 1)!;
    return overlapDiagram(source, context, { inside, entering: at(800).at(-1)! });
  }

  it('begins with the holder whose release was late', () => {
    const diagram = overlapWith([{ contender: 7, enter: 10, leave: 60, validUntil: 90, releaseMs: 200 }]);
    expect(diagram.contenders).toEqual(['c1', 'c7', 'c2']);
    expect(linesOf(diagram)).toEqual([
      '10 enter',
      '60 leave',
      '100 enter',
      '260 step releases the lock after its lease has expired',
      '800 enter',
    ]);
  });

  it('has no column for a holder that came earlier', () => {
    const others = [99, 100].map((enter) => ({ contender: enter, enter, leave: 200, validUntil: 900 }));
    expect(overlapWith(others).contenders).toEqual(['c1', 'c2', 'c100']);
  });

  it.each([
    [duringLimit - 4, duringLimit - 6],
    [duringLimit - 3, null],
  ])('counts the hidden ones of %d further grants only if it has read them all: %s', (length, otherGrants) => {
    const others = Array.from({ length }, (_, at) => ({
      contender: 10 + at,
      enter: 200 + at,
      leave: 200 + at,
      validUntil: 1500,
    }));
    expect(overlapWith(others)).toMatchObject({ contenders: ['c1', 'c2', 'c10', 'c11'], otherGrants });
  });
});
