import { expect, it } from 'vitest';
import { exitCodes, type Resources, type Result, type RunResult } from '../../contract/index.js';
import { doubtFindings, partialText } from './doubts.js';
import { calm, fault, latency, nothingMeasured, quorum, result, run, type RunChanges } from './testing.js';

const linesOf = (runs: readonly RunResult[], changes: Partial<Result> = {}): string[] =>
  doubtFindings(result(runs, changes)).map(({ level, labels, text }) => `${level} [${labels.join()}] ${text}`);
const using = (changes: Partial<Resources>): RunChanges => ({ resources: { ...calm, ...changes } });
const rate = { shape: 'rate', targetHz: 200, achievedHz: 200 };
const delayed = (us: number): RunChanges => ({
  load: rate,
  latencyUs: { sendDelay: latency(us, 5000, 6000), response: latency(2000, 7000, 8000) },
});
const warmup = { longestMs: 900, count: 2, unsteady: 1 };
const overloaded = (labels: string, sign: string): string =>
  `warning [${labels}] the CPU of this machine was overloaded (${sign}). That includes the load of this run. With more cores, or with the servers on other machines, the times would be shorter.`;

it.each<[string, RunChanges]>([
  ['errors that did not occur', { errors: { DOWN: 0 }, unknown: null }],
  ['a steady warm-up', { warmup: { ...warmup, unsteady: 0 } }],
  ['the warm-up of a run without grants', { warmup, grants: 0 }],
  ['a delay of a quarter of the response time', delayed(500)],
  ['late starts in a closed loop', { ...delayed(900), load: run('').load }],
  ['late starts in a ramp', { ...delayed(900), load: { ...rate, rampToHz: 900 } }],
  ['late starts in an overload', { ...delayed(900), load: { ...rate, achievedHz: 100 } }],
  ['late starts without a response', { load: rate, latencyUs: { response: nothingMeasured } }],
  ['starts that were not measured', { load: rate, latencyUs: { sendDelay: nothingMeasured } }],
  ['a machine below all limits', using({ runQueueWaitRatio: 0.099, machineBusyRatio: 0.899 })],
  ['short delays of the event loop', using({ eventLoopDelayUsP99: 19_999 })],
  ['unknown resources', using({ runQueueWaitRatio: null, machineBusyRatio: null, eventLoopDelayUsP99: null })],
  [
    'the errors and the generator of calls',
    {
      ...using({ limitedBy: 'generator' }),
      errors: { DOWN: 2 },
      calls: { calls: [], locks: [], hottestKeys: [], pool: null, leftOut: [] },
    },
  ],
])('has no doubt about %s', (_, changes) => expect(linesOf([run('a', changes)])).toEqual([]));

it.each<[RunChanges, string]>([
  [
    { errors: { DOWN: 1, RESET: 0, OOM: 30, TIMEOUT: 4 } },
    'warning [a] some attempts to acquire, extend or release the lock failed: OOM 30 times, TIMEOUT 4 times, DOWN 1 time',
  ],
  [{ unknown: 1 }, 'warning [a] 1 request for the lock got no answer, so it is unknown whether the lock was granted'],
  [
    { warmup },
    'warning [a] the speed was not steady at the end of the warm-up, so the lock may be faster than shown. Use a longer --duration or --warmup.',
  ],
  [
    delayed(501),
    'warning [a] many requests started later than planned, because all clients were busy or a timer was late. The median delay was 501us, and the median response time was 2.00ms.',
  ],
  [
    using({ limitedBy: 'generator' }),
    'warning [a] lockbench itself was the bottleneck, so the latencies say little about the lock. To compare latencies, run all strategies with the same --rate.',
  ],
  [
    { ...using({ limitedBy: 'generator' }), load: rate },
    'warning [a] lockbench itself was the bottleneck, so the latencies include waiting inside lockbench',
  ],
  [using({ limitedBy: 'server' }), 'note [a] a server used a whole core'],
  [using({ limitedBy: 'machine', machineBusyRatio: 0.85 }), overloaded('a', 'it was up to 85 % busy')],
  [using({ machineBusyRatio: 0.9 }), overloaded('a', 'it was up to 90 % busy')],
  [using({ runQueueWaitRatio: 0.1 }), overloaded('a', 'processes waited for a CPU core up to 10 % of the time')],
])('gives the doubt %# only for the lock that has it', (changes, line) =>
  expect(linesOf([run('a', changes), run('b')])).toEqual([line]),
);

it('gives the worst value of all locks', () => {
  const runs = [
    run('a', using({ machineBusyRatio: 0.92, eventLoopDelayUsP99: 31_000 })),
    run('b', using({ machineBusyRatio: 0.96, eventLoopDelayUsP99: 20_000 })),
  ];
  expect(linesOf(runs)).toEqual([
    overloaded('a,b', 'it was up to 96 % busy'),
    'warning [a,b] the event loops of lockbench were delayed (p99 up to 31.0ms), so the measured latencies may be too high',
  ]);
});

it('leaves out a warning that repeats why one of the runs is not valid', () => {
  const runs = [run('a', { grants: 0 }), run('b', { unreachable: ['primary'] })];
  expect(linesOf(runs, { warnings: ['a: no client got the lock', 'the disk is full'] })).toEqual([
    'warning [] the disk is full',
  ]);
});

const before = 'The results cover only the time before that';

it.each<[Partial<Result>, string]>([
  [{ exitCode: exitCodes.interrupted }, `the run was interrupted. ${before}`],
  [{ exitCode: exitCodes.terminated }, `the run was interrupted. ${before}`],
  [{ exitCode: exitCodes.invalid }, `the run ended early, a worker failed, or too many servers failed. ${before}`],
  [{ endedEarly: 'the disk is full' }, `the disk is full. ${before}`],
  [{ exitCode: exitCodes.interrupted, runs: [] }, 'the run was interrupted before anything was measured'],
])('says why a result with %j is incomplete', (changes, text) =>
  expect(partialText(result([run('a')], changes))).toBe(text),
);

it('marks an incomplete result as told in the answer only if there is an answer', () => {
  const findings = [[run('a')], []].flatMap((runs) => doubtFindings(result(runs, { partial: true })));
  expect(findings.map(({ isInAnswer }) => isInAnswer)).toEqual([true, false]);
});

it.each<[string, RunChanges, string[]]>([
  ['nothing else names', {}, ['master 2 did not answer at the end of the run']],
  ['an incident names', { incidents: ['master 2 was lost'] }, ['master 2 was lost']],
  ['a fault explains', { faults: [fault()] }, []],
  ['makes the run invalid', { unreachable: ['master 1', 'master 2', 'master 3'] }, []],
])('a lost server that %s', (_, changes, texts) => {
  const runs = [run('a', { ...quorum, unreachable: ['master 2'], ...changes })];
  expect(doubtFindings(result(runs)).map(({ text }) => text)).toEqual(texts);
});
