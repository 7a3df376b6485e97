/** Sends the same seeded commands to an unchanged server and to one whose real clock is set. The answers must be the same. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clockShimAvailable } from '../../../servers/preload/clock.js';
import { seededRandom, type Random } from '../../../base/random.js';
import { epochMs } from '../../test-cases/test-case.js';
import type { Commands } from '../resp.js';
import { ServerLink } from '../server-link.js';
import { startVirtualServers, type VirtualServers } from '../virtual-servers.js';

const runArguments = 'return redis.pcall(unpack(ARGV))';
/** A real server still counts expired fields until somebody reads them, or until it has time to look for them. */
const dropExpiredFields = "for db = 0, 2, 2 do redis.call('select', db) redis.call('hmget', 'hash', 'f', 'g') end";
/** In the last millisecond of a key, it is chance whether Redis 8 has deleted it in the background. */
const hasKeyEndingAt = `for db = 0, 2, 2 do redis.call('select', db) for _, key in ipairs(redis.call('keys', '*')) do
  if redis.call('pexpiretime', key) == tonumber(ARGV[1]) then return 1 end end end return 0`;
const library = `#!lua name=proof
redis.register_function('run', function(keys, args) return redis.pcall(unpack(args)) end)
redis.register_function{ function_name = 'count', callback = function(keys, args) return { #args, redis.call('TIME'), redis.sha1hex('') } end }`;

