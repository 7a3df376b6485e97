import { describe, expect, it } from 'vitest';
import type { Failure, Reply } from '../../src/contract/index.js';
import { answerEach, manualNodes, stateOf, timedOut, type Result } from './manual.testing.js';
import { checksOwner, isOwned, ownerCommands, scripted } from './owner-commands.js';

// Replies to COMMAND INFO DELEX DELIFEQ.
const oldRedis = [null, null];
const newRedis = [['delex', -2], null];
const valkey = [null, ['delifeq', 3]];

const forbidden: Failure = { code: 'NOPERM', fate: 'not-executed', message: 'NOPERM no permissions' };
const unknown: Failure = { code: 'ERR', fate: 'not-executed', message: 'ERR unknown command' };
const other: Failure = { code: 'RESET', fate: 'maybe-executed', message: 'closed after ERR max clients' };

/** Chooses the commands for two servers. Each round has the answers of both servers to one command. */
async function choose(release: string, rounds: Result[][], env?: { keyPrefix: string }) {
  const nodes = manualNodes(2);
  const chosen = ownerCommands(nodes, { release }, 50, env);
  // Prevents an unhandled rejection while the servers answer.
  chosen.catch(() => {});
  for (const round of rounds) await answerEach(nodes, round);
  const owner = await stateOf(chosen);
  if (owner === 'pending') throw new Error('one command too many');
  return { nodes, owner, name: owner.release('lock', 'token').name };
}

it.each([{}, { release: 'script' }])('uses scripts without asking the servers for the options %j', async (options) => {
  expect(await stateOf(ownerCommands(manualNodes(2), options, 50))).toBe(scripted);
});

describe('release=auto without a test key', () => {
  it.each<[string, string, Result[]]>([
    ['DELEX', 'all servers list it', [newRedis, newRedis]],
    ['DELIFEQ', 'all servers list it', [valkey, valkey]],
    ['DELEX', 'the only server that answers lists it', [timedOut, newRedis]],
    ['EVALSHA', 'one server is old', [newRedis, oldRedis]],
    ['EVALSHA', 'the servers list different commands', [newRedis, valkey]],
    ['EVALSHA', 'no server answers', [timedOut, timedOut]],
  ])('uses %s if %s', async (expected, _, lists) => {
    expect((await choose('auto', [lists])).name).toBe(expected);
  });
});

describe('with a test key', () => {
  const env = { keyPrefix: 'run:' };
  const listed = [newRedis, newRedis];
  const bothForbid = [forbidden, forbidden];

  it('tries the listed command on all servers, inside the prefix of the run', async () => {
    const { nodes } = await choose('auto', [listed, [0, 0]], env);
    const sent = [
      { name: 'COMMAND', args: ['INFO', 'DELEX', 'DELIFEQ'] },
      { name: 'DELEX', args: ['run:unused', 'IFEQ', 'nobody'] },
    ];
    for (const { shared } of nodes) expect(shared).toMatchObject({ sent, timeoutsMs: [50, 50] });
  });

  it.each<[string, string, string, Result[]]>([
    ['auto', 'DELEX', 'both servers run DELEX', [0, 0]],
    ['auto', 'DELEX', 'one server runs DELEX and the other one is gone', [other, 0]],
    ['auto', 'EVALSHA', 'one server forbids DELEX', [0, forbidden]],
    ['auto', 'EVALSHA', 'one server lists DELEX but does not know it', [0, unknown]],
    ['auto', 'EVALSHA', 'no server answers the test', [timedOut, timedOut]],
    ['native', 'DELEX', 'no server answers the test', [timedOut, timedOut]],
  ])('release=%s uses %s if %s', async (release, expected, _, results) => {
    expect((await choose(release, [listed, results], env)).name).toBe(expected);
  });

  it('tries both commands if the user may not list commands', async () => {
    expect((await choose('auto', [bothForbid, [unknown, unknown], [0, 0]], env)).name).toBe('DELIFEQ');
  });

  it('release=native names the first forbidden command, and how to allow it', async () => {
    await expect(choose('native', [bothForbid, bothForbid, bothForbid], env)).rejects.toMatchObject({
      code: 'NO_PERMISSION',
      message: 'release=native needs the command DELEX, but the server refuses it: NOPERM no permissions',
      hint: 'Use release=auto, which falls back to a Lua script. Or add +delex to the ACL of the Redis user.',
    });
  });

  it.each<[string, Result[][]]>([
    ['list', [[oldRedis, oldRedis]]],
    ['know', [listed, [unknown, unknown]]],
  ])('release=native is refused if the servers do not %s the command', async (_, rounds) => {
    await expect(choose('native', rounds, env)).rejects.toMatchObject({
      code: 'BAD_PLAN',
      message: 'release=native needs a server with the command DELEX (Redis 8.4) or DELIFEQ (Valkey 9.0)',
      hint: 'Use release=auto, which falls back to a Lua script if the server has no such command.',
    });
  });
});

it.each([
  { list: newRedis, name: 'DELEX', args: ['lock', 'IFEQ', 'token'] },
  { list: valkey, name: 'DELIFEQ', args: ['lock', 'token'] },
])('compares the token in releases and extensions on a server with $name', async ({ list, name, args }) => {
  const { owner } = await choose('native', [[list, list]]);
  expect(owner.release('lock', 'token')).toEqual({ name, args });
  expect(owner.extend('lock', 'token', 700)).toEqual({
    name: 'SET',
    args: ['lock', 'token', 'IFEQ', 'token', 'PX', 700],
  });
  expect(checksOwner({ name, args })).toBe(true);
});

it('knows that the script checks the owner, and that DEL does not', () => {
  expect(checksOwner(scripted.release('lock', 'token'))).toBe(true);
  expect(checksOwner({ name: 'DEL', args: ['lock'] })).toBe(false);
});

it('accepts only 1 and OK as proof of ownership', () => {
  const replies: Reply[] = [1, 'OK', 0, null, -1, 2, 'QUEUED'];
  expect(replies.filter(isOwned)).toEqual([1, 'OK']);
});
