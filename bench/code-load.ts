/**
 * `npm run bench:code`: puts the locks that `lockbench init --like` generates under load, and freezes their server once.
 * Prints the results and the method. Exits with 1 if a check fails or is inconclusive.
 * With arguments, such as `single-ioredis unique-key --duration 20s --seed 2`, it only prints the table.
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { PoolClient } from 'pg';
import { ServerHosts, type ServerControl } from '../src/backends/open-servers.js';
import { serverUrl } from '../src/backends/registry.js';
import { answerRequests, RequestChild } from '../src/user-code/child-process.js';
import { backgroundDelay, delay, nowMs } from '../src/base/clock.js';
import { seededRandom } from '../src/base/random.js';
import { newProcessFolder } from '../src/base/temp-folder.js';
import { formatCount, formatMs, formatPercent, parseDurationMs } from '../src/base/units.js';
import { fullMachine, machineBusyRatio, sampleUsage, type UsageSample } from '../src/measure/run/usage.js';
import { importFile } from '../src/user-code/import-file.js';

const root = join(import.meta.dirname, '..', '..');
const [usualRateHz, keys, processes, shortMs, longMs, longShare] = [300, 100, 2, 30, 800, 0.02];
const [duplicateShare, throwingShare] = [0.05, 0.01];
/** The TTL is shorter than the freeze, so that leases end in it. It is short enough that long jobs renew it. */
const [ttlMs, freezeMs, recoveryLimitMs] = [2_000, 3_000, 10_000];
const [sampleMs, graceMs, answerLimitMs] = [20, 500, 30_000];
/** The default of `withLock`. */
const waitMs = 5_000;

const redisVariants = ['single', 'single-fair', 'redlock'].flatMap((design) => [
  `${design}-ioredis`,
  `${design}-node-redis`,
]);
const variants = [...redisVariants, 'postgres-lease', 'unique-key'];

/** The documented exports of the written files. Each variant has only some of them. */
interface Code {
  withLock(name: string, ttlMs: number, job: (lease: { signal: AbortSignal }) => Promise<void>): Promise<void>;
  fenced?<T>(lease: object, write: (client: PoolClient) => Promise<T>): Promise<T>;
  once?(key: string, work: (client: PoolClient) => Promise<unknown>): Promise<boolean>;
  setup?(): Promise<void>;
}

/** One call of `withLock` or `once`. A duplicate has its own `id`, and the `job` of the original. */
type Call = Record<'id' | 'job' | 'key' | 'dueMs' | 'workMs', number> & { throws: boolean };
/** `didWork` is the answer that the caller got: true if this call did the job, false if another one had. */
type Outcome = Call & { lateMs: number; endMs: number; held?: [number, number]; didWork?: boolean; error?: string };
type Request = { kind: 'load'; folder: string } | { kind: 'run'; folder: string; calls: Call[] };
type Answer = { kind: 'done'; outcomes: Outcome[] };

type Usage = readonly (UsageSample & { readonly atMs: number })[];

/** Returns the share of all cores that was busy between two times. Null if it is unknown. */
function busyBetween(usage: Usage, fromMs: number, toMs: number): number | null {
  const samples = usage.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
  return samples.length < 2 ? null : machineBusyRatio(samples[0], samples[samples.length - 1]);
}

const isUnknown = ({ error = '' }: Outcome): boolean => /^\w*Unknown\w*:/.test(error);
const thrown = new Error('the job throws on purpose');

/** Makes one call in a client process, and fills in its outcome. */
async function perform(code: Code, folder: string, call: Outcome): Promise<void> {
  const work = async (signal?: AbortSignal): Promise<void> => {
    await delay(call.workMs);
    signal?.throwIfAborted();
    if (call.throws) throw thrown;
  };
  const insert = 'INSERT INTO effects SELECT $1::int, $2::int';
  if (code.once !== undefined) {
    const pay = (client: PoolClient) => client.query(insert, [call.job, call.id]).then(() => work());
    call.didWork = await code.once(`job-${call.job}`, pay);
    return;
  }
  await code.withLock(`key-${call.key}`, ttlMs, async (lease) => {
    const held = (call.held = [nowMs(), lease.signal.aborted ? -Infinity : Infinity]);
    const leave = (): void => void (held[1] = Math.min(held[1], nowMs()));
    lease.signal.addEventListener('abort', leave);
    // A job first looks whether it is done, so only the lock keeps a duplicate from doing it again.
    const inTable = async (client: PoolClient): Promise<boolean> => {
      const sql = `${insert} WHERE NOT EXISTS (SELECT FROM effects WHERE job = $1)`;
      return (await client.query(sql, [call.job, call.id])).rowCount === 1 && work(lease.signal).then(() => true);
    };
    const inFile = async (file: string): Promise<boolean> => {
      if (fs.existsSync(file)) return false;
      await work(lease.signal);
      fs.appendFileSync(file, `${call.id}\n`);
      return true;
    };
    const job = code.fenced?.(lease, inTable) ?? inFile(join(folder, 'effects', `${call.job}`));
    call.didWork = await job.finally(leave);
  });
}

