/** Generates `docs/metrics.md` and `docs/all-faults.md` from the data that `lockbench list` prints. */
import { latencyNames, type Fault } from '../../contract/index.js';
import { isLatency, latencyHelp, metrics, statistics } from '../../measure/metrics/metrics.js';
import { describeField, showDefault } from '../../plan/read-options.js';
import { capitalised } from '../../reports/shared/text.js';
import { faultFacts } from '../list.js';

/** Turns a help text into a sentence, with its options as code. */
function sentence(help: string): string {
  const text = /^[a-z]+[-.][a-z]/.test(help) ? help : capitalised(help);
  return `${text.replace(/(?<=^|[ (])--[a-z-]+/g, '`$&`')}.`;
}

/** Joins the names that share a description, such as the percentiles of one metric. */
function metricTable(entries: readonly { readonly name: string; readonly help: string }[]): string {
  const rows = [...new Set(entries.map(({ help }) => help))].map((text) => {
    const names = entries.filter(({ help }) => help === text).map(({ name }) => `\`${name}\``);
    return `| ${names.join(', ')} | ${sentence(text)} |`;
  });
  return ['| Metric | Meaning |', '| --- | --- |', ...rows].join('\n');
}

const metricGroups = [
  { prefix: 'uncontended.', title: 'Uncontended phase', intro: 'These need [a default run](method.md#load).' },
  { prefix: 'cost.', title: 'Costs', intro: '[Costs](costs.md#costs) says how these are counted.' },
  { prefix: 'growth.', title: 'Scaling', intro: '[Scaling](costs.md#scaling) says how these are counted.' },
];

export function metricsPage(): string {
  const listed = metrics.filter(({ name }) => !isLatency(name));
  return [
    '# Metrics',
    'Use these names in [a threshold](thresholds.md). This page is generated from the data of `lockbench list metrics`.',
    '## Latencies',
    `Add ${statistics.map((name) => `\`.${name}\``).join(', ')} to the name, as in \`wait.p99<5ms\`.`,
    metricTable(latencyNames.map((name) => ({ name, help: latencyHelp[name] }))),
    '## Other metrics of a run',
    metricTable(listed.filter(({ name }) => !metricGroups.some(({ prefix }) => name.startsWith(prefix)))),
    ...metricGroups.flatMap(({ prefix, title, intro }) => [
      `## ${title}`,
      intro,
      metricTable(listed.filter(({ name }) => name.startsWith(prefix))),
    ]),
  ].join('\n\n');
}

function faultEntry(fault: Fault): string[] {
  const options = Object.entries(fault.options).map(
    ([key, field]) => `- \`${key}=${describeField(field)}\`: ${sentence(field.help)} Default: ${showDefault(field)}`,
  );
  return [`### ${fault.name}`, sentence(fault.help), sentence(faultFacts(fault)), options.join('\n')];
}

const faultGroups: Readonly<Record<Fault['hits'], string>> = {
  servers: 'Servers',
  replication: 'Replication',
  network: 'Network',
  contender: 'Clients',
};

export function faultsPage(faults: readonly Fault[]): string {
  return [
    '# All faults',
    'These are the faults of [`--fault`](fault-rules.md#notation) in a benchmark. `simulate` has [its own](simulate-rules.md#faults). ' +
      'This page is generated from the data of `lockbench list faults`.',
    ...Object.entries(faultGroups).flatMap(([part, title]) => [
      `## ${title}`,
      ...faults.filter(({ hits }) => hits === part).flatMap(faultEntry),
    ]),
  ].join('\n\n');
}
