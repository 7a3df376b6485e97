/** Tests how the locks on one server react to late and failed replies. `commands-on-redis.test.ts` runs their commands. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { Grant } from '../src/contract/index.js';
import setnx from './setnx.js';
import {
  down,
  grantOf,
  isLost,
  ManualEnv,
  ManualNode,
  oneAttempt,
  reset,
  stateOf,
  timedOut,
  type Result,
} from './shared/manual.testing.js';
import { scripted } from './shared/owner-commands.js';
import { setIfAbsent } from './shared/scripts.js';
import single from './single.js';
import { SingleSession, standardCommands, type LockCommands } from './shared/single-session.js';

const options = { timeout: 50, maxExtensions: 2 };
const take = setIfAbsent('lock', 'token1', 1000);
const release = scripted.release('lock', 'token1');
const plainDel = { name: 'DEL', args: ['lock'] };

let env: ManualEnv;
let node: ManualNode;
let session: SingleSession;

beforeEach(() => {
  env = new ManualEnv();
  node = new ManualNode();
  session = new SingleSession(node, env, options);
});

function vary(changes: Partial<LockCommands>): void {
  session = new SingleSession(node, env, options, { ...standardCommands(node, 50), ...changes });
}

async function answered<T>(call: Promise<T>, result: Result, atMs = env.clockMs): Promise<T | 'pending'> {
  env.clockMs = atMs;
  await node.shared.answer(result);
  return stateOf(call);
}

const acquire = () => session.acquire('lock', oneAttempt(1000));

/** Takes a lease from 100 to 1100 ms, and moves the clock to 300 ms. */
async function hold(): Promise<Grant> {
  return grantOf(await answered(acquire(), 'OK', 300));
}

describe('an attempt at 100 ms with a TTL of 1000 ms', () => {
  it('gets a lease that counts from the request', async () => {
    expect(await answered(acquire(), 'OK', 1099)).toMatchObject({
      kind: 'granted',
      decidedMs: 1099,
      roundMs: 999,
      grant: { key: 'lock', token: 'token1', startedMs: 100, validUntilMs: 1100, fence: undefined },
    });
    expect(node.shared).toMatchObject({ sent: [take], timeoutsMs: [50] });
  });

  it.each([
    ['finds the lock busy after a nil', null, 200, { kind: 'refused', why: 'busy' }, [take]],
    ['finds the lock busy after a 0', 0, 200, { kind: 'refused', why: 'busy' }, [take]],
    ['is refused if it was not sent', down, 200, { kind: 'refused', why: 'unreachable' }, [take]],
    ['is undone if it may have run', timedOut, 200, { kind: 'unknown', failure: timedOut }, [take, release]],
    [
      'is undone if it succeeds at the end of the lease',
      'OK',
      1100,
      { kind: 'refused', why: 'too-late' },
      [take, release],
    ],
    ['is undone if it succeeds after the lease', 'OK', 1101, { kind: 'refused', why: 'too-late' }, [take, release]],
  ])('%s', async (_, result, atMs, expected, sent) => {
    expect(await answered(acquire(), result, atMs)).toEqual({ ...expected, tries: 1 });
    expect(node.shared.sent).toEqual(sent);
  });

  it.each([
    ['has failed', reset],
    ['was too late', 'OK'],
  ])('that %s is undone when the server is back', async (_, result) => {
    const outcome = acquire();
    env.clockMs = 101;
    await node.disconnect();
    await answered(outcome, result, 1100);
    await node.shared.answer(down);
    await node.reconnect();
    expect(node.shared.sent).toEqual([take, release, release]);
  });

  it('is retried with a new token and a new lease', async () => {
    const outcome = session.acquire('lock', { ...oneAttempt(1000), waitMs: 500 });
    await node.shared.answer(null);
    expect(await answered(outcome, 'OK')).toMatchObject({ tries: 2, grant: { token: 'token2', validUntilMs: 1110 } });
  });

  it('reads the fencing token from the reply', async () => {
    vary({ fenceOf: (reply) => BigInt(Number(reply)) });
    expect(grantOf(await answered(acquire(), 7)).fence).toBe(7n);
  });
});