async function answer(request: Request): Promise<Answer> {
  const code = (await importFile(join(request.folder, 'lock.ts'), false)) as unknown as Code;
  const outcomes: Outcome[] = [];
  const running: Promise<unknown>[] = [];
  if (request.kind === 'load') await code.setup?.();
  for (const call of request.kind === 'run' ? request.calls : []) {
    while (call.dueMs > nowMs()) await delay(call.dueMs - nowMs());
    const one: Outcome = { ...call, lateMs: nowMs() - call.dueMs, endMs: Infinity, error: 'no answer' };
    const end = (error?: Error): void => {
      one.endMs = nowMs();
      if (error === undefined || error === thrown) delete one.error;
      else one.error = `${error.constructor.name}: ${error.message}`;
    };
    outcomes.push(one);
    running.push(perform(code, request.folder, one).then(() => end(), end));
  }
  await Promise.race([Promise.all(running), backgroundDelay(answerLimitMs)]);
  return { kind: 'done', outcomes };
}

function schedule(startMs: number, jobs: number, seed: number, rateHz: number): Call[] {
  const random = seededRandom(seed);
  const calls = Array.from({ length: jobs }, (_, job) => {
    const [key, workMs, extra] = [Math.floor(random() * keys), random() < longShare ? longMs : shortMs, random()];
    const call = { job, key, workMs, dueMs: startMs + (job * 1000) / rateHz, throws: false };
    return extra < duplicateShare + throwingShare ? [{ ...call, throws: extra < throwingShare }, call] : [call];
  });
  // The processes take the calls in turn, so a duplicate and its original are in different processes.
  return calls.flat().map((call, id) => ({ ...call, id }));
}

/** Returns the first "Connections: N" or "N connections" in the head of a file, or NaN. N is for one process. */
function statedConnections(source: string): number {
  const head = /^(?:\/\/.*\n)*/.exec(source)![0].replaceAll('\n//', '');
  return Number(/(?<=\bconnections: )\d+|\b\d+(?= connections?\b)/i.exec(head)?.[0]);
}

async function connectionsOf(server: ServerControl, isPostgres: boolean): Promise<number> {
  if (!isPostgres) return Number(/connected_clients:(\d+)/.exec((await server.call('INFO', 'clients')) as string)![1]);
  return ((await server.call("SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend'")) as []).length;
}

