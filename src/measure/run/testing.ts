import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Counters, FaultContenders, GrantRows, Plan, TraceStep } from '../../contract/index.js';
import { nowNs } from '../../base/clock.js';
import { seededRandom } from '../../base/random.js';
import { openCatalogue } from '../../plan/catalogue.js';
import type { RawOptions } from '../../plan/options.js';
import { resolvePlan } from '../../plan/resolve.js';
import { sumCounters } from '../record/counters.js';
import { allocateShared, controlOf, workerColumns } from '../record/shared.js';
import { chunkFile } from '../record/run-folder.js';
import { chunkFiles } from '../record/read-history.js';
import { readAll } from '../record/testing.js';
import { readTrace, traceFile } from '../record/trace.js';
import { ServerHosts, type RunningServers } from '../../backends/open-servers.js';
import type { WorkerReport } from '../worker/protocol.js';
import { WorkerPool } from '../worker/worker-pool.js';
import { killWorkers, startWorkers } from '../worker/start-workers.js';
import { noServers } from './servers-in-use.js';
import { contenderFaults } from './contender-faults.js';
import { wholeRoundOf, workerPlanOf } from '../../rules/round-plan.js';

export async function planOf(raw: RawOptions): Promise<Plan> {
  const options = { warmup: '0', ...raw };
  return resolvePlan(options, await openCatalogue(options), 7);
}

export interface Ended {
  readonly reports: readonly (WorkerReport | string)[];
  readonly counters: Counters;
  readonly rows: GrantRows;
  readonly trace: readonly TraceStep[];
}

export interface TestRun {
  readonly plan: Plan;
  readonly servers: RunningServers;
  readonly workerPool: WorkerPool;
  readonly contenders: FaultContenders;
  readonly incidents: readonly string[];
  end(): Promise<Ended>;
  close(): Promise<void>;
}

export async function startRun(raw: RawOptions): Promise<TestRun> {
  const plan = { ...(await planOf(raw)), resource: 'memory' } as const;
  const [strategy] = plan.strategies;
  const folder = mkdtempSync(join(tmpdir(), 'lockbench-crew-'));
  const { image, persistence, keyPrefix } = plan;
  const hosts = new ServerHosts({ kind: 'auto', image, persistence, keyPrefix });
  const servers: RunningServers =
    strategy.topology.kind === 'none'
      ? noServers
      : await (await hosts.hostFor(strategy.backend)).provision(strategy.topology);
  const shared = allocateShared(plan);
  const openNs = nowNs();
  controlOf(shared).window.set([openNs, openNs + plan.durationMs * 1e6, openNs]);
  const tasks = Array.from({ length: plan.workers }, (_, index) => ({
    index,
    plan: workerPlanOf(wholeRoundOf(plan)),
    strategy,
    endpoints: servers.endpoints,
    shared,
    historyFile: chunkFile(folder, index),
    hasClientClock: false,
    traceFile: traceFile(folder, index),
    logFile: null,
    resource: null,
    measurement: 'chosen' as const,
    round: 1,
  }));
  const incidents: string[] = [];
  const started = startWorkers(plan, strategy);
  const workerPool = new WorkerPool(tasks, started, (text) => incidents.push(text));
  const close = async (): Promise<void> => {
    await killWorkers(started);
    await servers.stop();
    await hosts.close();
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await workerPool.ready();
  } catch (error) {
    await close();
    throw error;
  }
  workerPool.go([openNs, openNs + plan.durationMs * 1e6]);
  return {
    plan,
    servers,
    workerPool,
    contenders: contenderFaults(workerPool)(seededRandom(plan.seed, 'test')),
    incidents,
    end: async () => {
      const reports = await workerPool.stop();
      const { rows } = readAll(chunkFiles(folder));
      const counters = sumCounters(shared.workers.map((one) => workerColumns(one).all));
      return { reports, counters, rows, trace: readTrace(folder) };
    },
    close,
  };
}
