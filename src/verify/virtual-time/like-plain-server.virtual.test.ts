/** Sends the same seeded commands to a plain server and through the simulated network. The answers must be the same. */
import { createHash } from 'node:crypto';
import net from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { seededRandom, type Random } from '../../base/random.js';
import { endOfReply } from '../../backends/redis/redis-wire.js';
import { request, type Commands } from './resp.js';
import { ServerLink } from './server-link.js';
import { startVirtualServers, type VirtualServers } from './virtual-servers.js';
import { SimProcess } from './virtual-time.js';
import { World } from './world.js';

/** A request on one of three connections. Null closes the connection, so that the next request opens a new one. */
type Step = readonly [connection: number, commands: Commands | null];

const bodies = [
  ["return redis.call('set', KEYS[1], ARGV[1], 'PX', 900000, 'NX')"],
  ["if redis.call('get', KEYS[1]) == ARGV[1] then", "  return redis.call('del', KEYS[1])", 'end', 'return 0'],
  ["return { #KEYS, #ARGV, ARGV[#ARGV], redis.call('pttl', KEYS[1]) > 0 and 'expires' or 'stays' }"],
  ['local call = redis.call', "return call('PEXPIRE', KEYS[1], 900000) -- no line end follows"],
  ['--[[ a comment', 'of two lines ]]', 'return [[a text', 'of two lines]]'],
  ["local answer = redis.pcall('incr', KEYS[1])", "return type(answer) == 'table' and answer.err or answer"],
  ['', "return redis.call('set', KEYS[1], 'x', 'PX', 'soon')"],
  ['local unused', "error('on purpose')"],
  ['return missing'],
  ['return ('],
  ["return redis.error_reply('TAKEN by ' .. ARGV[1])"],
  ["return { redis.status_reply('FINE'), redis.sha1hex(ARGV[1]), cjson.encode(ARGV), 1.9, false }"],
  ["redis.setresp(3) return redis.call('hgetall', 'hash')"],
  ['return redis.replicate_commands(), redis.LOG_DEBUG'],
  ["local now, timed, real, begin = 1, 2, 3, 4 return now + timed + real + begin + #redis.call('time')"],
  ["return 'Tür'"],
  [''],
];

