/** Known answers for latencies and capacity. */
import { formatNumber } from '../../src/base/units.js';
import { overloadOfRun } from '../../src/measure/metrics/run-validity.js';
import { rateRangeOf } from '../../src/measure/sweeps/rate-search.js';
import type { Sweep } from '../../src/measure/sweeps/sweep.js';
import { overloadTexts } from '../../src/reports/benchmark/diagnosis.js';
import type { ScorecardRow } from '../../src/scorecard/row.js';
import { factorOf, freeKeys, lockbench, medians, run, turns, type Part, type Row, type Tolerance } from './part.js';
import { queuePart } from './queue.js';
import { plainRateHz } from './redis-benchmark.js';

const realJobs = '--hold p50=30ms,p99=800ms --load random --keys 100000 --key-choice zipf --latency 1ms';

async function plainClientRows(): Promise<readonly Row[]> {
  const all: Row[][] = [];
  for (const _ of turns) {
    const hz = await plainRateHz(1, 50_000);
    const ours = run(`--strategy single@client=pipelined ${freeKeys} --workers 1 --contenders 1 --duration 3s`);
    all.push([['mean time of SET NX PX in µs', 1e6 / hz, ours.waitUs.mean!, factorOf(1.5)]]);
  }
  return medians(all);
}

function freezeRows(): readonly Row[] {
  const { requests, waitUs, series, faults } = run(
    '--strategy single --keys 1000 --hold 0 --rate 200 --duration 10s --fault freeze@4s+2s',
  );
  const halfway = series.find(({ tMs }) => tMs > 5100)!;
  return [
    ['requests', 2000, requests!.succeeded + requests!.gaveUp + requests!.failed + requests!.open],
    ['longest time without an acquire, in ms', 2000, faults[0]!.longestGap!.ms],
    ['mean wait in ms', 200, waitUs.mean! / 1000],
    ['p90 in ms', 1000, waitUs.p90! / 1000],
    ['p99 in ms', 1900, waitUs.p99! / 1000],
    ['p50 in the chart, from 5 s to 5.25 s, in ms', 875, halfway.p50Us! / 1000],
  ];
}

function capacityRows(): readonly Row[] {
  const even = '--strategy single --keys 1 --hold 10ms';
  const uneven = `--strategy single ${realJobs} --workers 2 --contenders 25 --ttl 5s`;
  const ofScorecard = (load: string): readonly [number, string] => {
    const { mostHz, command } = lockbench<{ rows: ScorecardRow[] }>(`scorecard --strategy single ${load}`).rows[0]!
      .underLoad!;
    return [mostHz!, command.replace(/.*?(?=--strategy)| --rate \S+/g, '')];
  };
  const ofSearch = (options: string): number =>
    rateRangeOf(lockbench<Sweep>(`${options} --rate max`).runs, 'single').met!.rateHz;
  const promises: Record<string, () => readonly [hz: number, options: string]> = {
    'scorecard, even': () => ofScorecard('--keys 1 --hold 10ms --clients 8 --rate 40'),
    'ramp, even': () => [run(`${even} --rate 20..200`).capacityHz!, even],
    '`--rate max`, even': () => [ofSearch(even), even],
    'scorecard, uneven': () => ofScorecard(`${realJobs} --clients 50 --rate 100`),
    'ramp, uneven': () => [run(`${uneven} --rate 40..400`).capacityHz!, uneven],
    '`--rate max`, uneven': () => [ofSearch(uneven), uneven],
  };
  return Object.entries(promises).flatMap(([name, promise]) => {
    const [hz, options] = promise();
    const seconds = name.endsWith('uneven') ? 60 : 20;
    return [0.9, 1.2].map((factor): Row => {
      const tried = run(`${options} --rate ${(factor * hz).toFixed(1)} --duration ${seconds}s`);
      const overload = overloadOfRun(tried);
      return [
        `${name}: ${factor} × ${formatNumber(hz)}${overload === null ? '' : ` (${overloadTexts[overload]})`}`,
        factor * hz,
        tried.throughputHz!,
        { text: factor < 1 ? 'sustained' : 'not sustained', holds: () => (overload === null) === factor < 1 },
      ];
    });
  });
}

