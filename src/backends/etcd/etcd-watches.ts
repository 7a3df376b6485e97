/**
 * Watches keys on one etcd node, and reports when they are deleted. Protocol: `Watch` in the file
 * api/etcdserverpb/rpc.proto of the etcd repository.
 */
import type { Cancel } from '../../contract/index.js';
import { paths, watchMessage } from './etcd-messages.js';
import type { GrpcChannel, GrpcStream } from './grpc.js';
import { Message } from './protobuf.js';

export type WatchResult = 'deleted' | 'gap' | 'cancelled';

export class EtcdWatches {
  readonly #waiting = new Map<bigint, (what: WatchResult) => void>();
  #stream: GrpcStream | null = null;
  #lastId = 0n;

  constructor(
    private readonly channel: GrpcChannel,
    private readonly onSent: () => void,
  ) {}

  deleted(key: string, sinceRevision: bigint, cancel: Cancel): Promise<WatchResult> {
    const stream = (this.#stream ??= this.#open());
    if (stream === null) return Promise.resolve('gap');
    const id = (this.#lastId += 1n);
    return new Promise((resolve) => {
      let stopListening = (): void => {};
      this.#waiting.set(id, (what) => {
        this.#waiting.delete(id);
        stopListening();
        resolve(what);
      });
      stream.send(watchMessage.create(key, sinceRevision, id));
      this.onSent();
      stopListening = cancel.onCancel(() => {
        this.#cancelOnServer(id);
        this.#settle(id, 'cancelled');
      });
    });
  }

  /**
   * Ends all watches with the result 'gap', which means that a deletion may have been missed. The callers must then
   * read their keys again.
   */
  giveUp(): void {
    const stream = this.#stream;
    this.#stream = null;
    stream?.close();
    for (const id of this.#waiting.keys()) this.#settle(id, 'gap');
  }

  #open(): GrpcStream | null {
    const stream = this.channel.stream(
      paths.watch,
      (message) => this.#read(message),
      () => {
        if (this.#stream === stream) this.giveUp();
      },
    );
    return stream;
  }

  #read(data: Buffer): void {
    const { id, cancelled, deleted } = watchMessage.read(new Message(data));
    if (deleted) {
      this.#cancelOnServer(id);
      this.#settle(id, 'deleted');
    } else if (cancelled) this.#settle(id, 'gap');
  }

  /** Tells the server to end a watch. Otherwise, the server would keep the watch until the connection closes. */
  #cancelOnServer(id: bigint): void {
    if (!this.#waiting.has(id)) return;
    this.#stream?.send(watchMessage.cancel(id));
    this.onSent();
  }

  #settle(id: bigint, what: WatchResult): void {
    this.#waiting.get(id)?.(what);
  }
}
