/** Decodes the operations and keys of the gRPC calls to etcd, but never a login, a header or a value. */
import http2, { type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { syncBuiltinESMExports } from 'node:module';
import { around } from '../../user-code/guard/around.js';
import { BinaryConversation, namesReply, notification, valueReply } from '../shared/binary-conversation.js';
import type { Reply } from '../shared/conversation.js';
import { Exchanges, type ExchangeObserver } from '../shared/exchanges.js';
import { keysIn } from './etcd-messages.js';
import { Frames, statusFailure, type Status } from './grpc.js';
import { Message } from './protobuf.js';

/** Matches the path of each call to etcd, apart from those about logins. */
const callPath = /^\/(?:etcdserver|v3lock|v3election)pb\.(?!Auth\/)\w+\/(\w+)/;
/** The operations of a transaction, in the order of their field numbers. */
const operations = ['Range', 'Put', 'DeleteRange'];

/** Names a transaction by what it does if its comparisons hold, such as "Txn(Put)". */
function transactionOf(request: Message): readonly string[] {
  const steps = request
    .messages(2)
    .flatMap((step) => operations.flatMap((name, at) => step.messages(at + 1).map((one) => [name, one.text(1)])));
  return [`Txn(${steps.map(([name]) => name).join(', ')})`, steps.at(0)?.[1] ?? request.message(1).text(3)];
}

function replyOf(method: string, reply: Message): Reply {
  const refusal = (reason: string): Reply => ({ kind: 'nil', reason });
  switch (method) {
    case 'Txn':
      return reply.integer(2) === 1n ? valueReply('OK') : refusal('compare failed');
    case 'Range':
      if (reply.messages(2).length > 0) return namesReply(keysIn(reply).map(({ key }) => key));
      return valueReply(String(reply.integer(4)));
    case 'DeleteRange':
      return valueReply(String(reply.integer(2)));
    case 'LeaseGrant':
    case 'LeaseKeepAlive':
      return reply.integer(3) > 0n ? valueReply(`TTL ${reply.integer(3)}s`) : refusal('expired');
    default:
      return valueReply('OK');
  }
}

/** The traffic of one call. The calls Watch and LeaseKeepAlive have many requests. */
export class EtcdConversation extends BinaryConversation {
  readonly #requests = new Frames();
  readonly #replies = new Frames();

  constructor(private readonly method: string) {
    super();
  }

  protected *commandsIn(chunk: Buffer): Iterable<readonly string[]> {
    const { method } = this;
    for (const request of this.#requests.add(chunk).map((data) => new Message(data))) {
      if (method === 'Txn') yield transactionOf(request);
      else if (method === 'Watch') yield* request.messages(1).map((watch) => [method, watch.text(1)]);
      else yield [...operations, 'Lock', 'Unlock', 'Campaign'].includes(method) ? [method, request.text(1)] : [method];
    }
  }

  protected *repliesIn(chunk: Buffer): Iterable<Reply> {
    for (const reply of this.#replies.add(chunk).map((data) => new Message(data))) {
      if (this.method !== 'Watch' || reply.integer(3) === 1n) yield replyOf(this.method, reply);
      else
        for (const event of reply.messages(11))
          yield notification(event.integer(1) === 0n ? 'PUT' : 'DELETE', event.message(2).text(1));
    }
  }
}

/** Reports each call on this thread's new connections to etcd. The caller passes the stream's data to `exchanges`. */
export function watchEtcdCalls(
  observer: () => ExchangeObserver | null,
  onCall: (stream: ClientHttp2Stream, exchanges: Exchanges) => void,
): void {
  const follow = (stream: ClientHttp2Stream): ClientHttp2Stream => {
    const method = callPath.exec(String(stream.sentHeaders[':path']))?.[1];
    if (method === undefined) return stream;
    const exchanges = new Exchanges('etcd', new EtcdConversation(method), observer);
    const onStatus = (headers: Status): void => {
      const failure = statusFailure(headers);
      if (failure !== null)
        exchanges.stop({ bytes: '', isNotification: false, content: { kind: 'error', ...failure } });
    };
    onCall(stream.on('response', onStatus).on('trailers', onStatus), exchanges);
    return stream;
  };
  around(http2, 'connect', (args, connect) => {
    const session = connect(args) as ClientHttp2Session;
    around(session, 'request', (headers, request) => follow(request(headers) as ClientHttp2Stream));
    return session;
  });
  syncBuiltinESMExports();
}