/** Runs a fair lock with a queue that never empties, once with a worker for each client and once with one for all. */
function handoffRows(holdMs: number, latencyMs: number): readonly Row[] {
  const load = `--hold ${holdMs}ms --latency ${latencyMs}ms`;
  const runWith = (clients: string) => run(`--strategy single-fair --keys 1 --think 0 ${load} ${clients} -d 10s`);
  const apart = runWith('--workers 4 --contenders 1');
  const together = runWith('--workers 1 --contenders 4');
  const mostHz = (remoteShare: number): number => 1000 / (holdMs + remoteShare * latencyMs);
  const remoteShare = 1 - (together.localHandoffShare ?? 0);
  return [
    [`\`${load}\`, one client per worker`, mostHz(1), apart.throughputHz!, justBelow],
    [`\`${load}\`, all clients in one worker`, mostHz(remoteShare), together.throughputHz!, justBelow],
  ];
}

const justBelow: Tolerance = {
  text: 'up to 15 % below',
  holds: (expected, measured) => measured <= expected && measured >= 0.85 * expected,
};

export const loadParts: Readonly<Record<string, Part>> = {
  client: {
    title: 'One client against redis-benchmark',
    subject:
      'lockbench and `redis-benchmark` each send one command at a time. lockbench also generates a token and runs in Node instead of C, so it should be somewhat slower.',
    method: `The values are medians of ${turns.length} runs.`,
    rows: plainClientRows,
  },
  queue: queuePart,
  key: {
    title: 'The throughput limit of a hot key',
    subject:
      'One of 50 keys gets 90.2 % of the jobs, and each job takes 20 ms. That key limits the total to 1 / (20 ms × 0.902) jobs per second. The formula ignores the handoff time, so the ratio should be slightly below 1.',
    rows: () => [
      [
        'acquires per second',
        1000 / 20 / 0.902,
        run('--strategy single-fair --keys 50 --key-choice hot --hold 20ms --think 0 --duration 30s').throughputHz!,
      ],
    ],
  },
  latency: {
    title: 'Capacity with network latency',
    subject:
      'Between workers, a fair lock passes a busy key on in one round trip: the release travels to the server, and the grant to the next client. So a key allows at most one job per hold time plus round trip. A handoff [within a worker](../../docs/method.md#handoffs-within-a-worker) saves the round trip. The rows give the acquires per second of `single-fair` on one key, which must not exceed that limit.',
    method:
      'Four clients without think time run for 10 s. With all clients in one worker, the limit counts a round trip only for the handoffs that the run did not report as local.',
    rows: () => [...handoffRows(20, 10), ...handoffRows(40, 30)],
  },
  freeze: {
    title: 'A freeze of known length',
    subject:
      'The server is frozen from 4 s to 6 s of a 10 s run, at 200 requests per second. The expected values assume that each request of those two seconds waits exactly until the server resumes. A load generator with coordinated omission would report far lower waits.',
    rows: freezeRows,
  },
  capacity: {
    title: 'Reported capacity',
    isOwnAnswer: true,
    subject:
      'The scorecard, a ramp and `--rate max` each report the highest rate that a lock can [sustain](../../docs/load-test.md#find-the-capacity). A run at 0.9 times that rate must be sustained, and a run at 1.2 times that rate must not. Here, "expected" is the requested rate, and "measured" is the rate that the run reached.',
    method: `The "even" load is one key with jobs of 10 ms, which allows 100 jobs per second. Its runs last 20 s. The "uneven" load is \`${realJobs}\` with 50 clients, which allows 161 per second. Its runs last 60 s, because one long job can decide a shorter run.`,
    rows: capacityRows,
  },
};
