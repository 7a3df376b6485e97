/**
 * `npm run bench:calls-load`: measures the accuracy and overhead of application load tests.
 * It compares the time breakdown with the app's own timers, the CPU time with and
 * without instrumentation, and the memory of a short and a long run. Needs Linux, because it reads /proc.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { privateServers } from '../src/servers/private.testing.js';
import { serverUrl } from '../src/backends/registry.js';
import { every } from '../src/base/clock.js';
import { median } from '../src/base/statistics.js';
import { loadCalls } from '../src/apps/load-calls.js';
import { effect } from '../src/user-code/effect.js';
import type { Result } from '../src/contract/index.js';
import { CallsSession } from '../src/apps/load/session.js';
import { learnLocks } from '../src/apps/load/quiet-run.js';
import { GuardFolder } from '../src/user-code/guard/guard-folder.js';

const root = join(import.meta.dirname, '..', '..');
const calls = { redis: ['REDIS_URL'], postgres: ['DATABASE_URL'] };
const [clients, callsOfClient, turns] = [20, 400, 5];

/** Prints the CPU time for each call in microseconds. Each measurement needs a new process, because instrumentation cannot be undone. */
async function measureCpu(
  file: string,
  isWatched: boolean,
  run: Parameters<typeof CallsSession.open>[0]['run'],
): Promise<void> {
  Object.assign(process.env, { REDIS_URL: run.urls.redis, DATABASE_URL: run.urls.postgres });
  const app = { file, calls, urls: run.urls, folder: run.folder };
  const callers = Array.from({ length: clients }, (_, at) => at);
  const session =
    isWatched &&
    (await CallsSession.open({ app, run, keyPrefix: '', callers, random: () => 0, isMeasured: () => true }));
  const plain = await loadCalls(file, run.folder);
  // The table exists from the second measurement on.
  await Promise.resolve(plain.setup!({ ids: callers.map((at) => at + 1), isLoadTest: true })).catch(() => {});
  const round = (): Promise<unknown> =>
    Promise.all(
      Array.from({ length: clients }, async (_, at) => {
        for (let left = callsOfClient; left > 0; left -= 1)
          await (session
            ? session.acquire(String(at))
            : plain.calls['pay']!({ id: at + 1, caller: at, given: null, effect }));
      }),
    );
  await round();
  const before = process.cpuUsage();
  await round();
  const { user, system } = process.cpuUsage(before);
  console.log((user + system) / (clients * callsOfClient));
  process.exit();
}

async function cpuUs(): Promise<readonly [plain: number, watched: number, ratio: number]> {
  const file = join(root, 'docs', 'payments.calls.mjs');
  const guard = new GuardFolder(console.error);
  const locks = await learnLocks(
    { file, label: 'payments', variables: calls, sql: null, folder: guard.path },
    [1, 2],
    new AbortController().signal,
  );
  const started = await Promise.all(
    (['redis', 'postgres'] as const).map((one) => privateServers(one, { kind: 'single', nodes: 1, replicas: 0 })),
  );
  const urls = {
    redis: serverUrl(started[0]!.servers.endpoints[0]!, 'redis'),
    postgres: serverUrl(started[1]!.servers.endpoints[0]!, 'postgres'),
  };
  const run = JSON.stringify({ given: null, locks, urls, whyUnlearned: null, folder: guard.path });
  const pairs = Array.from({ length: turns }, () =>
    ['plain', 'watched'].map((how) => Number(execFileSync(process.execPath, [import.meta.filename, file, how, run]))),
  );
  await Promise.all(started.map((one) => one.close()));
  guard.close();
  return [
    median(pairs.map(([plain]) => plain!)),
    median(pairs.map(([, watched]) => watched!)),
    median(pairs.map(([plain, watched]) => watched! / plain!)),
  ];
}

async function loadTest(folder: string, seconds: number, env = {}): Promise<{ result: Result; mb: number }> {
  const options = `--rate 100 --load random --keys 5 --warmup 0 --duration ${seconds}s --format json --quiet`.split(
    ' ',
  );
  const words = [join(root, 'src', 'bin.mjs'), '--strategy', join(root, 'test-data', 'calls', 'timed.mjs'), ...options];
  const child = spawn(process.execPath, words, {
    cwd: folder,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let mb = 0;
  const stop = every(200, () => {
    const status = child.exitCode === null ? readFileSync(`/proc/${child.pid}/status`, 'utf8') : '';
    mb = Math.max(mb, Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
  });
  const [json] = await Promise.all([text(child.stdout), once(child, 'close')]);
  stop();
  return { result: JSON.parse(json) as Result, mb };
}

const [, , file, how, run] = process.argv;
if (file !== undefined) await measureCpu(file, how === 'watched', JSON.parse(run!) as never);
const folder = mkdtempSync(join(tmpdir(), 'lockbench-calls-'));
const times = join(folder, 'times.jsonl');
const short = await loadTest(folder, 10, { TIMES: times });
const long = await loadTest(folder, 100);
const own = readFileSync(times, 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Record<string, number>);
rmSync(folder, { recursive: true });
const parts = Object.entries(short.result.runs[0]!.calls!.calls[0]!.partsUs).map(([part, us]) => {
  const ownMs = own.reduce((sum, row) => sum + row[part]!, 0) / own.length;
  return { part, reportedMs: (us / 1000).toFixed(2), ownMs: ownMs.toFixed(2) };
});
const [plain, watched, ratio] = await cpuUs();
const rows = parts.map(({ part, reportedMs, ownMs }) => `| \`${part}\` | ${reportedMs} | ${ownMs} |`);
const largestErrorMs = Math.max(...parts.map(({ reportedMs, ownMs }) => Math.abs(Number(reportedMs) - Number(ownMs))));
console.log(
  `# Accuracy and overhead of application load tests

When lockbench [load-tests an application](../../docs/calls-load.md), it instruments the app's clients to show where each call spends its time. This page measures how accurate that breakdown is, and what the instrumentation costs.

- **Accuracy:** each part of the breakdown is within ${largestErrorMs.toFixed(2)} ms of what the app measured itself.
- **CPU time:** a call takes ${plain.toFixed(0)} µs without instrumentation, and ${watched.toFixed(0)} µs with it. The median overhead in ${turns} pairs of runs is ${(100 * (ratio - 1)).toFixed(0)} %.
- **Memory:** lockbench and its workers peak at ${short.mb.toFixed(0)} MB in a run of 10 s, and at ${long.mb.toFixed(0)} MB in a run of 100 s.

| part | reported by lockbench | measured by the app |
| --- | --: | --: |
${rows.join('\n')}

## How to read the table

Each value is the mean of ${own.length} calls, in ms. \`lockWait\` is the time to acquire the lock, and \`poolWait\` the wait for a pooled database connection. \`holding\` is the time for which the call holds the lock, \`database\` the time of its queries outside the lock, and \`rest\` everything else.

## Method and limits

- The table and the memory come from \`test-data/calls/timed.mjs\`, an app that times each of its own steps. It gets 100 calls per second on 5 keys, at random intervals.
- The CPU time comes from \`docs/payments.calls.mjs\`. Its call sends three requests and does no work of its own, so an app that does real work has a lower overhead in percent.
`,
);
