/** Runs the workers of a benchmark on other machines. These machines have started `bench worker`. */
import { randomBytes } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { inflateRawSync } from 'node:zlib';
import { LockbenchError, type Addresses } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { Coordinator, type ClockReading } from './coordinator.js';
import { withoutPassword } from '../../backends/addresses.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { delay, every, nowMs } from '../../base/clock.js';
import type { Observer } from '../../base/observer.js';
import { packageVersion } from '../../base/packages.js';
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
import { addressOf, connectUs } from '../worker/round-trip.js';
import type { ProcessPlaces, ToProcess, WorkerProcess } from '../worker/start-workers.js';

/**
 * Timeout for all machines to join. It is long, because their containers may start at the same time as the benchmark.
 */
const joinLimitMs = 60_000;
/** Connection attempts are retried for this long, because the server may still be starting. */
const connectLimitMs = 30_000;
const retryMs = 500;
const checkEveryMs = 1000;
/** A machine sends a message every second. After this time without any message, it counts as lost. */
const silenceLimitMs = 5000;
const idBytes = 6;

export interface Machine {
  readonly name: string;
  /** Maximum error of the clock synchronisation with this machine. It is estimated from network round-trip times. */
  readonly clockErrorMs: number;
  /** Shortest round trip to each server in microseconds, by address. Null if the server did not answer. */
  readonly roundTripsUs: Readonly<Record<string, number | null>>;
}

export interface GatherOptions {
  /** The servers under test. None of them may be the coordinating server. */
  readonly tested: Addresses<NodeEndpoint>;
  readonly observer: Pick<Observer, 'phase'>;
  readonly signal: AbortSignal;
}

interface Member {
  readonly id: string;
  readonly name: string;
  readonly clock: ClockReading;
  roundTripsUs: Readonly<Record<string, number | null>>;
  heardMs: number;
  lost: string | null;
}

export class Machines implements ProcessPlaces {
  readonly #processes = new Map<number, RemoteProcess>();
  readonly #members: readonly Member[];
  readonly #stopChecking: () => void;
  #checkedMs = nowMs();
  #nextProcess = 0;
  #closed = false;

  private constructor(
    private readonly coordinator: Coordinator,
    private readonly run: string,
    private readonly clock: ClockReading,
    joined: readonly Joined[],
  ) {
    const names = joined.map(({ name }) => name);
    this.#members = joined.map(({ machine, name, clock: itsClock }, at) => {
      const before = names.slice(0, at).filter((one) => one === name).length;
      const uniqueName = before === 0 ? name : `${name} (${before + 1})`;
      return { id: machine, name: uniqueName, clock: itsClock, roundTripsUs: {}, heardMs: nowMs(), lost: null };
    });
    this.#stopChecking = every(checkEveryMs, () => this.#check());
    void coordinator.lost.then((reason) =>
      this.#loseAll(`lost the connection to the coordinating Redis server: ${reason}`),
    );
    void this.#receive();
  }

  /** Waits until enough machines have joined the run, or until `signal` is aborted. */
  static async gather(
    endpoint: NodeEndpoint,
    count: number,
    { tested, observer, signal }: GatherOptions,
  ): Promise<Machines> {
    const coordinator = await connectPatiently(endpoint, observer, signal);
    try {
      await waitForServers(Object.values(tested).flat(), observer, signal);
      await coordinator.refuseIfTested(tested.redis ?? []);
      const run = `lockbench:machines:${randomBytes(idBytes).toString('hex')}`;
      await coordinator.announce(run);
      const invitation: Invitation = { run, version: packageVersion() };
      for (let i = 0; i < count; i += 1) await coordinator.send(invitations, JSON.stringify(invitation));
      const joined: Joined[] = [];
      const untilMs = nowMs() + joinLimitMs;
      observer.phase(`waiting for ${count} ${count === 1 ? 'machine' : 'machines'}`);
      while (joined.length < count && !signal.aborted) {
        const answer = await coordinator.receive(joinedList(run));
        if (answer !== null) {
          joined.push(checked(JSON.parse(answer.toString()) as Joined));
          observer.phase(`${joined.length} of ${count} machines have joined: ${namesOf(joined)}`);
        } else if (nowMs() > untilMs) throw tooFew(joined, count);
      }
      return new Machines(coordinator, run, await coordinator.readClock(), joined);
    } catch (error) {
      coordinator.close();
      throw error;
    }
  }

  get members(): readonly Machine[] {
    return this.#members.map(({ name, clock, roundTripsUs }) => {
      return { name, clockErrorMs: (clock.roundTripNs + this.clock.roundTripNs) / 2e6, roundTripsUs };
    });
  }

  /** False if contact with one of the remote machines has been lost. */
  get isComplete(): boolean {
    return this.#members.every(({ lost }) => lost === null);
  }

  /** Address at which the machines can reach this process. */
  get localAddress(): string {
    return this.coordinator.localAddress;
  }

  startProcess(index: number, workers: number, listener: (message: FromWorker) => void): WorkerProcess {
    const member = this.#members[Math.floor((index * this.#members.length) / workers)];
    const id = this.#nextProcess;
    this.#nextProcess += 1;
    const send = (message: ToMachine): void => {
      this.coordinator.send(machineList(this.run, member.id), pack(message)).catch(() => {});
    };
    const process = new RemoteProcess(id, member.id, send, listener);
    this.#processes.set(id, process);
    void process.ended.then(() => this.#processes.delete(id));
    if (member.lost === null) send({ kind: 'start', process: id, aheadNs: this.clock.aheadNs });
    else process.end(member.lost);
    return process;
  }

  /** Tells the machines that the run has ended. They then wait for the next one. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#stopChecking();
    const endings = this.#members.map(({ id }) =>
      this.coordinator.send(machineList(this.run, id), pack({ kind: 'end' })),
    );
    await Promise.allSettled(endings);
    this.coordinator.close();
  }

  async #receive(): Promise<void> {
    while (!this.#closed) {
      try {
        const bytes = await this.coordinator.receive(runList(this.run));
        if (bytes !== null) this.#handle(unpack<FromMachine>(bytes));
      } catch (error) {
        return this.#loseAll(`cannot read messages from the worker machines: ${(error as Error).message}`);
      }
    }
  }

  #handle(message: FromMachine): void {
    const member = this.#members.find(({ id }) => id === message.machine);
    if (member === undefined) return;
    member.heardMs = nowMs();
    switch (message.kind) {
      case 'alive':
        return;
      case 'left':
        return this.#lose(member, message.reason);
      case 'round-trips':
        member.roundTripsUs = { ...member.roundTripsUs, ...message.us };
        return;
      default:
        this.#processes.get(message.process)?.receive(message);
    }
  }

  /**
   * Marks a machine as lost if it has been silent for too long. If this process was blocked, messages may still be
   * unread, so all timeouts start again.
   */
  #check(): void {
    const now = nowMs();
    const wasBusy = now - this.#checkedMs > 2 * checkEveryMs;
    this.#checkedMs = now;
    for (const member of this.#members) {
      if (wasBusy) member.heardMs = now;
      if (now - member.heardMs > silenceLimitMs)
        this.#lose(member, `it sent nothing for ${silenceLimitMs / 1000} s. Check this machine and its network`);
    }
  }

  #lose(member: Member, reason: string): void {
    if (member.lost !== null || this.#closed) return;
    member.lost = `the machine ${member.name} was lost: ${reason}`;
    for (const process of this.#processes.values()) if (process.machine === member.id) process.end(member.lost);
  }

  #loseAll(reason: string): void {
    for (const member of this.#members) this.#lose(member, reason);
  }
}

