/**
 * `npm run bench:check`: measures the time and memory that `bench check` needs to search a log for lock violations. The
 * script generates this log.
 * `--grants` sets the number of acquired locks in the log. `--endless` adds a lock that is held for the whole run.
 */
import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { nowNs } from '../src/base/clock.js';
import { seededRandom } from '../src/base/random.js';
import { checkCommand } from '../src/cli/check.js';
import { rowFlags, type Plan } from '../src/contract/index.js';
import { openCatalogue } from '../src/plan/catalogue.js';
import { resolvePlan } from '../src/plan/resolve.js';
import { Chunk, type Row } from '../src/measure/record/chunks.js';
import { noCounts } from '../src/measure/record/counters.testing.js';
import type { Round } from '../src/measure/record/round.js';
import { chunkFile } from '../src/measure/record/run-folder.js';
import { result, run } from '../src/reports/benchmark/testing.js';
import { readRounds } from '../src/stored/round.js';
import { WaitSplitter } from '../src/measure/run/wait-breakdown.js';

const { values } = parseArgs({
  options: {
    grants: { type: 'string', default: '1e6,1e7' },
    workers: { type: 'string', default: '2' },
    contenders: { type: 'string', default: '32' },
    keys: { type: 'string', default: '1000' },
    endless: { type: 'boolean', default: false },
    judge: { type: 'string' },
  },
});

const openNs = 1e12;
const ttlNs = 10e9;

class RecordFile {
  readonly #fd: number;
  #chunk = new Chunk();

  constructor(
    path: string,
    private readonly worker: number,
  ) {
    this.#fd = openSync(path, 'w');
  }

