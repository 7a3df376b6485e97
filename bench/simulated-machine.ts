/** Simulates a remote machine with many workers. They send plausible results, but acquire no locks. */
import { noErrors } from '../src/measure/record/error-kinds.js';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { every, nowMs, nowNs, yieldTurn } from '../src/base/clock.js';
import { Coordinator } from '../src/measure/machines/coordinator.js';
import type { NodeEndpoint } from '../src/servers/endpoint.js';
import { FrameSource } from '../src/measure/record/frame.js';
import { recordNs } from '../src/measure/record/histogram.js';
import { HistoryWriter } from '../src/measure/record/history-writer.js';
import { allocateOwn, controlOf, liveIndex, workerColumns } from '../src/measure/record/shared.js';
import { compressedParts, sendParts } from '../src/measure/machines/machine-agent.js';
import {
  invitations,
  joinedList,
  machineList,
  pack,
  runList,
  unpack,
  type FromMachine,
  type Invitation,
  type ToMachine,
} from '../src/measure/machines/machine-protocol.js';
import type { FromWorker, ProcessTask, WorkerReport } from '../src/measure/worker/protocol.js';

export interface SimulatedMachine {
  readonly coordinating: NodeEndpoint;
  readonly rowsPerWorker: number;
}

const machine = 'simulated';
const locksPerSecond = 1000;
const rowsPerTurn = 10_000;

const report: WorkerReport = {
  requests: [],
  missedRequests: [],
  unserved: [],
  errors: {},
  backlog: { pending: 0, peak: 0, dropped: 0 },
  commands: 0,
  roundTrips: 0,
  expectedUpdates: [],
  waits: [],
  failures: [],
  eventLoopUtilisation: 0,
  eventLoopDelayUsP99: null,
  eventLoopDelayMsMax: null,
  kept: [],
  problem: null,
  droppedRows: 0,
  standstillMs: 0,
  cpuNs: null,
  queuedNs: null,
  pacerCpuNs: null,
  unsettled: 0,
  stillWaiting: 0,
  nodeFailures: [],
  errorTable: noErrors,
  logLines: noErrors,
  remarks: [],
  lostToOthers: [],
};

/** Acts as a remote machine for one benchmark run. Notifies the parent thread when the measurement has ended. */
export async function simulateMachine(): Promise<void> {
  const { coordinating, rowsPerWorker } = workerData as SimulatedMachine;
  const folder = mkdtempSync(join(tmpdir(), 'lockbench-simulated-'));
  const coordinator = await Coordinator.connect(coordinating);
  let invitation = null;
  while (invitation === null) invitation = await coordinator.receive(invitations);
  const { run, version } = JSON.parse(invitation.toString()) as Invitation;
  const clock = await coordinator.readClock();
  await coordinator.send(joinedList(run), JSON.stringify({ machine, name: machine, version, clock }));
  const send = (message: FromMachine): Promise<number> => coordinator.send(runList(run), pack(message));
  const tell = (process: number, message: FromWorker): Promise<number> =>
    send({ machine, kind: 'told', process, message });
  every(1000, () => void send({ machine, kind: 'alive' }));

  const frames = new Map<number, () => ReturnType<FrameSource['next']>>();
  const records = new Map<number, Promise<readonly Uint8Array[]>>();
  const start = (process: number, task: ProcessTask): void => {
    frames.set(process, simulatedFrames(task));
    records.set(process, createRecords(join(folder, String(process)), task, rowsPerWorker));
  };
  const stop = async (process: number): Promise<void> => {
    await sendParts(
      await records.get(process)!,
      (bytes) => send({ machine, kind: 'records', process, bytes }),
      () => coordinator.waiting(runList(run)),
    );
    await tell(process, { kind: 'done', report, figures: null });
  };
  for (;;) {
    const bytes = await coordinator.receive(machineList(run, machine));
    if (bytes === null) continue;
    const message = unpack<ToMachine>(bytes);
    if (message.kind === 'end') break;
    if (message.kind === 'kill') void send({ machine, kind: 'ended', process: message.process, reason: 'killed' });
    if (message.kind !== 'tell' || !('kind' in message.message)) continue;
    const { process, message: printed } = message;
    if (printed.kind === 'task') {
      start(process, printed.task);
      void tell(process, { kind: 'ready', clientOptions: {} });
    }
    if (printed.kind === 'go') every(1000, () => void tell(process, { kind: 'frame', frame: frames.get(process)!() }));
    if (printed.kind === 'stop') {
      parentPort!.postMessage(nowMs());
      void stop(process);
    }
    if (printed.kind === 'end') void send({ machine, kind: 'ended', process, reason: 'ended' });
  }
  rmSync(folder, { recursive: true, force: true });
}

/** Returns a function that creates fake progress messages for a worker. Each message covers one second. */
function simulatedFrames({ plan, index }: ProcessTask): () => ReturnType<FrameSource['next']> {
  const shared = allocateOwn(plan, index);
  const columns = workerColumns(shared.workers[index]);
  const source = new FrameSource(columns, controlOf(shared));
  return () => {
    for (let i = 0; i < locksPerSecond; i += 1) recordNs(columns.histograms.response, 1e5 * (1 + Math.random() * 100));
    columns.live[liveIndex.grantsInWindow] += locksPerSecond;
    return source.next(nowNs());
  };
}

/**
 * Generates the compressed log of one fake worker, in which each client uses its own lock. Call this early, so that the
 * compression does not count as the coordinator's time. Real workers compress on their own machines.
 */
async function createRecords(file: string, { plan, index }: ProcessTask, rows: number): Promise<readonly Uint8Array[]> {
  let atNs = nowNs();
  const writer = await HistoryWriter.open(file, index, () => atNs);
  const stepNs = (plan.durationMs * 1e6) / Math.max(1, rows);
  for (let row = 0; row < rows; row += 1) {
    const contender = index * plan.contenders + (row % plan.contenders);
    writer.add({
      enterNs: atNs,
      leaveNs: atNs + stepNs / 2,
      validUntilNs: atNs + 2e9,
      sendDelayNs: 0,
      acquireNs: 1e5 + (row % 997) * 100,
      releaseNs: 5e4 + (row % 491) * 100,
      key: contender,
      contender,
      flags: 1,
    });
    atNs += stepNs;
    if (row % rowsPerTurn === 0) await yieldTurn();
  }
  await writer.close();
  const parts: Uint8Array[] = [];
  for await (const part of compressedParts(file)) parts.push(part);
  return parts;
}
