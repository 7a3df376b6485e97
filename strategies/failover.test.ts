/** Tests how the lock waits for replicas. `commands-on-redis.test.ts` runs its commands. */
import { describe, expect, it } from 'vitest';
import failover from './failover.js';
import {
  answerEach,
  grantOf,
  ManualEnv,
  manualNodes,
  oneAttempt,
  reset,
  stateOf,
  timedOut,
  type Result,
} from './shared/manual.testing.js';
import { scripted } from './shared/owner-commands.js';
import { setIfAbsent, withSource } from './shared/scripts.js';

const options = { timeout: 50, waitTimeout: 20, maxExtensions: 1 };
const take = setIfAbsent('lock', 'token1', 1000);
const release = scripted.release('lock', 'token1');
const waitFor = (replicas: number) => ({ name: 'WAIT', args: [replicas, 20] });

/** Opens the lock on a primary with three replicas. */
async function open(waitReplicas: string) {
  const nodes = manualNodes(4);
  const session = await failover.open(nodes, new ManualEnv(), { ...options, waitReplicas });
  return { session, primary: nodes[0], acquire: () => session.acquire('lock', oneAttempt(1000)) };
}

it('sends no WAIT with waitReplicas=0', async () => {
  const { primary, acquire } = await open('0');
  const outcome = acquire();
  await primary.shared.answer('OK');
  expect(await stateOf(outcome)).toMatchObject({ kind: 'granted' });
  expect(primary.shared).toMatchObject({ sent: [take], timeoutsMs: [50] });
  expect(primary.separate.sent).toEqual([]);
});

it.each([
  ['1', 1],
  ['2', 2],
  ['all', 3],
])(
  'with waitReplicas=%s, waits for %d of 3 replicas on a separate connection, but not for a release',
  async (waitReplicas, needed) => {
    const { session, primary, acquire } = await open(waitReplicas);
    const outcome = acquire();
    await primary.separate.answer(['OK', needed]);
    void session.release(grantOf(await stateOf(outcome)));
    expect(primary.separate).toMatchObject({ sent: [take, waitFor(needed)], timeoutsMs: [70] });
    expect(primary.shared).toMatchObject({ sent: [release], timeoutsMs: [50] });
  },
);

describe('an attempt that needs two replicas', () => {
  const unreachable = { kind: 'refused', why: 'unreachable' };
  const tooFew = {
    code: 'TIMEOUT',
    fate: 'maybe-executed',
    message: 'only 1 of the 2 required replicas confirmed the lock in time',
  };

  it.each([
    ['is granted if more replicas confirm it', ['OK', 3], { kind: 'granted' }],
    ['finds a busy lock without any replica', [null, 0], { kind: 'refused', why: 'busy' }],
    ['finds a busy lock with all replicas', [null, 3], { kind: 'refused', why: 'busy' }],
  ])('%s', async (_, replies, expected) => {
    const { primary, acquire } = await open('2');
    const outcome = acquire();
    await primary.separate.answer(replies);
    expect(await stateOf(outcome)).toMatchObject(expected);
    expect(primary.separate.sent).toEqual([take, waitFor(2)]);
    expect(primary.openLoans).toBe(0);
  });

  it.each<[string, Result, Result, object]>([
    ['is undone and refused if one replica confirms it', ['OK', 1], 1, unreachable],
    ['has an unknown outcome if it cannot be undone', ['OK', 1], reset, { kind: 'unknown', failure: tooFew }],
    ['is undone on the same connection after a timeout', timedOut, 1, { kind: 'unknown', failure: timedOut }],
  ])('%s', async (_, result, undoResult, expected) => {
    const { primary, acquire } = await open('2');
    const outcome = acquire();
    await primary.separate.answer(result);
    expect(primary.openLoans).toBe(1);
    await primary.separate.answer(undoResult);
    expect(await stateOf(outcome)).toEqual({ ...expected, tries: 1 });
    expect(primary.separate).toMatchObject({ sent: [take, waitFor(2), release], timeoutsMs: [70, 50] });
    expect(primary.openLoans).toBe(0);
  });

  it('is refused if the primary is down', async () => {
    const { primary, acquire } = await open('2');
    await primary.disconnect();
    expect(await stateOf(acquire())).toEqual({ ...unreachable, tries: 1 });
  });
});

describe('an extension that needs two replicas', () => {
  it.each([
    ['succeeds if both confirm it', [1, 2], { kind: 'extended', validUntilMs: 2100 }],
    ['keeps the old lease if one confirms it', [1, 1], { kind: 'unknown' }],
    ['keeps the old lease after a timeout', timedOut, { kind: 'unknown' }],
    ['loses the lock if the primary refuses, even without replicas', [0, 0], { kind: 'lost' }],
  ])('%s', async (_, result, expected) => {
    const { session, primary, acquire } = await open('2');
    const outcome = acquire();
    await primary.separate.answer(['OK', 2]);
    const extension = session.extend?.(grantOf(await stateOf(outcome)), 2000);
    await primary.separate.answer(result);
    expect(primary.separate.sent.slice(2)).toEqual([withSource(scripted.extend('lock', 'token1', 2000)), waitFor(2)]);
    expect(primary.openLoans).toBe(0);
    expect(await extension).toEqual(expected);
  });
});

it('tests the native commands on the primary and its replica, and then uses them', async () => {
  const nodes = manualNodes(2);
  const [primary, replica] = nodes;
  const listed = [['delex'], null];
  const opened = failover.open(nodes, new ManualEnv(), { ...options, waitReplicas: '1', release: 'auto' });
  await answerEach(nodes, [listed, listed]);
  await answerEach(nodes, [0, 0]);
  const session = await opened;
  const outcome = session.acquire('lock', oneAttempt(1000));
  await primary.separate.answer(['OK', 1]);
  const grant = grantOf(await stateOf(outcome));
  const extension = session.extend?.(grant, 2000);
  await primary.separate.answer(['OK', 1]);
  expect(await extension).toEqual({ kind: 'extended', validUntilMs: 2100 });
  void session.release(grant);
  expect(primary.separate.sent.map(({ name }) => name)).toEqual(['SET', 'WAIT', 'SET', 'WAIT']);
  expect(primary.shared.sent.map(({ name }) => name)).toEqual(['COMMAND', 'DELEX', 'DELEX']);
  expect(replica.shared.timeoutsMs).toEqual([50, 50]);
});
