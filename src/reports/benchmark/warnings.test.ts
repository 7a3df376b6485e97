import { warningsOfSentences } from '../../stored/warnings.js';
import { expect, it } from 'vitest';
import { defaultRetry, type Resources } from '../../contract/index.js';
import table from '../table.js';
import { runPage } from './page.js';
import { calm, etcd, fault, latency, quorum, result, run, type RunChanges } from './testing.js';
import { warningsOf } from './warnings.js';

const using = (changes: Partial<Resources>): RunChanges => ({ resources: { ...calm, ...changes } });
const load = { shape: 'rate', targetHz: 100, achievedHz: 100 };
const late = (us: number): RunChanges => ({
  load,
  latencyUs: { sendDelay: latency(us, 900, 900), response: latency(400, 900, 900) },
});
const unheld = { key: 0, ms: 5000, gaps: 1, shortestMs: 5000, longestMs: 5000, waiting: 3, leaseLongWaits: 3 };
const retry = { ...defaultRetry, minMs: 6 };

const kinds: [words: string, applies: RunChanges, nearly: RunChanges][] = [
  [
    'waited for a core 10 % of the time',
    using({ runQueueWaitRatio: 0.1 }),
    using({ runQueueWaitRatio: 0.09, machineBusyRatio: 0.89 }),
  ],
  ['a whole CPU core', using({ limitedBy: 'server' }), {}],
  ['generator thread was saturated', using({ limitedBy: 'generator' }), {}],
  ['event loop lagged by 20.0ms', using({ eventLoopDelayUsP99: 20_000 }), using({ eventLoopDelayUsP99: 19_999 })],
  ['warm-up', { warmup: { longestMs: 1, count: 1, unsteady: 1 } }, { warmup: { longestMs: 1, count: 1, unsteady: 0 } }],
  ['started 101us behind schedule', late(101), late(100)],
  ['at the end', { ...quorum, unreachable: ['master 1'] }, { ...quorum, unreachable: ['master 1'], faults: [fault()] }],
  ['dropped 1 release', { backlog: { peak: 9, dropped: 1 } }, { backlog: { peak: 9, dropped: 0 } }],
  ['no job was running', { unheld }, { unheld, faults: [fault()] }],
  [
    '1 of 16 clients starved while others kept acquiring the lock',
    { fairness: { jain: 0.9, starved: 1 } },
    { fairness: { jain: 0.9, starved: 1 }, load, grants: 20 },
  ],
  [
    '80 % of acquires went to the previous holder',
    { handoffHz: 20, throughputHz: 100 },
    { handoffHz: 25, throughputHz: 100 },
  ],
  ['fairness index is 0.79', { fairness: { jain: 0.79, starved: 0 } }, { fairness: { jain: 0.8, starved: 0 } }],
  ['10 % of handoffs stayed within one worker', { localHandoffShare: 0.1 }, { localHandoffShare: 0.09 }],
  ['--retry had no effect', { retry, attempts: 900, tries: 900 }, { retry, attempts: 900, tries: 901 }],
  ['Use --zones', { ...etcd, latencyMs: [5] }, { ...quorum, latencyMs: [5] }],
];

it.each(kinds)('one warning with "%s" names the locks that it applies to', (words, applies, nearly) => {
  const found = warningsOf(result([run('a', applies), run('b', nearly), run('c', applies)]));
  expect(found).toMatchObject([{ labels: ['a', 'c'], text: expect.stringContaining(words) }]);
});

it('does not say that --retry had no effect if its delay has starved a client', () => {
  const starving = run('a', { retry, attempts: 900, tries: 900, fairness: { jain: 0.9, starved: 1 } });
  expect(warningsOf(result([starving]))).toMatchObject([
    { text: '1 of 16 clients starved while others kept acquiring the lock' },
  ]);
});

it('the short report drops no warning, and has each kind once', () => {
  const runs = kinds.map(([, changes], at) => run(`l${at}`, changes));
  const recordedWarnings = warningsOfSentences(['l0: 3 jobs were slow', 'l1: 4 jobs were slow'], runs);
  const text = table.render(runPage(result(runs, { recordedWarnings })), { columns: 80, colour: false, brief: true });
  const lines = text.match(/^warning.*/gm);
  expect(lines).toHaveLength(kinds.length + 1);
  expect(lines).toContain('warning (l0, l1): 3 jobs were slow (and 1 similar)');
});

it('a warning about several locks has the range of their numbers, and the number of each as evidence', () => {
  const runs = [3, 5].map((starved) => run(`l${starved}`, { fairness: { jain: 0.9, starved } }));
  expect(warningsOf(result(runs))).toMatchObject([
    {
      text: expect.stringMatching(/^3 to 5 of 16 clients/),
      evidence: [expect.stringMatching(/^l3: 3 of 16/), expect.stringMatching(/^l5: 5 of 16/)],
    },
  ]);
});

it('does not say that a lock favours its holder if nobody was overtaken', () => {
  const fairness = { jain: 1, starved: 0, overtaken: 0 };
  expect(warningsOf(result([run('a', { handoffHz: 10, throughputHz: 100, fairness })]))).toEqual([]);
});
