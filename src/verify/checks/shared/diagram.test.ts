import { describe, expect, it } from 'vitest';
import type { CheckContext, FaultRecord, History, TraceStep } from '../../../contract/index.js';
import { linesOf } from '../../../reports/shared/diagram.js';
import mutualExclusion from '../mutual-exclusion.js';
import { arrived, context as plain, faultOf, historyOf, shown, verdictOf, type Step } from '../testing.js';
import { diagramOf, overlapDiagram } from './diagram.js';
import { diagramSourceOf, type DiagramSpan } from './diagram-source.js';

function contextOf(nodes: number): CheckContext {
  return {
    ...plain,
    nodeNames: Array.from({ length: nodes }, (_, at) => `master ${at + 1}`),
    contenderNames: (contender) => `w${Math.floor(contender / 3)}.${contender % 3}`,
    workerOf: (contender) => Math.floor(contender / 3),
  };
}

const openNs = 5_000e6;
const ns = (ms: number): number => openNs + ms * 1e6;

interface Ask {
  readonly what?: string;
  readonly at: number;
  readonly worker: number;
  readonly token: string;
  /** One answer for each server. Null if the server does not answer. */
  readonly answers: readonly (string | null)[];
  readonly tookMs?: number;
}

function asks({ what = 'SET', at, worker, token, answers, tookMs = 1 }: Ask): TraceStep[] {
  const step = (node: number | null, atMs: number, answer: string | null): TraceStep => {
    return { atNs: ns(atMs), worker, node, key: 'lockbench:0', token, what, answer };
  };
  return answers.flatMap((answer, node) => [
    step(node, at, null),
    ...(answer === null ? [] : [step(node, at + tookMs, answer)]),
  ]);
}

function granted(at: number, worker: number, token: string): TraceStep {
  return { atNs: ns(at), worker, node: null, key: 'lockbench:0', token, what: 'granted', answer: null };
}

function fault(changes: Partial<FaultRecord>): FaultRecord {
  const what = 'the clock of master 3 stepped by 3000 ms';
  return { ...faultOf('clock-jump', ['master 3'], 2004, 9000), what, healedMs: null, ...changes };
}

const twoInside: readonly Step[] = [
  { contender: 1, enter: 2001.31, leave: 3000, validUntil: 3978 },
  { contender: 5, enter: 2011.8, leave: 3000, validUntil: 3989 },
];

function history(trace: readonly TraceStep[], faults: readonly FaultRecord[] = [], steps = twoInside): History {
  return historyOf(steps, { trace: [...trace].sort((a, b) => a.atNs - b.atNs), faults });
}

function draw(of: History, context: CheckContext): readonly string[] {
  return shown(verdictOf(mutualExclusion, of, context)!).slice(1);
}

function drawScene(of: History, context: CheckContext, scene: DiagramSpan): readonly string[] {
  return linesOf([{ diagram: diagramOf(diagramSourceOf(of), context, scene), caption: null }]);
}

const quorum = [
  ...asks({ at: 2000.4, worker: 0, token: 'aa', answers: ['OK', null, 'OK', 'OK', 'TIMEOUT'] }),
  granted(2001.3, 0, 'aa'),
  ...asks({ at: 2011.02, worker: 1, token: 'bb', answers: ['nil', 'OK', 'OK', 'nil', 'OK'], tookMs: 0.5 }),
  granted(2011.79, 1, 'bb'),
];

