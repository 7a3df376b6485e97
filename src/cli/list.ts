import {
  LockbenchError,
  exitCodes,
  latencyNames,
  type Fault,
  type LockStrategy,
  type Options,
  type OptionSpec,
} from '../contract/index.js';
import { installedPackage } from '../base/packages.js';
import { listPlugins, nearest, type Named, type PluginKind } from '../user-code/plugins.js';
import { formatSettingMs } from '../base/units.js';
import { describeField, showDefault } from '../plan/read-options.js';
import { listedOptions } from '../plan/timer-option.js';
import { isLatency, latencyHelp, metrics, statistics } from '../measure/metrics/metrics.js';
import type { Args } from './args.js';
import { print } from './terminal.js';

const kinds: Readonly<Record<string, PluginKind>> = {
  strategies: 'strategy',
  workloads: 'workload',
  loads: 'load shape',
  faults: 'fault',
  checks: 'check',
  reporters: 'reporter',
  scenarios: 'scenario',
};

/** `bench list metrics` prints the metrics for the option `--threshold`. */
const metricList = 'metrics';
type Listed = Named & { readonly help: string };

export async function listCommand(args: Args): Promise<number> {
  const [, wanted] = args._;
  const lists = [...Object.keys(kinds), metricList];
  if (wanted !== undefined && !lists.includes(wanted)) {
    const near = nearest(wanted, lists);
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `there is no list with the name ${JSON.stringify(wanted)}`,
      near.length > 0 ? `Did you mean ${near[0]}?` : `Use one of these lists: ${lists.join(', ')}.`,
    );
  }
  const sections: string[] = [];
  for (const [title, kind] of Object.entries(kinds)) {
    if (wanted !== undefined && wanted !== title) continue;
    const plugins = await listPlugins<Listed>(kind);
    const [ownPlugins, libraryPlugins] = [plugins.filter((one) => !isPeer(one)), plugins.filter(isPeer)];
    sections.push([title, ...ownPlugins.flatMap((plugin) => linesOf(kind, plugin))].join('\n'));
    if (libraryPlugins.length > 0)
      sections.push(
        ['published lock libraries, which you can also use with --strategy', ...libraryPlugins.flatMap(peerLines)].join(
          '\n',
        ),
      );
  }
  if (wanted === undefined || wanted === metricList)
    sections.push(
      [metricList, ...metrics.filter(({ name }) => !isLatency(name)).map(line)].join('\n'),
      [
        `latencies, each with ${statistics.join(', ')}, such as wait.p99<5ms`,
        ...latencyNames.map((name) => line({ name, help: latencyHelp[name] })),
      ].join('\n'),
    );
  await print(`${sections.join('\n\n')}\n`);
  return exitCodes.ok;
}

type Peer = Listed & LockStrategy & { readonly library: string };

function isPeer(plugin: Listed): plugin is Peer {
  return 'library' in plugin && typeof plugin.library === 'string';
}

function peerLines(peer: Peer): string[] {
  const installed = installedPackage(peer.library);
  const package_ = installed === null ? 'not installed' : `version ${installed.version}, licence ${installed.licence}`;
  return [
    line(peer),
    `      package ${installed?.name ?? peer.library}: ${package_}`,
    ...optionLines(listedOptions(peer)),
  ];
}

function line({ name, help }: Listed): string {
  return `  ${name.padEnd(22)} ${help}`;
}

function linesOf(kind: PluginKind, plugin: Listed): string[] {
  if (kind === 'strategy') return [line(plugin), ...optionLines(listedOptions(plugin as unknown as LockStrategy))];
  if (kind !== 'fault') return [line(plugin)];
  const fault = plugin as unknown as Fault;
  return [line(plugin), `      ${faultFacts(fault)}`, ...optionLines(fault.options)];
}

function optionLines(options: OptionSpec<Options>): string[] {
  return Object.entries(options).map(
    ([key, field]) =>
      `      ${`${key}=${describeField(field)}`.padEnd(34)} ${field.help} (default: ${showDefault(field)})`,
  );
}

export function faultFacts({
  hits,
  defaultTarget,
  clients,
  events,
  instant,
  backends,
  needs,
  defaults = {},
}: Fault): string {
  const target = `(default target: ${defaultTarget}${clients === undefined ? '' : `/${clients}, meaning the connections from ${clients === 'all' ? 'all clients' : 'one worker'} to it`})`;
  const needed = [
    ...(needs.ownServers === true ? ['servers that lockbench starts'] : []),
    ...(needs.clockShim === true ? ['a C compiler or libfaketime'] : []),
    ...(needs.fsyncShim === true
      ? [defaults.persistence === undefined ? 'a C compiler and --persistence' : 'a C compiler']
      : []),
    ...(needs.isolate === undefined ? [] : ['workers that run as processes (--isolate process)']),
    ...(needs.resource === true ? ['a workload that writes data, such as counter'] : []),
  ];
  const settings = [
    ...(defaults.ttl === undefined ? [] : [`--ttl ${formatSettingMs(defaults.ttl)}`]),
    ...(defaults.persistence === undefined ? [] : [`--persistence ${defaults.persistence}`]),
  ];
  return [
    hits === 'contender'
      ? `affects ${events === undefined ? 'all clients' : 'a random client'}`
      : `affects ${hits === 'network' ? 'network connections' : 'servers'} ${target}`,
    ...(events === undefined ? [] : [`can start at ${events.map((event) => `@${event}`).join(' or ')}`]),
    instant === true ? 'has no duration' : 'can have a duration, such as +500ms',
    ...(backends === undefined ? [] : [`works only with ${backends.join(', ')}`]),
    ...(needs.relay === true ? ['routes traffic through a proxy'] : []),
    ...(needed.length > 0 ? [`needs ${needed.join(', ')}`] : []),
    ...(settings.length > 0 ? [`uses ${settings.join(' and ')} by default`] : []),
  ].join('; ');
}
