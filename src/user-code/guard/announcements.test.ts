import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { watchAnnouncements } from './announcements.js';

type Reply = string | number | readonly Reply[];

function resp(reply: Reply): string {
  if (typeof reply === 'number') return `:${reply}\r\n`;
  return typeof reply === 'string'
    ? `$${reply.length}\r\n${reply}\r\n`
    : `*${reply.length}\r\n${reply.map(resp).join('')}`;
}

const id = 'a1'.repeat(20);
const slots = resp([[0, 5460, ['db-1.example', 7000, id], ['', 7003, id]]]);

/** Returns the addresses that a client learns from the parts of a reply to a command. */
function learned(command: readonly string[], ...parts: string[]): string[] {
  const [socket, announced] = [new Socket(), new Set<string>()];
  socket._write = () => {};
  watchAnnouncements(socket, '10.0.0.1:7000', announced);
  socket._write(resp(command), 'utf8', () => {});
  for (const part of parts) socket.push(Buffer.from(part));
  expect(socket.readableLength).toBe(parts.join('').length);
  return [...announced];
}

it.each([
  ['-MOVED 3999 10.0.0.2:6381\r\n', ['10.0.0.2:6381']],
  ['+OK\r\n-ASK 1 :6380\r\n', ['10.0.0.1:6380']],
  ['-MOVED 1 fd00::2:6381\r\n', ['[fd00::2]:6381']],
  [slots, ['db-1.example:7000', '10.0.0.1:7003']],
  [resp(`${id} 10.0.0.3:7001@17001 master - 0 0 1 connected 0-5460\n`), ['10.0.0.3:7001']],
  [resp([['id', id, 'port', 7002, 'ip', '10.0.0.4', 'endpoint', 'db-4', 'role', 'master']]), ['db-4:7002']],
  [resp(['10.0.0.5', '6379']), ['10.0.0.5:6379']],
  [resp([['name', 'a', 'ip', '10.0.0.6', 'port', '26379', 'info-refresh', '5432']]), ['10.0.0.6:26379']],
  [resp(['message', '+switch-master', 'main 10.0.0.5 6379 10.0.0.7 6380']), ['10.0.0.7:6380']],
  [resp('redis://10.0.0.8:6379'), []],
  [resp(['10.0.0.8', '6379', 'more']), []],
])('finds the addresses in %j', (text, expected) => {
  expect([...new Set(['CLUSTER', 'sentinel'].flatMap((command) => learned([command, 'x'], text)))]).toEqual(expected);
});

it('takes no stored data for an announcement', () => {
  const replies = [resp(['10.0.0.5', '6379']), resp(['ip', '10.0.0.5', 'port', '6379']), slots];
  for (const reply of replies) expect(learned(['HMGET', 'sentinel', 'host', 'port'], reply)).toEqual([]);
  expect(learned(['CLUSTER', 'SLOTS'], replies[0])).toEqual([]);
});

it('finds them wherever the reply is split', () => {
  for (let at = 1; at < slots.length; at += 1) {
    const found = learned(['cluster', 'slots'], '+OK\r\n', slots.slice(0, at), slots.slice(at));
    expect(found, `split at ${at}`).toEqual(['db-1.example:7000', '10.0.0.1:7003']);
  }
});