async function measure(variant: string, durationMs: number, seed: number, rateHz = usualRateHz) {
  const [like, isPostgres] = [variant.replace(/-(ioredis|node-redis)$/, ''), !redisVariants.includes(variant)];
  const [backend, client] = isPostgres ? (['postgres', 'pg'] as const) : (['redis', /\w+$/.exec(variant)![0]] as const);
  const [env, nodes] = like === 'redlock' ? ['REDIS_URLS', 3] : [isPostgres ? 'DATABASE_URL' : 'REDIS_URL', 1];
  const folder = newProcessFolder('lockbench-code-');
  const hosts = new ServerHosts({ kind: 'process', image: '', persistence: 'none', keyPrefix: 'lockbench:' });
  const children: RequestChild<Request, Answer>[] = [];
  try {
    fs.mkdirSync(join(folder, 'effects'));
    fs.symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    fs.writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module', dependencies: { [client]: '*' } }));
    execFileSync(process.execPath, [join(root, 'src', 'bin.mjs'), 'init', 'lock.ts', '--like', like], { cwd: folder });
    const stated = statedConnections(fs.readFileSync(join(folder, 'lock.ts'), 'utf8'));
    const topology = { kind: nodes === 1 ? 'single' : 'quorum', nodes, replicas: 0 } as const;
    const { controls, endpoints, servers } = await (await hosts.hostFor(backend)).provision(topology);
    const [first] = controls;
    if (isPostgres) await first.call('CREATE TABLE effects (job int, id int, PRIMARY KEY (job, id))');
    const own = await Promise.all(controls.map((server) => connectionsOf(server, isPostgres)));
    const extraEnv = { [env]: endpoints.map((endpoint) => serverUrl(endpoint, backend)).join(',') };
    while (children.length < processes) {
      children.push(new RequestChild(variant, new URL(import.meta.url), { extraEnv }));
      await children.at(-1)!.ask({ kind: 'load', folder }, answerLimitMs, 'done');
    }
    const [startMs, jobs] = [nowMs() + 500, Math.round((durationMs * rateHz) / 1000)];
    const calls = schedule(startMs, jobs, seed, rateHz);
    let [isRunning, most, peak, frozenMs, thawedMs] = [true, 0, 0, NaN, NaN];
    const asking = children.map((child, at) => {
      const share = calls.filter(({ id }) => id % processes === at);
      return child.ask({ kind: 'run', folder, calls: share }, durationMs + 2 * answerLimitMs, 'done');
    });
    const usage: Usage[number][] = [];
    // Freezes between two samples, because a sample that times out would open a connection of its own.
    const watching = controls.map(async (server, at) => {
      for (; isRunning; await delay(sampleMs)) {
        if (at === 0 && Number.isNaN(frozenMs) && nowMs() > startMs + durationMs / 4) {
          frozenMs = nowMs();
          await server.freeze();
          await delay(freezeMs);
          await server.thaw();
          thawedMs = nowMs();
        }
        if (at === 0) usage.push({ ...sampleUsage([]), atMs: nowMs() });
        const isInGrace = at === 0 && nowMs() < thawedMs + graceMs;
        const count = (await connectionsOf(server, isPostgres)) - own[at];
        [most, peak] = [isInGrace ? most : Math.max(most, count), Math.max(peak, count)];
      }
    });
    const [answers] = await Promise.all([Promise.all(asking).finally(() => (isRunning = false)), ...watching]);
    await Promise.all(children.map((child) => child.kill()));
    // A statement of a failed call can still commit while its connection is open.
    const limitMs = nowMs() + answerLimitMs;
    while ((await connectionsOf(first, isPostgres)) > own[0] && nowMs() < limitMs) await delay(sampleMs);
    const linesOf = (job: string) =>
      fs
        .readFileSync(join(folder, 'effects', job), 'utf8')
        .trim()
        .split('\n');
    const written = isPostgres
      ? ((await first.call('SELECT id FROM effects')) as number[][]).flat()
      : fs.readdirSync(join(folder, 'effects')).flatMap(linesOf).map(Number);
    const outcomes = answers.flatMap((one) => one.outcomes).sort((a, b) => a.id - b.id);
    const times = { frozenMs, thawedMs, lastMs: startMs + durationMs };
    return { variant, version: servers[0].version, jobs, stated, most, peak, outcomes, written, usage, ...times };
  } finally {
    await Promise.all([...children.map((child) => child.kill()), hosts.close()]);
    fs.rmSync(folder, { recursive: true });
  }
}

