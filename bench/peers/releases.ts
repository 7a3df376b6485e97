/**
 * Compares two ways to release a lock: a Lua script, and a native command of newer servers (`DELEX`, `DELIFEQ`). The
 * two take turns on the same server, so that changes in machine speed affect both equally.
 */
import { openNodes, type NodeSet } from '../../src/backends/redis/client/open.js';
import { settings, startServer, tell } from '../../src/backends/redis/client/testing.js';
import { nowMs } from '../../src/base/clock.js';
import { median } from '../../src/base/statistics.js';
import type { Command } from '../../src/contract/index.js';
import { ownerCommands, type OwnerCommands } from '../../strategies/shared/owner-commands.js';
import { compareAndDelete, compareAndExpire, setIfAbsent } from '../../strategies/shared/scripts.js';
import { call } from '../../strategies/shared/send.js';

const rounds = 30;
const turnMs = 250;
const clients = 32;
const ttlMs = 10_000;
const limitMs = 1_000;

export const releaseMethod = `Newer servers have a command that deletes a key only if it has a given value, which replaces the usual release script. Both ways take turns on the same server, in ${rounds} pairs of windows of ${turnMs} ms. The ratio is the command's value divided by the script's. It is the median of the pairs, and 80 % of them are within the range in brackets.`;

interface Turn {
  readonly releaseUs: number;
  readonly cyclesPerSecond: number;
  readonly serverUsPerCycle: number;
}

async function cpuUs(set: NodeSet): Promise<number> {
  const info = String(await tell(set.nodes[0]!.shared, 'INFO', 'cpu'));
  const used = [...info.matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm)];
  return used.reduce((sum, [, seconds]) => sum + Number(seconds) * 1e6, 0);
}

/** Measures the release latency with one client, and then the throughput with many clients on separate keys. */
async function takeTurn(set: NodeSet, owner: OwnerCommands): Promise<Turn> {
  const [{ shared }] = set.nodes as readonly [NodeSet['nodes'][number]];
  const ask = async (command: Command): Promise<void> => {
    const { failure } = await call(shared, command, limitMs);
    if (failure !== null) throw new Error(failure.message);
  };
  const releasesUs: number[] = [];
  for (const untilMs = nowMs() + turnMs / 2; nowMs() < untilMs;) {
    await ask(setIfAbsent('k', 'token', ttlMs));
    const startMs = nowMs();
    await ask(owner.release('k', 'token'));
    releasesUs.push((nowMs() - startMs) * 1_000);
  }
  let cycles = 0;
  const [startMs, startUs] = [nowMs(), await cpuUs(set)];
  const work = async (_: unknown, client: number): Promise<void> => {
    while (nowMs() < startMs + turnMs) {
      await ask(setIfAbsent(`k${client}`, 'token', ttlMs));
      await ask(owner.release(`k${client}`, 'token'));
      cycles += 1;
    }
  };
  await Promise.all(Array.from({ length: clients }, work));
  const tookMs = nowMs() - startMs;
  return {
    releaseUs: median(releasesUs),
    cyclesPerSecond: (1_000 * cycles) / tookMs,
    serverUsPerCycle: ((await cpuUs(set)) - startUs) / cycles,
  };
}

const figures = [
  ['release latency (median)', 'releaseUs', 'us'],
  [`throughput of acquire and release with ${clients} clients`, 'cyclesPerSecond', '/s'],
  ['server CPU time per acquire and release', 'serverUsPerCycle', 'us'],
] as const;

/**
 * Benchmarks lock releases on the Redis program in BENCH_REDIS_SERVER, and returns a Markdown table. Returns null if
 * this Redis has no native command to release a lock.
 */
export async function compareReleases(): Promise<string | null> {
  const server = await startServer();
  const set = await openNodes('pipelined', [server.endpoint], {
    ...settings,
    scripts: [compareAndDelete, compareAndExpire],
  });
  try {
    const script = await ownerCommands(set.nodes, { release: 'script' }, limitMs);
    const native = await ownerCommands(set.nodes, { release: 'auto' }, limitMs);
    if (native === script) return null;
    const turns: (readonly [script: Turn, native: Turn])[] = [];
    for (let round = 0; round <= rounds; round += 1) {
      const isFirst = round % 2 === 0;
      const first = await takeTurn(set, isFirst ? script : native);
      const second = await takeTurn(set, isFirst ? native : script);
      // The first round only warms up.
      if (round > 0) turns.push(isFirst ? [first, second] : [second, first]);
    }
    const info = String(await tell(set.nodes[0]!.shared, 'INFO', 'server'));
    const version = /^valkey_version:(\S+)/m.exec(info)?.[1];
    const name = version === undefined ? `Redis ${/^redis_version:(\S+)/m.exec(info)?.[1]}` : `Valkey ${version}`;
    const { name: command } = native.release('k', 'token');
    const rows = figures.map(([what, key, unit]) => {
      const of = (at: 0 | 1): string =>
        `${median(turns.map((turn) => turn[at][key])).toLocaleString('en-US', { maximumSignificantDigits: 3 })} ${unit}`;
      const ratios = turns.map(([one, other]) => other[key] / one[key]).toSorted((a, b) => a - b);
      const [low, middle, high] = [0.1, 0.5, 0.9].map((share) => ratios[Math.floor(share * ratios.length)]!.toFixed(2));
      return `| ${what} | ${of(0)} | ${of(1)} | ${middle} (${low} to ${high}) |`;
    });
    return [
      `### ${name}`,
      '',
      `| metric | Lua script | ${command} | ratio |`,
      '| --- | --: | --: | --: |',
      ...rows,
      '',
    ].join('\n');
  } finally {
    await set.close();
    await server.stop();
  }
}
