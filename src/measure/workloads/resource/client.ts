/**
 * Connects a worker to the process that stores the test data. If the connection is lost, pending operations fail. They
 * are not retried, because they may already have been executed.
 */
import { connect, type Socket } from 'node:net';
import { LockbenchError } from '../../../contract/index.js';
import { backgroundDelay } from '../../../base/clock.js';
import { Fifo } from '../../../base/fifo.js';
import {
  answerBytes,
  FrameCutter,
  frameId,
  helloFrame,
  readAnswer,
  requestFrame,
  visitFrame,
  type ResourceAddress,
} from './frames.js';
import type { Operation } from './ledger.js';
import { errorText } from '../../../base/error-text.js';

const connectMs = 5000;
const idLimit = 2 ** 32;

interface PendingOperation {
  readonly id: number;
  readonly resolve: (value: number | null) => void;
  readonly reject: (error: Error) => void;
}

interface RemoteResource {
  read(item: number): Promise<number | null>;
  write(item: number, value: number): Promise<boolean>;
}

interface ContenderResource {
  /**
   * Returns access to the test data for one critical section.
   * @param grant Number of earlier acquires by this client
   */
  section(key: number, grant: number, fence: bigint | undefined): RemoteResource;
}

class ResourceClient {
  readonly #pending = new Fifo<PendingOperation>();
  readonly #cutter = new FrameCutter(answerBytes);
  #nextId = 0;
  #error: LockbenchError | null = null;
  #closing = false;

  constructor(
    private readonly socket: Socket,
    private readonly onLost: (error: LockbenchError) => void,
  ) {
    socket.on('data', (data: Buffer) => this.#handleAnswers(this.#cutter.push(data)));
    socket.on('error', (error) => this.#fail(error.message));
    socket.on('close', () => this.#fail('it was closed'));
  }

  use(contender: number): ContenderResource {
    return {
      section: (key, grant, fence = -1n) => ({
        read: (item) => this.#send({ write: false, key, contender, grant, item, value: 0, fence }),
        write: (item, value) =>
          this.#send({ write: true, key, contender, grant, item, value, fence }).then((answer) => answer !== null),
      }),
    };
  }

  /**
   * Returns the current time of the data storage process, in ns. Lock holders read this clock at the start and end of
   * each critical section, because the clocks of their own machines may differ.
   */
  async visit(): Promise<number> {
    return (await this.#request(visitFrame))!;
  }

  /** Closes the connection. Call this method when no read or write is in progress. */
  close(): void {
    this.#closing = true;
    this.socket.end();
  }

  #send(operation: Operation): Promise<number | null> {
    return this.#request((id) => requestFrame(id, operation));
  }

  #request(frameOf: (id: number) => Buffer): Promise<number | null> {
    return new Promise((resolve, reject) => {
      if (this.#error !== null) return reject(this.#error);
      const id = this.#nextId;
      this.#nextId = (id + 1) % idLimit;
      this.#pending.push({ id, resolve, reject });
      this.socket.write(frameOf(id));
    });
  }

  #handleAnswers(frames: Buffer): void {
    for (let at = 0; at < frames.length; at += answerBytes) {
      const pending = this.#pending.shift();
      if (pending?.id === frameId(frames, at)) pending.resolve(readAnswer(frames, at));
      else {
        pending?.reject(lost('received an unexpected reply'));
        this.socket.destroy();
        return this.#fail('received an unexpected reply');
      }
    }
  }

  #fail(reason: string): void {
    if (this.#error !== null || (this.#closing && this.#pending.length === 0)) return;
    this.#error = lost(reason);
    for (let next = this.#pending.shift(); next !== undefined; next = this.#pending.shift()) next.reject(this.#error);
    this.onLost(this.#error);
  }
}

function lost(reason: string): LockbenchError {
  return new LockbenchError(
    'WORKER_LOST',
    `a worker lost its connection to the lockbench process that stores the test data: ${reason}`,
    'Some results are missing, so this run is invalid. Run the test again.',
  );
}

/**
 * Connects to the process that stores the protected data.
 * @param onLost Called if the connection is lost unexpectedly.
 */
export async function connectResource(
  address: ResourceAddress,
  onLost: (error: LockbenchError) => void,
): Promise<ResourceClient> {
  const socket = connect({ host: address.host, port: address.port, noDelay: true });
  const timeout = backgroundDelay(connectMs).then(() =>
    Promise.reject(lost(`the worker could not connect within ${connectMs / 1000} s`)),
  );
  timeout.catch(() => {});
  const connected = new Promise<void>((resolve, reject) => {
    socket.once('connect', resolve);
    socket.once('error', (error) => reject(lost(errorText(error))));
  });
  try {
    await Promise.race([connected, timeout]);
  } catch (error) {
    socket.destroy();
    throw error;
  }
  socket.write(helloFrame(address.pass));
  return new ResourceClient(socket, onLost);
}
