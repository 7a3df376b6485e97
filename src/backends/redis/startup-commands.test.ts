import { expect, it } from 'vitest';
import { ClearingCommands, whyHarmful } from './startup-commands.js';

const why = (command: string): string | null => whyHarmful(command.split(' '), (key) => key.startsWith('own'));

it.each(
  [
    ['hello 3', 'AUTH app secret', 'SELECT 2', 'CLIENT SETNAME app', 'cluster slots', 'SENTINEL sentinels main'],
    ['GET a', 'HGETALL a', 'SCAN 0', 'ZRANGEBYSCORE a 0 1', 'XREAD STREAMS a 0', 'PTTL a', 'EVAL_RO x 1 a'],
    ['GEOPOS a b', 'DIGEST a'],
    ['SUBSCRIBE a', 'MULTI', 'EXEC', 'CONFIG GET x', 'SCRIPT LOAD x', 'FUNCTION LOAD x'],
    ['SET own a', 'HSET own a b', 'DEL own1 own2', 'MSET own1 a own2 b', 'EVALSHA x 2 own1 own2 a', 'PUBLISH own a'],
  ].flat(),
)('lets %s pass', (command) => expect(why(command)).toBeNull());

it.each(
  [
    ['FLUSHALL', 'DEL a', 'DEL own a', 'DEL a own', 'SET a own', 'SET a 1 NX', 'MSET own 1 a own', 'RENAME own a'],
    ['GETDEL a', 'GETEX a PERSIST', 'SORT own STORE a', 'SUNIONSTORE a own', 'LMOVE own a LEFT LEFT', 'PUBLISH a own'],
    ['EVAL x 0 own', 'EVAL x 2 own a', 'FCALL own 1 a', 'XREADGROUP GROUP g c STREAMS a >', 'NEWCOMMAND own'],
    ['CONFIG SET x y', 'CLIENT KILL ID 1', 'SCRIPT FLUSH', 'FUNCTION LOAD REPLACE x', 'SENTINEL FAILOVER main'],
  ].flat(),
)('stops %s', (command) => expect(why(command)).toContain('could change data'));

it.each([
  ['FLUSHDB', true],
  ['flushall ASYNC', true],
  ['DEL own found', true],
  ['UNLINK found', true],
  ["EVAL redis.call('del',unpack(redis.call('keys',ARGV[1]))) 0 lock:*", true],
  ["EVAL redis.call('del',unpack(redis.call('keys',ARGV[1]))) 0 own:*", false],
  ["EVAL redis.call('del',KEYS[1]) 1 hashed", false],
  ['DEL own', false],
  ['DEL hashed', false],
  ['DEL earlier', false],
  ['INCR counter', false],
])('after a SCAN, a first call clears data with %s: %s', (command, clears) => {
  const rule = new ClearingCommands((key) => key.startsWith('own'));
  rule.received('$7\r\nearlier\r\n');
  rule.whyRefused(['SCAN', '0']);
  for (const bytes of ['*2\r\n$3\r\nown\r\n$5\r\nfo', 'und\r\n']) rule.received(bytes);
  rule.whyRefused(['SCAN', '17']);
  expect(rule.whyRefused(command.split(' ')) !== null).toBe(clears);
});
