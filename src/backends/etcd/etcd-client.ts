/**
 * A client for one etcd cluster. It sends all requests to one node, because every node forwards requests to the leader.
 * If this node fails, the client uses the next one.
 */
import { nowMs, after } from '../../base/clock.js';
import { Deadlines } from '../../base/deadlines.js';
import type { Cancel, EtcdAnswer, EtcdCluster, EtcdHeader, Failure, NodeFailure } from '../../contract/index.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { createdIn, createRequest, keysIn, leaseMessage, momentIn, paths, rangeRequest } from './etcd-messages.js';
import { EtcdWatches, type WatchResult } from './etcd-watches.js';
import { FailureCounts } from '../shared/failure-counts.js';
import { downFailure } from '../shared/failures.js';
import { GrpcChannel, type GrpcAnswer } from './grpc.js';
import type { Meter, ClientRequest, BackendClient } from '../shared/client.js';
import { Message } from './protobuf.js';

interface Node {
  readonly channel: GrpcChannel;
  readonly watches: EtcdWatches;
  readonly failures: FailureCounts;
}

const leaseNotFound = /requested lease not found/;

export class EtcdClient implements EtcdCluster {
  readonly meter: Meter = { commands: 0, roundTrips: 0 };
  readonly #deadlines = new Deadlines();
  readonly #nodes: readonly Node[];
  #current = 0;
  #pending = 0;
  #idleListeners: (() => void)[] = [];

