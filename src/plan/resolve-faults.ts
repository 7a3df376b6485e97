/** Parses the option `--fault`, such as `kill@2s`. Checks that each lock's servers support the fault. */
import {
  faultEvents,
  type Fault,
  type FaultEvent,
  type FaultPlan,
  type OptionValue,
  type Plan,
  type StrategyPlan,
} from '../contract/index.js';
import { commandLine } from '../base/command-line.js';
import { formatSettingMs, parseDurationMs } from '../base/units.js';
import { zoneNumberIn } from '../rules/zones.js';
import { persistenceOf } from '../faults/shared/fault-needs.js';
import { targetOf } from '../faults/shared/targets.js';
import { faultKinds } from '../verify/test-cases/faults.js';
import { parseField } from './read-options.js';
import type { Problems } from './problems.js';
import { clusterConnects } from './resolve-zones.js';
import { isFailover, targetTextOf } from '../rules/failover-runs.js';

/** Default start of a fault, in ms after the start of the measurement. The load is stable by then. */
const defaultStartMs = 1000;
/** With zones, the time before the fault also gives the jobs per second. */
const startInZonesMs = 3000;

export interface ChosenFault {
  readonly plan: FaultPlan;
  readonly fault: Fault;
}

export function resolveFaults(
  texts: readonly string[],
  known: readonly Fault[],
  problems: Problems,
  hasZones = false,
): ChosenFault[] {
  return texts.flatMap((text) => {
    const parsed = parseFault(text);
    if ('expected' in parsed) {
      problems.add('--fault', text, parsed.expected);
      return [];
    }
    if (Object.hasOwn(faultKinds, parsed.name) && !known.some(({ name }) => name === parsed.name)) {
      const command = commandLine(`simulate LOCK --fault ${parsed.name}`);
      problems.refuse('--fault', text, `this fault is available only in a simulation. Use ${command}`);
      return [];
    }
    const fault = problems.find('--fault', parsed.name, 'fault', known);
    const startMs = parsed.startMs ?? (parsed.event !== null ? 0 : hasZones ? startInZonesMs : defaultStartMs);
    return fault === undefined ? [] : [{ fault, plan: planOf(text, { ...parsed, startMs }, fault, problems) }];
  });
}

function planOf(
  text: string,
  parsed: FaultText & Pick<FaultPlan, 'startMs'>,
  fault: Fault,
  problems: Problems,
): FaultPlan {
  if (fault.hits === 'contender' && parsed.target !== null)
    problems.refuse('--fault', text, `${fault.name} always affects a random client. Remove :${parsed.target}`);
  if (parsed.event !== null && fault.events === undefined)
    problems.refuse('--fault', text, `${fault.name} can start only at a time, such as ${fault.name}@2s`);
  if (parsed.event !== null && fault.events?.includes(parsed.event) === false)
    problems.refuse('--fault', text, `${fault.name} can start only at @${fault.events.join(' or @')}`);
  if (parsed.nth > 1 && fault.hits === 'network')
    problems.refuse('--fault', text, `${fault.name} cannot count events. Remove #${parsed.nth}`);
  if (parsed.durationMs !== null && fault.instant === true)
    problems.refuse('--fault', text, `${fault.name} has no duration. Remove the +DURATION`);
  const options: Record<string, OptionValue> = Object.fromEntries(
    Object.entries(fault.options).map(([key, field]) => [key, field.default]),
  );
  for (const [key, value] of parsed.settings) {
    const field = fault.options[key];
    if (field === undefined) {
      problems.unknown(`--fault ${fault.name},${key}`, key, `${fault.name} has no option`, Object.keys(fault.options));
      continue;
    }
    const read = parseField(field, value);
    if ('value' in read) options[key] = read.value;
    else problems.add(`--fault ${fault.name},${key}`, value, read.expected);
  }
  return {
    text,
    name: fault.name,
    target: parsed.target ?? fault.defaultTarget,
    startMs: parsed.startMs,
    event: parsed.event ?? (fault.hits === 'contender' ? fault.events?.[0] : null) ?? null,
    nth: parsed.nth,
    durationMs: parsed.durationMs,
    options,
  };
}

interface FaultedPlan extends Pick<
  Plan,
  'strategies' | 'persistence' | 'workers' | 'resource' | 'durationMs' | 'zonesMs'
> {
  /** Options such as `--redis`, which select external servers or containers. Some faults do not work on these. */
  readonly namedServers: readonly string[];
}

export function checkFaults(chosen: readonly ChosenFault[], plan: FaultedPlan, problems: Problems): void {
  for (const chosenFault of chosen) checkFault(chosenFault, plan, problems);
  const promotion = chosen.find(({ fault }) => fault.hits === 'replication' || isFailover(fault));
  const other = chosen.find((chosenFault) => chosenFault !== promotion && chosenFault.fault.hits !== 'contender');
  if (promotion !== undefined && other !== undefined)
    problems.refuse(
      '--fault',
      other.plan.text,
      `${promotion.fault.name} changes the roles of the servers. Use only one of these two faults`,
    );
  // Skip the strategy `none`, because it uses no servers that could fail.
  for (const strategy of plan.strategies)
    if (strategy.topology.kind !== 'none') checkTargets(chosen, strategy, plan, problems);
}

