/** Names the loads of a run by their settings. The main table and the thresholds use the same words. */
import { formatSettingMs } from '../../base/units.js';
import { countOf } from '../../base/words.js';
import type { RunResult } from '../../contract/index.js';
import { holdOption } from '../../rules/hold.js';
import { contendersInZones, zonesThinkMs } from '../../rules/zones.js';
import { formatRetry, hasOnlyOwnRetries } from '../../rules/retry-name.js';
import { ownLeaseText } from '../../rules/lease-text.js';
import { optionTextOf } from '../../measure/record/fault-texts.js';
import { replayName } from '../../rules/replay-text.js';

function distancesOf({ zones, latencyMs }: RunResult): readonly string[] {
  if (zones !== undefined) return [`zones ${zones.roundTripsMs.map(formatSettingMs).join()}`];
  return latencyMs.some(Boolean) ? [`latency ${latencyMs.map(formatSettingMs).join()}`] : [];
}

/** The heading of a load. It stays in parts until it is printed, so that reports can compare and shorten headings. */
export interface Heading {
  /** Such as "contended". Null for a load that the user has chosen. */
  readonly phase: string | null;
  /** Such as "8 clients" and "hold 2ms". */
  readonly settings: readonly string[];
}

export function headingText({ phase, settings }: Heading): string {
  return `${phase === null ? '' : `${phase}: `}${settings.join(', ')}`;
}

export function uncontendedHeading(run: RunResult): Heading {
  const { zones, workers, contenders } = run;
  const clients = zones === undefined ? contenders : Math.min(contenders, workers * contendersInZones);
  const pace = zones === undefined ? ['no hold or think time'] : ['no hold', `think ${formatSettingMs(zonesThinkMs)}`];
  return { phase: 'uncontended', settings: [countOf(clients, 'client'), 'one key each', ...pace, ...distancesOf(run)] };
}

/** Returns the start of `loadHeading`: the phase, the rate, the clients and the keys. */
export function shortLoadHeading({ load, contenders, keys, keyChoice, replay }: RunResult): Heading {
  const choice = keys > 1 && keyChoice !== 'uniform' && replay === undefined ? ` (${keyChoice})` : '';
  const settings = [
    countOf(contenders, 'client'),
    keyChoice === 'own' ? 'one key each' : countOf(keys, 'key') + choice,
  ];
  if (load.targetHz === null) return { phase: contenders > 1 && keyChoice !== 'own' ? 'contended' : null, settings };
  const rates = [load.targetHz, load.rampToHz ?? []].flat().map((hz) => hz.toLocaleString('en-US'));
  const rate = `${rates.join(' to ')} requests/s${load.shape === 'rate' ? '' : ` (${replay ? replayName(replay) : load.shape})`}`;
  return { phase: null, settings: [rate, ...settings] };
}

export function faultNamesOf({ faults }: Pick<RunResult, 'faults'>): readonly string[] {
  return [...new Set(faults.map(({ name, zone }) => (zone === undefined ? name : `${name}:zone-${zone}`)))];
}

/** Returns the faults with their parameters, such as "kill:2". */
export function faultTextsOf(run: RunResult): readonly string[] {
  const texts = run.faults.map((fault) => optionTextOf(fault) ?? faultNamesOf({ faults: [fault] })[0]);
  return [...new Set(texts)];
}

export const leaseText = ({ givenTtlMs, ttlMs, lockTest, longestLeaseMs }: RunResult): string =>
  givenTtlMs === undefined ? `TTL ${formatSettingMs(ttlMs)}` : ownLeaseText(lockTest ?? {}, ttlMs, longestLeaseMs);

export const loadHeading = (run: RunResult): Heading => loadHeadingWith(run, faultTextsOf(run));

