import { renderer } from '../../base/outside-data.js';
import { expect, it } from 'vitest';
import { exchangeTexts, isRefusal } from '../shared/exchange-text.js';
import { Exchanges, type Exchange } from '../shared/exchanges.js';
import { conversations } from '../conversations.js';
import { connectFrame, ops, requestFrame, requests, type Op } from './zookeeper-wire.js';

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

const frame = (...parts: Buffer[]): Buffer => Buffer.concat([int(Buffer.concat(parts).length), ...parts]);
const text = (value: string): Buffer => frame(Buffer.from(value));
const reply = (xid: number, error: number, ...body: Buffer[]): Buffer =>
  frame(int(xid), Buffer.alloc(8), int(error), ...body);
const list = (...names: string[]): Buffer => Buffer.concat([int(names.length), ...names.map(text)]);
const session = { id: Buffer.alloc(8, 1), password: Buffer.from('a-secret-of-16-b') };

/** Passes a handshake and then the frames to a decoder, byte by byte. */
function exchangesOf(sent: readonly Buffer[], answered: readonly Buffer[]): readonly Exchange[] {
  const all: Exchange[] = [];
  const observer = { beforeChange() {}, ended: (one: Exchange) => all.push(one) };
  const exchanges = new Exchanges('zookeeper', conversations.zookeeper?.(), () => observer);
  for (const byte of Buffer.concat([connectFrame(session, Buffer.alloc(8), 4000), ...sent]))
    exchanges.wrote(String.fromCharCode(byte));
  for (const byte of Buffer.concat([frame(int(0), int(4000), session.id, frame(session.password)), ...answered]))
    exchanges.read(Buffer.of(byte));
  return all;
}

const lineOf = (one: Exchange): string => Object.values(exchangeTexts(one, renderer())).join(' → ');
const queue = list('a-0000000005', 'b-0000000002', 'e-0000000001', 'c-0000000004', 'd-0000000003');

it.each([
  [ops.create, requests.create('/a%3Aü/n-', 'persistent'), reply(0, 0, text('/a/n-01')), 'create /a:ü/n- → n-01'],
  [1, requests.create('/a', 'persistent'), reply(0, -110), 'create /a → node-exists'],
  [ops.delete, requests.delete('/a'), reply(0, 0), 'delete /a → OK'],
  [3, requests.get('/a', true), reply(0, -101), 'exists /a watch → no-node'],
  [ops.get, requests.get('/a', false), reply(0, 0, text('a secret value')), 'getData /a → OK'],
  [8, requests.children('/a'), reply(0, 0, list()), 'getChildren /a → []'],
  [
    ops.children,
    requests.children('/a'),
    reply(0, 0, queue),
    'getChildren /a → [e-0000000001, b-0000000002, d-0000000003, c-0000000004, 1 more]',
  ],
  [14, int(1), reply(0, 0, int(-1)), 'multi → rolled back'],
  [14, int(1), reply(0, 0, int(1)), 'multi → OK'],
  [102, text('a SASL token'), reply(0, 0, text('a challenge')), 'operation 102 → OK'],
])('decodes the operation %i (case %#)', (op, body, answer, line) => {
  expect(exchangesOf([requestFrame(0, op as Op, body)], [answer]).map(lineOf)).toEqual([line]);
});

it.each([
  [-101, true, 'nil'],
  [-110, true, 'nil'],
  [-111, true, 'nil'],
  [-102, false, 'error'],
  [-112, false, 'error'],
])('the error code %i is a refusal: %s', (code, refused, kind) => {
  const content = exchangesOf([requestFrame(0, ops.delete, requests.delete('/a'))], [reply(0, code)])[0].reply?.content;
  expect([content && isRefusal(content), content?.kind]).toEqual([refused, kind]);
});

it('hides pings and logins, and keeps a watch event apart from the replies', () => {
  const sent = [
    frame(int(-4), int(100), int(0), text('digest'), text('me:secret')),
    frame(int(-2), int(11)),
    requestFrame(1, ops.children, requests.children('/a')),
  ];
  const answered = [reply(-4, 0), reply(-1, 0, int(2), int(3), text('/a/b')), reply(-2, 0), reply(1, 0, list('c'))];
  expect(exchangesOf(sent, answered).map(lineOf)).toEqual([' → NodeDeleted /a/b', 'getChildren /a → [c]']);
});

it('never throws into the client for traffic that it cannot read', () => {
  expect(conversations.zookeeper?.().sent('ruok')).toMatchObject([{ isForeign: true }]);
  const truncated = exchangesOf([requestFrame(0, ops.children, requests.children('/a'))], [reply(0, 0, int(3))]);
  expect(truncated.map(lineOf)).toEqual(['getChildren /a → an unreadable reply']);
});
