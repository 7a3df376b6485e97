/** Runs test cases on one app and one server, and looks at the order of the steps. */
import { expect, it } from 'vitest';
import { appRunnerOf } from './app-runner.testing.js';
import { findingOf } from './finding.js';
import { letterOf, parseAppTestCase } from './test-case.js';
import { arrivalsIn } from './leases.js';
import { unitOrders } from './unit-orders.js';
import { Noise } from './rule/noise.js';

const appRunner = appRunnerOf(
  `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
  const add = async () => redis.set('n', Number(await redis.get('n')) + 1);
  async function locked(_, work = add) {
    while (!(await redis.set('lock', 1, 'PX', 5000, 'NX'))) await new Promise((go) => setTimeout(go, 100));
    await work();
    await redis.del('lock');
  }
  const slow = async () => (await redis.set('lock', 1, 'PX', 5000, 'NX')) && new Promise((go) => setTimeout(go, 8000)).then(add);
  const careless = () => redis.set('lock', 1, 'PX', 5000, 'NX').catch(() => {}).then(add).then(() => redis.del('lock'));
  const jobs = { double: async () => redis.set('n', 2 * (await redis.get('n'))) };
  export default { setup: () => redis.set('n', 10), jobs, calls: { add, locked, careless, long: () => locked(0, () => new Promise((go) => setTimeout(go, 8000))), slow, hang: () => new Promise(() => {}) } };`,
);

it.each([
  ['add:1,add:1', 'AABB', '12'],
  ['add:1,add:1,switch@A.1', 'ABBA', '11'],
  ['add:1,add:1,switch@A.1,switch@B.1', 'ABAB', '11'],
  ['add:1,add:1,together', 'ABAB', '11'],
  ['add:1,add:1,error@A.1', 'AABB', '11'],
  ['careless:1,careless:1,error@A.0', 'AAAABBBB', '12'],
  ['careless:1,careless:1,switch@A.2,error@A.0', 'AABBBBAA', '11'],
  ['add:1,add:1,tick@1,before@A', 'AAAABB', '22'],
  ['add:1,add:1,tick@1,before@B,switch@A.1', 'ABBBBA', '11'],
  ['add:1x3', 'ABCABC', '11'],
  ['locked:1,locked:1,switch@A.2', 'AABAABBBB', '12'],
  ['locked:1,locked:1,pause-holder@A.2', 'AABBBBAA', '11'],
  ['locked:1,locked:1,crash-holder@A.2', 'AABBBB', '11'],
])('%s has the order %s, and starts from the state of setup', async (testCase, order, value) => {
  const { steps, keys, hanging } = await appRunner.runTestCase(parseAppTestCase(testCase));
  expect(steps.map(({ caller }) => letterOf(caller)).join('')).toBe(order);
  expect([keys, hanging]).toMatchObject([[{ name: 'n', value }], null]);
});

it('names a call that never ends, and runs the next test case as usual', async () => {
  expect((await appRunner.runTestCase(parseAppTestCase('add:1,hang:1'))).hanging).toBe('hang');
  expect((await appRunner.runTestCase(parseAppTestCase('add:1,add:1'))).keys).toMatchObject([{ value: '12' }]);
});

it('finds the end of a lease, and lets a call arrive just before and just after it', async () => {
  const alone = await appRunner.runTestCase(parseAppTestCase('slow:1,slow:1'), { order: [0], findsLeases: true });
  expect(arrivalsIn(alone)).toEqual([5001, 7999]);
  const answerAt = async (ms: number): Promise<unknown> =>
    (await appRunner.runTestCase(parseAppTestCase(`slow:1,slow:1,arrive@${ms}`))).answers[1]!.value;
  expect([await answerAt(4990), await answerAt(5001)]).toEqual([null, 'OK']);
});

it('lists each order of two calls and two ticks once', async () => {
  const testCase = parseAppTestCase('add:1,add:1,tick@1');
  const values = new Map<string, unknown>();
  for await (const { choices, keys } of unitOrders(
    await appRunner.runTestCase(testCase),
    [],
    (more) => appRunner.runTestCase(testCase, { order: [0, 1], ...more }),
    new Noise([]),
  ))
    values.set(choices.map(([unit]) => unit).join(), keys[0]!.value);
  expect([values.size, values.get('A,B,A.tick,B.tick'), values.get('B.tick,A,A.tick,B')]).toEqual([24, '48', '43']);
});

it.each([
  ['long', true],
  ['locked', false],
])('says whether the lease of %s has run out', async (name, isTraced) => {
  const testCase = parseAppTestCase(`${name}:1,locked:1`);
  const run = await appRunner.runTestCase(testCase, { isTraced: true });
  const { text } = findingOf({ testCase, run, suspicion: { name: 'race', atOnce: 'go wrong', focus: [] } }, '');
  expect(text!.includes('While A is still running, lock expires after 5.00s'), text).toBe(isTraced);
});