describe('a release', () => {
  const message = 'the server did not confirm the release';
  const readOnly = { code: 'READONLY', fate: 'not-executed', message: 'READONLY on a replica' } as const;

  it.each([
    [1, { kind: 'released' }],
    [0, { kind: 'lost' }],
    [timedOut, { kind: 'unknown', failure: { code: 'DOWN', fate: 'maybe-executed', message } }],
    [readOnly, { kind: 'unknown', failure: readOnly }],
  ])('reports the result %j', async (result, expected) => {
    expect(await answered(session.release(await hold()), result)).toEqual(expected);
    expect(node.shared).toMatchObject({ sent: [take, release], timeoutsMs: [50, 50] });
  });

  it('ends the reports of a loss', async () => {
    const grant = await hold();
    const onLost = vi.fn();
    grant.onLost(onLost);
    await answered(session.release(grant), 1, 2000);
    expect(await stateOf(session.extend(grant, 1000))).toEqual({ kind: 'lost' });
    expect(onLost).not.toHaveBeenCalled();
  });

  it('delays quiesce, and stays in the backlog after a failure until the session is closed', async () => {
    void session.release(await hold());
    const quiet = session.quiesce();
    expect(await stateOf(quiet)).toBe('pending');
    expect(await answered(quiet, down)).toBeUndefined();
    expect(session.backlog()).toEqual({ pending: 1, peak: 1, dropped: 0 });
    await session.close();
    expect(session.backlog().pending).toBe(0);
  });

  it.each([
    [1099, [take, plainDel, plainDel]],
    [1100, [take, plainDel]],
  ])('by DEL is repeated only during the lease (server back at %d ms)', async (backMs, sent) => {
    vary({ releaseCommand: () => plainDel });
    const grant = await hold();
    await node.disconnect();
    await answered(session.release(grant), down, backMs);
    await node.reconnect();
    expect(node.shared.sent).toEqual(sent);
  });
});

describe('an extension at 300 ms of a lease until 1100 ms', () => {
  it.each([
    ['counts from its request', 2000, 1, 1099, 'extended', 2300],
    ['accepts the reply of a native command', 2000, 'OK', 400, 'extended', 2300],
    ['can shorten the lease', 200, 1, 499, 'extended', 500],
    ['loses the lock if it is confirmed at the end of the old lease', 2000, 1, 1100, 'lost', 1100],
    ['loses the lock if it is confirmed at the end of the new lease', 200, 1, 500, 'lost', 1100],
    ['loses the lock if the server refuses', 2000, 0, 400, 'lost', 1100],
    ['keeps the old lease after a timeout', 2000, timedOut, 1099, 'unknown', 1100],
    ['assumes the shorter lease after a timeout', 200, timedOut, 400, 'unknown', 500],
    ['loses the lock after a timeout at the end of the lease', 2000, timedOut, 1100, 'lost', 1100],
  ])('%s', async (_, ttlMs, result, atMs, kind, validUntilMs) => {
    const grant = await hold();
    const outcome = await answered(session.extend(grant, ttlMs), result, atMs);
    expect(outcome).toEqual(kind === 'extended' ? { kind, validUntilMs } : { kind });
    expect(grant.validUntilMs).toBe(validUntilMs);
    expect(isLost(grant)).toBe(kind === 'lost');
    expect(node.shared).toMatchObject({ sent: [take, scripted.extend('lock', 'token1', ttlMs)], timeoutsMs: [50, 50] });
  });
});

describe('no extension is sent', () => {
  it('after maxExtensions attempts, or after the lease', async () => {
    const grant = await hold();
    await answered(session.extend(grant, 1000), 1);
    await answered(session.extend(grant, 1000), timedOut);
    expect(await stateOf(session.extend(grant, 1000))).toEqual({ kind: 'refused' });
    expect(isLost(grant)).toBe(false);
    env.clockMs = 1300;
    expect(await stateOf(session.extend(grant, 1000))).toEqual({ kind: 'lost' });
    expect(isLost(grant)).toBe(true);
    expect(node.shared.sent).toHaveLength(3);
  });

  it('for a lock that never expires', async () => {
    vary({ expires: false });
    expect(await stateOf(session.extend(await hold(), 1000))).toEqual({ kind: 'refused' });
  });
});

it('single tests the native commands of its server, and then uses them', async () => {
  const opened = single.open([node], env, { ...options, release: 'auto' });
  await node.shared.answer([['delex'], null]);
  await node.shared.answer(0);
  session = await opened;
  const grant = await hold();
  await answered(session.extend(grant, 1000), 'OK');
  await answered(session.release(grant), 1);
  expect(node.shared.sent.map(({ name }) => name)).toEqual(['COMMAND', 'DELEX', 'SET', 'SET', 'DELEX']);
  expect(node.shared.timeoutsMs).toEqual([50, 50, 50, 50, 50]);
});

describe('setnx', () => {
  const setIfFree = { name: 'SETNX', args: ['lock', 'token1'] };
  beforeEach(async () => {
    session = (await setnx.open([node], env, { ...options, timeout: 70 })) as SingleSession;
  });

  it('grants a lease without an end, however late the reply is', async () => {
    const grant = grantOf(await answered(acquire(), 1, 5000));
    expect(grant.validUntilMs).toBe(Infinity);
    expect(await stateOf(session.extend(grant, 1000))).toEqual({ kind: 'refused' });
    expect(await answered(session.release(grant), 1)).toEqual({ kind: 'released' });
    expect(node.shared).toMatchObject({ sent: [setIfFree, plainDel], timeoutsMs: [70, 70] });
  });

  it('does not undo an unanswered attempt, because DEL could delete the lock of another client', async () => {
    expect(await answered(acquire(), timedOut)).toMatchObject({ kind: 'unknown' });
    expect(node.shared.sent).toEqual([setIfFree]);
  });
});