describe('the diagram of a double grant', () => {
  it('has a column for each contender and server, shows the fault, and explains the overlap', () => {
    expect(draw(history(quorum, [fault({})]), contextOf(5))).toEqual([
      '                        master 1     2     3     4     5',
      '  +2.000400 s  w0.1 SET        OK    ...   OK    OK    none',
      '  +2.001310 s  w0.1 acquires the lock until +3.978000 s',
      '  +2.004000 s  FAULT clock-jump: the clock of master 3 stepped by 3000 ms',
      '  +2.011020 s  |     w1.2 SET  nil   OK    OK    nil   OK',
      '  +2.011800 s  |     w1.2 acquires the lock until +3.989000 s',
      "                     ^ two clients hold the lock. w0.1's lease expires in 1.97s",
    ]);
  });

  it('shows only the contenders if no commands were recorded', () => {
    expect(draw(history([]), contextOf(5))).toEqual([
      '  +2.001310 s  w0.1 acquires the lock until +3.978000 s',
      '  +2.011800 s  |     w1.2 acquires the lock until +3.989000 s',
      "                     ^ two clients hold the lock. w0.1's lease expires in 1.97s",
    ]);
  });

  it('leaves out commands of other contenders, of other keys and of later times', () => {
    const noise = [
      ...asks({ at: 2005, worker: 1, token: 'cc', answers: ['nil', 'nil', 'nil', 'nil', 'nil'] }),
      ...asks({ at: 2500, worker: 1, token: 'bb', what: 'release', answers: ['1', '1', '1', '1', '1'] }),
      ...quorum.map((step) => ({ ...step, key: 'lockbench:1', token: `${step.token}1` })),
    ];
    expect(draw(history([...quorum, ...noise]), contextOf(5))).toEqual(draw(history(quorum), contextOf(5)));
  });

  it('marks answers that came after its end, and shows a repeated command in its own line', () => {
    const late = asks({ at: 2011.1, worker: 1, token: 'bb', answers: ['OK'], tookMs: 5 });
    const again = asks({ at: 2011.5, worker: 1, token: 'bb', answers: ['nil'], tookMs: 0.1 });
    const lines = draw(history([granted(2011.79, 1, 'bb'), ...late, ...again]), contextOf(1));
    expect(lines.filter((line) => line.includes('SET')).map((line) => line.trim().split(/ +/).at(-1))).toEqual([
      '...',
      'nil',
    ]);
  });

  it('writes the full name of a single server, and of servers with different roles', () => {
    const names = ['primary', 'replica 1'];
    const trace = [...asks({ at: 2000.4, worker: 0, token: 'aa', answers: ['OK', '1'] }), granted(2001.3, 0, 'aa')];
    const lines = draw(history(trace), { ...contextOf(1), nodeNames: names });
    expect(lines[0].trim()).toBe('primary    replica 1');
    expect(lines[1].indexOf('OK')).toBe(lines[0].indexOf('primary'));
  });

  it('is part of the evidence, together with the number of further contenders that got the lock', () => {
    const steps = [...twoInside, { contender: 4, enter: 2100, leave: 2200, validUntil: 3500 }];
    const verdict = verdictOf(mutualExclusion, history(quorum, [], steps), contextOf(5))!;
    expect(verdict.evidence).toMatchObject([
      { kind: 'overlap', key: 0, entering: 'w1.2', inside: 'w0.1', moreEntered: 1, diagram: { leftOut: 0 } },
    ]);
    expect(shown(verdict)[0]).toContain('1 more request acquired the same lock');
    expect(verdict.violations).toBe(1);
  });
});

