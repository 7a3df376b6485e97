/**
 * `npm run bench:stories`: measures how fast `bench simulate` plays stories, how long it takes to break a lock, and whether
 * a story that is played again is the same. Add the paths of your own lock files to measure them instead.
 */
import { isDeepStrictEqual } from 'node:util';
import { Redis } from 'ioredis';
import { startServer } from '../src/backends/redis/client/testing.js';
import { nowMs } from '../src/base/clock.js';
import { median } from '../src/base/statistics.js';
import { planSimulation } from '../src/cli/simulate-options.js';
import { simulateLock } from '../src/cli/simulate-lock.js';
import { troubles, type Story } from '../src/contract/index.js';
import { onSharedCore } from '../src/simulation/shared-core.js';
import { Stage, type Player } from '../src/simulation/stage.js';

const usual = ['single', 'redlock', 'single-del'];
const stories = 1_000;
const turns = 5;
const repeated = Number(process.env['STORIES'] ?? 500);
const seeds = 20;
const options = { client: 'ioredis' } as const;
const given = process.argv.slice(2);

async function withPlayer<T>(lock: string, use: (player: Player) => Promise<T>): Promise<T> {
  const stage = await Stage.open((await planSimulation(lock, options)).strategy, troubles);
  return stage.withPlayer(new AbortController().signal, use).finally(() => stage.close());
}

/** Plays the same stories in a new process, and returns everything that happened. */
function play(lock: string): Promise<readonly Story[]> {
  return withPlayer(lock, async (player) => {
    const told: Story[] = [];
    for (let number = 1; number <= repeated; number += 1) told.push(await player.tell({ number }));
    return told;
  });
}

/** Opens the connections of a story, and sends as many commands, but without a lock and without a simulation. */
async function sendCommands(ports: readonly number[], commands: number): Promise<void> {
  const processes = [0, 1].map(() => ports.map((port) => new Redis(port, '127.0.0.1')));
  for (let round = 0; round < Math.round(commands / ports.length); round += 1)
    await Promise.all(processes[round % 2]!.map((client) => client.set('key', 'token', 'PX', 1_000, 'NX')));
  for (const client of processes.flat()) client.disconnect();
}

async function perSecond(work: () => Promise<unknown>): Promise<number> {
  const startMs = nowMs();
  await work();
  return (1000 * stories) / (nowMs() - startMs);
}

/** Measures stories and their bare commands by turns, because the speed of the machine changes. */
async function speedOf(lock: string): Promise<string> {
  const { nodes } = (await planSimulation(lock, options)).strategy.topology;
  const servers = await Promise.all(Array.from({ length: nodes }, () => startServer()));
  const ports = servers.map(({ endpoint }) => endpoint.port);
  const played: number[] = [];
  const bare: number[] = [];
  let commands = 0;
  await withPlayer(lock, async (player) => {
    for (let next = 1; played.length < turns;) {
      played.push(
        await perSecond(async () => {
          for (const end = next + stories; next < end;) {
            const answer = await player.search(next, Math.min(100, end - next));
            next += answer.played;
          }
        }),
      );
      commands = Math.round((await player.countCommands()) / (next - 1));
      bare.push(
        // Stories run on one core, too.
        await onSharedCore([process.pid, ...servers.map(({ pid }) => pid)], () =>
          perSecond(async () => {
            for (let story = 0; story < stories; story += 1) await sendCommands(ports, commands);
          }),
        ),
      );
    }
  }).finally(() => Promise.all(servers.map((server) => server.stop())));
  const [least, most] = [Math.min(...played), Math.max(...played)].map((speed) => speed.toFixed(0));
  const ratio = median(bare.map((one, turn) => one / played[turn]!));
  return (
    `${median(played).toFixed(0)} stories per second (${least} to ${most}). A story takes ${ratio.toFixed(1)} times as long as ` +
    `its ${commands} commands with ioredis alone (${median(bare).toFixed(0)} per second)`
  );
}

async function breakingTimes(lock: string): Promise<readonly number[]> {
  const times: number[] = [];
  for (let seed = 0; seed < seeds; seed += 1) {
    const startMs = nowMs();
    const { isBroken } = await simulateLock(lock, { ...options, stories, seed });
    times.push(isBroken ? nowMs() - startMs : Infinity);
  }
  return times.toSorted((a, b) => a - b);
}

for (const lock of given.length > 0 ? given : usual) {
  const { isBroken, found } = await simulateLock(lock, { ...options, stories });
  const [first, again] = [await play(lock), await play(lock)];
  const times = isBroken ? await breakingTimes(lock) : [];
  const result = isBroken
    ? `${found!.mistake}, found after ${(times[0]! / 1000).toFixed(1)} to ${(times.at(-1)! / 1000).toFixed(1)} s with ${seeds} seeds`
    : `no mistake, ${await speedOf(lock)}`;
  const different = first.filter((story, at) => !isDeepStrictEqual(story, again[at])).length;
  process.stdout.write(`${lock}: ${result}. Played twice: ${different} of ${repeated} stories differ\n`);
}