class RemoteProcess implements WorkerProcess {
  readonly ended: Promise<string>;
  end!: (reason: string) => void;
  #historyFile: string | null = null;

  constructor(
    private readonly id: number,
    readonly machine: string,
    private readonly sendToMachine: (message: ToMachine) => void,
    private readonly listener: (message: FromWorker) => void,
  ) {
    this.ended = new Promise((resolve) => (this.end = resolve));
  }

  send(message: ToProcess): void {
    if ('kind' in message && message.kind === 'task') this.#historyFile = message.task.historyFile;
    this.sendToMachine({ kind: 'tell', process: this.id, message: withoutPasswords(message) });
  }

  async kill(): Promise<void> {
    this.sendToMachine({ kind: 'kill', process: this.id });
    await this.ended;
  }

  receive(message: Extract<FromMachine, { readonly process: number }>): void {
    switch (message.kind) {
      case 'told':
        return this.listener(message.message);
      case 'ended':
        return this.end(message.reason);
      case 'records':
        if (this.#historyFile !== null) appendFileSync(this.#historyFile, inflateRawSync(message.bytes));
    }
  }
}

/** Removes the passwords of the servers. Each machine reads them from its own environment. */
function withoutPasswords(message: ToProcess): ToProcess {
  if (!('kind' in message) || message.kind !== 'task') return message;
  const { task } = message;
  return { kind: 'task', task: { ...task, endpoints: task.endpoints.map(withoutPassword) } };
}

async function connectPatiently(
  endpoint: NodeEndpoint,
  observer: Pick<Observer, 'phase'>,
  signal: AbortSignal,
): Promise<Coordinator> {
  const untilMs = nowMs() + connectLimitMs;
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await Coordinator.connect(endpoint);
    } catch (error) {
      if (signal.aborted || nowMs() > untilMs) throw error;
      if (isFirst) observer.phase(`${(error as Error).message}. Retrying for ${connectLimitMs / 1000} s`);
      await delay(retryMs);
    }
  }
}

/**
 * Waits until all servers accept connections. Does not throw on timeout, because the benchmark reports a better error
 * later.
 */
async function waitForServers(
  servers: readonly NodeEndpoint[],
  observer: Pick<Observer, 'phase'>,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = nowMs() + connectLimitMs;
  for (const server of servers)
    for (let isFirst = true; (await connectUs(server)) === null; isFirst = false) {
      if (signal.aborted || nowMs() > untilMs) return;
      if (isFirst)
        observer.phase(`${addressOf(server)} is not accepting connections. Retrying for ${connectLimitMs / 1000} s`);
      await delay(retryMs);
    }
}

function checked(joined: Joined): Joined {
  const version = packageVersion();
  if (joined.version === version) return joined;
  throw new LockbenchError(
    'BAD_ARGUMENT',
    `the machine ${joined.name} has version ${joined.version} of lockbench, but this machine has version ${version}`,
    'Install the same version on all machines.',
  );
}

function namesOf(joined: readonly Joined[]): string {
  return joined.map(({ name }) => name).join(', ');
}

function tooFew(joined: readonly Joined[], count: number): LockbenchError {
  const names = joined.length === 0 ? '' : ` (${namesOf(joined)})`;
  return new LockbenchError(
    'UNREACHABLE',
    `only ${joined.length} of ${count} machines joined within ${joinLimitMs / 1000} s${names}`,
    `Run this on each machine, with the same address as here: ${commandLine('worker --join ADDRESS')}`,
  );
}
