import { describe, expect, it } from 'vitest';
import { delay } from '../../base/clock.js';
import { listCases, firstCase, type CaseContext } from './types.js';
import { checkAcquire, checkExtend, checkRelease } from './shape.js';
import { shown } from './verify.js';

const cases = await listCases();

describe('conformance cases', () => {
  it('are more than 50, have unique names, and begin with the case that all others need', () => {
    expect(cases.length).toBeGreaterThan(50);
    expect(new Set(cases.map(({ name }) => name)).size).toBe(cases.length);
    expect(cases[0].name).toBe(firstCase);
  });

  it.each(cases.map((one) => [one.name, one] as const))(
    '%s has a description and a source',
    (name, { behaviour, source }) => {
      expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/);
      expect(behaviour).toMatch(/^[A-Z].{20,200}\.$/);
      expect(source.length).toBeGreaterThan(5);
    },
  );
});

it('keeps the servers frozen until a client has timed out, also if the process stalls', async () => {
  const events: string[] = [];
  const open = async ({ answerWaitMs }: { answerWaitMs: number }) => ({
    async acquire() {
      if (answerWaitMs >= 1000) return { kind: 'unknown' };
      await delay(1);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
      await delay(answerWaitMs);
      events.push('timed out');
      return { kind: 'unknown' };
    },
    quiesce: async () => {},
    backlog: () => ({ pending: 0 }),
  });
  const masters = [{ freeze: async () => events.push('frozen'), thaw: () => events.push('thawed') }];
  const world = { open, masters, freshKey: () => 'key', keysLeft: async () => [] } as unknown as CaseContext;
  await cases.find(({ name }) => name === 'late-answer-leaves-no-key')?.run(world);
  expect(events).toEqual(['frozen', 'timed out', 'thawed']);
});

it('allows the TTL plus 1.5 s for the handoff after a holder hangs', async () => {
  const client = {
    hold: (_: string, { waitMs }: { waitMs?: number }) => delay(waitMs === undefined ? 0 : 2000),
    release: async () => ({ kind: 'released' }),
    answered: async () => {},
  };
  const hanging = { enqueue: async () => {}, freeze: () => {} };
  const world = { open: async () => client, process: async () => hanging, freshKey: () => 'key', ttl: () => 10 };
  const handoff = cases.find(({ name }) => name === 'grants-to-next-if-holder-hangs');
  await expect(handoff?.run(world as unknown as CaseContext)).rejects.toThrow('after the release (limit: 1510 ms)');
});

describe('results of a lock design', () => {
  const grant = { key: 'k', token: 't', validUntilMs: 1, onLost: () => () => {} };
  it.each([
    ['nothing', undefined],
    ['a word', 'granted'],
    ['no kind', {}],
    ['an unknown kind', { kind: 'ok' }],
    ['no reason', { kind: 'refused' }],
    ['no failure', { kind: 'unknown' }],
    ['no grant', { kind: 'granted' }],
    ['a grant of another lock', { kind: 'granted', grant: { ...grant, key: 'other' } }],
    ['a grant without a token', { kind: 'granted', grant: { ...grant, token: '' } }],
    ['an end of validity that is not a number', { kind: 'granted', grant: { ...grant, validUntilMs: NaN } }],
    ['a fencing token that is not a bigint', { kind: 'granted', grant: { ...grant, fence: 1 } }],
  ])('are rejected if acquire returns %s', (_, outcome) => expect(() => checkAcquire(outcome, 'k')).toThrow());

  it('are rejected if release or extend returns an unknown kind', () => {
    expect(() => checkRelease({ kind: 'gone' })).toThrow('"kind" must be "released", "lost" or "unknown"');
    expect(() => checkExtend({ kind: 'extended' })).toThrow('"validUntilMs" must be a number');
    expect(() => checkExtend(null)).toThrow('must be an object');
  });

  it('are accepted if they follow the contract', () => {
    expect(() =>
      checkAcquire({ kind: 'granted', grant: { ...grant, validUntilMs: Infinity, fence: 1n } }, 'k'),
    ).not.toThrow();
    expect(() => checkAcquire({ kind: 'refused', why: 'busy' }, 'k')).not.toThrow();
    expect(() => checkRelease({ kind: 'lost' })).not.toThrow();
    expect(() => checkExtend({ kind: 'extended', validUntilMs: 5 })).not.toThrow();
  });

  it('are formatted in limited length, whatever they are', () => {
    const round: Record<string, unknown> = { fence: 1n };
    round['self'] = round;
    expect(shown(round)).toBe('[object Object]');
    expect(shown({ text: 'x'.repeat(5_000), list: Array(5_000).fill(1) }).length).toBeLessThan(400);
    expect(shown({ kind: 'refused', why: 'busy' })).toBe('"refused" (reason: busy)');
    expect(shown({ kind: 'unknown', failure: { code: 'ERR', message: 'ERR syntax' } })).toBe(
      '"unknown" (reason: ERR syntax)',
    );
  });
});