function checkFault(
  { fault, plan: { text, startMs, target } }: ChosenFault,
  plan: FaultedPlan,
  problems: Problems,
): void {
  const { namedServers, workers, resource, durationMs } = plan;
  if (fault.needs.resource === true && resource !== 'server')
    problems.refuse('--fault', text, `${fault.name} needs a workload that writes data. Add --workload counter`);
  if (zoneNumberIn(target) !== null && fault.takesZones !== true)
    problems.refuse('--fault', text, `${fault.name} cannot target a whole zone. Use kill, freeze or cut`);
  if (startMs >= durationMs)
    problems.refuse(
      '--fault',
      text,
      `the measurement ends after ${formatSettingMs(durationMs)}. Start the fault earlier, or use a longer --duration`,
    );
  if (fault.needs.ownServers === true && namedServers.length > 0)
    problems.refuse(
      '--fault',
      text,
      `${fault.name} works only with servers that lockbench starts as processes. Remove ${namedServers.join(' and ')}`,
    );
  if (workers >= 2) return;
  const workerText = String(workers);
  if (fault.hits === 'contender')
    problems.refuse('--workers', workerText, `${fault.name} stops one worker, so the run needs at least two workers`);
  if (fault.hits === 'replication' && fault.clients === 'one')
    problems.refuse('--workers', workerText, `${fault.name} needs at least one worker on each side of the partition`);
}

function checkTargets(
  chosen: readonly ChosenFault[],
  { backend, topology, label, claims }: StrategyPlan,
  { persistence, zonesMs }: FaultedPlan,
  problems: Problems,
): void {
  const usedServers = new Set<number>();
  for (const { fault, plan } of chosen) {
    const needsProxy = fault.needs.relay === true || fault.needs.replicationRelay === true;
    const isWrongBackend = fault.backends?.includes(backend) === false;
    const reason = isWrongBackend
      ? `${fault.name} works only with ${fault.backends!.join(', ')}`
      : needsProxy && topology.kind === 'redis-cluster'
        ? `${fault.name} is a network fault, but ${clusterConnects}. Use cluster-failover, kill or freeze`
        : (fault.refuses?.({ backend, topology, persistence: persistenceOf(backend, persistence), claims }) ?? null);
    if (reason !== null) {
      problems.refuse('--fault', plan.text, reason, label);
      continue;
    }
    if (fault.hits === 'contender' || fault.hits === 'replication') continue;
    const target = targetOf(targetTextOf(plan, topology), topology, usedServers, (indices) => indices, zonesMs?.length);
    if ('wrong' in target) problems.add('--fault', plan.text, `${target.wrong} (strategy: ${label})`);
    else if (target.servers !== 'leader') for (const index of target.servers) usedServers.add(index);
    if ('clients' in target && target.clients !== null && fault.hits !== 'network')
      problems.refuse(
        '--fault',
        plan.text,
        `${fault.name} affects whole servers, not single connections. Remove /${target.clients}`,
      );
  }
}

interface FaultText {
  readonly name: string;
  readonly target: string | null;
  readonly startMs: number | null;
  readonly event: FaultEvent | null;
  readonly nth: number;
  readonly durationMs: number | null;
  readonly settings: readonly (readonly [name: string, value: string])[];
}

const faultFormat =
  'NAME[:TARGET][@START][+DURATION][,option=value], such as cut:2@1s+500ms, pause-holder@granted or pause-before-write@checked#5';

const faultPattern = /^([a-z][a-z-]*)(?::([^@+,]+))?(?:@([^+,]+))?(?:\+([^,]+))?((?:,[^,=]+=[^,]+)*)$/;

export function parseFault(text: string): FaultText | { readonly expected: string } {
  const match = faultPattern.exec(text);
  if (match === null) return { expected: faultFormat };
  const [, name, target, start, duration, settings] = match;
  const when = start === undefined ? { startMs: null, event: null, nth: 1 } : parseStart(start);
  if (when === null)
    return {
      expected: `a time such as @2s, or one of the events @${faultEvents.join(', @')} (@granted#5 is the fifth acquire)`,
    };
  const durationMs = duration === undefined ? null : parseDurationMs(duration);
  if (duration !== undefined && !(durationMs! > 0)) return { expected: 'a duration such as +500ms' };
  const pairs = settings
    .split(',')
    .slice(1)
    .map((pair) => {
      const at = pair.indexOf('=');
      return [pair.slice(0, at), pair.slice(at + 1)] as const;
    });
  return { name, target: target ?? null, ...when, durationMs, settings: pairs };
}

function parseStart(text: string): Pick<FaultText, 'startMs' | 'event' | 'nth'> | null {
  const match = /^([a-z-]+)(?:#([1-9]\d{0,5}))?$/.exec(text);
  const event = faultEvents.find((candidate) => candidate === match?.[1]);
  if (event !== undefined) return { startMs: null, event, nth: Number(match?.[2] ?? 1) };
  const startMs = parseDurationMs(text);
  return startMs === null ? null : { startMs, event: null, nth: 1 };
}
