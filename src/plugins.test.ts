/** Tests all plug-ins, which are found by listing their folders. */
import { beforeAll, describe, expect, it } from 'vitest';
import type { Check, LoadShape, LockStrategy, Topology, Workload } from './contract/index.js';
import { listPlugins, loadPlugin, loadPluginFile, nearest } from './user-code/plugins.js';
import { nowMs } from './base/clock.js';
import { seededRandom } from './base/random.js';
import { openCatalogue } from './plan/catalogue.js';
import { parseField, showDefault } from './plan/read-options.js';
import { resolvePlan } from './plan/resolve.js';
import type { RawOptions } from './plan/options.js';
import { historyOf, verdictOf } from './verify/checks/testing.js';
import type { Reporter } from './reports/shared/page.js';

const topologies: Readonly<Record<Topology['kind'], Topology>> = {
  none: { kind: 'none', nodes: 0, replicas: 0 },
  single: { kind: 'single', nodes: 1, replicas: 0 },
  quorum: { kind: 'quorum', nodes: 5, replicas: 0 },
  replicated: { kind: 'replicated', nodes: 1, replicas: 2 },
  sentinel: { kind: 'sentinel', nodes: 1, replicas: 2 },
  'redis-cluster': { kind: 'redis-cluster', nodes: 3, replicas: 3 },
  cluster: { kind: 'cluster', nodes: 3, replicas: 0 },
};

const [strategies, workloads, shapes, checks, reporters, scenarios] = await Promise.all([
  listPlugins<LockStrategy>('strategy'),
  listPlugins<Workload>('workload'),
  listPlugins<LoadShape>('load shape'),
  listPlugins<Check>('check'),
  listPlugins<Reporter>('reporter'),
  listPlugins<{ name: string; help: string; options: RawOptions }>('scenario'),
]);

describe('plug-ins', () => {
  it('are found', () => {
    expect(strategies.map(({ name }) => name)).toEqual(
      expect.arrayContaining(['none', 'setnx', 'single', 'single-del', 'failover', 'redlock']),
    );
    expect(workloads.map(({ name }) => name)).toEqual(
      expect.arrayContaining(['hold', 'counter', 'inventory', 'payments', 'scheduler', 'dedup', 'cache-fill']),
    );
    expect(shapes.map(({ name }) => name)).toEqual(expect.arrayContaining(['closed', 'rate']));
    expect(reporters.map(({ name }) => name)).toEqual(expect.arrayContaining(['table', 'json', 'markdown', 'csv']));
  });

  it.each(
    [...strategies, ...workloads, ...shapes, ...checks, ...reporters, ...scenarios].map((one) => [one.name, one.help]),
  )('%s has a help text in one line', (_, help) => expect(help).toMatch(/^.{10,110}$/));

  it('suggest the nearest name for a mistyped one', async () => {
    expect(nearest('redlok', ['redlock', 'single'])).toEqual(['redlock']);
    await expect(loadPlugin('strategy', 'redlok')).rejects.toThrow('there is no strategy "redlok"');
  });

  it('are refused if their file does not exist', async () => {
    await expect(loadPluginFile('strategy', '/nowhere/lock.js')).rejects.toMatchObject({ code: 'BAD_PLUGIN' });
  });
});

describe.each(strategies.map((strategy) => [strategy.name, strategy] as const))('strategy %s', (_, strategy) => {
  it('accepts its default options on its topology', () => {
    const defaults = Object.fromEntries(Object.entries(strategy.options).map(([key, field]) => [key, field.default]));
    expect(strategy.guarantees(defaults, topologies[strategy.topology])).toHaveProperty('claims');
  });

  it.each(Object.entries(strategy.options))('has a valid default for %s', (__, field) => {
    expect(parseField(field, showDefault(field))).toEqual({ value: field.default });
    expect(field.help.length).toBeGreaterThan(10);
  });
});

describe.each(shapes.map((shape) => [shape.name, shape] as const))('load shape %s', (_, shape) => {
  it('returns start times that never decrease', () => {
    const spec = { rateHz: 1000, thinkMs: 5, workers: 2, workerIndex: 1, startMs: 100, random: seededRandom(1) };
    const arrivals = shape.arrivals(spec);
    let last = 100;
    for (let i = 0; i < 100; i += 1) {
      const next = arrivals.nextMs(last);
      expect(next).toBeGreaterThanOrEqual(last);
      last = next;
    }
  });
});

describe('load shape rate', () => {
  it('divides the rate between the workers, and returns the arrivals that were missed', () => {
    const rate = shapes.find(({ name }) => name === 'rate')!;
    const schedules = [0, 1].map((workerIndex) =>
      rate.arrivals({ rateHz: 100, thinkMs: 0, workers: 2, workerIndex, startMs: 0, random: seededRandom(1) }),
    );
    expect(schedules.map((one) => one.nextMs(500))).toEqual([0, 10]);
    expect(schedules.map((one) => one.nextMs(500))).toEqual([20, 30]);
    expect(schedules[0].missed(100)).toEqual([40, 60, 80]);
  });
});

