import { createServer, type AddressInfo } from 'node:net';
import { describe, expect, it, test } from 'vitest';
import { Deadlines } from '../../base/deadlines.js';
import { framed, Frames, GrpcChannel, statusFailure } from './grpc.js';

describe('the status of a call', () => {
  it.each([
    [5, 'etcdserver: requested lease not found', 'ERR', 'not-executed'],
    [8, 'etcdserver: mvcc: database space exceeded', 'OOM', 'not-executed'],
    [7, 'etcdserver: permission denied', 'NOPERM', 'not-executed'],
    [9, 'etcdserver: lease already exists', 'ERR', 'not-executed'],
    [14, 'etcdserver: no leader', 'DOWN', 'not-executed'],
    [2, 'raft proposal dropped', 'DOWN', 'not-executed'],
    [14, 'etcdserver: request timed out, possibly due to previous leader failure', 'TIMEOUT', 'maybe-executed'],
    [14, 'etcdserver: leader changed', 'ERR', 'maybe-executed'],
    [4, 'context deadline exceeded', 'TIMEOUT', 'maybe-executed'],
    [13, 'whatever', 'ERR', 'maybe-executed'],
  ])('with %i (%s) is %s, %s', (status, message, code, fate) => {
    const headers = { 'grpc-status': String(status), 'grpc-message': encodeURIComponent(message) };
    expect(statusFailure(headers)).toMatchObject({ code, fate, message: expect.stringContaining(message) });
  });

  it('is no failure if it is 0 or missing', () => {
    expect(statusFailure({ 'grpc-status': '0' })).toBeNull();
    expect(statusFailure({ ':status': 200 })).toBeNull();
  });
});

test('messages are reassembled from chunks of any size', () => {
  const wire = Buffer.concat([framed(Buffer.from('one')), framed(Buffer.alloc(0)), framed(Buffer.from('three'))]);
  for (let size = 1; size <= wire.length; size += 1) {
    const frames = new Frames();
    const found: string[] = [];
    for (let at = 0; at < wire.length; at += size)
      found.push(...frames.add(wire.subarray(at, at + size)).map((message) => message.toString()));
    expect(found).toEqual(['one', '', 'three']);
  }
});

test('a TLS connection to an IP address causes no warning of Node', async () => {
  const warnings: Error[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning);
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  process.on('warning', onWarning);
  await new Promise<void>((refused) => {
    const events = { up: () => {}, down: () => {}, refused };
    const channel = new GrpcChannel({ host: '127.0.0.1', port, tls: true }, 1_000, new Deadlines(), events);
    server.once('connection', () => channel.close());
    server.once('connection', refused);
  });
  process.off('warning', onWarning);
  server.close();
  expect(warnings).toEqual([]);
});
