/** Fails if an option of the load would be lost when a run is repeated, with `--plan` or as a stored baseline. */
import { expect, it } from 'vitest';
import { loadOfPlan, loadOptions, reusedLoad } from '../rules/load-options.js';
import { openCatalogue } from './catalogue.js';
import { runOptions, type RawOptions } from './options.js';
import { resolvePlan } from './resolve.js';
import { storedOptions } from './stored-plan.js';

/** The options of the load that are restored in another way. */
const restoredElsewhere: Readonly<Record<string, string>> = {
  clients: 'becomes --workers and --contenders',
  'auto-extend': 'becomes --extend-every',
  retry: 'is stored for each lock',
  retries: 'is stored for each lock',
  machines: 'belongs to the machines, which a baseline does not choose',
  join: 'is an address, which must be given again',
};

it('lists every option of the load', () => {
  const groups = new Set(['workers', 'ttl', 'fault'].map((name) => runOptions[name].group));
  const names = Object.keys(runOptions).filter((name) => groups.has(runOptions[name].group));
  expect(names.filter((name) => !(name in loadOptions) && !(name in restoredElsewhere))).toEqual([]);
});

/** For each option, a value that is not its default, followed by the options that it needs. */
const samples: Readonly<Record<string, readonly [value: string | number, needs?: RawOptions]>> = {
  workers: [7],
  contenders: [3],
  isolate: ['process'],
  keys: [9],
  'key-choice': ['zipf', { keys: 9 }],
  load: ['random', { rate: 50 }],
  rate: ['50..90'],
  workload: ['inventory'],
  resource: ['server', { workload: 'counter' }],
  holder: ['naive'],
  fencing: ['reads+writes', { strategy: 'single-fenced', workload: 'counter' }],
  duration: ['7s'],
  warmup: ['70ms'],
  operations: [500],
  repeat: [2],
  trials: [4, { fault: 'kill' }],
  ttl: ['3s'],
  hold: ['p50=3ms,p99=40ms'],
  think: ['3ms'],
  wait: ['3s'],
  'extend-every': ['300ms'],
  'max-extensions': [2, { 'extend-every': '300ms' }],
  latency: ['2ms'],
  zones: ['1ms,2ms,3ms'],
  fault: ['kill@2s'],
};

// `resolve-replay.test.ts` repeats --columns and --where, which need a file.
it.each(Object.keys(loadOptions).filter((name) => !['columns', 'where'].includes(name)))(
  'repeats a run with its value of --%s',
  async (name) => {
    const [value, needs] = samples[name];
    const others = { strategy: 'single', ...needs };
    const catalogue = await openCatalogue({ ...others, [name]: value });
    const planOf = (options: RawOptions) => resolvePlan(options, catalogue, 1);
    const plan = planOf({ ...others, [name]: value });
    const restored = loadOfPlan(plan)[name];
    expect(restored).not.toEqual(loadOfPlan(planOf(others))[name]);
    expect(loadOfPlan(planOf(storedOptions(plan)))[name]).toEqual(restored);
    expect(reusedLoad(loadOfPlan(plan))[name]).toEqual(['isolate', 'warmup'].includes(name) ? undefined : restored);
  },
);

it("reads a stored run's clients as those of one worker", () => {
  expect(loadOptions['contenders'].ofResult?.({ contenders: 12, workers: 3 } as never)).toBe(4);
});
