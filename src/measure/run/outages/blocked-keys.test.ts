import { describe, expect, it } from 'vitest';
import { rowFlags, type Claims, type KeyChoice, type StrategyPlan, type Wait } from '../../../contract/index.js';
import type { CompletedFault } from '../../../faults/shared/completed-fault.js';
import { fault } from '../../../reports/benchmark/testing.js';
import { historyOf, type Step } from '../../../verify/checks/testing.js';
import { BlockedKeys, withBlockedKeys } from './blocked-keys.js';

interface Scene {
  readonly claims?: Partial<Claims>;
  readonly keyChoice?: KeyChoice;
  readonly stall?: NonNullable<CompletedFault['stall']>;
  readonly lost?: string[];
  readonly waits?: Wait[];
}

const [openNs] = historyOf([]).windowNs;
const waitOf = (key: number, from: number, until: number): Wait => ({
  key,
  sinceNs: openNs + from * 1e6,
  untilNs: openNs + until * 1e6,
});
const job = (enter: number, more: Partial<Step> = {}): Step => ({
  contender: 0,
  enter,
  leave: enter + 100,
  validUntil: enter + 6000,
  ...more,
});
const dead = (more: Partial<Step> = {}): Step => job(900, { flags: rowFlags.open, ...more });

function outagesOf(
  steps: Step[],
  { claims, keyChoice = 'uniform', stall, lost = [], waits = [] }: Scene = {},
): string[] {
  const { rows, windowNs } = historyOf(steps);
  const strategy = {
    claims: { expires: true, ...claims },
    retry: { maxMs: 500 },
    options: {},
    topology: { kind: 'single' },
  } as StrategyPlan;
  const setup = { plan: { contenders: 2, keyChoice, ttlMs: 6000 }, strategy };
  const keys = new BlockedKeys(windowNs, setup, [{ record: fault({ lost }), ...(stall && { stall }) }], waits);
  for (const block of rows.blocks()) keys.rows(block);
  return keys.result().map((one) => `${one.blockedKeys}: ${one.fromMs}..${one.hasEnded ? one.untilMs : ''}`);
}

describe('a holder that crashes at 1000 ms', () => {
  const session = { claims: { lease: 'session' } } as const;

  it.each<[string, Step[], Scene, string[]]>([
    [
      'blocks its key until the lease ends, while other keys work',
      [dead(), job(2000, { key: 1 })],
      {},
      ['1: 1000..6900'],
    ],
    ['does not block it during the backoff of the next client', [dead(), job(7400)], {}, ['1: 1000..6900']],
    ['blocks it until an earlier grant', [dead(), job(3000), job(4000)], {}, ['1: 1000..3000']],
    [
      'blocks it beyond a request without a reply',
      [dead(), job(3000, { flags: rowFlags.unknown })],
      {},
      ['1: 1000..6900'],
    ],
    ['causes no outage within 250 ms', [dead(), job(1250)], {}, []],
    ['blocks a key that never expires permanently', [dead({ validUntil: Infinity })], {}, ['1: 1000..']],
    [
      'counts the keys of its whole worker',
      [dead({ validUntil: 4000 }), dead({ key: 1, contender: 1 })],
      {},
      ['2: 1000..6900'],
    ],
    [
      'is apart from a later crash',
      [dead(), job(8000, { flags: rowFlags.open })],
      {},
      ['1: 1000..6900', '1: 8100..14000'],
    ],
    ['blocks nobody if each client has its own key', [dead()], { keyChoice: 'own' }, []],
    ['may have freed a key that ends with its session', [dead(), job(9000)], session, []],
    ['may have lost its key with a server', [dead(), job(9000)], { lost: ['redis 1'] }, []],
    [
      'blocks the key of a session while a client fails',
      [dead()],
      { ...session, waits: [waitOf(0, 500, 1751)] },
      ['1: 1000..1751'],
    ],
    ['does not explain one retry delay', [dead()], { ...session, waits: [waitOf(0, 500, 1750)] }, []],
    ['does not explain a wait for another key', [dead()], { ...session, waits: [waitOf(1, 500, 5000)] }, []],
  ])('%s', (_, steps, scene, expected) => expect(outagesOf(steps, scene)).toEqual(expected));

  it('blocks the key of a session while the next holder waits', () => {
    const { rows, windowNs } = historyOf([dead(), job(9000)]);
    const strategy = {
      claims: { lease: 'session' },
      retry: { maxMs: 500 },
      options: {},
      topology: { kind: 'cluster' },
    } as StrategyPlan;
    const keys = new BlockedKeys(
      windowNs,
      { plan: { contenders: 2, keyChoice: 'uniform', ttlMs: 6000 }, strategy },
      [{ record: fault({ lost: [] }) }],
      [],
    );
    for (const block of rows.blocks()) keys.rows({ ...block, acquireUs: Uint32Array.of(0, 4_000_000) });
    expect(keys.result()).toEqual([{ fromMs: 5000, untilMs: 9000, hasEnded: true, blockedKeys: 1 }]);
  });
});

