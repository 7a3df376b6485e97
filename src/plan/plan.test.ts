import { beforeAll, describe, expect, it } from 'vitest';
import { LockbenchError } from '../contract/index.js';
import { openCatalogue, type Catalogue } from './catalogue.js';
import { describePlan } from './describe.js';
import { missingUnits } from './missing-units.js';
import { resolvePlan } from './resolve.js';
import type { RawOptions } from './options.js';
import { formatRetry } from '../rules/retry-name.js';
import { parseRetry } from './retry-text.js';
import { restorePlan } from './stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';
import { parseStrategies } from './strategy-text.js';

let catalogue: Catalogue;
beforeAll(async () => {
  catalogue = await openCatalogue();
});

const plan = (raw: RawOptions = {}) => resolvePlan(raw, catalogue, 7);

function refusal(raw: RawOptions): string {
  try {
    plan(raw);
  } catch (error) {
    expect(error).toBeInstanceOf(LockbenchError);
    return (error as LockbenchError).message;
  }
  throw new Error(`${JSON.stringify(raw)} was accepted`);
}

describe('a plan', () => {
  it('without options is redlock over five nodes', () => {
    const { strategies, seed, durationMs } = plan();
    expect(strategies).toMatchObject([{ label: 'redlock', topology: { kind: 'quorum', nodes: 5 }, client: 'ioredis' }]);
    expect([seed, durationMs]).toEqual([7, 10_000]);
  });

  it('is frozen, and survives JSON', () => {
    const one = plan({ strategy: 'single,redlock@quorum=all' });
    expect(JSON.parse(JSON.stringify(one))).toEqual(one);
    expect(Object.isFrozen(one.strategies[1].options)).toBe(true);
  });

  it('measures two locks in turn, often enough to compare them', () => {
    const { measurements } = plan({ strategy: 'single,redlock', duration: '10s' });
    expect(measurements.map(({ name, generations, windows }) => [name, generations, windows])).toEqual([
      ['free', 1, 10],
      ['hot', 1, 3],
      ['late', 1, 1],
    ]);
    const measuredMs = measurements.reduce((sum, one) => sum + one.windowMs * one.windows * one.generations, 0);
    expect(measuredMs).toBeCloseTo(10_000);
    expect(plan({ strategy: 'single,redlock', duration: '2m' }).generations).toBe(6);
  });

  it('gives each lock its own options, client, nodes and retry', () => {
    const { strategies } = plan({ strategy: 'redlock,redlock@quorum=all,client=node-redis,nodes=3,retry=fixed:20ms' });
    expect(strategies.map((one) => one.label)).toEqual([
      'redlock',
      'redlock@quorum=all,client=node-redis,nodes=3,retry=fixed:20ms',
    ]);
    expect(strategies[1]).toMatchObject({
      options: { quorum: 'all' },
      client: 'node-redis',
      topology: { nodes: 3 },
      retry: { kind: 'fixed', minMs: 20 },
      claims: { toleratesDown: 0, toleratesLoss: 2 },
    });
  });

  it('can reject old fencing tokens for some locks only', () => {
    const texts = ['redlock-fenced@fencing=writes', 'redlock-fenced', 'redlock'];
    const { strategies, resource } = plan({ strategy: texts, workload: 'inventory' });
    expect(strategies.map(({ fencing }) => fencing)).toEqual(['writes', 'off', 'off']);
    expect(resource).toBe('server');
  });

  it('contains the claims that follow from the size of the quorum', () => {
    const claims = (quorum: string) => plan({ strategy: `redlock@quorum=${quorum}` }).strategies[0].claims;
    expect(claims('2').exclusion).toBe(false);
    expect(claims('majority')).toMatchObject({ exclusion: true, toleratesDown: 2, toleratesLoss: 0 });
    expect(claims('4')).toMatchObject({ toleratesDown: 1, toleratesLoss: 2 });
  });

  it('does not tolerate a primary that loses its data, because the replicas copy it', () => {
    for (const strategy of ['failover@waitReplicas=all', 'failover-sentinel@waitReplicas=all'])
      expect(plan({ strategy }).strategies[0].claims).toMatchObject({ exclusion: true, toleratesLoss: 0 });
  });

  it('uses --load rate if a rate is given', () => {
    expect(plan({ rate: '100' })).toMatchObject({ load: 'rate', rateHz: 100 });
    expect(refusal({ rate: '100', load: 'closed' })).toContain('--rate');
    expect(refusal({ load: 'rate' })).toContain('--rate');
  });

  it.each<[RawOptions, string]>([
    [{ strategy: 'redlok' }, 'Did you mean redlock'],
    [{ strategy: '' }, 'at least one strategy'],
    [{ nodes: '0' }, 'a whole number from 1 to 99'],
    [{ ttl: '-5' }, 'a duration from'],
    [{ rate: '0' }, '--rate: got "0"'],
    [{ duration: '10 parsecs' }, 'such as 20ms'],
    [{ duration: '10' }, 'a duration with a unit'],
    [{ workload: 'countr' }, 'Did you mean counter'],
    [{ strategy: 'single@quorum=all' }, 'single has no option "quorum"'],
    [{ strategy: 'single', nodes: '3' }, 'cannot use --nodes 3, because --nodes has no effect on single'],
    [{ strategy: 'redlock', replicas: '1' }, 'cannot use --replicas 1, because --replicas has no effect on redlock'],
    [{ strategy: 'redlock@quorum=6' }, 'quorum=6 needs at least 6 nodes; add --nodes 6'],
    [{ strategy: 'redlock@quorum=half' }, 'one of majority, all'],
    [{ strategy: 'failover@waitReplicas=3' }, 'waitReplicas=3 needs at least 3 replicas'],
    [{ strategy: 'redlock,redlock' }, 'the same strategy is listed twice'],
    [{ strategy: 'redlock', ttl: '10ms' }, 'for redlock'],
    [{ retry: 'sometimes' }, 'full-jitter:MIN-MAX'],
    [{ servers: 'external' }, '--redis'],
    [{ 'key-prefix': '' }, '--key-prefix'],
    [{ nonsense: '1' }, '--nonsense'],
    [{ strategy: 'single,,redlock' }, 'one strategy in the list "single,,redlock" is empty'],
    [{ strategy: 'single', env: 'REDIS_URL,,REDIS_HOST' }, '--env: got "REDIS_URL,,REDIS_HOST"'],
    [{ latency: '1,5ms' }, 'Did you mean 1.5ms?'],
    [{ duration: '1,5s' }, 'Did you mean 1.5s?'],
    [{ threshold: 'acquire.p99<1,5ms' }, 'Did you mean acquire.p99<1.5ms?'],
    [{ fault: 'kill@1,5s' }, 'Did you mean kill@1.5s?'],
  ])('refuses %j', (raw, words) => expect(refusal(raw)).toContain(words));

  it('says what a short duration without a unit means', () => {
    const hint = '--ttl 2 means 2 ms, because a number without a unit is in milliseconds. For seconds, write --ttl 2s';
    expect(missingUnits({ ttl: '2', hold: '2', think: '10', wait: '0', warmup: '100', retries: '2' })).toEqual([hint]);
    expect(() => plan({ ttl: '2' })).toThrow(expect.objectContaining({ hint: expect.stringContaining(hint) }));
  });

  it('reports all problems together', () => {
    const message = refusal({ nodes: '0', ttl: 'x', strategy: 'redlok' });
    expect(message.split('\n')).toHaveLength(3);
  });

  it('extends leases after a third of their TTL, but every 5 ms at most', () => {
    const every = (ttl: string) => plan({ strategy: 'single', 'auto-extend': 'true', ttl }).extendEveryMs;
    expect([every('3s'), every('100ms'), every('8ms')]).toEqual([1000, 33, 5]);
    expect(refusal({ strategy: 'single', 'auto-extend': 'true', ttl: '5ms' })).toContain('--ttl');
    expect(refusal({ 'auto-extend': 'true', 'extend-every': '1s' })).toContain(
      'cannot use --auto-extend, because --extend-every is also set',
    );
    expect(refusal({ 'max-extensions': '3' })).toContain('Add --auto-extend or --extend-every');
  });

  it('limits extensions for all designs, or for one', () => {
    const { maxExtensions, strategies } = plan({
      strategy: 'none,redlock,redlock@maxExtensions=7',
      'auto-extend': 'true',
      'max-extensions': '3',
    });
    expect([maxExtensions, ...strategies.map(({ options }) => options['maxExtensions'])]).toEqual([3, undefined, 3, 7]);
  });

  it('can be described as text', () => {
    expect(describePlan(plan({ seed: '42' })).join('\n')).toMatch(/seed 42: redlock[\s\S]*8 clients[\s\S]*ttl/);
  });

  it('does not announce "measuring", because a failover drill starts at that word', () => {
    expect(describePlan(plan({ seed: '42' })).join('\n')).not.toContain('measuring');
  });
});