  add(row: Row, lowestOpenNs: () => number): void {
    this.#chunk.add(row);
    if (this.#chunk.full) this.#flush(lowestOpenNs());
  }

  close(lowestOpenNs: number): void {
    if (this.#chunk.count > 0) this.#flush(lowestOpenNs);
    closeSync(this.#fd);
  }

  #flush(lowestOpenNs: number): void {
    writeSync(this.#fd, this.#chunk.seal(this.worker, lowestOpenNs));
    this.#chunk = new Chunk();
  }
}

/**
 * Writes the records of a simulated run, in which the locks work correctly. Returns the time of the last release in ns.
 */
function writeHistory(folder: string, plan: Plan, grants: number): number {
  const all = plan.workers * plan.contenders;
  const random = seededRandom(1);
  const files = Array.from({ length: plan.workers }, (_, worker) => new RecordFile(chunkFile(folder, worker), worker));
  const freeNs = new Float64Array(plan.keys).fill(openNs);
  const rows = Array.from({ length: all }, (_, contender): Row => {
    return { ...noTimes, key: 0, contender, flags: rowFlags.measured };
  });
  // With the option `--endless`, the last contender holds a lock of its own until the end of the run.
  const endless = values.endless ? rows.pop()! : null;
  const nextGrant = (row: Row, fromNs: number): void => {
    row.key = Math.floor(random() * (plan.keys - (endless === null ? 0 : 1)));
    row.enterNs = Math.floor(Math.max(fromNs, freeNs[row.key]) + 200e3 + random() * 100e3);
    row.leaveNs = Math.floor(row.enterNs + 1e6 + random() * 1e6);
    row.validUntilNs = row.enterNs + ttlNs;
    row.acquireNs = row.enterNs - fromNs;
    row.releaseNs = Math.floor(100e3 + random() * 100e3);
    freeNs[row.key] = row.leaveNs;
  };
  const doneNs = (row: Row): number => row.leaveNs + row.releaseNs;
  if (endless !== null) Object.assign(endless, { key: plan.keys - 1, enterNs: openNs + 1, validUntilNs: Infinity });
  for (const row of rows) nextGrant(row, openNs);
  const lowestOpenNs = (worker: number): number => {
    const own = [...rows, ...(endless === null ? [] : [endless])].filter((row) => workerOf(plan, row) === worker);
    return own.reduce((ns, { enterNs }) => Math.min(ns, enterNs), Infinity);
  };
  const queue = new TimeQueue(rows, doneNs);
  let lastNs = openNs;
  for (let i = endless === null ? 0 : 1; i < grants; i += 1) {
    const row = queue.first;
    lastNs = doneNs(row);
    const worker = workerOf(plan, row);
    files[worker].add(row, () => lowestOpenNs(worker));
    nextGrant(row, lastNs);
    queue.firstChanged();
  }
  if (endless !== null) files[workerOf(plan, endless)].add({ ...endless, leaveNs: lastNs }, () => lastNs);
  for (const file of files) file.close(lastNs);
  return lastNs;
}

const noTimes = { enterNs: 0, leaveNs: 0, validUntilNs: 0, sendDelayNs: 0, acquireNs: 0, releaseNs: 0 };

function workerOf(plan: Plan, { contender }: Row): number {
  return Math.floor(contender / plan.contenders);
}

/**
 * A binary heap of rows. `first` is the row with the earliest time. After changing the time of this row, call
 * `firstChanged`.
 */
class TimeQueue {
  constructor(
    private readonly rows: Row[],
    private readonly atNs: (row: Row) => number,
  ) {
    rows.sort((a, b) => atNs(a) - atNs(b));
  }

  get first(): Row {
    return this.rows[0];
  }

  firstChanged(): void {
    const { rows, atNs } = this;
    const moved = rows[0];
    let at = 0;
    for (let child = 1; child < rows.length; child = 2 * at + 1) {
      if (child + 1 < rows.length && atNs(rows[child + 1]) < atNs(rows[child])) child += 1;
      if (atNs(rows[child]) >= atNs(moved)) break;
      rows[at] = rows[child];
      at = child;
    }
    rows[at] = moved;
  }
}

async function writeRun(folder: string, grants: number): Promise<void> {
  const { workers, contenders, keys } = values;
  const raw = { strategy: 'single', workers, contenders, keys, workload: 'hold', ttl: '10s' };
  const plan = resolvePlan(raw, await openCatalogue(), 1);
  const history = join(folder, 'history', '01-single-r1');
  mkdirSync(history, { recursive: true });
  const closeNs = writeHistory(history, plan, grants);
  const round: Pick<Round, 'strategy' | 'measurement' | 'round' | 'history' | 'memory' | 'nodeNames'> = {
    strategy: plan.strategies[0].label,
    measurement: 'chosen',
    round: 1,
    memory: null,
    nodeNames: ['server 1'],
    history: {
      counters: { ...noCounts(), attempts: grants, grants, released: grants },
      cell: null,
      waits: [],
      windowNs: [openNs, closeNs],
      lost: [],
      keysLeft: [],
      silentServers: 0,
      unreachable: [],
      disturbances: [],
      doubts: [],
      standstillMs: 0,
      faults: [],
    },
  };
  writeFileSync(join(folder, 'plan.json'), JSON.stringify(plan));
  writeFileSync(join(folder, 'summary.json'), JSON.stringify(result([run(plan.strategies[0].label)])));
  writeFileSync(join(history, 'round.json'), JSON.stringify(round));
}

interface ProcessUsage {
  readonly cpuSeconds: number;
  readonly peakMb: number;
}

/** Runs `bench check` in a new process. Returns the time and memory used, including process startup. */
function evaluate(folder: string): Promise<ProcessUsage & { readonly seconds: number }> {
  const startNs = nowNs();
  const args = [fileURLToPath(import.meta.url), '--judge', folder];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  let used: ProcessUsage = { cpuSeconds: NaN, peakMb: NaN };
  child.on('message', (message: ProcessUsage) => (used = message));
  return new Promise((resolve, reject) =>
    child.on('close', (code) =>
      code === 0
        ? resolve({ seconds: (nowNs() - startNs) / 1e9, ...used })
        : reject(new Error(`bench check ended with ${code}`)),
    ),
  );
}

/** Measures the wait breakdown, which a run computes in its own pass over the same records. */
function breakdownCost(folder: string): string {
  const { rows } = readRounds(folder)[0].history(() => {});
  const bytesBefore = process.memoryUsage().arrayBuffers;
  const splitter = new WaitSplitter(rows, Number(values.workers) * Number(values.contenders));
  const mb = (process.memoryUsage().arrayBuffers - bytesBefore) / 2 ** 20;
  let ns = 0;
  for (const block of rows.blocks()) {
    const startNs = nowNs();
    splitter.rows(block);
    ns += nowNs() - startNs;
  }
  return `the wait breakdown adds ${(ns / 1e9).toFixed(2)} s and ${mb.toFixed(0)} MB`;
}

async function main(): Promise<void> {
  for (const text of values.grants.split(',')) {
    const grants = Number(text);
    if (!Number.isInteger(grants) || grants < 1) throw new Error(`--grants: got ${text}, expected whole numbers`);
    const folder = mkdtempSync(join(tmpdir(), 'lockbench-check-'));
    try {
      await writeRun(folder, grants);
      const { seconds, cpuSeconds, peakMb } = await evaluate(folder);
      const words = [
        `${grants.toLocaleString('en')} acquires: ${seconds.toFixed(2)} s, ${cpuSeconds.toFixed(2)} s of CPU time`,
        `${Math.round(grants / seconds).toLocaleString('en')} acquires/s`,
        `at most ${peakMb.toFixed(0)} MB`,
        breakdownCost(folder),
        `load average ${loadavg()[0].toFixed(1)}`,
      ];
      process.stdout.write(`${words.join(', ')}\n`);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }
}

if (values.judge === undefined) await main();
else {
  process.exitCode = await checkCommand({ _: ['check', values.judge] });
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  process.send!({ cpuSeconds: (userCPUTime + systemCPUTime) / 1e6, peakMb: maxRSS / 1024 } satisfies ProcessUsage);
}
