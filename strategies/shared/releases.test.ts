import { describe, expect, it } from 'vitest';
import type { Command, Failure } from '../../src/contract/index.js';
import { answerEach, down, ManualEnv, ManualNode, manualNodes, reset, stateOf, timedOut } from './manual.testing.js';
import { scripted } from './owner-commands.js';
import { Releases } from './releases.js';

const checked = scripted.release('lock', 'token');
const plainDel: Command = { name: 'DEL', args: ['lock'] };
const readOnly: Failure = { code: 'READONLY', fate: 'not-executed', message: 'READONLY replica' };
/** The lock is requested at 200 ms, and expires at 1000 ms. */
const times = { sinceMs: 200, untilMs: 1000 };

function prepare(node = new ManualNode()) {
  const env = new ManualEnv();
  const releases = new Releases([node], env, 50);
  env.clockMs = 300;
  return {
    env,
    node,
    releases,
    lane: node.shared,
    release: (command = checked) => releases.sendAll([node], { command, ...times }),
    counts: () => ({ sent: node.shared.sent.length, pending: releases.backlog().pending }),
  };
}

describe('a release', () => {
  it('reports one answer for each server, and is repeated only on a server that is back', async () => {
    const nodes = manualNodes(4);
    nodes[3].shared.connectionNumber = 7;
    const releases = new Releases(nodes, new ManualEnv(), 50);
    const answers: unknown[] = [];
    releases.sendAll(nodes, { command: checked, ...times }, (reply) => answers.push(reply));
    expect(releases.backlog()).toEqual({ pending: 4, peak: 4, dropped: 0 });
    await answerEach(nodes, [1, 0, reset, readOnly]);
    await nodes[2].reconnect();
    await nodes[2].shared.answer(1);
    expect(answers).toEqual([1, 0, undefined, undefined]);
    expect(nodes.map(({ shared }) => shared.sent)).toEqual([[checked], [checked], [checked, checked], [checked]]);
    expect(nodes[2].shared.timeoutsMs).toEqual([50, 50]);
    expect(releases.backlog()).toEqual({ pending: 1, peak: 4, dropped: 0 });
  });

  it.each([
    ['checks the owner is repeated even if it may have run', checked, reset, 999, 2],
    ['checks the owner is repeated even after the lease', checked, down, 2000, 2],
    ['is a plain DEL is not repeated if it may have run', plainDel, reset, 999, 1],
    ['is a plain DEL is repeated during the lease if it did not run', plainDel, down, 999, 2],
    ['is a plain DEL is not repeated at the end of the lease', plainDel, down, 1000, 1],
    ['is a plain DEL is not repeated after the lease', plainDel, down, 1001, 1],
  ])('that %s', async (_, command, failure, backMs, sent) => {
    const { env, node, lane, release, counts } = prepare();
    release(command);
    await node.disconnect();
    await lane.answer(failure);
    expect(counts().sent).toBe(1);
    env.clockMs = backMs;
    await node.reconnect();
    expect(counts()).toEqual({ sent, pending: sent - 1 });
  });

  it('is repeated at once if a new connection is already open', async () => {
    const { node, lane, release, counts } = prepare();
    release();
    await node.reconnect();
    await lane.answer(reset);
    expect(counts()).toEqual({ sent: 2, pending: 1 });
  });

  it('is sent once on each connection until a server accepts it', async () => {
    const { node, lane, release, counts } = prepare();
    release();
    for (const sent of [1, 2, 3]) {
      await lane.answer(readOnly);
      expect(counts()).toEqual({ sent, pending: 1 });
      await node.reconnect();
    }
    await lane.answer(1);
    expect(counts()).toEqual({ sent: 4, pending: 0 });
  });

  it('is forgotten by close, which also stops listening to the server', async () => {
    const { node, lane, releases, release, counts } = prepare();
    release();
    await lane.answer(reset);
    releases.close();
    await node.reconnect();
    expect(counts()).toEqual({ sent: 1, pending: 0 });
    expect(node.listeners.size).toBe(0);
  });
});

describe('a release that times out', () => {
  it('is repeated once, after the server has caught up', async () => {
    const { lane, releases, release, counts } = prepare();
    release();
    await lane.answer(timedOut);
    expect(counts()).toEqual({ sent: 1, pending: 1 });
    await lane.catchUp();
    await lane.answer(timedOut);
    await lane.catchUp();
    expect(counts()).toEqual({ sent: 2, pending: 0 });
    expect(releases.backlog().dropped).toBe(0);
  });

  it('waits for the next connection if the connection breaks', async () => {
    const { node, lane, release, counts } = prepare();
    release();
    await lane.answer(timedOut);
    await node.disconnect();
    expect(counts()).toEqual({ sent: 1, pending: 1 });
    await node.reconnect();
    expect(counts()).toEqual({ sent: 2, pending: 1 });
  });

  it('is dropped if more than 10,000 releases are pending', async () => {
    const { lane, releases, release } = prepare();
    for (let count = 0; count < 10_001; count += 1) release();
    await lane.answer(reset);
    expect(releases.backlog().dropped).toBe(0);
    await lane.answer(timedOut);
    await lane.answer(timedOut);
    expect(releases.backlog()).toEqual({ pending: 10_000, peak: 10_001, dropped: 1 });
  });
});

describe('a server that is down', () => {
  it.each([
    ['needs no release if it went down before the request', [199], down, 0],
    ['needs no release if it went down at the time of the request', [200], down, 0],
    ['needs a release if it went down after the request', [201], down, 1],
    ['counts as down since the first of several reports', [199, 201], down, 0],
    ['needs a release if nothing says since when', [], down, 1],
    ['needs a release if the failure shows that it was connected', [199], reset, 1],
  ])('%s', async (_, reportsMs, failure, pending) => {
    const { env, node, lane, release, counts } = prepare();
    for (const reportMs of reportsMs) {
      env.clockMs = reportMs;
      await node.disconnect();
    }
    release();
    await lane.answer(failure);
    expect(counts()).toEqual({ sent: 1, pending });
  });

  it('from the start needs a release only after it has been up', async () => {
    const node = new ManualNode();
    await node.disconnect();
    const { lane, release, counts } = prepare(node);
    release();
    await lane.answer(down);
    expect(counts().pending).toBe(0);
    await node.reconnect();
    await node.disconnect();
    release();
    await lane.answer(down);
    expect(counts().pending).toBe(1);
  });
});

describe('quiesce', () => {
  it.each([
    ['is confirmed', 1],
    ['finds its server down', down],
  ])('waits until a release %s', async (_, result) => {
    const { lane, releases, release } = prepare();
    release();
    const quiet = releases.quiesce();
    expect(await stateOf(quiet)).toBe('pending');
    await lane.answer(result);
    expect(await stateOf(quiet)).toBeUndefined();
  });

  it('waits for the late replies of all servers', async () => {
    const nodes = manualNodes(2);
    const releases = new Releases(nodes, new ManualEnv(), 50);
    releases.sendAll(nodes, { command: plainDel, ...times });
    const quiet = releases.quiesce();
    await answerEach(nodes, [1, timedOut]);
    expect(await stateOf(quiet)).toBe('pending');
    await nodes[1].shared.catchUp();
    expect(await stateOf(quiet)).toBeUndefined();
  });
});
