import { expect, it } from 'vitest';
import type { WorkerActivity } from '../../worker/activity-watch.js';
import { lastActivityOf } from './last-activity.js';

const outage = { round: 1, fromMs: 1000, untilMs: 5000, hasEnded: false };
const refused = {
  call: { kind: 'refused' },
  traffic: { kind: 'answered', command: 'SETNX KEY 1', reply: '0' },
} as const;

function worker(changes: Partial<WorkerActivity> = {}): WorkerActivity {
  return { acquiredAgoMs: 4000, clients: [refused], ...changes };
}

it('needs an outage of all keys until the end, or a round without acquires', () => {
  const one = { clients: [{ count: 1, ...refused }] };
  expect(lastActivityOf([worker()], [outage], 9)).toEqual(one);
  expect(lastActivityOf([worker({ acquiredAgoMs: null })], [], 0)).toEqual(one);
  expect(lastActivityOf([worker()], [{ ...outage, hasEnded: true }], 9)).toBeNull();
  expect(lastActivityOf([worker()], [{ ...outage, blockedKeys: 1 }], 9)).toBeNull();
  expect(lastActivityOf([worker({ clients: [] })], [outage], 9)).toBeNull();
});

it('groups the clients of the stuck workers, with the shortest of their times', () => {
  const waiting = [3000, 2000, 2500].map((ms) => ({ call: { kind: 'acquiring', ms } as const }));
  const workers = [worker(), worker({ clients: waiting }), worker({ acquiredAgoMs: 10 })];
  expect(lastActivityOf(workers, [outage], 9)?.clients).toEqual([
    { count: 3, call: { kind: 'acquiring', ms: 2000 } },
    { count: 1, ...refused },
  ]);
});