/** Returns the row of the table, and a sentence for each failed check. */
function evaluate(run: Awaited<ReturnType<typeof measure>>) {
  const { variant, jobs, stated, most, peak, outcomes, written, usage, frozenMs, thawedMs, lastMs } = run;
  const holders = outcomes.filter(({ held }) => held && held[1] > held[0]).sort((a, b) => a.held![0] - b.held![0]);
  const freeMs = Array<number>(keys).fill(-Infinity);
  const overlaps = holders.filter(({ key, held }) => {
    const isTaken = held![0] < freeMs[key];
    freeMs[key] = Math.max(freeMs[key], held![1]);
    return isTaken;
  }).length;
  const [writers, done] = [new Set(written), new Set(written.map((id) => outcomes[id].job))];
  const twice = written.length - done.size;
  const untrue = outcomes.filter((one) => {
    if (one.didWork !== undefined) return one.didWork !== writers.has(one.id) || !done.has(one.job);
    return writers.has(one.id) ? !isUnknown(one) : one.error === undefined && !one.throws;
  });
  const failed = outcomes.filter(({ error }) => error !== undefined);
  const isInFreeze = ({ endMs }: Outcome): boolean => endMs >= frozenMs && endMs <= thawedMs + recoveryLimitMs;
  const [inside, outside] = [failed.filter(isInFreeze), failed.filter((one) => !isInFreeze(one))];
  const blamed = outside.filter(({ endMs }) => (busyBetween(usage, endMs - waitMs, endMs) ?? 0) <= fullMachine);
  const openAt = (atMs: number): number => outcomes.filter(({ dueMs, endMs }) => dueMs <= atMs && atMs < endMs).length;
  const usual = Math.max(...Array.from({ length: 100 }, (_, step) => openAt(frozenMs - step * sampleMs)));
  let recoveredMs = inside.reduce((last, { endMs }) => Math.max(last, endMs), thawedMs);
  while (recoveredMs < lastMs && openAt(recoveredMs) > usual) recoveredMs += sampleMs;
  const latencies = outcomes.map(({ dueMs, endMs }) => endMs - dueMs).sort((a, b) => a - b);
  const cells = [
    `${formatCount(done.size)} of ${formatCount(jobs)}`,
    variant.startsWith('unique-key') ? 'no lock' : formatCount(overlaps),
    ...[twice, untrue.length].map(formatCount),
    `${most} of ${formatCount(stated * processes)}${peak > most ? ` (${peak} just after the freeze)` : ''}`,
    `${formatCount(inside.length)}${inside.some(isUnknown) ? ` (${inside.filter(isUnknown).length} unknown)` : ''}`,
    formatCount(outside.length),
    recoveredMs < lastMs ? formatMs(Math.round(recoveredMs - thawedMs)).replace(/^0us/, '0') : 'none',
    ...[0.5, 0.99].map((share) => formatMs(latencies[Math.ceil(share * latencies.length) - 1])),
    formatMs(outcomes.reduce((latest, { lateMs }) => Math.max(latest, lateMs), 0)),
    [busyBetween(usage, 0, frozenMs), busyBetween(usage, thawedMs, thawedMs + freezeMs)]
      .map((ratio) => formatPercent(ratio, 2))
      .join(', '),
  ];
  const wrong = [
    overlaps > 0 && `${overlaps} calls acquired a lock that another call held`,
    twice > 0 && `${twice} jobs were done twice`,
    untrue.length > 0 &&
      `${untrue.length} results were incorrect. The first: ${untrue[0].error ?? 'the call resolved'}`,
    Number.isNaN(stated) && 'the header of the file states no number of connections, such as "12 connections"',
    most > stated * processes && `a server had ${most} connections, above ${processes} × ${stated}`,
    blamed.length > 0 && `${blamed.length} calls failed outside the freeze. The first: ${blamed[0].error}`,
    !(recoveredMs < lastMs) && 'it had not recovered from the freeze when the load ended',
  ].flatMap((text) => (text === false ? [] : `- ${variant}: ${text}`));
  const overloaded = outside.length - blamed.length;
  const open =
    overloaded > 0 ? [`- ${variant}: ${overloaded} calls failed outside the freeze while the CPU was saturated`] : [];
  return {
    row: `| ${variant} | ${cells.join(' | ')} |`,
    wrong,
    open,
    version: run.version.replace(/^(?=\d)/, 'Redis '),
  };
}

