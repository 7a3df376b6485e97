/** lockbench must not slow down the lock that it measures. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startServer } from '../../src/backends/redis/client/testing.js';
import { median, type Interval } from '../../src/base/statistics.js';
import type { RunResult } from '../../src/contract/index.js';
import { intervalText, pairedRatio, ratioInterval, shortRounds } from '../paired-ratio.js';
import { freeKeys, lockbench, run, type Part, type Row } from './part.js';

const fileOf = (name: string): string => `./test-data/round-trips/${name}.mjs`;
const load = `--env REDIS_URLS --workers 1 ${freeKeys} --stories 0 --duration ${shortRounds.duration}`;
const allowed = 0.1;
const plainTurns = 8;

/** Returns a row that misses only if the whole interval of its ratio lies beyond the tolerance. */
function rowOf(what: string, expected: number, ratio: Interval): Row {
  const holds = (): boolean => ratio.high >= 1 - allowed && ratio.low <= 1 + allowed;
  return [`${what} (ratio ${intervalText(ratio)})`, expected, expected * ratio.estimate, { text: '10 %', holds }];
}

function pairRows(nodes: number, clients: number): readonly Row[] {
  const builtIn = `redis-semaphore${nodes === 1 ? '' : '-redlock'}@profile=pipelined`;
  const locks = [
    builtIn,
    ...['same-library', 'same-library-with-timer'].map((name) => `${fileOf(name)}@nodes=${nodes}`),
  ];
  const [library, ...adapters] = lockbench(
    `${locks.join(' ')} ${load} -c ${clients} --repeat ${shortRounds.repeat}`,
  ).runs;
  return adapters.flatMap((adapter, at) => {
    const name = `${nodes === 1 ? 'one server' : `${nodes} servers`}, ${clients} clients, ${at === 0 ? 'no timer' : 'a timer'}`;
    const pair: [RunResult, RunResult] = [adapter, library];
    return [
      rowOf(
        `${name}: throughput`,
        Number(library.throughputHz),
        pairedRatio(pair, (round) => round.throughputHz),
      ),
      rowOf(
        `${name}: median wait in us`,
        Number(library.waitUs.p50),
        pairedRatio(pair, (round) => Number(round.waitUs.p50)),
      ),
    ];
  });
}

async function plainRow(clients: number): Promise<Row> {
  const server = await startServer();
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => server.stop());
  const env = { REDIS_URLS: `redis://127.0.0.1:${server.endpoint.port}` };
  const rates: (readonly [plain: number, measured: number])[] = [];
  for (let turn = 0; turn < plainTurns; turn += 1) {
    const { stdout } = await promisify(execFile)(process.execPath, [fileOf('plain-loop'), String(clients)], { env });
    rates.push([Number(stdout), Number(run(`${fileOf('same-library')}@nodes=1 ${load} -c ${clients}`).throughputHz)]);
  }
  const ratio = ratioInterval(rates.map(([plain, measured]) => measured / plain));
  return rowOf(`one server, ${clients} clients: throughput`, median(rates.map(([plain]) => plain)), ratio);
}

const rule = 'A row misses if the whole confidence interval of its ratio lies beyond the tolerance.';

export const observerParts: Readonly<Record<string, Part>> = {
  plain: {
    title: 'An adapter against a plain script',
    subject:
      'Does lockbench slow a lock down? The expected value is from a script that calls an adapter for redis-semaphore in a loop, and the measured value is from a benchmark of that adapter.',
    method: `The script and the benchmark take ${plainTurns} turns each, with one key for each client. ${rule}`,
    rows: async () => [await plainRow(64)],
  },
  adapter: {
    title: 'A library as an adapter and built in',
    isOwnAnswer: true,
    subject:
      'Does an adapter measure like the same lock built in? The expected value is from the built-in redis-semaphore, and the measured value is from an adapter for it, with and without an idle timer in its app.',
    method: `The three locks take turns in ${shortRounds.repeat} sets of workers, with \`${load}\`. ${rule}`,
    rows: () => [1, 5].flatMap((nodes) => [8, 64].flatMap((clients) => pairRows(nodes, clients))),
  },
};
