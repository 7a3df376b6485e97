/** Asks the same questions about timers, clocks and sockets in plain Node and in virtual time. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { seededRandom } from '../../base/random.js';
import { ServerLink } from './server-link.js';
import { startVirtualServers } from './virtual-servers.js';
import { SimProcess } from './virtual-time.js';
import { virtualUrls, World } from './world.js';

type Probes = Readonly<Record<string, () => unknown>>;

const file = new URL('../../../../test-data/locks/loading/node-probes.mjs', import.meta.url);
/** These probes measure times or their order, which a busy machine changes. In plain Node on an idle one, they have these results. */
const timed = { promiseInterval: 1200, perfHooks: 1, perfMark: 1, osUptime: 1, order: 'micro,tick,immediate,timeout' };

async function answersOf(probes: Probes): Promise<Record<string, unknown>> {
  const answers: Record<string, unknown> = {};
  for (const [name, probe] of Object.entries(probes)) answers[name] = await probe();
  return answers;
}

it('virtual time behaves like Node', async () => {
  // Some probes set timers that are too long on purpose. Node's warning about them would look like a bug in lockbench.
  const warn = process.emitWarning.bind(process) as (...given: unknown[]) => void;
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((...given: unknown[]) => {
    if (given[1] !== 'TimeoutOverflowWarning') warn(...given);
  });
  onTestFinished(() => spy.mockRestore());
  const { probes } = (await import(file.href)) as { probes(url: string): Probes };
  const running = await startVirtualServers(1);
  const [server] = running.servers;
  const link = await ServerLink.open(server!);
  const untimed = Object.entries(probes(`redis://127.0.0.1:${server!.port}`)).filter(([name]) => !(name in timed));
  const expected = { ...(await answersOf(Object.fromEntries(untimed))), ...timed };
  const world = new World([link]);
  world.reset(seededRandom(1));
  const answers = await world
    .settled(world.time.runIn(new SimProcess(1), () => answersOf(probes(virtualUrls(1)[0]!))))
    .finally(() => (world.close(), link.close(), running.close()));
  expect(Object.keys(answers).length).toBeGreaterThan(30);
  expect(answers).toEqual(expected);
});
