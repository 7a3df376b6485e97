/** Writes the comparison of Redis locks as a short document: one table for each number of servers. */
import { formatRate, formatUs, noFigure } from '../../src/base/units.js';
import type { Comparison, Measurement, Result, RunResult } from '../../src/contract/index.js';
import { intervalText, pairedRatio } from '../paired-ratio.js';

/** Formats how many times slower a lock is than the best lock, with the confidence interval. */
function slowdown(
  { comparisons }: Pick<Result, 'comparisons'>,
  name: Measurement['name'],
  { strategy }: RunResult,
): string {
  const compared = comparisons.filter(({ measurement }) => measurement === name);
  if (compared.some(({ fastest }) => fastest === strategy)) return 'best';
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

const fastestFirst = ({ runs }: Result): readonly RunResult[] => runs.toSorted((a, b) => speedHz(b) - speedHz(a));

/** Returns the main results of one table, for the top of the page. */
export function speedSummary(title: string, result: Result): string {
  const bestOf = (name: Measurement['name'], what: string): readonly string[] => {
    const best = result.comparisons.find(({ measurement }) => measurement === name)?.fastest;
    return best === undefined ? [] : [`- \`${best}\` had the ${what} in this run.`];
  };
  const lines = [
    ...bestOf('free', 'lowest uncontended wait'),
    ...bestOf('hot', 'highest contended throughput'),
    ...(result.runs.some(({ freeKey }) => freeKey) ? [] : codeAgainstLibraries(fastestFirst(result))),
  ];
  return lines.length === 0 ? '' : `${title}:\n\n${lines.join('\n')}\n`;
}

function markdownTable(title: string, head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, head.map((_, at) => (at === 0 ? ':--' : '--:')), ...rows].map((row) => `| ${row.join(' | ')} |`);
  return [`## ${title}`, '', ...lines, ''].join('\n');
}

function oneLoadTable(title: string, result: Result): string {
  const rows = fastestFirst(result).map((run) => [
    `\`${run.strategy}\``,
    formatUs(run.waitUs.p50),
    formatRate(run.throughputHz),
    slowdown(result, 'chosen', run),
  ]);
  return markdownTable(title, ['lock', 'wait p50', 'throughput', 'best ÷ throughput'], rows);
}

export function speedTable(title: string, result: Result): string {
  if (result.runs.every(({ freeKey }) => !freeKey)) return oneLoadTable(title, result);
  const rows = fastestFirst(result).map((run) => [
    `\`${run.strategy}\``,
    formatUs(run.freeKey?.acquireUs.p50 ?? null),
    slowdown(result, 'free', run),
    formatRate(run.freeKey?.throughputHz ?? null),
    formatRate(run.throughputHz),
    slowdown(result, 'hot', run),
  ]);
  const head = [
    'lock',
    'uncontended wait p50',
    'wait ÷ best',
    'uncontended throughput',
    'contended throughput',
    'best ÷ contended throughput',
  ];
  return markdownTable(title, head, rows);
}

/** @param runs The fastest first. */
function codeAgainstLibraries(runs: readonly RunResult[]): readonly string[] {
  return runs.flatMap((code) => {
    const client = /^like-\w+-on-(ioredis|node-redis)/.exec(code.strategy)?.[1];
    const libraries = runs.filter(
      (run) => run.file === undefined && run.strategy.includes('profile=') && run.client === client,
    );
    if (client === undefined || libraries.length === 0) return [];
    const [best] = libraries;
    const isAlone = libraries.every(({ design }) => design === best.design);
    const ratio = pairedRatio([code, best], (round) => round.throughputHz);
    return `- On ${client}, the generated lock has ${ratio.estimate.toFixed(2)} (${intervalText(ratio)}) times the uncontended throughput of the ${isAlone ? 'only' : 'fastest'} library tested, \`${best.strategy}\`.`;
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
  return `## Five servers, 64 clients with one key each

This table shows how far the clients are from saturating the servers. The CPU times are per acquire and release. The last column is calculated from them: it is the rate at which each server would use a whole core.

| lock | throughput | best ÷ throughput | client CPU | CPU of all servers | calculated server capacity |
| :-- | --: | --: | --: | --: | --: |
${rows.join('\n')}
`;
}

export const speedIntro = `# Speed of Redis locks on Node

This page compares the latency and throughput of lockbench's built-in locks, [its generated locks](../../docs/code.md) and lock libraries from npm. It says nothing about their safety.
`;

export function speedLegend(contenders: string): string {
  return `## How to read the tables

- **uncontended**: each of the ${contenders} clients has its own key. **wait p50** is the median time to acquire. The tables are sorted by uncontended throughput.
- **contended**: the ${contenders} clients compete for one key, with a hold time of 2 ms and a think time of 10 ms.
- The columns with **÷** say how many times slower a lock is than the best one in its table, with the 95 % confidence interval in brackets. 2.0 means twice the wait, or half the throughput. If the interval includes 1.0, the run shows no difference.
- \`single\` and \`redlock\`, with their \`-fair\` and \`-notify\` variants, are the built-in locks. \`client=pipelined\` is lockbench's own Redis client, which sends several commands in one write.
- \`profile=default\` is a library with the default settings of its Redis client. With \`profile=pipelined\`, it gets [the settings of the built-in locks](../../docs/strategies.md#published-libraries), and its client pipelines commands.
- \`like-…\` is a lock that \`init --like\` generates. It is compiled beforehand, like the libraries, and also sets up the renewal of each lease. It creates an abort signal only for a job that reads it, and these jobs do not. It runs as a user's adapter.
- \`raw\` and \`raw-fanout\` are a few lines of code without a library. They do not retry, so most of their contended requests fail.
`;
}

export function speedMethod({ environment }: Result): string {
  const { servers, node, cpu, cores } = environment;
  return `## Method and limits

- The locks of a table take turns on the same servers, in [interleaved windows](../../docs/method.md#interleaving-and-intervals), so changes in the machine's speed affect all of them alike.
- Measured on ${servers[0]?.version ?? 'Redis'}, Node ${node} and ${cores} cores (${cpu}). Clients and servers shared these cores, so compare the ratios rather than the absolute speeds. On a real network, the ratios will differ too.
`;
}
