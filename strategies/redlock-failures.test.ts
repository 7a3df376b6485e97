/** Tests how Redlock on five servers reacts to missing, late and failed replies. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { Command, Grant } from '../src/contract/index.js';
import redlock, { RedlockSession, type Taken } from './redlock.js';
import {
  answerEach,
  down,
  grantOf,
  isLost,
  ManualEnv,
  manualNodes,
  oneAttempt,
  reset,
  stateOf,
  timedOut,
  type ManualNode,
  type Result,
} from './shared/manual.testing.js';
import { scripted } from './shared/owner-commands.js';
import { setIfAbsent } from './shared/scripts.js';

/** The reserve for clock drift is 10 % of the TTL and 2 ms. */
const options = { quorum: 'majority', fanout: 'parallel', nodeTimeout: 50, driftFactor: 0.1, maxExtensions: 2 };
const take = setIfAbsent('lock', 'token1', 1000);
const release = scripted.release('lock', 'token1');

let env: ManualEnv;
let nodes: ManualNode[];
let session: RedlockSession;

beforeEach(async () => {
  env = new ManualEnv();
  nodes = manualNodes(5);
  session = await redlock.open(nodes, env, options);
});

/** Lets the first servers answer a call. The other servers stay silent. */
async function answered<T>(call: Promise<T>, results: readonly Result[], atMs = env.clockMs): Promise<T | 'pending'> {
  env.clockMs = atMs;
  await answerEach(nodes, results);
  return stateOf(call);
}

const fromAll = (result: Result): Result[] => nodes.map(() => result);
const acquire = () => session.acquire('lock', oneAttempt(1000));

/** Takes a lease from 100 to 998 ms, and moves the clock to 300 ms. */
async function hold(): Promise<Grant> {
  return grantOf(await answered(acquire(), fromAll('OK'), 300));
}

function expectSentToAll(...sent: Command[]): void {
  for (const { shared } of nodes) expect(shared).toMatchObject({ sent, timeoutsMs: sent.map(() => 50) });
}

describe('an attempt at 100 ms with a TTL of 1000 ms', () => {
  it.each([
    ['parallel', [1, 1, 1, 1, 1]],
    ['sequential', [1, 0, 0, 0, 0]],
  ])('with fanout=%s sends %j commands before the first answer', async (fanout, expected) => {
    session = await redlock.open(nodes, env, { ...options, fanout });
    expect(await stateOf(acquire())).toBe('pending');
    expect(nodes.map(({ shared }) => shared.sent.length)).toEqual(expected);
  });

  it.each([
    ['are silent', ['OK', 'OK', 'OK']],
    ['fail', [down, timedOut, 'OK', 'OK', 'OK']],
  ])('is granted although two servers %s', async (_, results) => {
    expect(await answered(acquire(), results, 997)).toMatchObject({
      kind: 'granted',
      decidedMs: 997,
      roundMs: 897,
      grant: { key: 'lock', token: 'token1', startedMs: 100, validUntilMs: 998 },
    });
    expectSentToAll(take);
  });

  it.each([
    ['busy', 'three servers refuse', [null, null, null], 200],
    ['busy', 'two servers fail and one refuses', ['OK', 'OK', down, timedOut, null], 200],
    ['unreachable', 'three servers fail', ['OK', 'OK', down, timedOut, timedOut], 200],
    ['too-late', 'the quorum comes at the end of the lease', ['OK', 'OK', 'OK'], 998],
  ])('is refused as %s, and undone on all servers, if %s', async (why, _, results, atMs) => {
    expect(await answered(acquire(), results, atMs)).toEqual({ kind: 'refused', why, tries: 1 });
    expectSentToAll(take, release);
  });

  it('is undone on a server that went down during the attempt, when that server is back', async () => {
    const outcome = acquire();
    env.clockMs = 101;
    await nodes[0].disconnect();
    await answered(outcome, [reset, null, null], 200);
    await nodes[0].shared.answer(down);
    await nodes[0].reconnect();
    expect(nodes[0].shared.sent).toEqual([take, release, release]);
  });

  it('is retried with a new token and a new lease', async () => {
    const outcome = session.acquire('lock', { ...oneAttempt(1000), waitMs: 500 });
    await answerEach(nodes, fromAll(null));
    await answerEach(nodes, fromAll(0));
    expect(await answered(outcome, fromAll('OK'))).toMatchObject({
      tries: 2,
      grant: { token: 'token2', validUntilMs: 1008 },
    });
    expectSentToAll(take, release, setIfAbsent('lock', 'token2', 1000));
  });

  it('passes on the fencing token of a subclass', async () => {
    class Fenced extends RedlockSession {
      protected override async take(key: string, token: string, ttlMs: number): Promise<Taken> {
        return { ...(await super.take(key, token, ttlMs)), fence: 7n };
      }
    }
    session = new Fenced(nodes, env, options);
    expect((await hold()).fence).toBe(7n);
  });
});