describe('a long diagram', () => {
  const everywhere = Array.from({ length: 15 }, (_, node) => (node % 2 === 0 ? 'OK' : 'nil'));
  const many = [
    ...asks({ at: 2000, worker: 0, token: 'aa', answers: everywhere }),
    granted(2001.3, 0, 'aa'),
    ...asks({ at: 2011, worker: 1, token: 'bb', answers: everywhere.map((_, node) => (node < 9 ? 'OK' : 'nil')) }),
    granted(2011.79, 1, 'bb'),
  ];

  it('shows only servers that granted both locks, and their total number', () => {
    const lines = draw(history(many, [fault({ servers: ['master 15'] })]), contextOf(15));
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(96);
    expect(lines[0]).toMatch(/master 1 .* 3 .* 5 .* 7 .* 9 .* 15 .*of 15$/);
  });

  it('shows four contenders and the number of other grants', () => {
    const steps = [
      twoInside[0],
      ...[3, 4, 6, 7, 8].map((contender, at) => ({
        contender,
        enter: 2002 + at,
        leave: 2002.5 + at,
        validUntil: 4000,
      })),
      twoInside[1],
    ];
    const of = diagramSourceOf(history([], [], steps));
    const all = of.sections({ key: 0, fromNs: -Infinity, toNs: Infinity });
    const diagram = overlapDiagram(of, contextOf(5), { inside: all[0], entering: all.at(-1)! });
    const lines = linesOf([{ diagram, caption: null }]);
    expect(lines.at(-1)).toBe('  (in between, other clients acquired the lock 3 times)');
    expect(lines.at(-2)).toContain('w1.2 acquires the lock');
    expect(lines.join('\n')).toContain('w1.0 finishes');
  });

  it('has at most fifteen moments, always including the first and the last one', () => {
    const count = 40;
    const resource = {
      kind: 'server' as const,
      rows: {
        count,
        atNs: Float64Array.from({ length: count }, (_, at) => ns(2002 + at / 10)),
        key: new Uint32Array(count),
        contender: new Uint16Array(count).fill(1),
        grant: new Uint32Array(count),
        op: Uint8Array.from({ length: count }, (_, at) => at % 4),
        item: new Float64Array(count),
        value: Float64Array.from({ length: count }, (_, at) => (at % 4 < 2 ? at : NaN)),
        fence: BigInt64Array.from({ length: count }, () => 7n),
      },
    };
    const lines = draw({ ...history(quorum, [fault({})]), resource }, contextOf(5));
    expect(lines).toHaveLength(1 + 15 + 2);
    expect(lines.at(-1)).toBe('  (30 more steps are not shown)');
    const text = lines.join('\n');
    for (const told of ['w0.1 SET', 'w0.1 acquires', 'FAULT', 'w1.2 SET', 'w1.2 acquires'])
      expect(text).toContain(told);
    expect(text).toContain('w0.1 reads 0, token 7');
    expect(text).toContain('w0.1 writes 1, token 7');
    expect(text).toMatch(/w0\.1 tries to read, token 7 +refused/);
  });

  it('marks a holder that continues after its lease, and the end of a fault', () => {
    const steps = [
      { contender: 1, enter: 2000, leave: 2020, validUntil: 2010 },
      { contender: 5, enter: 2015, leave: 2018, validUntil: 3000 },
    ];
    const cut = fault({ name: 'cut', startedMs: 2001, healedMs: 2012, what: 'held' });
    const of = historyOf(steps, { faults: [cut, fault({ startedMs: 100, healedMs: 200 })] });
    const scene = { key: 0, fromNs: ns(2000), toNs: ns(2020), contenders: [1, 5] };
    expect(drawScene(of, contextOf(1), scene)).toEqual([
      '  +2.000000 s  w0.1 acquires the lock until +2.010000 s',
      '  +2.001000 s  FAULT cut: held',
      "  +2.010000 s  w0.1's lease expires, but w0.1 keeps working",
      '  +2.012000 s  fault cut ends',
      '  +2.015000 s  :     w1.2 acquires the lock until +3.000000 s',
      '  +2.018000 s  :     w1.2 finishes',
      '  +2.020000 s  w0.1 finishes 10.0ms after its lease expired',
    ]);
  });
});

describe('the diagram of damage to the resource', () => {
  it('starts with the grant of the current holder, and shows what each holder read and wrote', () => {
    const steps = [
      { contender: 1, enter: 2000, leave: 5010, validUntil: 4000 },
      { contender: 5, enter: 4100, leave: 4120, validUntil: 6100 },
    ];
    const resource = arrived([
      { at: 2001, contender: 1, op: 'read', value: 41 },
      { at: 4101, contender: 5, op: 'read', value: 41 },
      { at: 4110, contender: 5, op: 'write', value: 42 },
      { at: 5005, contender: 1, op: 'write', value: 42 },
    ]);
    const pause = fault({
      name: 'pause-before-write',
      startedMs: 2002,
      healedMs: 5002,
      what: 'w0.1 stood still',
    });
    const of = historyOf(steps, { resource, faults: [pause] });
    expect(drawScene(of, contextOf(1), { key: 0, fromNs: ns(2001), toNs: ns(5005), contenders: [1, 5] })).toEqual([
      '  +2.000000 s  w0.1 acquires the lock until +4.000000 s',
      '  +2.001000 s  w0.1 reads 41',
      '  +2.002000 s  FAULT pause-before-write: w0.1 stood still',
      "  +4.000000 s  w0.1's lease expires, but w0.1 keeps working",
      '  +4.100000 s  :     w1.2 acquires the lock until +6.100000 s',
      '  +4.101000 s  :     w1.2 reads 41',
      '  +4.110000 s  :     w1.2 writes 42',
      '  +4.120000 s  :     w1.2 finishes',
      '  +5.002000 s  fault pause-before-write ends',
      '  +5.005000 s  w0.1 writes 42',
    ]);
  });
});

