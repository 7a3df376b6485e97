import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { renderer } from '../../base/outside-data.js';
import { numbered } from '../../base/placeholders.js';
import type { BackendName } from '../../contract/index.js';
import { contentOf } from '../redis/redis-conversation.js';
import { namesReply, notification } from './binary-conversation.js';
import type { Command, Reply } from './conversation.js';
import { keysOf, noteScripts, shownCommand, trafficTexts } from './exchange-text.js';

function lineOf(backend: BackendName, command: Command, reply?: Reply, scripts = new Map<string, string>()): string {
  const texts = trafficTexts(backend, [command], reply, { render: renderer(), scripts });
  return numbered(`${texts.command} → ${texts.reply}`);
}

it.each([
  ['set k secret px 4711 nx', 'SET k <1> px 4711 nx'],
  ['set k PX', 'SET k <1>'],
  ['set k 4711 IFEQ 4711', 'SET k <1> IFEQ <1>'],
  ['psetex k 4711 4711', 'PSETEX k 4711 <1>'],
  ['mset a one b two', 'MSET a <1> b <2>'],
  ['hset owner px 4711 password SECRET', 'HSET owner px <1> password <2>'],
  ['hincrby h field 25', 'HINCRBY h field 25'],
  ['pexpire k 30000 gt', 'PEXPIRE k 30000 gt'],
  ['wait 1 500', 'WAIT 1 500'],
  ['blpop a b 0.25', 'BLPOP a b 0.25'],
  ['del a session:ann@example.com', 'DEL a session:<1>'],
  ['keys *:*', 'KEYS *:*'],
  ['subscribe a b', 'SUBSCRIBE a b'],
  ['zadd q nx 01701234567 ann', 'ZADD q nx <1> <2>'],
  ['scan 0 match lock:* count 100', 'SCAN 0 match lock:* count 100'],
  ['rpush q count 4711', 'RPUSH q <1> <2>'],
  ['config set requirepass summer', 'CONFIG set requirepass <1>'],
  ['echo summer', 'ECHO <1>'],
  ['unknown.command summer', 'UNKNOWN.COMMAND <1>'],
  ['auth ann summer', 'AUTH'],
  ['Sommer-2027! a', '? <1>'],
  ["eval return'summer' 1 k summer", 'script() k <1>'],
  ['fcall acquire 2 a b c', 'FCALL acquire a b <1>'],
])('shows the Redis command %s by its grammar', (command, shown) => {
  expect(shownCommand('redis', command.split(' '))).toBe(shown);
});

it.each([
  ['get k', '$6\r\nsummer\r\n', '<1>'],
  ['get k', '$4\r\n4711\r\n', '<1>'],
  ['pttl k', ':4711\r\n', '4711'],
  ['ping', '+PONG\r\n', 'PONG'],
  ['get k', '$-1\r\n', 'nil'],
  ['exec', '*3\r\n+OK\r\n:1\r\n:4711\r\n', '[OK, 1, <1>]'],
  ['mget a b', '*2\r\n$1\r\na\r\n$1\r\nb\r\n', 'a list of 2'],
  ["eval redis.call('get') 0", ':4711\r\n', '<1>'],
  ["eval redis.call('pttl') 0", ':4711\r\n', '4711'],
  ['get k', "-ERR bad value 'summer'\r\n", "error: ERR bad value '?'"],
])('shows the reply to %s, %j, by its type', (command, bytes, shown) => {
  expect(lineOf('redis', command.split(' '), contentOf(bytes)).split(' → ')[1]).toBe(shown);
});

it('names a script by its text, if that was sent', () => {
  const [text, scripts] = ["redis.call('get')", new Map<string, string>()];
  const hash = createHash('sha1').update(text).digest('hex');
  expect(lineOf('redis', ['evalsha', hash, '0'], undefined, scripts)).toBe(`EVALSHA ${hash.slice(0, 7)} → no reply`);
  noteScripts({ commands: [['script', 'load', text]] }, scripts);
  expect(lineOf('redis', ['evalsha', hash, '0'], undefined, scripts)).toBe('script(GET) → no reply');
});

it.each([
  ['redis', ' → message news <1>'],
  ['postgres', ' → message news <1>'],
  ['etcd', ' → message news summer'],
] as const)('hides the payload of a notification of %s, but not its key', (backend, shown) => {
  const { reply } = trafficTexts(backend, [], notification('message', 'news', 'summer'), { render: renderer() });
  expect(numbered(` → ${reply}`)).toBe(shown);
});

it('keeps the places in a queue of ZooKeeper', () => {
  const children = namesReply(['_c_9f8a7b6c5d-0000000007', 'n-0170123456']);
  expect(lineOf('zookeeper', ['getChildren', '/ann@example.com'], children)).toBe(
    'getChildren /<1> → [_<2>-0000000007, <3>]',
  );
});

it('gives a parameter and a cell with the same value the same placeholder', () => {
  const reply = { kind: 'rows', command: 'SELECT', count: 1, cells: ['bob'] } as const;
  expect(lineOf('postgres', ['select $1, $2', 'ann', 'bob'], reply)).toBe('select $1, $2 with <1>, <2> → <2>');
});

it.each([
  ['postgres', ['select set_config($2, $1), pg_advisory_lock(hashtext($3))', 'a', 'b', 'c'], 'name c'],
  ['postgres', ['select set_config($2, $1)', 'a', 'b'], 'value a'],
  ['redis', ['sadd', 'jobs', 'a'], 'name jobs'],
  ['redis', ['echo', 'a'], 'value a'],
  ['redis', ['evalsha', 'abc', '1', 'jobs', 'a'], 'name jobs'],
] as const)('takes a key of %s for a name only where the command has one: %j', (backend, command, keys) => {
  expect(keysOf(backend, command).map(({ meaning, text }) => `${meaning} ${text}`)).toEqual([keys]);
});
