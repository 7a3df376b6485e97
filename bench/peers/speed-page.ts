/** Writes the comparison of Redis locks as a short document: one table for each number of servers. */
import { formatRate, formatUs, noFigure } from '../../src/base/units.js';
import type { Comparison, Measurement, Result, RunResult } from '../../src/contract/index.js';

/** Formats how many times slower a lock is than the fastest lock, with the confidence interval. */
function slowdown(
  { comparisons }: Pick<Result, 'comparisons'>,
  name: Measurement['name'],
  { strategy }: RunResult,
): string {
  const compared = comparisons.filter(({ measurement }) => measurement === name);
  if (compared.some(({ fastest }) => fastest === strategy)) return 'fastest';
  const ratio = compared.find(({ other }) => other === strategy)?.ratio;
  return ratio === undefined || ratio === null ? noFigure : ratioText(ratio);
}

function ratioText({ estimate, low, high }: NonNullable<Comparison['ratio']>): string {
  const digits = (value: number): string => (value < 10 ? value.toFixed(1) : value.toFixed(0));
  return `${digits(estimate)} (${digits(low)} to ${digits(high)})`;
}

function speedHz({ freeKey, throughputHz }: RunResult): number {
  return freeKey?.throughputHz ?? throughputHz ?? 0;
}

export function speedTable(title: string, result: Result): string {
  const runs = [...result.runs].sort((a, b) => speedHz(b) - speedHz(a));
  const rows = runs.map((run) => [
    `\`${run.strategy}\``,
    formatUs(run.freeKey?.acquireUs.p50 ?? null),
    slowdown(result, 'free', run),
    formatRate(run.freeKey?.throughputHz ?? null),
    formatRate(run.throughputHz),
    slowdown(result, 'hot', run),
  ]);
  const head = ['lock', 'wait p50', 'slower', 'throughput', 'contended', 'slower'];
  const lines = [head, head.map((_, at) => (at === 0 ? ':--' : '--:')), ...rows].map((row) => `| ${row.join(' | ')} |`);
  return [`## ${title}`, '', ...lines, '', ...codeAgainstLibraries(runs), ''].join('\n');
}

/** @param runs The fastest first. */
function codeAgainstLibraries(runs: readonly RunResult[]): readonly string[] {
  return runs.flatMap((code) => {
    const client = /^like-\w+-on-(ioredis|node-redis)/.exec(code.strategy)?.[1];
    const library = runs.find(
      (run) =>
        run.file === undefined &&
        run.strategy.includes('profile=') &&
        !run.strategy.startsWith('raw') &&
        run.client === client,
    );
    if (client === undefined || library === undefined) return [];
    const times = (speedHz(code) / speedHz(library)).toFixed(2);
    return `- On ${client}, the code of \`init --like\` takes ${times} times as many free locks per second as the fastest library, \`${library.strategy}\`.`;
  });
}

export function limitTable(result: Result): string {
  const rows = result.runs.map((run) => {
    const { generatorUsPerCycle: clientUs, serverUsPerCycle: serverUs } = run.resources;
    const cells = [
      formatRate(run.throughputHz),
      slowdown(result, 'chosen', run),
      formatUs(clientUs),
      formatUs(serverUs),
      formatRate(serverUs && (1e6 * run.nodes) / serverUs),
    ];
    return `| \`${run.strategy}\` | ${cells.join(' | ')} |`;
  });
  return `## Five servers, 64 clients with a lock each

The CPU times are for one lock and its release. The last column follows from them: the rate at which each server would use a whole core of its own.

| lock | throughput | slower | CPU of the client | CPU of all servers | the servers could do |
| :-- | --: | --: | --: | --: | --: |
${rows.join('\n')}
`;
}

export function speedMethod({ environment }: Result, contenders: string): string {
  const { servers, node, cpu, cores } = environment;
  return `- **wait p50** and **throughput** are uncontended, with a lock for each of the ${contenders} clients.
- **contended**: the throughput when ${contenders} clients want the same lock. Each holds it for 2 ms and then pauses for 10 ms.
- **slower**: how many times faster the fastest lock was, with the 95 % confidence interval. All locks are [interleaved](../../docs/method.md#interleaving-and-intervals) on the same servers.
- \`profile=default\` is a library with the defaults of its Redis client. With \`pipelined\`, the client sends several commands in one write. \`raw\` and \`raw-fanout\` are a few lines of code without a library.
- \`like-…\` is [the code of \`init --like\`](../../docs/code.md). It is compiled beforehand, like the libraries, and also sets up the renewal of each lock.
- Measured on ${servers[0]?.version ?? 'Redis'}, Node ${node} and ${cores} cores (${cpu}). Clients and servers share them, so only the ratios are useful on other machines.
`;
}
