import { expect, it } from 'vitest';
import { Lease } from '../../strategies/shared/lease.js';
import { ManualEnv, oneAttempt } from '../../strategies/shared/manual.testing.js';
import type { StrategyDefinition } from '../contract/index.js';
import { completeStrategy } from './user-strategy.js';

const topology = { kind: 'single', nodes: 1, replicas: 0 } as const;
const claims = { exclusion: true, expires: true, ownerRelease: false, toleratesDown: 0, toleratesLoss: 1 };
const grant = new Lease('lock', 'token', 1000, 0);
const least = { acquire: async () => ({ kind: 'granted', grant }), release: async () => ({ kind: 'released' }) };
const complete = (fields: object) => completeStrategy(fields as StrategyDefinition, 'locks/mine.mjs');
const open = (session: unknown) => complete({ open: () => session }).open([], new ManualEnv(), {});

it('gives a strategy its name, options and TTL range', () => {
  const strategy = complete({ guarantees: () => ({ claims, ttl: { minMs: 50 } }) });
  expect(strategy).toMatchObject({ name: 'mine', options: {} });
  expect(strategy.guarantees({}, topology)).toEqual({ claims, ttl: { minMs: 50, maxMs: 86_400_000 } });
});

it.each([
  [{ judge: () => ({ refused: 'no' }) }, 'judge is no longer supported. Rename it to guarantees'],
  [{ engine: 'etcd' }, "engine is no longer supported. Replace it with backend: 'etcd'"],
  [{ engine: 'library' }, "Replace it with backend: 'redis' and library"],
])('refuses a renamed field, also in a copy of a valid strategy: %#', (renamed, text) => {
  expect(() => complete(renamed)).toThrow(text);
  expect(() => complete({ backend: 'redis', guarantees: () => ({ claims }), ...renamed })).toThrow(text);
});

it.each([undefined, claims, { claims: { exclusive: true } }])('rejects the guarantees %j', (result) => {
  expect(() => complete({ guarantees: () => result }).guarantees({}, topology)).toThrow(/mine.mjs .* claims.exclusion/);
});

it.each([
  ['no guarantee ownerRelase', { exclusion: true, expires: true, ownerRelase: false }],
  ['ownerRelease must be true or false', { exclusion: true, expires: true }],
])('says "%s"', (text, given) => {
  const claim = (): object => ({ claims: given });
  expect(() => complete({ guarantees: claim }).guarantees({}, topology)).toThrow(text);
});

it('assumes that a lock tolerates no failed server, unless it claims that', () => {
  const strategy = complete({ guarantees: () => ({ claims: { exclusion: true, expires: true, ownerRelease: true } }) });
  expect(strategy.guarantees({}, topology)).toMatchObject({ claims: { toleratesDown: 0, toleratesLoss: 0 } });
});

it('supplies the methods that a session lacks', async () => {
  const session = await open(Object.freeze(least));
  await Promise.all([session.quiesce(), session.close()]);
  expect(session.backlog()).toEqual({ pending: 0, peak: 0, dropped: 0 });
  expect(session).not.toHaveProperty('extend');
});

it('calls the methods of a class on its instance', async () => {
  class Session {
    #pending = 0;
    acquire = least.acquire;
    release() {
      this.#pending += 1;
      return least.release();
    }
    backlog() {
      return { pending: this.#pending };
    }
  }
  const session = await open(new Session());
  await session.release(grant);
  await session.release(grant);
  expect(session.backlog().pending).toBe(2);
});

it.each([
  ['no acquire() and no release()', undefined],
  ['has no release()', { acquire: least.acquire }],
  ['acquire() returned true', { ...least, acquire: () => true }],
  ['needs validUntilMs', { ...least, acquire: () => ({ kind: 'granted', grant: {} }) }],
  ['release() returned 1', { ...least, release: () => 1 }],
])('names the file, and says: %s', async (text, opened) => {
  const use = async (): Promise<void> => {
    const session = await open(opened);
    await session.acquire('lock', oneAttempt(1000));
    await session.release(grant);
  };
  await expect(use()).rejects.toMatchObject({ code: 'BAD_PLUGIN', message: expect.stringContaining(text) });
  await expect(use()).rejects.toThrow('locks/mine.mjs is not a valid strategy');
});

it('does not take refused: undefined for a refusal', () => {
  const strategy = complete({ guarantees: () => ({ refused: undefined, claims }) });
  expect(Object.keys(strategy.guarantees({}, topology))).toEqual(['claims', 'ttl']);
});