describe('a worker that stalls from 1000 to 3000 ms', () => {
  const stall = { key: 0, contender: 0, fromMs: 1000, untilMs: 3000, isAcquiring: false };
  const held = (more: Partial<Step> = {}): Step => job(900, { leave: 3050, ...more });

  it.each<[string, Step[], string[]]>([
    ['blocks its key for the stall', [held()], ['1: 1000..3000']],
    ['blocks it until the lease ends', [held({ validUntil: 2000 })], ['1: 1000..2000']],
    ['blocks the keys of all its clients', [held(), held({ key: 1, contender: 1 })], ['2: 1000..3000']],
    ['leaves the holders of other workers healthy', [held({ contender: 2 })], []],
    ['blocks no key before or after the stall', [job(900), job(3001)], []],
  ])('%s', (_, steps, expected) => expect(outagesOf(steps, { stall })).toEqual(expected));

  it.each([
    [3000, '1: 1000..3000'],
    [9000, '1: 1000..7000'],
  ])('blocks the key that it was acquiring, if the stall ends at %i ms', (untilMs, expected) => {
    expect(outagesOf([], { stall: { ...stall, untilMs, isAcquiring: true } })).toEqual([expected]);
  });
});

it.each([
  [8, 1500, [1000, 1500]],
  [1, 1500, [1500]],
  [1, 2000, [1000, 2000]],
])('with %i keys and an outage of all keys from %i ms, the outages start at %j', (keys, fromMs, starts) => {
  const round = { round: 1, outages: [{ round: 1, fromMs, untilMs: 2500, hasEnded: true }] };
  const blocked = { fromMs: 1000, untilMs: 2000, hasEnded: true, blockedKeys: 1 };
  expect(withBlockedKeys(round, [blocked], keys).outages.map((one) => one.fromMs)).toEqual(starts);
});

it('a dead shard blocks the keys whose requests fail or wait until it returns, even if each client has its own', () => {
  const { rows, windowNs } = historyOf([job(1600, { key: 1 }), job(4100, { key: 3 })]);
  const strategy = {
    claims: { isSharded: true, toleratesDown: 0 },
    retry: { maxMs: 500 },
    options: {},
    topology: { kind: 'quorum' },
  } as StrategyPlan;
  const record = fault({ name: 'kill', servers: ['master 1'], startedMs: 1000, healedMs: 4000 });
  const waits = [waitOf(0, 1200, 1210), waitOf(1, 1500, 1600), waitOf(2, 100, 900)];
  const keys = new BlockedKeys(
    windowNs,
    { plan: { contenders: 2, keyChoice: 'own', ttlMs: 6000 }, strategy },
    [{ record }],
    waits,
  );
  for (const block of rows.blocks()) keys.rows({ ...block, acquireUs: Uint32Array.of(0, 2_000_000) });
  expect(keys.result()).toEqual([{ fromMs: 1200, untilMs: 4000, hasEnded: true, blockedKeys: 2 }]);
});
