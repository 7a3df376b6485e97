import { beforeAll, describe, expect, it } from 'vitest';
import { openCatalogue, type Catalogue } from './catalogue.js';
import type { RawOptions } from './options.js';
import { parseFault } from './resolve-faults.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';
import { parseStoredPlan } from '../stored/plan.js';

let catalogue: Catalogue;
beforeAll(async () => {
  catalogue = await openCatalogue();
});
const plan = (raw: RawOptions) => resolvePlan({ workers: '2', ...raw }, catalogue, 1);

describe('the text of a fault', () => {
  it.each([
    ['cut@1s', null],
    ['cut@granted', 'granted'],
    ['pause-holder@1s', 'granted'],
  ])('%s waits for the event %s', (fault, event) => {
    expect(plan({ strategy: 'single', fault }).faults[0].event).toBe(event);
  });

  it('has a name, a target, a start, a duration and options', () => {
    expect(parseFault('delay:2/all@1500ms+2s,by=20ms,jitter=5ms')).toEqual({
      name: 'delay',
      target: '2/all',
      startMs: 1500,
      event: null,
      nth: 1,
      durationMs: 2000,
      settings: [
        ['by', '20ms'],
        ['jitter', '5ms'],
      ],
    });
    expect(parseFault('pause-before-write@checked#5')).toMatchObject({ event: 'checked', nth: 5, startMs: null });
    expect(parseFault('kill')).toMatchObject({ target: null, startMs: null, durationMs: null });
  });

  it.each(['', 'Cut', 'cut:', 'cut@', 'cut@soon', 'cut+', 'cut+0s', 'cut@granted#0', 'cut,by', 'cut@1s@2s'])(
    '%j is refused',
    (text) => expect(parseFault(text)).toHaveProperty('expected'),
  );
});

