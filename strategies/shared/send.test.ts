import { describe, expect, it, vi } from 'vitest';
import type { Command, Reply } from '../../src/contract/index.js';
import {
  answerEach,
  down,
  ManualConnection,
  manualNodes,
  noScript,
  stateOf,
  timedOut,
  type Result,
} from './manual.testing.js';
import { evalSha, script } from './scripts.js';
import { ballot, ballotSequentially, call, callGroup, send, sendToAll, type Tally } from './send.js';

const get: Command = { name: 'GET', args: ['lock'] };
const lua = script('one', 'return 1');
const byHash = evalSha(lua, 'lock', 'token');
const bySource: Command = { name: 'EVAL', args: ['return 1', 1, 'lock', 'token'], script: lua };
const load: Command = { name: 'SCRIPT', args: ['LOAD', 'return 1'], script: lua };
const isYes = (reply: Reply): boolean => reply === 'yes';

describe.each([
  ['the reply', ['a', 1], { failure: null, reply: ['a', 1] }],
  ['the failure', timedOut, { failure: timedOut, reply: null }],
])('%s', (_, result, expected) => {
  it.each([get, byHash])('of $name is returned without a retry', async (command) => {
    const lane = new ManualConnection();
    const answer = call(lane, command, 50);
    await lane.answer(result);
    expect(await stateOf(answer)).toEqual(expected);
    expect(lane).toMatchObject({ sent: [command], timeoutsMs: [50] });
  });

  it('of a group of commands is returned', async () => {
    const lane = new ManualConnection();
    const answer = callGroup(lane, [get, bySource], 50);
    await lane.answer(result);
    expect(await stateOf(answer)).toEqual(expected);
    expect(lane).toMatchObject({ sent: [get, bySource], timeoutsMs: [50] });
  });
});

describe('a script that a server does not know', () => {
  it('is sent with its source to that server only', async () => {
    const nodes = manualNodes(3);
    const done = vi.fn();
    sendToAll(nodes, byHash, 50, done);
    await answerEach(nodes, ['first', noScript, down]);
    await nodes[1].shared.answer('second');
    expect(nodes.map(({ shared }) => shared.sent)).toEqual([[byHash], [byHash, bySource], [byHash]]);
    expect(nodes[1].shared.timeoutsMs).toEqual([50, 50]);
    expect(done.mock.calls).toEqual([
      [0, null, 'first'],
      [2, down, null],
      [1, null, 'second'],
    ]);
  });

  it('is sent again only once', async () => {
    const lane = new ManualConnection();
    const answer = call(lane, byHash, 50);
    await lane.answer(noScript);
    await lane.answer(noScript);
    expect(await stateOf(answer)).toEqual({ failure: noScript, reply: null });
    expect(lane.sent).toEqual([byHash, bySource]);
  });

  it('fails if the command has no source', async () => {
    const lane = new ManualConnection();
    const answer = call(lane, { name: 'EVALSHA', args: [lua.sha, 0] }, 50);
    await lane.answer(noScript);
    expect(await stateOf(answer)).toEqual({ failure: noScript, reply: null });
  });

  it('is only loaded if the sender no longer wants it to run', async () => {
    const lane = new ManualConnection();
    send(lane, byHash, 50, vi.fn(), () => false);
    await lane.answer(noScript);
    expect(lane.sent).toEqual([byHash, load]);
  });

  it('runs before a vote is decided, and is only loaded afterwards', async () => {
    const nodes = manualNodes(4);
    void ballot(nodes, byHash, 50, 2, isYes);
    await answerEach(nodes, [noScript, 'yes', 'yes', noScript]);
    expect(nodes.map(({ shared }) => shared.sent.slice(1))).toEqual([[bySource], [], [], [load]]);
  });
});

type Vote = [title: string, results: Result[], tally: Tally];

const lostVotes: Vote[] = [
  ['three refusals', ['no', 'no', 'no'], { yes: 0, no: 3, failed: 0, failure: null }],
  [
    'three failures, and reports the one that may have run',
    [down, timedOut, down],
    { yes: 0, no: 0, failed: 3, failure: timedOut },
  ],
  [
    'a refusal and two failures, and reports the first one',
    [down, 'yes', 'no', noScript],
    { yes: 1, no: 1, failed: 2, failure: down },
  ],
];
const closeVote: Vote = [
  'the last answer if it decides',
  ['no', down, 'yes', 'yes', 'yes'],
  { yes: 3, no: 1, failed: 1, failure: down },
];

describe('a parallel vote that needs 3 of 5 servers', () => {
  it('asks all servers before the first answer', () => {
    const nodes = manualNodes(5);
    void ballot(nodes, get, 50, 3, isYes);
    for (const { shared } of nodes) expect(shared).toMatchObject({ sent: [get], timeoutsMs: [50] });
  });

  it.each<Vote>([
    ...lostVotes,
    closeVote,
    ['three approvals', ['yes', 'yes', 'yes'], { yes: 3, no: 0, failed: 0, failure: null }],
  ])('ends after %s', async (_, results, expected) => {
    const nodes = manualNodes(5);
    const tally = ballot(nodes, get, 50, 3, isYes);
    for (const [at, result] of results.entries()) {
      expect(await stateOf(tally)).toBe('pending');
      await nodes[at].shared.answer(result);
    }
    expect(await stateOf(tally)).toEqual(expected);
    for (const { shared } of nodes.slice(results.length)) await shared.answer('yes');
    expect(await tally, 'late answers do not count').toEqual(expected);
  });
});

describe('a sequential vote that needs 3 of 5 servers', () => {
  it.each<Vote>([
    ...lostVotes,
    closeVote,
    [
      'all servers, even if three have approved',
      ['yes', 'yes', 'yes', 'no', 'yes'],
      { yes: 4, no: 1, failed: 0, failure: null },
    ],
  ])('ends after %s', async (_, results, expected) => {
    const nodes = manualNodes(5);
    const tally = ballotSequentially(nodes, get, 50, 3, isYes);
    for (const [at, result] of results.entries()) {
      expect(nodes.flatMap(({ shared }) => shared.sent)).toHaveLength(at + 1);
      expect(nodes[at].shared).toMatchObject({ sent: [get], timeoutsMs: [50] });
      await nodes[at].shared.answer(result);
    }
    expect(await stateOf(tally)).toEqual(expected);
  });
});
