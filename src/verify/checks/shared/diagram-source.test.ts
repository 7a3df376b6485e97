import { describe, expect, it } from 'vitest';
import type { TraceStep } from '../../../contract/index.js';
import { ns } from '../outcomes.testing.js';
import { context, historyOf, type Step } from '../testing.js';
import { beganNs, diagramSourceOf, findWrongRelease, traceMoments } from './diagram-source.js';

const everything = { key: 12, fromNs: -Infinity, toNs: Infinity };

describe('a release that deletes the lock of the next holder', () => {
  const inside = { key: 12, contender: 2, enter: 1000, leave: 1400, validUntil: 1500 };
  const entering = { key: 12, contender: 3, enter: 1200, leave: 1300, validUntil: 1700 };
  const earlier = { key: 12, contender: 1, enter: 100, leave: 1100, validUntil: 600 };

  function releaserOf(steps: Step[]): number | null {
    const source = diagramSourceOf(historyOf(steps));
    const all = source.sections(everything);
    const [first, second] = [inside, entering].map(({ enter }) => all.find(({ enterNs }) => enterNs === ns(enter))!);
    return findWrongRelease(source, { inside: first, entering: second })?.contender ?? null;
  }

  it.each<[number | null, Partial<Step>]>([
    [1, {}],
    [2, { contender: 2 }],
    [3, { contender: 3 }],
    [4, { contender: 4, enter: 1000, validUntil: 1050 }],
    [null, { key: 11 }],
    [null, { leave: 1000 }],
    [1, { leave: 1000, releaseMs: 1 }],
    [1, { leave: 1220 }],
    [null, { leave: 1221 }],
    [null, { validUntil: 1100 }],
    [1, { leave: 500, releaseMs: 600 }],
    [null, { leave: 499, releaseMs: 600 }],
  ])('comes from the client %s, if an earlier holder has %j', (contender, more) => {
    expect(releaserOf([inside, entering, { ...earlier, ...more }])).toBe(contender);
  });

  it.each([
    [1, 800],
    [null, 799],
  ])('comes from the client %s, if the lease never ends and an earlier holder leaves at %d ms', (contender, leave) => {
    const steps = [{ ...inside, validUntil: Infinity }, entering, { ...earlier, leave, releaseMs: 300 }];
    expect(releaserOf(steps)).toBe(contender);
  });

  it('never comes from one of the two holders themselves', () => {
    const overdue = { leave: 1210, validUntil: 1205 };
    expect(releaserOf([inside, entering].map((one) => ({ ...one, ...overdue })))).toBeNull();
  });
});

function step(atMs: number, what: string, more: Partial<TraceStep> = {}): TraceStep {
  return { atNs: ns(atMs), worker: 0, node: null, key: 'run7:{12}:lock', token: 'a', what, answer: null, ...more };
}

const holder = { key: 12, contender: 1, enter: 100, leave: 200, validUntil: 900 };

describe('the request of a holder', () => {
  const other = { token: 'b' };

  it.each<[string, number, TraceStep[], (number | null)?]>([
    ['its first command', 40, [step(30, 'SET', other), step(40, 'SET'), step(50, 'SET'), step(99, 'granted')]],
    ['its command, if the trace has the grant 20 ms earlier', 40, [step(40, 'SET'), step(80, 'granted')]],
    ['its grant, if the trace has no grant within 20 ms', 100, [step(40, 'SET'), step(79, 'granted')]],
    ['its grant, if the trace begins later', 100, [step(105, 'granted')]],
    [
      'the command of the nearest grant',
      40,
      [step(30, 'SET', other), step(40, 'SET'), step(90, 'granted', other), step(103, 'granted')],
    ],
    ['its grant, if only a server says "granted"', 100, [step(99, 'granted', { node: 0 })]],
    ['its grant, if the trace has only other events', 100, [step(99, 'waits')]],
    ['its grant, if the trace is about another key', 100, [step(99, 'granted', { key: 'run12:{2}:lock' })]],
    ['a step whose key has no number', 99, [step(99, 'granted', { key: 'lock' })]],
    ['a step of its worker', 97, [step(97, 'granted', { worker: 1 }), step(99, 'granted', other)], 1],
  ])('begins with %s', (_, atMs, trace, worker = null) => {
    const source = diagramSourceOf(historyOf([holder], { trace }));
    expect(beganNs(source, { ...context, workerOf: () => worker }, source.sections(everything)[0])).toBe(ns(atMs));
  });
});

describe('the traced steps of a diagram', () => {
  const scene = { key: 12, fromNs: ns(50), toNs: ns(300), contenders: [1, 2] };
  const momentsOf = (trace: TraceStep[], ...others: Step[]) =>
    traceMoments(diagramSourceOf(historyOf([holder, ...others], { trace })), context, scene);
  const moment = (atMs: number, text: string, contender = 1) => ({ atNs: ns(atMs), event: 'step', contender, text });

  it('lie within its time and key, and leave out what the grants tell', () => {
    const trace = [
      step(49, 'too early'),
      step(50, 'asks'),
      step(100, 'granted'),
      step(150, 'elsewhere', { key: 'lock:3' }),
      step(200, 'leaves'),
      step(210, 'released'),
      step(300, 'cleans up'),
      step(301, 'too late'),
    ];
    expect(momentsOf(trace)).toEqual([moment(50, 'asks'), moment(300, 'cleans up')]);
  });

  it('give each token to one client, and leave out other clients', () => {
    const trace = [
      step(101, 'granted'),
      step(110, 'granted', { token: 'b' }),
      step(150, 'granted', { token: 'c' }),
      ...['a', 'b', 'c'].map((token) => step(160, `step of ${token}`, { token })),
    ];
    expect(momentsOf(trace, { ...holder, contender: 2, enter: 102 }, { ...holder, contender: 3, enter: 150 })).toEqual([
      moment(160, 'step of a'),
      moment(160, 'step of b', 2),
    ]);
  });

  it('join the same command to several servers, until a server gets it again', () => {
    const trace = [
      step(60, 'SET', { node: 0 }),
      step(61, 'SET', { node: 1 }),
      step(62, 'GET', { node: 2 }),
      step(63, 'SET', { node: 0, answer: 'nil' }),
      step(70, 'SET', { node: 0 }),
      step(71, 'SET', { node: 0, answer: 'OK' }),
      step(100, 'granted'),
    ];
    expect(momentsOf(trace)).toEqual([
      { ...moment(60, 'SET'), answers: new Map<number, string | null>().set(0, 'nil').set(1, null) },
      { ...moment(62, 'GET'), answers: new Map([[2, null]]) },
      { ...moment(70, 'SET'), answers: new Map([[0, 'OK']]) },
    ]);
  });
});