describe('a stored plan', () => {
  const read = (text: string) => restorePlan(parseStoredPlan(text), catalogue);
  const changed = (change: object): string => JSON.stringify({ ...plan(), ...change });

  it.each<RawOptions>([
    {},
    { strategy: 'single,failover@waitReplicas=all,timeout=20ms', rate: '50', 'extend-every': '100ms', replicas: '3' },
    {
      strategy: 'redlock,redlock@quorum=4,nodes=7,client=node-redis,retry=fixed:20ms,retries=3',
      operations: '500',
      hold: '500us',
    },
    { strategy: 'none,single', 'auto-extend': 'true', 'max-extensions': '3' },
    { strategy: 'none', warmup: '0', retry: 'uniform:0-1s', 'key-choice': 'zipf', keys: '10', persistence: 'always' },
  ])('is restored as the same plan: %j', (raw) => expect(read(JSON.stringify(plan(raw)))).toEqual(plan(raw)));

  it('takes the claims from the strategy, not from the file', () => {
    const [redlock] = plan().strategies;
    const claims = { ...redlock.claims, exclusion: false };
    expect(read(changed({ strategies: [{ ...redlock, claims }] })).strategies[0].claims.exclusion).toBe(true);
  });

  it.each([
    ['{', 'not valid JSON'],
    ['null', 'schema version null'],
    [JSON.stringify({ schemaVersion: 99 }), 'schema version 99'],
    [JSON.stringify({ schemaVersion: 1, strategies: [] }), 'contains no strategies'],
    [JSON.stringify({ schemaVersion: 1, strategies: null }), 'contains no strategies'],
    [JSON.stringify({ schemaVersion: 2, strategies: [{ name: 'single', retry: {} }] }), 'invalid options'],
  ])('refuses %s', (text, words) => expect(() => read(text)).toThrow(words));

  it.each<[object, string]>([
    [{ workers: -1 }, '--workers'],
    [{ workers: 'two' }, '--workers'],
    [{ contenders: 1e300 }, '--contenders'],
    [{ seed: 1.5 }, '--seed'],
    [{ operations: -1 }, '--operations'],
    [{ ttlMs: 1 }, '--ttl'],
    [{ load: 'rate' }, '--rate'],
    [{ extra: 1 }, '"extra" has the value 1'],
    [{ strategies: [{ name: 'redlok' }] }, 'Did you mean redlock'],
  ])('refuses wrong options: %j', (change, words) => expect(() => read(changed(change))).toThrow(words));

  it('refuses values that do not follow from options', () => {
    const [redlock] = plan().strategies;
    expect(() =>
      read(changed({ strategies: [{ ...redlock, topology: { kind: 'single', nodes: 1, replicas: 0 } }] })),
    ).toThrow('redlock works only with the topology quorum');
    const measurements = plan().measurements.map((one) => ({ ...one, windowMs: 10 * one.windowMs }));
    expect(() => read(changed({ measurements }))).toThrow('"measurements" has the value');
  });

  it('has the default value of each option that it does not contain', () => {
    const { thinkMs: _, ...without } = plan();
    const [{ options, fencing: __, ...redlock }] = without.strategies;
    const { fanout: ___, ...older } = options;
    expect(read(JSON.stringify({ ...without, strategies: [{ ...redlock, options: older }] }))).toEqual(plan());
    expect(
      read(JSON.stringify({ schemaVersion: 2, seed: 7, strategies: [{ name: 'redlock', label: 'redlock' }] })),
    ).toEqual(plan());
  });

  it('keeps its measurements, even if the same options now lead to others', () => {
    const measurements = plan().measurements.map((one) => ({ ...one, windowMs: 0.9 * one.windowMs }));
    expect(read(changed({ measurements })).measurements).toEqual(measurements);
  });
});