describe('a release', () => {
  const message = 'too few servers confirmed the release of the lock';
  const unknown = { kind: 'unknown', failure: { code: 'TIMEOUT', fate: 'maybe-executed', message } };

  it.each([
    ['succeeds at the third confirmation', [1, 1, 1], { kind: 'released' }],
    ['succeeds although two servers have no lock', [0, 0, 1, 1, 1], { kind: 'released' }],
    ['reports a loss at the third server without the lock', [0, 0, 0], { kind: 'lost' }],
    ['reports a loss although two servers have the lock', [1, 1, 0, 0, 0], { kind: 'lost' }],
    ['waits for the deciding answer', [1, 1, 0, down], 'pending'],
    ['has an unknown outcome if the deciding server fails', [1, 1, 0, 0, timedOut], unknown],
    ['has an unknown outcome if all servers fail', [down, down, down, down, down], unknown],
  ])('%s', async (_, results, expected) => {
    expect(await answered(session.release(await hold()), results)).toEqual(expected);
    expectSentToAll(take, release);
  });

  it('ends the reports of a loss', async () => {
    const grant = await hold();
    const onLost = vi.fn();
    grant.onLost(onLost);
    await answered(session.release(grant), fromAll(1), 2000);
    expect(await stateOf(session.extend(grant, 1000))).toEqual({ kind: 'lost' });
    expect(onLost).not.toHaveBeenCalled();
  });

  it('delays quiesce, and is kept only for a server that went down after the request', async () => {
    await nodes[0].disconnect();
    const grant = grantOf(await answered(acquire(), [down, 'OK', 'OK', 'OK', 'OK'], 300));
    await nodes[1].disconnect();
    void session.release(grant);
    const quiet = session.quiesce();
    expect(await stateOf(quiet)).toBe('pending');
    expect(await answered(quiet, [down, down, 1, 1, 1])).toBeUndefined();
    expect(session.backlog()).toEqual({ pending: 1, peak: 5, dropped: 0 });
    await session.close();
    expect(session.backlog().pending).toBe(0);
  });
});

describe('an extension at 300 ms of a lease until 998 ms', () => {
  const undecided = [1, 1, 0, 0, timedOut];

  it.each([
    ['counts from its request, without the reserve for drift', 2000, [1, 1, 1], 997, 'extended', 2098],
    ['can shorten the lease', 200, [1, 1, 1], 477, 'extended', 478],
    ['loses the lock if it is confirmed at the end of the old lease', 2000, [1, 1, 1], 998, 'lost', 998],
    ['loses the lock if three servers refuse', 2000, [1, 1, 0, 0, 0], 400, 'lost', 998],
    ['keeps the old lease if the deciding server fails', 2000, undecided, 997, 'unknown', 998],
    ['keeps the old lease if three servers fail', 2000, [down, down, down], 400, 'unknown', 998],
    ['assumes the shorter lease if the deciding server fails', 200, undecided, 400, 'unknown', 478],
    ['loses the lock if it is undecided at the end of the lease', 2000, undecided, 998, 'lost', 998],
  ])('%s', async (_, ttlMs, results, atMs, kind, validUntilMs) => {
    const grant = await hold();
    const outcome = await answered(session.extend(grant, ttlMs), results, atMs);
    expect(outcome).toEqual(kind === 'extended' ? { kind, validUntilMs } : { kind });
    expect(grant.validUntilMs).toBe(validUntilMs);
    expect(isLost(grant)).toBe(kind === 'lost');
    expectSentToAll(take, scripted.extend('lock', 'token1', ttlMs));
  });

  it('does not succeed if it is confirmed at the end of the new lease', async () => {
    const grant = await hold();
    expect(await answered(session.extend(grant, 200), [1, 1, 1], 478)).not.toMatchObject({ kind: 'extended' });
    expect(await stateOf(session.extend(grant, 200))).toEqual({ kind: 'lost' });
  });
});

it('sends no extension after maxExtensions attempts, or after the lease', async () => {
  const grant = await hold();
  await answered(session.extend(grant, 1000), fromAll(1));
  await answered(session.extend(grant, 1000), fromAll(timedOut));
  expect(await stateOf(session.extend(grant, 1000))).toEqual({ kind: 'refused' });
  expect(isLost(grant)).toBe(false);
  env.clockMs = 1198;
  expect(await stateOf(session.extend(grant, 1000))).toEqual({ kind: 'lost' });
  expect(isLost(grant)).toBe(true);
  expect(nodes[0].shared.sent).toHaveLength(3);
});

it('tests the native commands of the servers, and then uses them', async () => {
  const opened = redlock.open(nodes, env, { ...options, release: 'auto' });
  await answerEach(nodes, fromAll([['delex'], null]));
  await answerEach(nodes, fromAll(0));
  session = await opened;
  const grant = await hold();
  expect(await answered(session.extend(grant, 1000), fromAll('OK'))).toMatchObject({ kind: 'extended' });
  expect(await answered(session.release(grant), fromAll(1))).toEqual({ kind: 'released' });
  expect(nodes[4].shared.sent.map(({ name }) => name)).toEqual(['COMMAND', 'DELEX', 'SET', 'SET', 'DELEX']);
  expect(nodes[4].shared.timeoutsMs).toEqual([50, 50, 50, 50, 50]);
});