  constructor(endpoints: readonly NodeEndpoint[], connectTimeoutMs: number, onUp: () => void) {
    this.#nodes = endpoints.map((endpoint): Node => {
      const down = (): void => watches.giveUp();
      const channel = new GrpcChannel(endpoint, connectTimeoutMs, this.#deadlines, { up: onUp, down });
      const watches = new EtcdWatches(channel, () => (this.meter.commands += 1));
      return { channel, watches, failures: new FailureCounts() };
    });
  }

  get up(): boolean {
    return this.#nodes.every(({ channel }) => channel.up);
  }

  async grant(lease: bigint, ttlSeconds: number, timeoutMs: number): Promise<EtcdAnswer<{ ttlSeconds: number }>> {
    const answer = await this.#call(paths.grant, leaseMessage.grant(lease, ttlSeconds), timeoutMs);
    return map(answer, (message) => ({ ttlSeconds: leaseMessage.ttlSecondsIn(message) }));
  }

  async keepAlive(lease: bigint, timeoutMs: number): Promise<EtcdAnswer<EtcdHeader & { ttlSeconds: number }>> {
    const answer = await this.#call(paths.keepAlive, leaseMessage.named(lease), timeoutMs);
    return map(answer, (message) => ({ ...momentIn(message), ttlSeconds: leaseMessage.ttlSecondsIn(message) }));
  }

  async revoke(lease: bigint, timeoutMs: number): Promise<EtcdAnswer<{ existed: boolean }>> {
    const answer = await this.#call(paths.revoke, leaseMessage.named(lease), timeoutMs);
    if (answer.failure !== null && leaseNotFound.test(answer.failure.message))
      return { failure: null, reply: { existed: false } };
    return map(answer, () => ({ existed: true }));
  }

  async create(
    ...[key, lease, prefix, timeoutMs]: Parameters<EtcdCluster['create']>
  ): ReturnType<EtcdCluster['create']> {
    const answer = await this.#call(paths.txn, createRequest(key, lease, prefix), timeoutMs);
    return map(answer, (message) => ({ ...momentIn(message), ...createdIn(message) }));
  }

  async range(
    ...[prefix, lastCreated, limit, timeoutMs]: Parameters<EtcdCluster['range']>
  ): ReturnType<EtcdCluster['range']> {
    const answer = await this.#call(paths.range, rangeRequest({ prefix, lastCreated, limit }), timeoutMs);
    return map(answer, (message) => ({ ...momentIn(message), keys: keysIn(message) }));
  }

  deleted(key: string, sinceRevision: bigint, cancel: Cancel): Promise<WatchResult> {
    if (cancel.cancelled) return Promise.resolve('cancelled');
    return this.#nodes[this.#current]!.watches.deleted(key, sinceRevision, cancel);
  }

  useFirstNode(): void {
    this.#current = 0;
  }

  failures(): readonly NodeFailure[] {
    return this.#nodes.flatMap(({ failures }, node) => failures.list(node));
  }

  async answered(): Promise<void> {
    while (this.#pending > 0) await new Promise<void>((resolve) => this.#idleListeners.push(resolve));
  }

  close(): void {
    this.#deadlines.close();
    for (const { channel } of this.#nodes) channel.close();
  }

  /** Sends a request to one node. Retries on the next node only if the request was certainly not executed. */
  async #call(path: string, message: Buffer, timeoutMs: number): Promise<EtcdAnswer<Message>> {
    const dueMs = nowMs() + timeoutMs;
    this.#pending += 1;
    this.meter.commands += 1;
    this.meter.roundTrips += 1;
    let failure: Failure = downFailure('no etcd server was available');
    for (let attempt = 0; attempt < this.#nodes.length; attempt += 1) {
      const leftMs = dueMs - nowMs();
      if (leftMs <= 0) break;
      const at = this.#current;
      const answer = await this.#ask(this.#nodes[at]!, path, message, leftMs);
      if (answer.failure === null) {
        this.#callEnded();
        return { failure: null, reply: new Message(answer.message) };
      }
      failure = answer.failure;
      this.#switchNode(at, failure);
      if (failure.code !== 'DOWN') break;
    }
    this.#callEnded();
    return { failure, reply: null };
  }

  #ask({ channel }: Node, path: string, message: Buffer, timeoutMs: number): Promise<GrpcAnswer> {
    return new Promise((resolve) => channel.call(path, message, timeoutMs, resolve));
  }

  /**
   * Counts a failed request. After a connection error or a timeout, switches to the next node, unless another request
   * has already done so.
   */
  #switchNode(at: number, failure: Failure): void {
    const node = this.#nodes[at]!;
    const { code } = failure;
    if (code === 'NOPERM' || code === 'OOM') node.failures.add(failure);
    if (code !== 'DOWN' && code !== 'RESET' && code !== 'TIMEOUT') return;
    node.failures.unanswered[code] += 1;
    if (this.#current !== at) return;
    this.#current = (at + 1) % this.#nodes.length;
    node.watches.giveUp();
  }

  #callEnded(): void {
    this.#pending -= 1;
    if (this.#pending === 0) for (const resolve of this.#idleListeners.splice(0)) resolve();
  }
}

function map<T>(answer: EtcdAnswer<Message>, read: (message: Message) => T): EtcdAnswer<T> {
  return answer.failure === null ? { failure: null, reply: read(answer.reply) } : answer;
}

const options = {
  library: 'node:http2',
  version: process.versions.node,
  protocol: 'gRPC, with one connection to each etcd server',
  endpoint: 'all requests go to one etcd server; if it fails, they go to the next server',
  retries: 0,
  requireLeader: true,
} as const;

export async function openEtcdClient(request: ClientRequest): Promise<BackendClient<'etcd'>> {
  const { promise: ready, resolve } = Promise.withResolvers<void>();
  const stopTimer = after(request.readyWaitMs, resolve);
  const cluster: EtcdClient = new EtcdClient(request.endpoints, request.connectTimeoutMs, () => {
    if (cluster.up) resolve();
  });
  await ready.then(stopTimer);
  return {
    name: 'etcd',
    client: cluster,
    meter: cluster.meter,
    options,
    isUp: () => cluster.up,
    useFirstServer: () => cluster.useFirstNode(),
    answered: () => cluster.answered(),
    failures: () => cluster.failures(),
    close: () => Promise.resolve(cluster.close()),
  };
}