it.each([null, '', ' ', undefined])('refuses a stored plan with the label %j', (label) => {
  const stored = plan({});
  const text = JSON.stringify({ ...stored, strategies: [{ ...stored.strategies[0], label }] });
  expect(() => restorePlan(parseStoredPlan(text), catalogue)).toThrow('the plan has no label for the strategy redlock');
});

it('allows 32 locks in one run, which is enough for all built-in ones', () => {
  const locks = (length: number): string[] => Array.from({ length }, (_, at) => `single@retries=${at}`);
  expect(plan({ strategy: locks(32) }).strategies).toHaveLength(32);
  expect(() => plan({ strategy: [locks(32).join(), 'single'] })).toThrow(
    'has 33 locks, but one run can have at most 32',
  );
  expect(parseStrategies(catalogue.strategies.map(({ name }) => name))).toHaveLength(catalogue.strategies.length);
});

describe('texts', () => {
  it('of strategies assign a setting to the strategy before it', () => {
    expect(parseStrategies(['./node_modules/@me/lock.js,/x/@me/lock.js@a=1'])).toEqual([
      { name: './node_modules/@me/lock.js', settings: [] },
      { name: '/x/@me/lock.js', settings: [['a', '1']] },
    ]);
    expect(parseStrategies(['a, b@x=1,y=2,./c.js@z=3', 'd'])).toEqual([
      { name: 'a', settings: [] },
      {
        name: 'b',
        settings: [
          ['x', '1'],
          ['y', '2'],
        ],
      },
      { name: './c.js', settings: [['z', '3']] },
      { name: 'd', settings: [] },
    ]);
  });

  it.each(['full-jitter:5ms-500ms', 'uniform:0us-500ms', 'fixed:200ms'])(
    'of retry are parsed and formatted: %s',
    (text) => {
      const parsed = parseRetry(text);
      expect('value' in parsed && parseRetry(formatRetry({ ...parsed.value, limit: null }))).toEqual(parsed);
    },
  );

  it.each(['fixed', 'uniform', 'full-jitter'])('of retry may contain only the kind: %s', (text) =>
    expect(parseRetry(text)).toHaveProperty('value'),
  );
  it.each(['', 'uniform:500ms-5ms', 'full-jitter:0-5ms', 'fixed:soon'])('of retry are refused: %j', (text) =>
    expect(parseRetry(text)).toHaveProperty('expected'),
  );
});
