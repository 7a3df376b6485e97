/** Plays stories on one app and one server, and looks at the order of the steps. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { GuardFolder } from '../../base/user-code/guard/guard-folder.js';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import { Player } from './player.js';
import { CallServers } from './servers.js';
import { letterOf, parseCallStory } from './story.js';
import { arrivalsIn } from './leases.js';
import { unitOrders } from './unit-orders.js';

const file = join(makeTempFolder(), 'app.mjs');
writeFileSync(
  file,
  `import Redis from 'ioredis';
  const redis = new Redis(process.env.REDIS_URL).on('error', () => {});
  const add = async () => redis.set('n', Number(await redis.get('n')) + 1);
  async function locked() {
    while (!(await redis.set('lock', 1, 'PX', 5000, 'NX'))) await new Promise((go) => setTimeout(go, 100));
    await add();
    await redis.del('lock');
  }
  const slow = async () => (await redis.set('lock', 1, 'PX', 5000, 'NX')) && new Promise((go) => setTimeout(go, 8000)).then(add);
  const jobs = { double: async () => redis.set('n', 2 * (await redis.get('n'))) };
  export default { setup: () => redis.set('n', 10), jobs, calls: { add, locked, slow, hang: () => new Promise(() => {}) } };`,
);
const guard = new GuardFolder(() => {});
const plan = { file, label: 'app', variables: { redis: ['REDIS_URL'], postgres: [] }, sql: null, folder: guard.path };
const servers = new CallServers({}, () => {});
const player = new Player(plan, servers, new AbortController().signal);

beforeAll(() => servers.start(plan).then(() => player.open()));
afterAll(async () => {
  await player.stage.endApps();
  await servers.close();
  guard.close();
  removeTempFolders();
});

it.each([
  ['add:1,add:1', 'AABB', '12'],
  ['add:1,add:1,switch@A.1', 'ABBA', '11'],
  ['add:1,add:1,switch@A.1,switch@B.1', 'ABAB', '11'],
  ['add:1,add:1,together', 'ABAB', '11'],
  ['add:1,add:1,error@A.1', 'AABB', '11'],
  ['add:1x3', 'ABCABC', '11'],
  ['locked:1,locked:1,switch@A.2', 'AABAABBBB', '12'],
  ['locked:1,locked:1,pause-holder@A.2', 'AABBBBAA', '11'],
  ['locked:1,locked:1,crash-holder@A.2', 'AABBBB', '11'],
])('%s has the order %s, and starts from the state of setup', async (story, order, value) => {
  const { steps, keys, hanging } = await player.play(parseCallStory(story));
  expect(steps.map(({ caller }) => letterOf(caller)).join('')).toBe(order);
  expect([keys, hanging]).toMatchObject([[{ name: 'n', value }], null]);
});

it('names a call that never ends, and plays the next story as usual', async () => {
  expect((await player.play(parseCallStory('add:1,hang:1'))).hanging).toBe('hang');
  expect((await player.play(parseCallStory('add:1,add:1'))).keys).toMatchObject([{ value: '12' }]);
});

it('finds the end of a lease, and lets a call arrive just before and just after it', async () => {
  const alone = await player.play(parseCallStory('slow:1,slow:1'), { order: [0], findsLeases: true });
  expect(arrivalsIn(alone)).toEqual([5001, 7999]);
  const answerAt = async (ms: number): Promise<unknown> =>
    (await player.play(parseCallStory(`slow:1,slow:1,arrive@${ms}`))).answers[1]!.value;
  expect([await answerAt(4990), await answerAt(5001)]).toEqual([null, 'OK']);
});

it('lists each order of two calls and two ticks once', async () => {
  const story = parseCallStory('add:1,add:1,tick@1');
  const values = new Map<string, unknown>();
  for await (const { choices, keys } of unitOrders(await player.play(story), [], (more) =>
    player.play(story, { order: [0, 1], ...more }),
  ))
    values.set(choices.map(([unit]) => unit).join(), keys[0]!.value);
  expect([values.size, values.get('A,B,A.tick,B.tick'), values.get('B.tick,A,A.tick,B')]).toEqual([24, '48', '43']);
});
