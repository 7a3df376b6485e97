/** Names the loads of a run by their settings. The main table and the thresholds use the same words. */
import { formatCount, formatSettingMs } from '../../base/units.js';
import type { RunResult } from '../../contract/index.js';
import { holdOption } from '../../rules/hold.js';
import { contendersInZones, zonesThinkMs } from '../../rules/zones.js';
import { groupBy, plural } from '../shared/text.js';
import { formatRetry } from '../../rules/retry-name.js';
import { optionTextOf } from '../../measure/record/fault-texts.js';

const counted = (count: number, noun: string): string => `${formatCount(count)} ${plural(count, noun)}`;

function distancesOf({ zones, latencyMs }: RunResult): readonly string[] {
  if (zones !== undefined) return [`zones ${zones.roundTripsMs.map(formatSettingMs).join()}`];
  return latencyMs.some(Boolean) ? [`latency ${latencyMs.map(formatSettingMs).join()}`] : [];
}

export function uncontendedHeading(run: RunResult): string {
  const { zones, workers, contenders } = run;
  const clients = zones === undefined ? contenders : Math.min(contenders, workers * contendersInZones);
  const pace = zones === undefined ? 'no hold or think time' : `no hold, think ${formatSettingMs(zonesThinkMs)}`;
  return [`uncontended: ${counted(clients, 'client')}`, 'one key each', pace, ...distancesOf(run)].join(', ');
}

/** Returns the first words of `loadHeading`, such as "contended: 8 clients, 1 key". */
export function loadName({ load, contenders, keys, keyChoice }: RunResult): string {
  const choice = keys > 1 && keyChoice !== 'uniform' ? ` (${keyChoice})` : '';
  const clients = `${counted(contenders, 'client')}, ${keyChoice === 'own' ? 'one key each' : counted(keys, 'key') + choice}`;
  if (load.targetHz === null) return contenders > 1 && keyChoice !== 'own' ? `contended: ${clients}` : clients;
  const rates = [load.targetHz, load.rampToHz ?? []].flat().map((hz) => hz.toLocaleString('en-US'));
  return `${rates.join(' to ')} requests/s${load.shape === 'rate' ? '' : ` (${load.shape})`}, ${clients}`;
}

export function faultNamesOf({ faults }: Pick<RunResult, 'faults'>): readonly string[] {
  return [...new Set(faults.map(({ name, zone }) => (zone === undefined ? name : `${name}:zone-${zone}`)))];
}

/** Returns the faults with their parameters, such as "kill:2". */
export function faultTextsOf(run: RunResult): readonly string[] {
  const texts = run.faults.map((fault) => optionTextOf(fault) ?? faultNamesOf({ faults: [fault] })[0]);
  return [...new Set(texts)];
}

export const loadHeading = (run: RunResult): string => loadHeadingWith(run, faultTextsOf(run));

export function loadHeadingWith(run: RunResult, faults: readonly string[]): string {
  const { load, thinkMs, ttlMs, workload, holder } = run;
  const settings = [
    loadName(run),
    `hold ${holdOption(run)}`,
    load.targetHz === null && `think ${formatSettingMs(thinkMs)}`,
    load.shape === 'bursts' && `every ${formatSettingMs(thinkMs)}`,
    `TTL ${formatSettingMs(ttlMs)}`,
    workload !== 'hold' && `workload ${workload}`,
    holder === 'naive' && 'holder naive',
    ...distancesOf(run),
    ...faults.map((text) => `fault ${text}`),
  ];
  return settings.filter(Boolean).join(', ');
}

export function lateHeading({ lateHolders }: RunResult): string {
  const ttl = lateHolders?.ttlMs === undefined ? '' : `, TTL ${formatSettingMs(lateHolders.ttlMs)}`;
  return `late-release phase: holders release after their lease has expired${ttl}`;
}

/** Returns whether the clients poll a busy lock by the retry policy. A queue, or a lock that retries itself, ignores it. */
export function usesRetryPolicy(run: RunResult): boolean {
  const { claims, options, clientOptions, topology, file, retry, waitMs, tries, attempts } = run;
  if (waitMs === 0 || retry.limit === 0 || claims.fifo === true || topology.kind === 'none') return false;
  if (file !== undefined || 'processRoundTripUs' in clientOptions) return tries > attempts;
  return topology.kind !== 'cluster' && options['waiting'] !== 'queue' && !('profile' in options);
}

/** Returns the end of a heading that names the retry policies of its rows, and their locks unless all share one. */
export function retryHeading(runs: readonly RunResult[]): string {
  const locks = runs.filter(({ topology }) => topology.kind !== 'none');
  const policies = groupBy(locks.filter(usesRetryPolicy), ({ retry }) => formatRetry(retry));
  return policies
    .map(([policy, of]) => {
      if (of.length === locks.length) return `, retry ${policy}`;
      const names = [...new Set(of.map(({ strategy }) => strategy))].filter((name) => !name.includes(policy));
      return names.length === 0 ? '' : `, retry ${policy} (${names.join(', ')})`;
    })
    .join('');
}

/** Like `retryHeading`, for the runs of a sweep. Empty if it varies the policy. */
export function sharedRetryHeading(runs: readonly RunResult[]): string {
  const policies = new Set(runs.filter(usesRetryPolicy).map(({ retry }) => formatRetry(retry)));
  return policies.size > 1 ? '' : retryHeading(runs.map((run) => ({ ...run, strategy: run.design })));
}

/** Returns the phase and the settings that all these headings have. */
export function sharedHeading(headings: readonly string[]): string {
  const [first = [], ...others] = headings.map((heading) => heading.split(/(?<=:) |, /));
  const shared = first.filter((part) => others.every((parts) => parts.includes(part)));
  return shared.join(', ').replace(':,', ':');
}