describe('a plan with faults', () => {
  it('keeps the order of the faults, and fills in defaults', () => {
    const { faults, durationMs } = plan({
      strategy: 'redlock',
      fault: ['cut:2@1s', 'clock-jump:1@2s,by=9s'],
      ttl: '2s',
    });
    expect(faults).toEqual([
      { text: 'cut:2@1s', name: 'cut', target: '2', startMs: 1000, event: null, nth: 1, durationMs: null, options: {} },
      expect.objectContaining({ name: 'clock-jump', options: { by: 9000, back: false } }),
    ]);
    expect(durationMs).toBe(10_000);
  });

  it('uses the options that a fault needs, unless the user sets them', () => {
    const fault = 'sentinel-failover';
    expect(plan({ strategy: 'failover-sentinel', fault })).toMatchObject({ ttlMs: 5000, durationMs: 12_000 });
    expect(plan({ strategy: 'failover-sentinel', fault, ttl: '1s' })).toMatchObject({ ttlMs: 1000 });
    expect(plan({ strategy: 'single', fault: 'slow-fsync' })).toMatchObject({ persistence: 'always' });
  });

  it.each([
    ['single', { redis: [{ host: 'a', port: 1, tls: false }] }, '--redis'],
    ['etcd@nodes=1', { etcd: [{ host: 'a', port: 1, tls: false }] }, '--etcd'],
  ])('names the option that prevents a fault of the servers of %s', (strategy, external, option) => {
    const refused = () => resolvePlan({ strategy, fault: 'kill@1s' }, catalogue, 1, external);
    expect(refused).toThrow(`kill works only with servers that lockbench starts as processes. Remove ${option}`);
    expect(refused).not.toThrow('--servers');
  });

  it('ends trials two leases after the last fault', () => {
    const trials = plan({ strategy: 'redlock', fault: 'cut:2@1s+500ms', ttl: '1s', trials: '20' });
    expect(trials).toMatchObject({ repeat: 20, trials: true, durationMs: 1500 + 2000 + 1000 });
  });

  it('uses processes if a fault kills workers, and a resource server if a workload writes', () => {
    expect(plan({ strategy: 'setnx', fault: 'crash-holder@1s' })).toMatchObject({ isolate: 'process' });
    expect(plan({ strategy: 'single', fault: 'pause-before-write', workload: 'counter' })).toMatchObject({
      resource: 'server',
      isolate: 'thread',
    });
    expect(plan({ strategy: 'single', workload: 'counter' })).toMatchObject({ resource: 'memory' });
  });

  it.each([
    [{ strategy: 'redlock', fault: 'cuts:2' }, 'Did you mean cut?'],
    [{ strategy: 'redlock', fault: 'cut:6' }, 'at most 5 servers'],
    [
      { strategy: 'redlock', fault: ['cut:3', 'clock-jump:3'] },
      'at most 2 of the 5 servers, because other faults already use the rest',
    ],
    [
      { strategy: 'single', fault: 'promote-lagging@2s' },
      'with single, because this fault needs a server with replicas',
    ],
    [{ strategy: 'failover', fault: 'sentinel-failover' }, 'this fault needs Redis Sentinel'],
    [{ strategy: 'failover-sentinel', fault: 'promote-lagging' }, 'Use the fault sentinel-failover'],
    [{ strategy: 'failover-sentinel', fault: 'split-brain', workers: '1' }, 'one worker on each side'],
    [{ strategy: 'failover-sentinel', fault: 'kill:2' }, 'a number selects only the primary'],
    [{ strategy: 'single', fault: 'restart' }, 'Use the fault restart-empty'],
    [{ strategy: 'single', fault: 'power-loss' }, 'Use the fault restart-empty'],
    [{ strategy: 'single', fault: 'crash-holder', isolate: 'thread' }, 'which is possible only with --isolate process'],
    [
      { strategy: 'single', fault: 'pause-holder', workers: '1' },
      'cannot use --workers 1, because pause-holder stops one worker',
    ],
    [{ strategy: 'single', fault: 'pause-holder:2' }, 'pause-holder always affects a random client. Remove :2'],
    [{ strategy: 'single', fault: 'freeze@granted' }, 'freeze can start only at a time'],
    [{ strategy: 'single', fault: 'cut@granted#2' }, 'cut cannot count events. Remove #2'],
    [{ strategy: 'single', fault: 'crash-holder@acquire-sent' }, '@granted or @checked'],
    [{ strategy: 'failover', fault: ['promote-current@1s', 'kill@2s'] }, 'changes the roles of the servers'],
    [{ strategy: 'single', latency: '1ms,2ms' }, 'at most 1'],
    [{ strategy: 'single', fault: 'freeze:1/one' }, 'affects whole servers, not single connections'],
    [{ strategy: 'single', fault: 'flushall+1s' }, 'flushall has no duration'],
    [{ strategy: 'redlock', fault: 'cut-one-way' }, 'the servers of this lock do not communicate with each other'],
    [{ strategy: 'etcd', fault: 'cut-one-way' }, 'cannot cause a one-way partition inside a cluster'],
    [{ strategy: 'single', fault: 'slow-fsync', persistence: 'everysec' }, 'Use --persistence always'],
    [{ strategy: 'single', fault: 'delay,by=fast' }, 'a duration from'],
    [{ strategy: 'single', fault: 'delay,for=1s' }, 'delay has no option "for"'],
    [{ strategy: 'single', fault: 'pause-before-write' }, 'Add --workload counter'],
    [{ strategy: 'single', fault: 'kill@20s', duration: '5s' }, 'the measurement ends after 5s'],
    [{ strategy: 'single', fault: 'kill@2h' }, 'use a longer --duration'],
    [{ strategy: 'single', trials: '3', repeat: '3' }, 'cannot use --trials 3, because --repeat is also set'],
    [
      { strategy: 'single', fencing: 'writes', workload: 'counter' },
      'with single, because this strategy does not create fencing tokens',
    ],
    [{ strategy: 'single', resource: 'server' }, '--workload hold does not use any data'],
    [{ strategy: 'single', workload: 'counter', isolate: 'process', resource: 'memory' }, 'do not share memory'],
    [{ strategy: 'single', latency: 'x' }, 'durations up to'],
  ] as const)('refuses %j', (raw, words) => {
    expect(() => plan(raw)).toThrow(words);
  });

  it('ignores strategies without servers', () => {
    expect(plan({ strategy: 'none,redlock', fault: 'kill:2@1s' }).faults).toHaveLength(1);
  });

  it('can be stored and restored', () => {
    const stored = plan({
      strategy: 'redlock',
      fault: ['cut:2@1s+300ms', 'clock-jump:1@2s'],
      workload: 'counter',
      latency: '1ms,20ms',
      trials: '4',
      isolate: 'process',
    });
    expect(restorePlan(parseStoredPlan(JSON.stringify(stored)), catalogue)).toEqual(stored);
    const moving = plan({ strategy: 'failover-sentinel@replicas=3', fault: 'split-brain@1s,minReplicas=1' });
    expect(moving.strategies[0].topology).toEqual({ kind: 'sentinel', nodes: 1, replicas: 3 });
    expect(restorePlan(parseStoredPlan(JSON.stringify(moving)), catalogue)).toEqual(moving);
  });
});
