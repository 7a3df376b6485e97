/**
 * Runs workers on this machine for a benchmark that was started on another machine. Waits for an invitation on the
 * coordinating Redis server, starts the worker processes, and forwards their messages.
 */
import { randomBytes } from 'node:crypto';
import { createReadStream, existsSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { env } from 'node:process';
import { promisify } from 'node:util';
import { deflateRaw } from 'node:zlib';
import { newTempFolder } from '../../base/temp-folder.js';
import { LockbenchError, type StrategyPlan } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { Coordinator } from './coordinator.js';
import { withLogin } from '../../backends/addresses.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { clockShiftVariable, delay, every } from '../../base/clock.js';
import { packageVersion } from '../../base/packages.js';
import { shellQuoted } from '../../base/shell-text.js';
import { errorData } from '../../contract/errors.js';
import {
  invitations,
  joinedList,
  machineList,
  pack,
  runList,
  unpack,
  type FromMachine,
  type Invitation,
  type Joined,
  type ToMachine,
} from './machine-protocol.js';
import type { FromWorker } from '../worker/protocol.js';
import { addressOf, roundTripUs } from '../worker/round-trip.js';
import { startLocalProcess, type ToProcess, type WorkerProcess } from '../worker/start-workers.js';
import { isReservedVariable } from '../../rules/env-values.js';

const retryMs = 1000;
const aliveEveryMs = 1000;
const bytesPerMessage = 2 ** 20;
/** Limit for unread messages, to save memory on the Redis server. Above this limit, the sender pauses. */
const waitingLimit = 64;
const idBytes = 6;
const compress = promisify(deflateRaw);

export interface AgentOptions {
  readonly endpoint: NodeEndpoint;
  /** The only lock files and commands that a remote benchmark may run here. They come from the local command line. */
  readonly ownLocks: readonly string[];
  readonly note: (text: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Serves remote benchmark runs, one after another. Resolves when `signal` is aborted, or after one run if `once` is
 * true.
 */
export async function serveRuns(options: AgentOptions, once: boolean): Promise<void> {
  const { endpoint, note, signal } = options;
  let lastError = '';
  while (!signal.aborted) {
    let coordinator: Coordinator | null = null;
    try {
      coordinator = await Coordinator.connect(endpoint);
      note(`waiting for work from ${endpoint.host}:${endpoint.port}`);
      lastError = '';
      if ((await serveFrom(coordinator, options)) && once) return;
    } catch (error) {
      const { message } = error as Error;
      if (message !== lastError) note(`${message}. Retrying until it succeeds`);
      lastError = message;
      await delay(retryMs);
    } finally {
      coordinator?.close();
    }
  }
}

/** Waits for an invitation to a benchmark run, and serves that run. Returns false if interrupted while waiting. */
async function serveFrom(coordinator: Coordinator, options: AgentOptions): Promise<boolean> {
  const { note, signal } = options;
  while (!signal.aborted) {
    const bytes = await coordinator.receive(invitations);
    if (bytes === null) continue;
    const { run, version } = JSON.parse(bytes.toString()) as Invitation;
    // The benchmark that sent this invitation may have ended in the meantime.
    if (!(await coordinator.isAnnounced(run))) continue;
    const machine = randomBytes(idBytes).toString('hex');
    const own = packageVersion();
    const joined: Joined = { machine, name: hostname(), version: own, clock: await coordinator.readClock() };
    await coordinator.send(joinedList(run), JSON.stringify(joined));
    if (version !== own) {
      note(`rejected a run from lockbench ${version}, because this machine has version ${own}`);
      continue;
    }
    note('a run has started');
    note(await new RunOnMachine(coordinator, run, joined, options).work());
    return true;
  }
  return false;
}

interface OwnProcess {
  readonly worker: WorkerProcess;
  readonly historyFile: string;
}

class RunOnMachine {
  readonly #folder = newTempFolder('lockbench-worker-');
  readonly #processes = new Map<number, OwnProcess>();
  readonly #measured = new Set<string>();
  #ending: string | null = null;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly run: string,
    private readonly joined: Joined,
    private readonly options: AgentOptions,
  ) {}

  /** Handles messages from the benchmark until the run ends. Returns the reason why it ended. */
  async work(): Promise<string> {
    const { coordinator, run, joined, options } = this;
    const stopReporting = every(aliveEveryMs, () => void this.#reportAlive().catch(() => {}));
    void coordinator.lost.then(
      () => (this.#ending ??= 'the run has ended: lost the connection to the coordinating Redis server'),
    );
    try {
      while (this.#ending === null && !options.signal.aborted) {
        const bytes = await coordinator.receive(machineList(run, joined.machine));
        if (bytes !== null) this.#handle(unpack<ToMachine>(bytes));
      }
      if (this.#ending === null) await this.#send({ kind: 'left', reason: 'its lockbench worker process was stopped' });
    } catch (error) {
      this.#ending ??= `the run has ended: ${(error as Error).message}`;
    } finally {
      stopReporting();
      await Promise.all([...this.#processes.values()].map(({ worker }) => worker.kill()));
      rmSync(this.#folder, { recursive: true, force: true });
    }
    return this.#ending ?? 'the run was interrupted on this machine';
  }

  async #reportAlive(): Promise<void> {
    await this.#send({ kind: 'alive' });
    if (!(await this.coordinator.isAnnounced(this.run)))
      this.#ending ??= 'lost contact with the process that started the run';
  }

  #handle(message: ToMachine): void {
    switch (message.kind) {
      case 'end':
        this.#ending = 'the run has ended';
        return;
      case 'start':
        return this.#start(message.process, this.joined.clock.aheadNs - message.aheadNs);
      case 'kill':
        void this.#processes.get(message.process)?.worker.kill();
        return;
      case 'tell':
        this.#tell(message.process, message.message);
    }
  }

  #start(process: number, clockShiftNs: number): void {
    const historyFile = join(this.#folder, `${process}.chunk`);
    const worker = startLocalProcess((message) => void this.#passOn(process, message).catch(() => {}), {
      ...(this.options.ownLocks.length > 0 ? env : {}),
      [clockShiftVariable]: String(clockShiftNs),
    });
    this.#processes.set(process, { worker, historyFile });
    void worker.ended.then((reason) => {
      this.#processes.delete(process);
      this.#send({ kind: 'ended', process, reason }).catch(() => {});
    });
  }

  #tell(process: number, message: ToProcess): void {
    const own = this.#processes.get(process);
    try {
      own?.worker.send(this.#ownMessage(message, own.historyFile));
    } catch (error) {
      this.#send({ kind: 'told', process, message: { kind: 'failed', error: errorData(error) } }).catch(() => {});
    }
  }

  /** Adapts a message for a worker on this machine: inserts the local file paths, passwords and addresses. */
  #ownMessage(message: ToProcess, historyFile: string): ToProcess {
    if (!('kind' in message)) return { ...message, strategy: this.#ownStrategy(message.strategy) };
    if (message.kind !== 'task') return message;
    const { task } = message;
    const { endpoint } = this.options;
    const { backend } = task.strategy;
    this.#measureRoundTrips(task.endpoints);
    return {
      kind: 'task',
      task: {
        ...task,
        strategy: this.#ownStrategy(task.strategy),
        endpoints: task.endpoints.map((one) => withLogin(backend, one, process.env)),
        historyFile: task.historyFile === null ? null : historyFile,
        traceFile: null,
        resource:
          task.resource === null || !isLoopback(task.resource.host)
            ? task.resource
            : { ...task.resource, host: endpoint.host },
      },
    };
  }

  #ownStrategy<S extends Pick<StrategyPlan, 'file' | 'envValues'>>(strategy: S): S {
    const { file, envValues = {} } = strategy;
    const reserved = Object.keys(envValues).find(isReservedVariable);
    if (reserved !== undefined)
      throw new LockbenchError(
        'BAD_PLUGIN',
        `the machine ${this.joined.name} refuses to set ${reserved}, because that variable controls how programs start`,
      );
    if (file === null) return strategy;
    const own = this.options.ownLocks.find((one) => basename(one) === basename(file));
    if (own !== undefined) return { ...strategy, file: own };
    throw new LockbenchError(
      'BAD_PLUGIN',
      `the machine ${this.joined.name} refuses to run ${basename(file)}, because a worker runs only the files and commands listed in its own --strategy`,
      `Start the worker there with: ${commandLine(`worker --join ... --strategy ${shellQuoted(basename(file))}`)}`,
    );
  }

  async #passOn(process: number, message: FromWorker): Promise<void> {
    if (message.kind === 'done' || message.kind === 'crashed') await this.#sendRecords(process);
    await this.#send({ kind: 'told', process, message });
  }

  async #sendRecords(process: number): Promise<void> {
    const file = this.#processes.get(process)?.historyFile;
    if (file === undefined || !existsSync(file)) return;
    await sendParts(
      compressedParts(file),
      (bytes) => this.#send({ kind: 'records', process, bytes }),
      () => this.coordinator.waiting(runList(this.run)),
    );
    await rm(file);
  }

  #measureRoundTrips(endpoints: readonly NodeEndpoint[]): void {
    const unknown = endpoints.filter((endpoint) => !this.#measured.has(addressOf(endpoint)));
    if (unknown.length === 0) return;
    for (const endpoint of unknown) this.#measured.add(addressOf(endpoint));
    void Promise.all(unknown.map(async (endpoint) => [addressOf(endpoint), await roundTripUs(endpoint)] as const))
      .then((found) => this.#send({ kind: 'round-trips', us: Object.fromEntries(found) }))
      .catch(() => {});
  }

  #send(message: MessageOf<FromMachine>): Promise<number> {
    const { machine } = this.joined;
    return this.coordinator.send(runList(this.run), pack({ ...message, machine } as FromMachine));
  }
}

export async function* compressedParts(file: string): AsyncGenerator<Uint8Array> {
  for await (const part of createReadStream(file, { highWaterMark: bytesPerMessage }))
    yield await compress(part as Buffer, { level: 1 });
}

/**
 * Sends the parts of a file, and pauses while the receiver has too many unread messages.
 * @param send Sends one part, and returns the number of unread messages.
 * @param waiting Returns the number of unread messages.
 */
export async function sendParts(
  parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  send: (bytes: Uint8Array) => Promise<number>,
  waiting: () => Promise<number>,
): Promise<void> {
  for await (const part of parts) {
    let count = await send(part);
    while (count > waitingLimit) {
      await delay(10);
      count = await waiting();
    }
  }
}

type MessageOf<M> = M extends unknown ? Omit<M, 'machine'> : never;

function isLoopback(host: string): boolean {
  return host === '::1' || host.startsWith('127.') || host.startsWith('::ffff:127.');
}