describe('the moments of a diagram', () => {
  const scene = { key: 0, fromNs: ns(2000), toNs: ns(3000), contenders: [1, 5] };
  const diagramWith = (of: History) => diagramOf(diagramSourceOf(of), contextOf(2), scene);

  it.each<[Partial<Step>, ...string[]]>([
    [{ releaseMs: 500 }, '2400 leave', '2900 step releases the lock after its lease has expired'],
    [{ releaseMs: 615 }, '2400 leave', '3000 step releases the lock after its lease has expired'],
    [{ releaseMs: 625 }, '2400 leave'],
    [{ releaseMs: 100 }, '2400 leave'],
    [{ leave: 2490, releaseMs: 20 }, '2490 leave'],
    [{ leave: 2500.005 }, '2500 lease-end'],
    [{ leave: 2000 }],
  ])('show a holder with %j', (more, ...texts) => {
    const { moments } = diagramWith(historyOf([{ contender: 1, enter: 2000, leave: 2400, validUntil: 2500, ...more }]));
    expect(moments.map(({ atMs, event, text }) => `${Math.round(atMs)} ${event} ${text}`.trim())).toEqual([
      '2000 enter',
      ...texts,
    ]);
  });

  it('give the answers of an isolated worker to the old primary', () => {
    const steps = [{ atMs: 1990, what: 'promoted', server: 'master 2', isPromoted: true }] as const;
    const trace = [
      ...asks({ at: 2000, worker: 0, token: 'aa', answers: ['OK'] }),
      granted(2001.3, 0, 'aa'),
      ...asks({ at: 2010, worker: 1, token: 'bb', answers: ['OK'] }),
      granted(2011.79, 1, 'bb'),
    ];
    const { servers, moments } = diagramWith(history(trace, [fault({ steps, clients: ['worker 1'] })]));
    const answering = moments.flatMap(({ answers }) => answers.map(({ server }) => servers[server]));
    expect(answering).toEqual(['master 2', 'master 1']);
  });

  it('give the answers after a failover to the new primary', () => {
    const steps = [
      { atMs: 2004, what: 'killed', server: 'master 1' },
      { atMs: 2006, what: 'promoted', server: 'master 2', isPromoted: true },
    ] as const;
    const trace = [
      ...asks({ at: 2000, worker: 0, token: 'aa', answers: ['OK'] }),
      granted(2001.3, 0, 'aa'),
      ...asks({ at: 2010, worker: 1, token: 'bb', answers: ['OK'] }),
      granted(2011.79, 1, 'bb'),
    ];
    const { servers, moments } = diagramWith(
      history(trace, [fault({ name: 'switch', steps }), fault({ startedMs: 3001 }), fault({ startedMs: null })]),
    );
    expect(servers).toEqual(['master 1', 'master 2']);
    expect(moments.filter(({ text }) => text !== '')).toMatchObject([
      { answers: [{ server: 0 }], hit: [] },
      { fault: 'switch', text: 'killed', contender: null, answers: [], hit: [0] },
      { fault: 'switch', text: 'promoted', hit: [] },
      { contender: 1, answers: [{ server: 1 }] },
    ]);
  });

  it('leave out the operations of other keys, clients and times', () => {
    const write = { at: 2500, contender: 1, op: 'write', value: 4, item: 9, fence: 0 } as const;
    const resource = arrived([
      { ...write, at: 1999 },
      write,
      { ...write, key: 1 },
      { ...write, contender: 2 },
      { ...write, at: 3001 },
    ]);
    expect(diagramWith(historyOf([], { resource })).moments).toMatchObject([
      { text: 'writes 4 (item 9), token 0', answers: [] },
    ]);
  });
});
