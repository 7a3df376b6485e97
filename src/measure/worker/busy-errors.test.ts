/** Which errors of a user's lock mean that its key is busy, and which count in `errors`. */
import { expect, it } from 'vitest';
import type { Plan, TestedLock } from '../../contract/index.js';
import { ContenderLog } from './contender-log.js';
import { atMs, granted, key, leaseUntil, openRecords, runClient, timeout } from './contender.testing.js';
import { canMeanBusy } from './error-causes.js';
import type { ReleaseKind } from './tally.js';

const taken = new Error('the key is taken');
const coded = (code: string): Error => Object.assign(new Error('no'), { code });

async function open(plan: Partial<Plan> = {}, strategy: Partial<TestedLock> = {}, hasLostServers = false) {
  const settings = { isolate: 'thread', workers: 2, latencyMs: [], ...plan } as const;
  const records = await openRecords(settings, { file: 'lock.mjs', ...strategy });
  const targets = { ...records.context, hasLostServersSince: () => hasLostServers };
  const logs = [0, 1].map((id) => new ContenderLog(targets, id, false, true));
  const asks = (id: number, ms: number, at = key): void => atMs(ms, () => logs[id].begins(at, ms * 1e6));
  return {
    ...records,
    logs,
    asks,
    /** Holds the key from 150 to 200 ms. */
    uses(id: number, kind: ReleaseKind = 'released'): void {
      const grant = leaseUntil(250);
      asks(id, 150);
      atMs(150, () => logs[id].answered(granted(grant)));
      atMs(200, () => (logs[id].leaves(grant, 250), logs[id].releaseEnded(kind)));
    },
    /** Returns the number of errors after a request of client 0 has thrown. */
    throwsAt(ms: number, cause: unknown = taken): number {
      asks(0, ms);
      atMs(ms + 1, () => logs[0].answered({ kind: 'unknown', failure: { ...timeout, cause }, tries: 1 }));
      return Object.values(records.tally.errors).reduce((sum, count) => sum + count, 0);
    },
  };
}

it('an error on a key that another client wants is giving up, and stays in the table', async () => {
  const { asks, throwsAt, outcomes, counts, tally } = await open();
  asks(1, 150);
  expect(throwsAt(200)).toBe(0);
  expect([outcomes(), counts()]).toEqual([{ gaveUp: 1 }, { attempts: 2, tries: 1, busy: 1 }]);
  expect(tally.errorLog.table().kinds).toMatchObject([{ count: 1, message: 'Error: the key is taken' }]);
});

it("an error on a free key counts, also after the client's own errors and a rival's refusal", async () => {
  const { asks, logs, throwsAt, outcomes } = await open();
  asks(1, 110);
  atMs(111, () => logs[1].answered({ kind: 'refused', why: 'busy', tries: 1 }));
  asks(1, 150, key - 1);
  expect([throwsAt(200), throwsAt(202)]).toEqual([1, 2]);
  expect(outcomes()).toEqual({ gaveUp: 1, failed: 2 });
});

it.each<[string, number, ReleaseKind, number, number, Partial<Plan>?, Partial<TestedLock>?]>([
  ['another client', 1, 'released', 210, 0],
  ['another client', 1, 'released', 211, 1],
  ['a distant client', 1, 'released', 230, 0, { latencyMs: [20] }],
  ['the same client', 0, 'released', 201, 1],
  ['the same client', 0, 'lost', 201, 1],
  ['the same client', 0, 'error', 300, 0],
  ['the same client', 0, 'unknown', 301, 1],
  ['a lock that keeps its key', 0, 'released', 300, 0, {}, { isKeptAfterJob: true }],
])('the release of %s (%i, %s) at 200 ms, and an error at %i ms: %i errors', async (...row) => {
  const [, id, kind, ms, errors, plan, strategy] = row;
  const { uses, throwsAt } = await open(plan, strategy);
  uses(id, kind);
  expect(throwsAt(ms)).toBe(errors);
});

it('counts retried errors, except while the key was in use', async () => {
  const { asks, uses, logs, tally } = await open();
  asks(0, 120);
  uses(1);
  for (const ms of [300, 400, 500]) atMs(ms, () => logs[0].retried({ ...timeout, cause: taken }));
  atMs(600, () => logs[0].retried(timeout));
  expect(tally.errors).toEqual({ Error: 2 });
});

it('a client passes its retried errors on', async () => {
  const { tally } = await runClient({
    plan: { isolate: 'thread', latencyMs: [] },
    strategy: { file: 'lock.mjs' },
    acquire(_, request) {
      request.onFailedAttempt?.({ kind: 'unknown', failure: { ...timeout, cause: taken } });
      return Promise.resolve({ kind: 'refused', why: 'busy', tries: 2 });
    },
  });
  expect(tally.errors).toEqual({ Error: 1 });
});

it.each<[string, Partial<TestedLock>, boolean, unknown]>([
  ['a TypeError', {}, false, new TypeError('x is not a function')],
  ['any error while the servers are lost', {}, true, taken],
  ['an error of a built-in lock', { file: null }, false, taken],
])('%s counts on a busy key too', async (_, strategy, hasLostServers, error) => {
  const { asks, throwsAt } = await open({}, strategy, hasLostServers);
  asks(1, 150);
  expect(throwsAt(200, error)).toBe(1);
});

it.each<[Partial<Plan>, number]>([
  [{ keyChoice: 'uniform' }, 0],
  [{ keyChoice: 'uniform', workers: 1 }, 1],
  [{ keyChoice: 'own' }, 1],
  [{ keyChoice: 'own', faults: [{}] as never }, 0],
])('a worker process counts an error only if no other process can hold the key: %j', async (plan, errors) => {
  expect((await open({ isolate: 'process', ...plan })).throwsAt(200)).toBe(errors);
});

it.each([
  [taken, true],
  ['busy', true],
  [null, true],
  [new Error('BUSY the lock is held'), true],
  [new Error('ERR locked'), true],
  [coded('55P03'), true],
  [coded('57014'), true],
  [coded('42P01'), false],
  [coded('57P01'), false],
  [coded('ECONNREFUSED'), false],
  [new ReferenceError('x is not defined'), false],
  [new Error('Connection is closed.'), false],
  [new Error('could not lock', { cause: new Error('Command timed out') }), false],
  [new Error("READONLY You can't write against a read only replica."), false],
])('%s (%#) can mean that the key is busy: %s', (error, expected) => expect(canMeanBusy(error)).toBe(expected));
