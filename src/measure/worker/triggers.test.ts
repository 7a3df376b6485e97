import { expect, it } from 'vitest';
import { Triggers } from './triggers.js';

it.each([
  ['after the pause', false, 'granted'],
  ['before the pause has begun', true, 'answered'],
])('tells whether a paused client has read its answer %s', async (_, isEarly, outcome) => {
  const sent: object[] = [];
  let isPaused = false;
  const triggers = new Triggers(
    { index: 0, plan: { contenders: 1 }, strategy: { client: null, options: {} } } as never,
    { sendNow: (message) => void sent.push(message) },
    null,
    { block: () => void (isPaused = true), crash: () => {} },
  );
  triggers.arm({ kind: 'arm', id: 1, event: 'acquire-sent', nth: 1, action: { kind: 'stand-still', ms: 1 } });
  triggers.sent('acquire-sent', { contender: 0, key: 0, grant: null });
  if (!isEarly) await expect.poll(() => isPaused).toBe(true);
  triggers.ended('acquire', 0, 'granted');
  await expect.poll(() => sent).toMatchObject([{ kind: 'caught' }, { kind: 'over', outcome }]);
});