async function main(): Promise<void> {
  const options = { duration: { type: 'string', default: '60s' }, seed: { type: 'string', default: '1' } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const [durationMs, seed] = [parseDurationMs(values.duration) ?? 0, Number(values.seed)];
  if (durationMs < 8_000) throw new Error(`--duration: got ${values.duration}, expected 8s or more, such as 20s`);
  if (!/^\d+$/.test(values.seed)) throw new Error(`--seed: got ${values.seed}, expected a whole number`);
  const unknown = positionals.find((name) => !variants.includes(name));
  if (unknown !== undefined) throw new Error(`there is no variant ${unknown}. Use some of: ${variants.join(' ')}`);
  const results = [];
  for (const variant of positionals.length > 0 ? positionals : variants) {
    process.stderr.write(`measuring ${variant}\n`);
    const result = evaluate(await measure(variant, durationMs, seed));
    if (result.open.length === 0) {
      results.push(result);
      continue;
    }
    const slower = await measure(variant, durationMs, seed, usualRateHz / 2);
    const repeated = evaluate({ ...slower, variant: `${variant}, half the rate` });
    results.push({ ...repeated, wrong: [...result.wrong, ...repeated.wrong] });
  }
  const wrong = results.flatMap((one) => one.wrong);
  const open = results.flatMap((one) => one.open);
  const passed =
    'No check failed. No run had two holders, a job that was done twice or an incorrect result, and every variant recovered from the freeze.';
  const answers = [
    wrong.length > 0 ? `**These checks failed:**\n\n${wrong.join('\n')}` : passed,
    ...(open.length > 0 ? [`**Inconclusive:**\n\n${open.join('\n')}`] : []),
  ];
  const page = `# Generated locks under load

[The locks that \`lockbench init --like\` generates](../../docs/code.md) ran ${usualRateHz} jobs per second for ${durationMs / 1000} s, with some duplicate jobs. During each run, their server was frozen for ${freezeMs / 1000} s, which is longer than the TTL.

${answers.join('\n\n')}

| variant | jobs done | two holders | done twice | incorrect results | peak connections | failed in freeze and recovery | failed outside | recovery | p50 | p99 | max start delay | CPU load |
| --- |${' --: |'.repeat(12)}
${results.map(({ row }) => row).join('\n')}

## How to read the table

- **jobs done** and **done twice** are counted after the run, from the files or rows that the jobs wrote.
- **two holders** counts calls that acquired a lock while another call held it. A call holds the lock until its job ends or its abort signal fires.
- **incorrect results** counts calls whose result contradicts the files or rows, such as a call that failed although it had committed. An error that reports an **unknown** outcome is correct in both cases.
- **peak connections** is the highest count on one server, and then its limit: ${processes} processes times the number that the header of the generated file states. The count is sampled every ${sampleMs} ms unless the server is frozen. The first ${graceMs} ms after the freeze are shown separately and have no limit, because the server still counts connections that clients closed during the freeze.
- **failed in freeze and recovery** counts calls that failed between the start of the freeze and ${recoveryLimitMs / 1000} s after its end. These failures are allowed.
- **failed outside** counts all other failed calls, which are not allowed. Such a failure is inconclusive if the CPU was more than ${formatPercent(fullMachine, 2)} busy in the ${waitMs / 1000} s before it. A row marked _half the rate_ is a variant that this machine could not sustain at the full rate.
- **recovery** is the time from the end of the freeze until the allowed failures have stopped, and no more calls are pending than in the ${(100 * sampleMs) / 1000} s before the freeze.
- **p50** and **p99** are the time from a call's scheduled start to its end. They include the job, the freeze and the failed calls.
- **max start delay** is the longest time by which a call started late. A high value means that the machine was too busy.
- **CPU load** is the load of the whole machine before the freeze, and in the ${freezeMs / 1000} s after it. Near 100 %, this machine limits the recovery.

## Method and limits

- ${processes} processes share the load, and use the generated file unchanged. Each job picks one of ${keys} keys at random, and the TTL is ${ttlMs / 1000} s. A job takes ${shortMs} ms, except for ${longShare * 100} % that take ${longMs} ms. Failed calls are not retried.
- After a quarter of the run, all processes of the server are frozen. For Redlock, this is one of three servers.
- ${duplicateShare * 100} % of the jobs are submitted by both processes at the same moment. Another ${throwingShare * 100} % have a duplicate that throws at the end of its work, on purpose, which does not count as a failure.
- With Redis, a job checks whether its file exists, works, and writes the file. With PostgreSQL, it inserts a row and works inside \`fenced()\` or \`once()\`. The key of \`once()\` is the job's number.
- The seed is ${seed}, and the servers are ${[...new Set(results.map(({ version }) => version))].join(' and ')}. Clients and servers shared the cores, and the servers did not sync to disk.
`;
  const isWhole = process.argv.length === 2;
  process.stdout.write(isWhole ? page : page.slice(0, page.indexOf('\n## How to read')));
  process.exitCode = wrong.length + open.length === 0 ? 0 : 1;
}

if (process.send === undefined) await main();
else answerRequests(answer);
