import { describe, expect, it } from 'vitest';
import { withProblems } from './problems.testing.js';
import { resolveCostThresholds, resolveThresholds, type MeasuredPlan } from './resolve-thresholds.js';

const lock = (label: string) => ({ label, topology: { kind: 'single', nodes: 1, replicas: 0 } as const });
const none = { label: 'none', topology: { kind: 'none', nodes: 0, replicas: 0 } } as const;
const plan: MeasuredPlan = {
  strategies: [lock('lock-a'), lock('lock-b'), none],
  trials: false,
  rateHz: null,
  extendEveryMs: null,
};

function read(text: string, changes: Partial<MeasuredPlan> = {}) {
  return withProblems((problems) => resolveThresholds([text], { ...plan, ...changes }, problems));
}

const refusal = (text: string, reason: string): string[] => [`cannot use --threshold ${text}, because ${reason}`];

describe('the text of a threshold', () => {
  it.each([
    ['wait.p99<=15ms', null],
    ['lock-a:wait.p99<=15ms', 'lock-a'],
    [' lock-b :  wait.p99  <=  15ms ', 'lock-b'],
  ])('%j becomes a plan', (text, strategy) => {
    const threshold = { text, strategy, metric: 'wait.p99', operator: '<=', limit: 15_000, unit: 'us' };
    expect(read(text)).toStrictEqual({ value: [threshold], problems: [] });
  });

  it('may end with a space after a count', () => expect(read('errors<3 ').value).toMatchObject([{ limit: 3 }]));

  it.each([
    'errors',
    'errors<=',
    'errors< ',
    'errors<>1',
    'errors===1',
    ':errors<1',
    'all errors<1',
    'errors<1\njain>0',
  ])('%j has the wrong format', (text) => {
    const format = 'METRIC OPERATOR VALUE, such as wait.p99<5ms or violations==0. The operators are < <= > >= == !=';
    expect(read(text)).toEqual({
      value: [],
      problems: [`--threshold: got ${JSON.stringify(text)}, expected ${format}`],
    });
  });

  it('needs a value in the unit of its metric', () => {
    expect(read('errors<1s')).toEqual({
      value: [],
      problems: ['--threshold: got "errors<1s", expected a whole number for errors'],
    });
  });

  it.each([
    ['p(99)<50', 'wait.p99<50ms'],
    ['p(99.9)  <1.5s', 'wait.p999<1.5s'],
  ])('%s, as in k6, gets the suggestion %s', (text, suggestion) => {
    expect(read(text)).toEqual({ value: [], problems: [expect.stringContaining(`Did you mean '${suggestion}'?`)] });
  });

  it.each([
    ['througput', ' Did you mean throughput?'],
    ['happiness', ''],
  ])('with the unknown metric %s gets only similar names as suggestions', (name, suggestion) => {
    const reason = `there is no metric ${name}.${suggestion} To see all metrics: npx lockbench list metrics`;
    expect(read(`${name}>1`)).toEqual({ value: [], problems: refusal(`${name}>1`, reason) });
  });
});

it.each([
  ['trialsViolated', '--trials', { trials: true }],
  ['sendDelay.max', '--rate', { rateHz: 10 }],
  ['extend.max', '--auto-extend or --extend-every', { extendEveryMs: 100 }],
])('a threshold on %s needs %s', (metric, option, changes) => {
  const text = `${metric}<1`;
  expect(read(text).problems).toEqual(refusal(text, `${metric} is measured only with ${option}`));
  expect(read(text, changes).problems).toEqual([]);
});

describe('the strategy of a threshold', () => {
  it.each([
    ['lock-c', 'Did you mean lock-a or lock-b?'],
    ['zookeeper', 'The strategies are lock-a, lock-b, none'],
  ])('must be in the run, unlike %s', (label, advice) => {
    const text = `${label}:errors<1`;
    expect(read(text).problems).toEqual(refusal(text, `this run has no strategy ${label}. ${advice}`));
  });

  it('must be named if the run has no lock', () => {
    expect(read('errors<1', { strategies: [none] }).problems).toEqual([
      expect.stringContaining("Use --threshold 'none:errors<1'"),
    ]);
  });

  it.each(['errors<1', 'lock-a:errors<1'])('is no second error if no strategy is valid: %s', (text) => {
    expect(read(text, { strategies: [] }).problems).toEqual([]);
  });
});

describe('a threshold for a file of calls', () => {
  const app = { strategies: [{ ...lock('shop'), calls: { redis: [], postgres: [] } }] };

  it.each([
    ['errors<1', { strategy: null }],
    ['shop:errors<1', { strategy: 'shop' }],
    ['pay:errors<1', { strategy: 'shop', call: 'pay' }],
    ['shop:pay:errors<1', { strategy: 'shop', call: 'pay' }],
    ['shopping:errors<1', { strategy: 'shop', call: 'shopping' }],
  ])('%s applies to %j', (text, target) => {
    const threshold = { text, metric: 'errors', operator: '<', limit: 1, unit: 'count', ...target };
    expect(read(text, app)).toStrictEqual({ value: [threshold], problems: [] });
  });

  it.each(['response.p99', 'wait.max', 'throughput', 'attempts', 'grants', 'failed'])(
    'can limit %s of one call',
    (metric) => {
      expect(read(`pay:${metric}<1`, app).problems).toEqual([]);
    },
  );

  it.each(['outage', 'overruns', 'hold.max'])('can limit %s only for the whole app', (metric) => {
    expect(read(`shop:${metric}<1`, app).problems).toEqual([]);
    expect(read(`pay:${metric}<1`, app).problems).toEqual([
      expect.stringContaining('a per-call threshold supports only the metrics'),
    ]);
  });
});

describe('a threshold on a cost of calls', () => {
  const costs = { 'cost.hold': { unit: 'us' }, 'cost.rows': { unit: 'count' } } as const;
  const readCosts = (...texts: string[]) => withProblems((problems) => resolveCostThresholds(texts, costs, problems));
  const knownCosts = 'a limit on one of these metrics: cost.hold, cost.rows';

  it('applies to the named call, or to all calls', () => {
    expect(readCosts('pay:cost.hold<10ms', 'cost.rows==3')).toStrictEqual({
      value: [
        {
          text: 'pay:cost.hold<10ms',
          strategy: null,
          call: 'pay',
          metric: 'cost.hold',
          operator: '<',
          limit: 10_000,
          unit: 'us',
        },
        { text: 'cost.rows==3', strategy: null, metric: 'cost.rows', operator: '==', limit: 3, unit: 'count' },
      ],
      problems: [],
    });
  });

  it.each([
    ['cost.hold', knownCosts],
    ['wait.p99<1ms', knownCosts],
    ['constructor<1', knownCosts],
    ['cost.rows<1ms', 'a whole number for cost.rows'],
  ])('%s is refused', (text, expected) => {
    expect(readCosts(text)).toEqual({ value: [], problems: [`--threshold: got "${text}", expected ${expected}`] });
  });
});