function stepsFor(random: Random): readonly Step[] {
  const oneOf = <T>(...items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const key = (): string => oneOf('a', 'b', 'a key\r\n');
  const lines = (...all: readonly string[]): string => all.join(oneOf('\n', '\r\n'));
  const scripts = Array.from({ length: 40 }, (_, at) =>
    lines(
      ...oneOf([], [], ['#!lua'], ['#!lua flags=no-writes'], ['#!lua flags=allow-oom '], ['#!js'], ['\t-- note']),
      ...bodies[at % bodies.length]!,
      ...oneOf([], ['']),
    ),
  );
  const hash = (): string =>
    createHash('sha1')
      .update(oneOf(...scripts), 'latin1')
      .digest('hex');
  const library = (): string =>
    lines(
      '#!lua name=locks',
      'local function take(keys, args)',
      "  return { #args, redis.call('set', keys[1], args[1], 'EX', 900, 'NX') }",
      'end',
      "redis.register_function('take', take)",
    );
  const given = (): readonly string[] => oneOf(['1', key(), oneOf('me', '7')], ['1', key(), 'me', ''], ['0'], ['9']);
  const command = (): readonly string[] =>
    oneOf<() => readonly string[]>(
      () => [oneOf('EVAL', 'eval', 'EVAL', 'EVAL_RO'), oneOf(...scripts), ...given()],
      () => [oneOf('EVAL', 'eval'), oneOf(...scripts), '1', key(), 'me'],
      () => [oneOf('EVALSHA', 'evalsha', 'EVALSHA_RO'), oneOf(hash(), hash().toUpperCase()), ...given()],
      () => oneOf(['SCRIPT', 'LOAD', oneOf(...scripts)], ['script', 'exists', hash(), hash()]),
      () => oneOf(['FUNCTION', 'LOAD', ...oneOf([], ['REPLACE']), library()], ['FCALL', 'take', ...given()]),
      () => ['SET', key(), oneOf('me', '7'), ...oneOf([], ['NX'], ['PX', '900000', 'NX'], ['XX', 'GET', 'EX', '900'])],
      () => [oneOf('GET', 'DEL', 'INCR', 'PERSIST', 'TYPE', 'WATCH'), key()],
      () => oneOf(['HSET', 'hash', 'f', '1'], ['PEXPIRE', key(), '900000'], ['RPUSH', key(), 'x'], ['DBSIZE']),
      () => oneOf(['CLIENT', 'GETNAME'], ['CLIENT', 'SETNAME', oneOf('x', 'y')], ['SELECT', oneOf('0', '3')]),
      () => oneOf(['PING'], ['ECHO', 'hello'], ['UNKNOWN'], ['GET'], ['PUBLISH', 'news', 'x'], ['WAIT', '0', '0']),
    )();
  return Array.from({ length: 1200 }, (): Step => [
    Math.floor(3 * random()),
    oneOf<() => Commands | null>(
      ...Array.from({ length: 8 }, () => () => [command()]),
      () => [command(), command()],
      () => [['MULTI'], command(), command(), [oneOf('EXEC', 'EXEC', 'DISCARD')]],
      () => oneOf([['CLIENT', 'ID']], [['client', 'id']], [['HELLO', oneOf('2', '3')]], [['CLIENT', 'INFO']]),
      () => oneOf(null, null, null, [['SCRIPT', 'FLUSH']], [['RESET']]),
    )(),
  ]);
}

async function answersOf(steps: readonly Step[], port: number): Promise<readonly string[]> {
  const sockets = new Map<number, net.Socket>();
  /** The number of each open connection, counted from the start. */
  const numbers = new Map<number, number>();
  const [answers, owners]: [string[], Map<string, number>] = [[], new Map()];
  for (const [at, [connection, commands]] of steps.entries()) {
    if (commands === null) {
      sockets.get(connection)?.destroy();
      sockets.delete(connection);
      continue;
    }
    if (!sockets.has(connection)) {
      sockets.set(connection, net.connect(port, '127.0.0.1').setEncoding('latin1'));
      numbers.set(connection, at);
    }
    const socket = sockets.get(connection)!;
    let text = '';
    const isWhole = (): boolean => commands.reduce((end) => (end < 0 ? end : endOfReply(text, end)), 0) >= 0;
    await new Promise<void>((resolve) => {
      socket.on('data', (more: string) => ((text += more), isWhole() && resolve()));
      socket.write(commands.map((words) => request(...words)).join(''), 'latin1');
    });
    socket.removeAllListeners('data');
    // An ID is shown as the connection that had it first, so an ID that repeats gives another answer.
    const [, id] = /^(?:HELLO|CLIENT (?:ID|INFO))/i.test(commands[0]!.join(' '))
      ? /(?:^:|\r\nid\r\n:|id=)(\d+)/.exec(text)!
      : [];
    if (id !== undefined && !owners.has(id)) owners.set(id, numbers.get(connection)!);
    // The server runs a script with a prefix, so an error of the script names another hash and line.
    const answer =
      id === undefined ? text.replaceAll(/ script: (\w+, )?on @user_\w+:\d+/g, '') : `of ${owners.get(id)}`;
    answers.push(`${at}: ${JSON.stringify(commands)} ${JSON.stringify(answer)}`);
  }
  for (const socket of sockets.values()) socket.destroy();
  return answers;
}

let running: VirtualServers;
let link: ServerLink;
beforeAll(async () => {
  running = await startVirtualServers(2);
  link = await ServerLink.open(running.servers[0]!);
});
afterAll(async () => {
  link.close();
  await running.close();
});

async function inVirtualTime(steps: readonly Step[]): Promise<readonly string[]> {
  const world = new World([link]);
  try {
    world.reset(seededRandom(0));
    return await world.settled(world.time.runIn(new SimProcess(1), () => answersOf(steps, 6379)));
  } finally {
    await world.end();
    world.close();
  }
}

it.for([1, 2, 3])('virtual time answers like a plain server, with the seed %i', async (seed) => {
  const { port } = running.servers[1]!;
  await answersOf([[0, [['FLUSHALL'], ['SCRIPT', 'FLUSH'], ['FUNCTION', 'FLUSH']]]], port);
  const steps = stepsFor(seededRandom(seed));
  const [plain, virtual] = [await answersOf(steps, port), await inVirtualTime(steps)];
  for (const [at, answer] of plain.entries()) expect(virtual[at]).toBe(answer);
});

it('CLIENT LIST shows only the connections of the lock, and INFO has every field', async () => {
  const [, list, info] = await inVirtualTime([
    [0, [['CLIENT', 'SETNAME', 'first']]],
    [1, [['CLIENT', 'LIST']]],
    [1, [['INFO', 'memory']]],
  ]);
  expect(list!.match(/id=\d+(?= addr)| name=\w*/g)).toEqual(['id=1', ' name=first', 'id=2', ' name=']);
  expect(info).toMatch(/used_memory:\d+.*run_id:\w{40}/);
});

it.for(['KILL', 'REPLY', 'PAUSE'])('virtual time refuses CLIENT %s, so that no lock is blamed for it', (name) => {
  expect(() => link.execute(link.take(), [['CLIENT', name, '1']])).toThrow(`uses CLIENT ${name} cannot run`);
});
