import { expect, it } from 'vitest';
import type { ContenderAction } from '../../contract/index.js';
import { createTicket } from './ticket.js';
import { Triggers } from './triggers.js';

const request = { contender: 0, key: 0, grant: null };

function armedWorker(
  ticket = createTicket(),
  action: ContenderAction = { kind: 'stand-still', ms: 1 },
  isolate = 'thread',
) {
  const worker = { sent: [] as object[], isStalled: false };
  const triggers = new Triggers(
    { index: 0, plan: { contenders: 1, isolate }, strategy: { client: null, options: {} } } as never,
    { sendNow: (message) => void worker.sent.push(message) },
    null,
    { block: () => void (worker.isStalled = true), crash: () => {} },
  );
  triggers.arm({ kind: 'arm', id: 1, ticket, event: 'acquire-sent', nth: 1, action });
  return { worker, triggers };
}

it.each([
  ['after the pause', false, 'granted'],
  ['before the pause has begun', true, 'answered'],
])('tells whether a paused client has read its answer %s', async (_, isEarly, outcome) => {
  const { worker, triggers } = armedWorker();
  triggers.sent('acquire-sent', request);
  if (!isEarly) await expect.poll(() => worker.isStalled).toBe(true);
  triggers.ended('acquire', 0, 'granted');
  await expect.poll(() => worker.sent).toMatchObject([{ kind: 'caught' }, { kind: 'over', outcome }]);
  expect(worker.isStalled).toBe(!isEarly);
});

it('stalls only the first of two workers that reach the event together', async () => {
  const ticket = createTicket();
  const [first, second] = [armedWorker(ticket), armedWorker(ticket)];
  for (const { triggers } of [first, second]) triggers.sent('acquire-sent', request);
  await expect.poll(() => first.worker.isStalled).toBe(true);
  expect(second.worker).toEqual({ sent: [{ kind: 'disarmed', id: 1 }], isStalled: false });
  expect(second.triggers.active).toBe(false);
});

const [free, held] = [false, true].map((isHeld) => ({ isRetry: false, isHeld, wasRefused: false }));
const retry = { isRetry: true, isHeld: false, wasRefused: true };

it.each([
  ['a free key', 'thread', true, [held, retry]],
  ['a free key, which a process knows only after a success', 'process', true, [retry, free]],
  ['a new request', 'thread', false, [retry, held]],
] as const)('can wait for %s', async (_, isolate, needsFreeKey, attempts) => {
  const { worker, triggers } = armedWorker(createTicket(), { kind: 'stand-still', ms: 1, needsFreeKey }, isolate);
  for (const [key, attempt] of attempts.entries()) triggers.sent('acquire-sent', { ...request, key, attempt });
  await expect.poll(() => worker.sent).toMatchObject([{ kind: 'caught', hit: { key: '1' } }]);
});
