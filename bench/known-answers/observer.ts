/** lockbench must not slow down the lock that it measures, whether that is an adapter or a full strategy. */
import { execFileSync } from 'node:child_process';
import { startServer } from '../../src/backends/redis/client/testing.js';
import { median } from '../../src/base/statistics.js';
import type { RunResult } from '../../src/contract/index.js';
import { intervalText, ratioInterval } from '../paired-ratio.js';
import { freeKeys, lockbench, warm, within, type Part, type Row, type Table, type Tolerance } from './part.js';

const fileOf = (name: string): string => `./test-data/round-trips/${name}.mjs`;
const load = `--workers 1 ${freeKeys} --stories 0 --warmup 2s --duration 1500ms`;
const turns = 6;
const locks = [
  { name: '`SET NX PX`', adapter: fileOf('like-single'), full: fileOf('like-single-full') },
  { name: '`redlock` 5', adapter: fileOf('redlock-5'), full: 'redlock-v5@profile=default,nodes=1' },
];
const asFast: Tolerance = { text: 'at least 95 %', holds: (expected, measured) => measured >= 0.95 * expected };

interface Figures {
  readonly rateHz: number;
  readonly waitUs: number;
  readonly cpuUs: number;
}

type Turn = Readonly<Record<'script' | 'adapter' | 'full', Figures>>;

function figuresOf({ throughputHz, waitUs, resources }: RunResult): Figures {
  return { rateHz: Number(throughputHz), waitUs: Number(waitUs.p50), cpuUs: Number(resources.generatorUsPerCycle) };
}

function measureTurn({ adapter, full }: (typeof locks)[number], clients: number, port: number): Turn {
  const words = [fileOf('plain-loop'), adapter, `redis://127.0.0.1:${port}`, String(clients)];
  const script = JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' })) as Figures;
  const { runs } = lockbench(`${adapter} ${full} ${load} -c ${clients} --redis 127.0.0.1:${port}`);
  return { script, adapter: figuresOf(runs[0]), full: figuresOf(runs[1]) };
}

function rowsOf(name: string, all: readonly Turn[]): readonly Row[] {
  const rowOf = (what: string, reference: keyof Turn, field: keyof Figures, tolerance: Tolerance): Row => {
    const ratio = ratioInterval(all.map((turn) => turn.adapter[field] / turn[reference][field]));
    const expected = median(all.map((turn) => turn[reference][field]));
    return [`${name}: ${what} (ratio ${intervalText(ratio)})`, expected, expected * ratio.estimate, tolerance];
  };
  return [
    rowOf('throughput against the script', 'script', 'rateHz', warm),
    rowOf('median wait in µs against the script', 'script', 'waitUs', within(10)),
    rowOf('throughput against the full strategy', 'full', 'rateHz', asFast),
  ];
}

async function table(): Promise<Table> {
  const server = await startServer();
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => server.stop());
  const measured = locks.flatMap((lock) =>
    [1, 8, 64].map((clients) => ({
      name: `${lock.name}, ${clients === 1 ? 'one client' : `${clients} clients`}`,
      all: Array.from({ length: turns }, () => measureTurn(lock, clients, server.endpoint.port)),
    })),
  );
  const cpuTimes = measured.map(({ name, all }) => {
    const [adapter, script] = (['adapter', 'script'] as const).map((who) => median(all.map((turn) => turn[who].cpuUs)));
    return `- ${name}: ${adapter.toFixed(0)} µs, and ${script.toFixed(0)} µs in the script`;
  });
  return {
    rows: measured.flatMap(({ name, all }) => rowsOf(name, all)),
    remark: `The client's CPU time for one acquire and release:\n\n${cpuTimes.join('\n')}`,
  };
}

export const observerParts: Readonly<Record<string, Part>> = {
  plain: {
    title: 'An adapter against a plain script',
    subject:
      'Does lockbench slow a lock down? The measured value is from a benchmark of an adapter. The expected value is from a script that calls the same adapter in a loop, or from the same lock as a [full strategy](../../docs/full-strategy.md).',
    method: `The script and the benchmark take ${turns} turns each, on one Redis server, with \`${load}\`. The adapter and the full strategy take turns within each benchmark. The ratio is the geometric mean of the turns, and its confidence interval is in the first column.`,
    rows: table,
  },
};