/** A resource that records all writes, and a clock that the test controls. */
class WorkloadLab {
  readonly items = new Map<number, number>();
  readonly pairs: string[] = [];
  atMs = 100_000;
  pauses = 0;
  operations = 0;
  operationsAllowed = Infinity;
  refusing = false;

  constructor(private readonly workload: Workload) {}

  get duplicates(): number {
    return this.pairs.length - new Set(this.pairs).size;
  }

  section(): Promise<number> {
    return this.workload.section(this.#resource, this.#guard, { holdMs: 1, nowMs: () => this.atMs, startMs: 0 });
  }

  readonly #guard = {
    mayProceed: () => this.operations < this.operationsAllowed,
    pause: () => {
      this.pauses += 1;
      return new Promise<void>((resolve) => setImmediate(resolve));
    },
  };

  readonly #resource = {
    read: (item: number) => {
      this.operations += 1;
      return this.refusing ? null : (this.items.get(item) ?? 0);
    },
    write: (item: number, value: number) => {
      this.operations += 1;
      if (this.refusing) return false;
      this.items.set(item, value);
      this.pairs.push(`${item} ${value}`);
      return true;
    },
  };
}

describe.each(workloads.map((workload) => [workload.name, workload] as const))('workload %s', (_, workload) => {
  it('pauses inside the lock, and changes nothing if the lease has ended', async () => {
    const items = new Map<number, number>();
    const resource = {
      read: (item: number) => items.get(item) ?? 0,
      write: (item: number, value: number) => {
        items.set(item, value);
        return true;
      },
    };
    const visit = { holdMs: 1, nowMs, startMs: 0 };
    let yields = 0;
    const guard = (may: boolean) => ({
      mayProceed: () => may,
      pause: () => {
        yields += 1;
        return Promise.resolve();
      },
    });
    await workload.section(resource, guard(true), visit);
    expect(yields).toBeGreaterThan(0);
    const before = [...items];
    expect(await workload.section(resource, guard(false), visit)).toBe(0);
    expect([...items]).toEqual(before);
  });

  if (workload.harm === null) return;

  it('never writes the same value twice if holders follow each other', async () => {
    const lab = new WorkloadLab(workload);
    let made = 0;
    for (let i = 0; i < 500; i += 1) {
      lab.atMs += 7;
      const { pauses } = lab;
      const updates = await lab.section();
      made += updates;
      expect(lab.pauses).toBeGreaterThan(pauses);
    }
    expect(lab.pairs.length).toBeGreaterThan(20);
    expect(lab.duplicates).toBe(0);
    // The returned number of updates must be the number of writes. With a single item, its value must be the same
    // number.
    expect(made).toBe(lab.pairs.length);
    if (workload.oneItem) expect([...lab.items]).toEqual([[0, made]]);
  });

  it('writes a value twice if two holders are inside at the same time, so that the checks can see it', async () => {
    const lab = new WorkloadLab(workload);
    for (let i = 0; i < 50; i += 1) {
      const { pauses } = lab;
      const first = lab.section();
      while (lab.pauses === pauses) await Promise.resolve();
      // The second holder may begin much later. For a cache this does not apply, because its entry has expired by then.
      if (workload.harm?.costOnly !== true) lab.atMs += 60_000;
      await Promise.all([first, lab.section()]);
    }
    expect(lab.duplicates).toBeGreaterThan(0);
    if (workload.oneItem) expect(lab.items.get(0)).toBeLessThan(lab.pairs.length);
  });

  it('checks the lease before every operation, and stops when an operation is refused', async () => {
    for (const { length } of Array.from({ length: 3 }, (_, n) => ({ length: n + 1 }))) {
      const lab = new WorkloadLab(workload);
      lab.operationsAllowed = length;
      await lab.section();
      expect(lab.operations).toBeLessThanOrEqual(length);
    }
    const refusing = new WorkloadLab(workload);
    refusing.refusing = true;
    expect(await refusing.section()).toBe(0);
    expect(refusing.operations).toBe(1);
  });
});

describe.each(checks.map((check) => [check.name, check] as const))('check %s', (_, check) => {
  it('does not fail on an empty history', () => {
    const verdict = verdictOf(check, historyOf([]));
    expect(verdict).toBeOneOf([null, expect.objectContaining({ check: check.name, violations: 0 })]);
    expect(verdict?.verdict).not.toBe('fail');
  });
});

describe.each(scenarios.map((scenario) => [scenario.name, scenario] as const))('scenario %s', (_, scenario) => {
  let plan: ReturnType<typeof resolvePlan>;
  beforeAll(async () => {
    plan = resolvePlan(scenario.options, await openCatalogue(scenario.options, true), 1);
  });
  it('has valid options', () => expect(plan.strategies.length).toBeGreaterThan(0));
});