export function loadHeadingWith(run: RunResult, faults: readonly string[]): Heading {
  const { load, thinkMs, workload, holder } = run;
  const start = shortLoadHeading(run);
  const settings = [
    ...start.settings,
    run.replay?.hasDurations ? `recorded jobs (mean ${formatSettingMs(run.holdMs)})` : `hold ${holdOption(run)}`,
    load.targetHz === null && `think ${formatSettingMs(thinkMs)}`,
    load.shape === 'bursts' && `every ${formatSettingMs(thinkMs)}`,
    leaseText(run),
    run.lockTest?.isSearchSkipped === true && 'no search for bugs',
    workload !== 'hold' && `workload ${workload}`,
    holder === 'naive' && 'holder naive',
    ...distancesOf(run),
    ...faults.map((text) => `fault ${text}`),
  ];
  return { phase: start.phase, settings: settings.filter((one) => one !== false) };
}

export function lateHeading({ lateHolders }: RunResult): Heading {
  const ttl = lateHolders?.ttlMs == null ? [] : [`TTL ${formatSettingMs(lateHolders.ttlMs)}`];
  return { phase: 'late-release phase', settings: ['holders release after their lease has expired', ...ttl] };
}

/** Returns whether the clients poll a busy lock by the retry policy. A queue, or a lock that retries itself, ignores it. */
export function usesRetryPolicy(run: RunResult): boolean {
  const { claims, options, clientOptions, topology, file, retry, waitMs, tries, attempts } = run;
  if (waitMs === 0 || retry.limit === 0 || claims.fifo === true || topology.kind === 'none') return false;
  if (file !== undefined || 'processRoundTripUs' in clientOptions) return tries > attempts;
  return topology.kind !== 'cluster' && options['waiting'] !== 'queue' && !('profile' in options);
}

/** Says whose retries a run has measured. Null if nobody retried. */
function retriesText(run: RunResult): string | null {
  const policy = `retry ${formatRetry(run.retry)}`;
  if (hasOnlyOwnRetries(run)) return "the lock's own retries";
  if (run.lockTest?.waitsByItself === true)
    return usesRetryPolicy(run) ? `lockbench's ${policy} around the lock's own retries` : "the lock's own retries";
  if (!usesRetryPolicy(run)) return null;
  return run.lockTest === undefined ? policy : `lockbench's ${policy}`;
}

/** Returns the end of a heading that names the retry policies of its rows, and their locks unless all share one. */
export function retryHeading(runs: readonly RunResult[]): string {
  const locks = runs.filter(({ topology }) => topology.kind !== 'none');
  const retrying = locks.filter((run) => retriesText(run) !== null);
  return [...Map.groupBy(retrying, (run) => retriesText(run) ?? '')]
    .map(([text, of]) => {
      if (of.length === locks.length) return `, ${text}`;
      const unnamed = of.filter(({ strategy, retry }) => !strategy.includes(formatRetry(retry)));
      const names = [...new Set(unnamed.map(({ strategy }) => strategy))];
      return names.length === 0 ? '' : `, ${text} (${names.join(', ')})`;
    })
    .join('');
}

/** Like `retryHeading`, for the runs of a sweep. Empty if it varies the policy. */
export function sharedRetryHeading(runs: readonly RunResult[]): string {
  const policies = new Set(runs.filter(usesRetryPolicy).map(({ retry }) => formatRetry(retry)));
  return policies.size > 1 ? '' : retryHeading(runs.map((run) => ({ ...run, strategy: run.design })));
}

/** Returns the phase and the settings that all these headings have. */
export function sharedHeading(headings: readonly Heading[]): Heading {
  const { phase = null, settings = [] } = headings.at(0) ?? {};
  return {
    phase: headings.every((one) => one.phase === phase) ? phase : null,
    settings: settings.filter((setting) => headings.every((one) => one.settings.includes(setting))),
  };
}

/** Groups runs by the text of their heading. The runs of a sweep form one group, headed by what they have in common. */
export function groupsByHeading(
  runs: readonly RunResult[],
  headingOf: (run: RunResult) => Heading,
  isSweep: boolean,
): readonly (readonly [heading: string, runs: readonly RunResult[]])[] {
  if (isSweep) return [[headingText(sharedHeading(runs.map(headingOf))), runs]];
  return [...Map.groupBy(runs, (run) => headingText(headingOf(run)))];
}
