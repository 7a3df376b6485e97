import { once } from 'node:events';
import http2 from 'node:http2';
import { syncBuiltinESMExports } from 'node:module';
import { Socket, type AddressInfo } from 'node:net';
import { renderer } from '../../base/outside-data.js';
import { expect, it, onTestFinished } from 'vitest';
import { LockTraffic } from '../lock-traffic.js';
import { exchangeTexts } from '../shared/exchange-text.js';
import { createRequest, deleteRequest, leaseMessage, paths, rangeRequest, watchMessage } from './etcd-messages.js';
import { framed } from './grpc.js';
import { encode } from './protobuf.js';

/** Makes one call to a server that gives these replies, or that fails with a message. */
async function observe(path: string, request: Buffer, replies: readonly Buffer[] | string) {
  const server = http2.createServer().on('stream', (stream: http2.ServerHttp2Stream) =>
    stream.resume().on('end', () => {
      stream.respond(typeof replies === 'string' ? { 'grpc-status': 7, 'grpc-message': replies } : {});
      stream.end(Buffer.concat(typeof replies === 'string' ? [] : replies.map(framed)));
    }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  // LockTraffic wraps these functions for the rest of the process, which other tests share.
  const [connectSocket, connectSession]: unknown[] = [Reflect.get(Socket.prototype, 'connect'), http2.connect];
  const traffic = new LockTraffic([{ host: '127.0.0.1', port, tls: false }], 'etcd');
  const lines: string[] = [];
  traffic.observer = {
    beforeChange() {},
    ended: (one) => lines.push(Object.values(exchangeTexts(one, renderer())).join(' → ')),
  };
  const session = http2.connect(`http://127.0.0.1:${port}`);
  onTestFinished(() => {
    Reflect.set(Socket.prototype, 'connect', connectSocket);
    Reflect.set(http2, 'connect', connectSession);
    syncBuiltinESMExports();
    session.destroy();
    server.close();
  });
  const call = session.request({ ':method': 'POST', ':path': path, token: 'a secret' });
  await once(call.resume().end(framed(request)), 'close');
  return { lines, traffic };
}

const create = createRequest('a/1', 7n, 'a/');
const range = rangeRequest({ prefix: 'a/' });
const entry = encode([1, 'a/1'], [5, 'a secret']);
const watched = [encode([3, true]), encode([11, encode([2, entry])], [11, encode([1, 1], [2, entry])]), encode([4, 1])];

it.each([
  [paths.txn, create, [encode([2, true])], ['Txn(Put, Range) a/1 → OK']],
  [paths.txn, create, [encode()], ['Txn(Put, Range) a/1 → compare failed']],
  [paths.txn, create, 'permission denied', ['Txn(Put, Range) a/1 → error: permission denied (7)']],
  [paths.txn, create, [], ['Txn(Put, Range) a/1 → no reply']],
  [paths.txn, encode([1, encode([3, 'a/1'])]), [encode([2, true])], ['Txn() a/1 → OK']],
  [paths.range, range, [encode([2, entry], [4, 1])], ['Range a/ → [a/1]']],
  [paths.range, range, [encode()], ['Range a/ → 0']],
  [paths.deleteRange, deleteRequest('a/'), [encode([2, 3])], ['DeleteRange a/ → 3']],
  ['/etcdserverpb.KV/Put', encode([1, 'a'], [2, 'a secret']), [encode()], ['Put a → OK']],
  ['/v3lockpb.Lock/Lock', encode([1, 'a']), [encode()], ['Lock a → OK']],
  [paths.grant, leaseMessage.grant(7n, 2), [encode([3, 2])], ['LeaseGrant → TTL 2s']],
  [paths.keepAlive, leaseMessage.named(7n), [encode()], ['LeaseKeepAlive → expired']],
  [paths.watch, watchMessage.create('a/1', 1n, 1n), watched, ['Watch a/1 → OK', ' → PUT a/1', ' → DELETE a/1']],
  [paths.watch, watchMessage.cancel(1n), [encode([4, true])], []],
  ['/etcdserverpb.Auth/Authenticate', encode([1, 'me'], [2, 'a secret']), [encode([2, 'a token'])], []],
  ['/other.Service/Put', encode([1, 'a']), [encode()], []],
])('decodes a call of %s (case %#)', async (path, request, replies, lines) => {
  expect((await observe(path, request, replies)).lines).toEqual(lines);
});

it('counts a call, and keeps only its connection when it has ended', async () => {
  const { traffic } = await observe(paths.txn, create, [encode()]);
  expect(traffic).toMatchObject({ commands: 1, roundTrips: 1, connections: { size: 1 } });
  expect(traffic.sentNs).toBeGreaterThan(0);
});