/** Returns a command that knows time, or that shows its effect. Some have wrong arguments. */
function commandAt(nowMs: number, random: Random): readonly string[] {
  const oneOf = <T>(...items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const maybe = (...words: readonly string[]): readonly string[] => (random() < 0.4 ? [oneOf(...words)] : []);
  const key = oneOf('a', 'b', 'c');
  const time = (word: string): string => {
    if (random() < 0.06) return oneOf('0', '-5', '1.5', 'soon', '+3', '');
    const isInMs = /^H?P/i.test(word);
    const ahead = isInMs ? oneOf(1, 2, 40, 700, 2_500) : oneOf(1, 2, 3);
    return String(/AT$/i.test(word) ? Math.floor(nowMs / (isInMs ? 1 : 1000)) + oneOf(ahead, ahead, -7) : ahead);
  };
  const expiry = (word = oneOf('EX', 'px', 'PX', 'EXAT', 'PXAT')): readonly string[] => [word, time(word)];
  const expire = (prefix: string, name: string, word = prefix + oneOf('EXPIRE', 'pexpire', 'EXPIREAT', 'PEXPIREAT')) =>
    [word, name, time(word), ...maybe('NX', 'XX', 'GT', 'LT')] as const;
  const fields = ['FIELDS', '2', oneOf('f', 'g'), 'missing'];
  const setex = oneOf('SETEX', 'PSETEX');
  return oneOf<() => readonly string[]>(
    () => ['SET', key, oneOf('1', 'PX'), ...maybe('NX', 'XX', 'GET'), ...expiry(), ...(random() < 0.1 ? expiry() : [])],
    () => ['set', key, '2', ...maybe('KEEPTTL', 'NX')],
    () => [setex, key, time(setex), '3'],
    () => ['GETEX', key, ...oneOf(expiry(), ['PERSIST'], [])],
    () => expire('', oneOf(key, key, 'hash', 'stream')),
    () => [oneOf('TTL', 'pttl', 'PTTL', 'EXPIRETIME', 'PEXPIRETIME'), oneOf(key, 'hash')],
    () => [oneOf('GET', 'EXISTS', 'INCR', 'PERSIST', 'DEL', 'GET'), key],
    () =>
      oneOf(
        ['TIME'],
        ['EXISTS', 'a', 'b', 'c', 'd', 'hash'],
        ['PTTL'],
        ['TIME', 'now'],
        ['RENAME', key, 'a'],
        ['MOVE', key, '2'],
      ),
    () =>
      oneOf(
        ['XADD', 'stream', ...oneOf([], ['MAXLEN', '=', '5'], ['NOMKSTREAM']), '*', 'f', '*'],
        ['XRANGE', 'stream', '-', '+'],
      ),
    () => oneOf(['HSET', 'hash', 'f', '1', 'g', '2'], ['HLEN', 'hash'], ['HMGET', 'hash', 'f', 'g']),
    () => [...expire('H', 'hash'), ...fields],
    () => [oneOf('HTTL', 'HPTTL', 'HEXPIRETIME', 'HPEXPIRETIME', 'HPERSIST'), 'hash', ...fields],
    () => oneOf(['HGETEX', 'hash', ...expiry(), ...fields], ['HSETEX', 'hash', ...expiry(), 'FIELDS', '1', 'f', 'EX']),
    () => ['MSETEX', '2', key, 'PX', 'd', '4', ...expiry()],
    () => ['RESTORE', key, ...oneOf([time('PX'), dumped], [time('PXAT'), dumped, 'ABSTTL']), ...maybe('REPLACE')],
  )();
}

/** The result of `DUMP` for a short text. */
let dumped = '';

function requestAt(nowMs: number, random: Random): Commands {
  const command = (): readonly string[] => commandAt(nowMs, random);
  const requests: (() => Commands)[] = [
    () => [command()],
    () => [command(), command()],
    () => [['EVAL', runArguments, '0', ...command()]],
    () => [['EVAL', `#!lua\nredis.setresp(3) ${runArguments}`, '1', 'a', ...command()]],
    () => [
      [
        'EVAL',
        "redis.call('set', KEYS[1], #ARGV, 'px', 30) return { redis.call('pttl', KEYS[1]), redis.call('time') }",
        '1',
        'b',
      ],
    ],
    () => [['FCALL', random() < 0.8 ? 'run' : 'count', '0', ...command()]],
    () => [['MULTI'], command(), command(), ['EXEC']],
    () => [
      [['MULTI'], ['EXEC'], ['EXEC'], ['DISCARD'], ['WATCH', 'a'], ['SELECT', '2'], ['SELECT', '0']][
        Math.floor(7 * random())
      ]!,
    ],
  ];
  return requests[Math.floor(random() * requests.length)]!();
}

/** Errors name the hash of a script, and of several wrong arguments the server may name another one first. */
const plain = (answers: readonly string[]): readonly string[] =>
  answers.map((answer) => answer.replaceAll(/(^|\r\n)-([A-Z]+) [^\r]*/g, '$1-$2'));

const shim = clockShimAvailable();

describe('virtual time on an unchanged server', () => {
  const running: VirtualServers[] = [];
  const links: ServerLink[] = [];
  let whyNoClock = shim.available ? '' : shim.reason;
  beforeAll(async () => {
    for (const isPreloaded of shim.available ? [false, true] : [false]) {
      running.push(await startVirtualServers(1, isPreloaded));
      await ServerLink.open(running.at(-1)!.servers[0]!).then(
        (link) => links.push(link),
        (error: Error) => {
          if (!error.message.includes('does not use that clock')) throw error;
          whyNoClock = error.message;
        },
      );
    }
    for (const link of links) link.execute(link.take(), [['FUNCTION', 'LOAD', library]]);
    links[0]!.call('SET', 'text', 'a');
    dumped = links[0]!
      .call('DUMP', 'text')
      .replace(/^.*\r\n/, '')
      .slice(0, -2);
  });
  afterAll(async () => {
    for (const link of links) link.close();
    await Promise.all(running.map((servers) => servers.close()));
  });

  it.for([1, 2])('answers like a server whose clock is set, with the seed %i', (seed, { skip }) => {
    skip(whyNoClock !== '', whyNoClock);
    const random = seededRandom(seed);
    const connections = links.map((link) => (link.reset(), link.take()));
    const recent: string[] = [];
    let nowMs = epochMs + 0.5;
    for (let step = 0; step < 1_500; step += 1) {
      nowMs += [0, 0.3, 1, 1, 39, 400][Math.floor(6 * random())]!;
      while (links[1]!.call('EVAL', hasKeyEndingAt, 0, Math.floor(nowMs)) === ':1\r\n') nowMs += 1;
      const commands = step === 0 && seed % 2 === 0 ? [['HELLO', '3']] : requestAt(nowMs, random);
      for (const link of links) link.setTime(nowMs);
      links[1]!.call('EVAL', dropExpiredFields, 0);
      const [virtual, real] = links.map((link, at) => link.execute(connections[at]!, commands));
      recent.push(`${nowMs}: ${JSON.stringify(commands)} ${JSON.stringify(real)}`);
      if (step > 0)
        expect(plain(virtual!), `${recent.slice(-4).join('\n')} ${JSON.stringify(virtual)}`).toEqual(plain(real!));
    }
  });

  it('lets a key live for its TTL, on every kind of server', () => {
    const [link] = links as [ServerLink];
    const at = (ms: number, ...words: readonly string[]): string => (link.setTime(epochMs + ms), link.call(...words));
    link.reset();
    at(0, 'EVAL', "return redis.call('set', 'k', 'v', 'px', 1000)", '0');
    expect([at(400, 'PTTL', 'k'), at(1000, 'EXISTS', 'k'), at(1001, 'EXISTS', 'k')]).toEqual([
      ':600\r\n',
      ':1\r\n',
      ':0\r\n',
    ]);
  });

  it('refuses by name what reads the real clock', () => {
    expect(() => links[0]!.call('XAUTOCLAIM', 's', 'g', 'c', '100', '0')).toThrow('a lock that uses XAUTOCLAIM');
    expect(() => links[0]!.call('EVAL', "return redis.call('object', 'idletime', 'k')", '0')).toThrow('uses OBJECT');
  });
});
