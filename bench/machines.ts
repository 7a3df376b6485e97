/**
 * `npm run bench:machines`: measures the overhead of distributed benchmarks (`--machines`), using only this machine.
 * `--only` selects one of the measurements.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isMainThread, Worker } from 'node:worker_threads';
import { nowMs } from '../src/base/clock.js';
import { silent } from '../src/base/observer.js';
import { freshSeed, seededRandom } from '../src/base/random.js';
import { clusteredBootstrap } from '../src/base/statistics.js';
import { threadTimes } from '../src/base/thread-times.js';
import { Coordinator } from '../src/measure/machines/coordinator.js';
import { ServerHosts } from '../src/backends/open-servers.js';
import type { NodeEndpoint } from '../src/servers/endpoint.js';
import type { Plan, Result } from '../src/contract/index.js';
import { openCatalogue } from '../src/plan/catalogue.js';
import type { RawOptions } from '../src/plan/options.js';
import { resolvePlan } from '../src/plan/resolve.js';
import { runBenchmark } from '../src/measure/run/benchmark.js';
import { serveRuns } from '../src/measure/machines/machine-agent.js';
import { Machines } from '../src/measure/machines/machines.js';
import { simulateMachine, type SimulatedMachine } from './simulated-machine.js';

const pairs = 40;
const connections = 20;
const out = mkdtempSync(join(tmpdir(), 'lockbench-machines-'));

async function planOf(options: RawOptions, tested: readonly NodeEndpoint[] = []): Promise<Plan> {
  const raw = { warmup: '200ms', ...options };
  return resolvePlan(raw, await openCatalogue(raw), freshSeed(), tested.length === 0 ? {} : { redis: tested });
}

function gather(coordinating: NodeEndpoint): Promise<Machines> {
  return Machines.gather(coordinating, 1, { tested: {}, observer: silent, signal: new AbortController().signal });
}

/** Measures the error of the clock synchronisation. Everything runs on one machine, so the true clock offset is 0. */
async function clocks(coordinating: NodeEndpoint): Promise<string> {
  const readings = [];
  for (let i = 0; i < connections; i += 1) {
    const coordinator = await Coordinator.connect(coordinating);
    readings.push(await coordinator.readClock());
    coordinator.close();
  }
  const aheadNs = readings.map((one) => one.aheadNs);
  const spreadUs = (Math.max(...aheadNs) - Math.min(...aheadNs)) / 1e3;
  const roundTripUs = Math.max(...readings.map(({ roundTripNs }) => roundTripNs)) / 1e3;
  return `${connections} machines start within ${spreadUs.toFixed(0)} us (round trip ${roundTripUs.toFixed(0)} us)`;
}

/**
 * Compares the throughput of two workers. One is started directly, the other in the same way as on a remote machine.
 */
async function witness(coordinating: NodeEndpoint, tested: NodeEndpoint): Promise<string> {
  const plan = await planOf(
    { strategy: 'single', machines: 1, 'key-choice': 'own', hold: 0, think: 0, duration: '1s' },
    [tested],
  );
  const stopping = new AbortController();
  const options = { endpoint: coordinating, ownLocks: [], note: () => {}, signal: stopping.signal };
  const serving = serveRuns(options, false);
  const machines = await gather(coordinating);
  const rateHz = async (where: Machines | null): Promise<number> => {
    const external = { redis: [tested] };
    const { runs }: Result = await runBenchmark(plan, { out, external, machines: where, control: false });
    return runs[0].throughputHz ?? NaN;
  };
  const ratios: number[] = [];
  for (let pair = 0; pair < pairs; pair += 1) {
    const earlierHz = pair % 2 === 0 ? null : await rateHz(machines);
    const localHz = await rateHz(null);
    ratios.push((earlierHz ?? (await rateHz(machines))) / localHz);
  }
  await machines.close();
  stopping.abort();
  await serving;
  const { estimate, low, high } = clusteredBootstrap(
    ratios.map((ratio) => [ratio]),
    seededRandom(freshSeed(), 'witness'),
  )!;
  return `a remote worker is ${estimate.toFixed(3)} times as fast as a local one (95 %: ${low.toFixed(3)} to ${high.toFixed(3)})`;
}

/**
 * Runs a benchmark with simulated remote workers. Returns the coordinator's CPU usage, and the time that it needs to
 * build the final result.
 */
async function simulated(
  coordinating: NodeEndpoint,
  workers: number,
  rowsPerWorker: number,
  duration: string,
): Promise<{ readonly cpuRatio: number; readonly resultMs: number }> {
  const data: SimulatedMachine = { coordinating, rowsPerWorker };
  const thread = new Worker(new URL(import.meta.url), { workerData: data });
  const stopped = new Promise<number>((resolve) => thread.once('message', resolve));
  const machines = await gather(coordinating);
  const plan = { ...(await planOf({ strategy: 'none', machines: 1, rate: 1000, duration })), workers };
  let begin: { readonly cpuNs: number; readonly atMs: number } | null = null;
  let cpuRatio = 0;
  const observer = {
    ...silent,
    tick: () => {
      const now = { cpuNs: threadTimes()!.cpuNs, atMs: nowMs() };
      begin ??= now;
      cpuRatio = (now.cpuNs - begin.cpuNs) / 1e6 / Math.max(1, now.atMs - begin.atMs);
    },
  };
  await runBenchmark(plan, { out, observer, machines, control: false });
  const endMs = nowMs();
  await machines.close();
  await thread.terminate();
  return { cpuRatio, resultMs: endMs - (await stopped) };
}

async function frames(coordinating: NodeEndpoint): Promise<string> {
  const { cpuRatio } = await simulated(coordinating, 200, 0, '10s');
  return `200 workers need ${(100 * cpuRatio).toFixed(1)} % of one core of the machine that runs the benchmark`;
}

async function records(coordinating: NodeEndpoint): Promise<string> {
  const { resultMs } = await simulated(coordinating, 10, 1e6, '60s');
  return `the result of 10 workers with 1 million acquires each takes ${(resultMs / 1000).toFixed(1)} s after the measurement`;
}

const measurements = { clocks, witness, frames, records } as const;

if (isMainThread) {
  const { values } = parseArgs({ options: { only: { type: 'string' } } });
  const hosts = new ServerHosts({ kind: 'process', image: '', persistence: 'none', keyPrefix: 'lockbench:' });
  try {
    const host = await hosts.hostFor('redis');
    const { endpoints } = await host.provision({ kind: 'quorum', nodes: 2, replicas: 0 });
    for (const [name, measure] of Object.entries(measurements)) {
      if (values.only !== undefined && values.only !== name) continue;
      process.stdout.write(`${name}: ${await measure(endpoints[0], endpoints[1])}\n`);
    }
  } finally {
    await hosts.close();
    rmSync(out, { recursive: true, force: true });
  }
} else await simulateMachine();
