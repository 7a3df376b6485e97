/**
 * `npm run bench:failover`: tests which client works again after which failover. Writes results/published/failover.md.
 * After an interruption, it goes on with the missing runs of the same commit.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { failoverKinds } from '../../src/contract/failover.js';
import { groupBy } from '../../src/reports/shared/text.js';
import { publish, unfinished } from '../publish.js';
import { allCells, topologies, type Cell, type Topology } from './cells.js';
import type { Outcome } from './run-cell.js';

/** The runs mostly wait, and the page has no times. */
const runsAtOnce = 6;
const load = { workers: '2', contenders: '1', keys: '1', hold: '20ms', think: '40ms', ttl: '2s', warmup: '500ms' };
const titles = { replicated: 'One hosted address', sentinel: 'Sentinel', 'redis-cluster': 'Cluster' };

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
  const recovery = outcome.recovery === 'no recovery' ? '**no recovery**' : outcome.recovery;
  return outcome.isHeldTwice ? `${recovery}, **held twice**` : recovery;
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
  const rows = groupBy(own, ({ label }) => label).map(([label, row]) => [label, ...row.map(cellText)]);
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
const page = `# Which client survives which failover

With the defaults of their clients, locks did not recover from ${count('defaults', 'no recovery')} failovers.
At a hosted address that closes old connections, they recovered from ${count('closed', 'recovered')}.
The code of \`init --like\` recovered from ${count('code', 'recovered')}. It does not support a Cluster.

${topologies.map(section).join('\n\n')}

## Method

- Each cell is one run of [\`--fault failover\`](../../docs/failover.md) with \`${loadText.join(' ')}\`. ${runsAtOnce} runs share the machine, so the page gives no times.
- The rows of ioredis ${versionOf('ioredis')} and node-redis ${versionOf('redis')} have the same \`SET NX PX\` lock. \`simple-redis-mutex\` uses node-redis, and the other libraries use ioredis.
- **No recovery**: a process from before the failover got no lock for at least the TTL plus 10 s.
- **Held twice**: two jobs overlapped in this run. [That can happen in any cell](../../docs/failover.md#two-holders).
- The hosted address is [a model](../../docs/failover.md#limits). It leaves old connections open, except in the rows with \`connections=closed\`.
`;
if (outcomes.size === cells.length) publish('failover', page);
