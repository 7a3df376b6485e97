/** Compares versions of a call on one real Redis. Each version is a call of the same app. */
import { expect, it } from 'vitest';
import type { LockFinding } from '../../contract/index.js';
import { appRunnerOf } from '../simulation/app-runner.testing.js';
import { CallSearch } from '../simulation/search.js';
import { searchWith, type CallsRequest } from '../simulation/simulate-calls.js';
import { confirmLosses, damagesIn, lossesIn } from './lost-protection.js';

const appRunner = appRunnerOf(
  `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
  const acquire = () => redis.set('lock', 1, 'PX', 5000, 'NX');
  const withdraw = (write, lock = acquire) => async (context) => {
    if (!(await lock())) return 'busy';
    try {
      if ((await redis.hget('account', 'balance')) < 100) return 'no funds';
      await write(context);
      return 'ok';
    } finally {
      await redis.del('lock');
    }
  };
  const debit = () => redis.hincrby('account', 'balance', -100);
  const deposit = async () => redis.hset('account', 'balance', Number(await redis.hget('account', 'balance')) + 1);
  const book = () => redis.rpush('ledger', 100);
  const both = () => redis.eval("redis.call('hincrby', KEYS[1], 'balance', -100) redis.call('rpush', KEYS[2], 100)", 2, 'account', 'ledger');
  export default {
    setup: () => redis.hset('account', 'balance', 100),
    calls: {
      atomic: withdraw(both),
      debitOnly: withdraw(debit),
      split: withdraw(({ effect }) => debit().then(book).then(() => effect('mail'))),
      swapped: withdraw(() => book().then(debit)),
      failsOpen: withdraw(both, () => acquire().catch(() => true)),
      lockedForGood: withdraw(both, () => redis.setnx('lock', 1)),
      deposit: withdraw(deposit),
      depositFailsOpen: withdraw(deposit, () => acquire().catch(() => true)),
      mails: withdraw(({ effect }) => both().then(() => effect('mail'))),
      counts: withdraw(() => both().then(() => redis.hincrby('account', 'withdrawals', 1))),
      bestEffort: withdraw(() => book().catch(() => {}).then(() => redis.get('lock')).then(debit)),
      neverExpires: async () => {
        while (!(await redis.setnx('lock', 1))) await new Promise((go) => setTimeout(go, 60_000));
        await both().finally(() => redis.del('lock'));
      },
    },
  };`,
);

/** Hides the other calls from a search, which would run each of them after every suspicious test case. */
function keepOnly(name: string): void {
  appRunner.loaded = { ...appRunner.loaded, names: [name] };
}

const { signal } = new AbortController();
const request = { faults: [], accepted: [], seed: 1, isCompared: true, signal } as unknown as CallsRequest;

const surveys = new Map<string, ReturnType<CallSearch['survey']>>();

/** Surveys each version only once for each fault, to save time. */
const survey: CallSearch['survey'] = (name, fault) => {
  const key = `${name} ${fault}`;
  const result = surveys.get(key) ?? new CallSearch(appRunner, request).survey(name, fault);
  surveys.set(key, result);
  return result;
};

async function lossesOf(before: string, now: string, bugs: readonly Partial<LockFinding>[] = []) {
  keepOnly(now);
  return lossesIn(await damagesIn({ survey }, [now]), { survey: (_, fault) => survey(before, fault) }, () =>
    Promise.resolve(bugs as LockFinding[]),
  );
}

it.each([
  ['atomic', 'split', 'half-done', 'split:1,split:1,crash-holder@A.3', 'ledger'],
  ['atomic', 'failsOpen', 'race', 'failsOpen:1,failsOpen:1,switch@A.2,error@A.0', 'account'],
  ['deposit', 'depositFailsOpen', 'race', 'depositFailsOpen:1,depositFailsOpen:1,switch@A.3,error@A.0', 'account'],
])('from %s to %s, the new bug is %s', async (before, now, name, text, key) => {
  const bugs = await confirmLosses(appRunner, request, await lossesOf(before, now));
  expect(bugs).toMatchObject([{ name, isMistake: true, story: { text } }]);
  expect(bugs[0].text).toContain(`the key ${key}`);
});

it.each([
  ['an effect', 'atomic', 'mails'],
  ['a new field of an old key', 'atomic', 'counts'],
  ['a new key', 'debitOnly', 'split'],
  ['a lock that the old version could lose too', 'failsOpen', 'failsOpen'],
  ['writes that were already separate', 'swapped', 'split'],
  ['writes that were already separate, in the other order', 'split', 'swapped'],
])('%s is no new damage', async (_, before, now) => {
  expect(await lossesOf(before, now)).toEqual([]);
});

it('does not confirm a loss if the calls were only refused', async () => {
  const losses = await lossesOf('atomic', 'lockedForGood');
  expect(losses).not.toEqual([]);
  expect(await confirmLosses(appRunner, request, losses.slice(0, 1))).toEqual([]);
});

it('leaves data alone that a race corrupts without a fault', async () => {
  expect(await lossesOf('atomic', 'split', [{ harms: ['the key ledger'] }])).toEqual([]);
  expect(await lossesOf('atomic', 'split', [{ harms: ['the key led'] }])).not.toEqual([]);
});

it('counts only a fault that the old version was tested with at every step', async () => {
  keepOnly('split');
  const old = await survey('neverExpires', 'crash-holder');
  expect(old?.isComplete).toBe(false);
  const damages = (await damagesIn({ survey }, ['split'])).filter(({ fault }) => fault === 'crash-holder');
  const lossesAfter = (given: typeof old) => lossesIn(damages, { survey: async () => given }, async () => []);
  expect(await lossesAfter(old)).toEqual([]);
  expect(await lossesAfter(old && { ...old, isComplete: true })).not.toEqual([]);
});

it.each([
  ['failsOpen', ["A's request fails, but A carries on, and B overlaps with it"]],
  ['atomic', []],
  ['bestEffort', []],
])('simulate overlaps %s after an error, and finds %j', async (name, triggers) => {
  keepOnly(name);
  const { findings } = await searchWith(appRunner, {
    ...request,
    isCompared: false,
    faults: ['error'],
    stories: 1,
  });
  const races = findings.all.filter((one) => one.isMistake && one.name === 'race');
  expect(races.map(({ explanation }) => explanation?.trigger?.replace(/ at \S+,/, ','))).toEqual(triggers);
});
