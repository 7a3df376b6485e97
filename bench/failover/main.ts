/**
 * `npm run bench:failover`: tests which clients recover from which Redis failover. Writes results/published/failover.md.
 * After an interruption, it resumes with the missing runs of the same commit.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { failoverKinds } from '../../src/contract/failover.js';
import { publish, unfinished } from '../publish.js';
import { allCells, topologies, type Cell, type Topology } from './cells.js';
import type { Outcome } from './run-cell.js';

/** More runs than cores starve each other, and a starved run that does not recover is inconclusive. */
const runsAtOnce = availableParallelism();
const load = { workers: '2', contenders: '1', keys: '1', hold: '20ms', think: '40ms', ttl: '2s', warmup: '500ms' };
const titles = { replicated: 'Managed endpoint', sentinel: 'Sentinel', 'redis-cluster': 'Cluster' };
const recoveryLabels = { recovered: 'recovered', 'no recovery': '**no recovery**', 'not decided': 'inconclusive' };

async function run({ label, group, options, topology, how }: Cell): Promise<Outcome> {
  const folder = join(unfinished('failover'), `${topology} ${label} ${how}`.replace(/\W+/g, '-'));
  const file = join(folder, 'outcome.json');
  if (!existsSync(file)) {
    mkdirSync(folder, { recursive: true });
    const connections = group === 'closed' ? 'closed' : 'open';
    const all = JSON.stringify({
      ...options,
      ...load,
      topology,
      fault: `failover,how=${how},connections=${connections}`,
    });
    const { stdout } = await promisify(execFile)(process.execPath, [
      join(import.meta.dirname, 'run-cell.js'),
      all,
      folder,
    ]);
    writeFileSync(file, stdout);
  }
  return JSON.parse(readFileSync(file, 'utf8')) as Outcome;
}

const cells = allCells();
const outcomes = new Map<Cell, Outcome>();

function cellText(cell: Cell): string {
  const outcome = outcomes.get(cell);
  if (outcome === undefined) return 'the run failed';
  const recovery = recoveryLabels[outcome.recovery];
  return outcome.isHeldTwice ? `${recovery}, **two holders**` : recovery;
}

async function runAll(queue: Iterable<Cell>): Promise<void> {
  for (const cell of queue) {
    try {
      outcomes.set(cell, await run(cell));
    } catch (error) {
      console.error(String(error));
      process.exitCode = 1;
    }
    console.log(`${cell.topology}, ${cell.label}, ${cell.how}: ${cellText(cell)}`);
  }
}

function section(topology: Topology): string {
  const own = cells.filter((cell) => cell.topology === topology);
  const rows = [...Map.groupBy(own, ({ label }) => label)].map(([label, row]) => [label, ...row.map(cellText)]);
  const head = ['lock', ...failoverKinds];
  const lines = [head, head.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`);
  return `## ${titles[topology]}\n\n${lines.join('\n')}`;
}

function count(group: Cell['group'], recovery: Outcome['recovery']): string {
  const own = cells.filter((cell) => cell.group === group);
  return `${own.filter((cell) => outcomes.get(cell)?.recovery === recovery).length} of ${own.length}`;
}

function versionOf(name: string): string {
  return (createRequire(import.meta.url)(`${name}/package.json`) as { version: string }).version;
}

const queue = cells.values();
await Promise.all(Array.from({ length: runsAtOnce }, () => runAll(queue)));

const loadText = Object.entries(load).map(([name, value]) => `--${name} ${value}`);
const stuckAtEndpoint = cells.filter(
  (cell) =>
    cell.group === 'defaults' && cell.topology === 'replicated' && outcomes.get(cell)?.recovery === 'no recovery',
);
const page = `# Which clients recover from a Redis failover

After a failover, does a running process acquire locks again without a restart? lockbench tested Redis clients and lock libraries in three deployments: behind a managed endpoint, with Sentinel, and in a Cluster.

- With their clients' default settings, locks did not recover in ${count('defaults', 'no recovery')} tests. Of these failures, ${stuckAtEndpoint.length} were at a simulated managed endpoint that leaves old connections open.
- When the managed endpoint closed its old connections, the same locks recovered in ${count('closed', 'recovered')} tests.
- [The generated locks](../../docs/code.md) of \`init --like\` recovered in ${count('code', 'recovered')} tests. They do not support a Cluster.

## How to read the tables

Each cell is one test. The columns say what happens to the old primary:

- **crash**: it dies, and its connections close.
- **silent**: it becomes unresponsive, and its connections stay open.
- **planned**: it becomes a replica, as during maintenance.

**no recovery** means that a process which was running before the failover acquired no lock for at least the TTL plus 10 s. **two holders** means that two critical sections overlapped in this test. [Any failover can cause that](../../docs/failover.md#two-holders), so a cell without it does not show that the lock is safe.

${topologies.map(section).join('\n\n')}

## Method and limits

- Each test is one run of [\`--fault failover\`](../../docs/failover.md) with \`${loadText.join(' ')}\`.
- The rows of ioredis ${versionOf('ioredis')} and node-redis ${versionOf('redis')} use the same \`SET NX PX\` lock. \`simple-redis-mutex\` uses node-redis, and the other libraries use ioredis.
- The managed endpoint is [a simulation](../../docs/fault-rules.md#limits-of-failover-tests) of one address that moves to the new primary. It leaves old connections open, except in the rows with \`connections=closed\`. Your provider may behave differently.
- The page gives no recovery times, because several tests shared the machine.
`;
if (outcomes.size === cells.length) publish('failover', page);
