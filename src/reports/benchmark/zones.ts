/** The answer of a run with `--zones`: what each design costs across the zones, and what a fault does to it. */
import type { RunResult } from '../../contract/index.js';
import { formatMs, formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import { betweenZonesMs } from '../../base/zones.js';
import { heldTwice } from '../../judge/checks/shared/run-checks.js';
import { serversWaitForEachOther } from '../../measure/metrics/estimate.js';
import { numberCell, type Cell, type Column, type Table, type ZoneMap } from '../shared/page.js';
import { groupBy, inWords } from '../shared/text.js';
import { runsWithoutLock, throughputOf, windowMs } from './contestant.js';
import { outageCell, outageOf, outageReasons, shownFaults } from './outages.js';
import { damageColumns, heldTwiceCell } from './overview.js';
import { canGrantTwice } from './survival.js';

const namesOf = (runs: readonly RunResult[]): string => inWords(runs.map(({ strategy }) => strategy));
const freeLockUs = ({ freeKey }: RunResult): number | null => freeKey?.acquireUs.p50 ?? null;
const hasFaults = (runs: readonly RunResult[]): boolean => runs.some(({ faults }) => faults.length > 0);
const wasHit = (run: RunResult): boolean => shownFaults(run).some(({ effective }) => effective);
const startOfFault = (run: RunResult): number => Math.min(...shownFaults(run).map(({ startedMs }) => startedMs!));

/** Returns whether all runs have the same zones. A report of several stored runs can mix them. */
export function shareZones(runs: readonly RunResult[]): boolean {
  return runs[0]?.zones !== undefined && new Set(runs.map(({ zones }) => zones?.roundTripsMs.join())).size === 1;
}

/** Returns the jobs per second before the first fault. */
function jobsHz(run: RunResult): number | null {
  if (shownFaults(run).length === 0) return throughputOf(run);
  const before = run.series.filter(({ tMs }) => tMs <= startOfFault(run));
  return before.length === 0 ? null : (1000 * before.reduce((sum, { grants }) => sum + grants, 0)) / before.at(-1)!.tMs;
}

/** Returns the zone that all faults have hit, counted from 0. Null if there is no such zone. */
function lostZone(runs: readonly RunResult[]): number | null {
  const [zone, ...others] = new Set(runs.flatMap(shownFaults).map((fault) => fault.zone));
  return zone === undefined || others.length > 0 ? null : zone - 1;
}

function faultTitle(runs: readonly RunResult[]): string {
  const zone = lostZone(runs);
  const names = inWords([...new Set(runs.flatMap(({ faults }) => faults.map(({ name }) => name)))]);
  return zone === null ? `the fault ${names}` : `the loss of zone ${zone + 1} (${names})`;
}

function lossSentence(runs: readonly RunResult[]): readonly string[] {
  const outageMs = (run: RunResult): number => {
    const outage = outageOf(shownFaults(run));
    return outage === null ? 0 : outage.untilMs === null ? Infinity : outage.ms;
  };
  const struck = runs.filter(wasHit).sort((a, b) => outageMs(a) - outageMs(b) || 0);
  const parts = groupBy(struck, (run) => String(outageMs(run))).map(([ms, of]) => {
    if (ms === '0') return `${namesOf(of)} had no outage`;
    return `${namesOf(of)} ${ms === 'Infinity' ? `did not recover within ${formatMs(outageOf(shownFaults(of[0]))!.ms)}` : `gave no lock for ${formatMs(Number(ms))}`}`;
  });
  return parts.length === 0 ? [] : [`After ${faultTitle(runs)}, ${inWords(parts)}.`];
}

export function zonesAnswer(all: readonly RunResult[]): readonly string[] {
  const runs = all.filter((run) => !runsWithoutLock(run));
  const away = inWords(all[0].zones!.roundTripsMs.map((ms) => formatSettingMs(ms)));
  const times = runs
    .filter(freeLockUs)
    .sort((a, b) => freeLockUs(a)! - freeLockUs(b)!)
    .map((run) => `${formatUs(freeLockUs(run))} with ${run.strategy}`);
  return [
    ...lossSentence(runs),
    ...(times.length === 0 ? [] : [`With zones ${away} away, a free lock takes ${inWords(times)} (median).`]),
  ];
}

/** One run without a violation does not clear a design that can grant twice. */
export function doubleGrantAnswer(runs: readonly RunResult[]): readonly string[] {
  const risky = runs.filter((run) => canGrantTwice(run) && heldTwice(run) === 'never');
  if (risky.length === 0) return [];
  return [
    `${namesOf(risky)} can still grant a lock twice, if a failover promotes a replica that lacks it. This run does not rule that out.`,
  ];
}

/** Says so if `--latency` makes a design look faster than it is across zones. */
export function nearServersAnswer(runs: readonly RunResult[]): readonly string[] {
  const near = runs.filter((run) => run.latencyMs.some(Boolean) && serversWaitForEachOther(run));
  if (near.length === 0) return [];
  return [
    `--latency delays only the clients: the servers of ${namesOf(near)} are next to each other. To delay them too, use --zones.`,
  ];
}

function zoneOutageCell(run: RunResult): Cell {
  if (!wasHit(run)) return { text: 'not decided', level: 'warning' };
  const outage = outageOf(shownFaults(run));
  return outage === null ? { text: 'none', value: 0 } : outageCell(outage);
}

function afterCell({ zones }: RunResult): Cell {
  const { freeLockUs: us = null, leader = null } = zones!.afterFault ?? {};
  const zone = zones!.servers.findIndex((names) => names.includes(leader!));
  return { ...numberCell(us, formatUs), ...(us !== null && zone >= 0 && { remark: `led from zone ${zone + 1}` }) };
}

function remarksOf(runs: readonly RunResult[]): readonly string[] {
  const raised = runs.flatMap(({ strategy, zones }) => {
    const texts = Object.entries(zones!.raisedMs).map(([option, ms]) => `${option}=${formatSettingMs(ms)}`);
    return texts.length === 0 ? [] : `${strategy}: ${texts.join(', ')}`;
  });
  const ttl = `--ttl of ${formatSettingMs(runs[0].ttlMs)}`;
  const hasOutage = runs.some((run) => outageOf(shownFaults(run))?.untilMs);
  return [
    ...runs.flatMap((run) => outageReasons(run).map((text) => `${run.strategy}: ${text}.`)),
    ...(hasOutage ? [`A lock whose release was lost can add its ${ttl} to an outage.`] : []),
    ...(raised.length === 0 ? [] : [`Timeouts that are raised to fit the distances: ${raised.join('; ')}.`]),
  ];
}

export function zonesTable(runs: readonly RunResult[]): Table {
  const [{ keys }] = runs;
  const afterwards: readonly Column[] = [
    { title: 'outage', cells: runs.map(zoneOutageCell) },
    { title: 'free lock afterwards', head: ['free lock', 'after'], cells: runs.map(afterCell) },
  ];
  return {
    kind: 'table',
    isLeading: true,
    label: 'strategy',
    rows: runs.map(({ strategy }) => ({ label: strategy })),
    columns: [
      { title: 'free lock', head: ['free', 'lock'], cells: runs.map((run) => numberCell(freeLockUs(run), formatUs)) },
      {
        title: `jobs/s on ${keys === 1 ? 'one key' : `${keys} keys`}`,
        head: ['jobs/s', keys === 1 ? 'one key' : `${keys} keys`],
        cells: runs.map((run) => numberCell(jobsHz(run), formatNumber)),
      },
      ...(hasFaults(runs) ? afterwards : []),
      { title: 'held twice', head: ['held', 'twice'], cells: runs.map((run) => heldTwiceCell(run, false)) },
      ...damageColumns(runs),
    ],
    remarks: remarksOf(runs),
  };
}

export function zoneMapOf(runs: readonly RunResult[]): ZoneMap {
  const { roundTripsMs } = runs[0].zones!;
  const designs = runs.filter((run) => !runsWithoutLock(run));
  return {
    roundTripsMs,
    betweenMs: roundTripsMs.map((_, one) => roundTripsMs.map((__, other) => betweenZonesMs(roundTripsMs, one, other))),
    lostZone: lostZone(runs),
    faultTitle: faultTitle(runs),
    designs: designs.map((run) => {
      const { topology, zones, strategy, series } = run;
      const firstLeader = topology.kind === 'cluster' && topology.nodes > 1 ? zones!.servers[0][0] : null;
      const newLeader = zones!.afterFault?.leader === zones!.servers[0][0] ? null : zones!.afterFault?.leader;
      const outage = outageOf(shownFaults(run));
      const untilMs = outage?.untilMs ?? windowMs(run);
      const healedMs = Math.max(...shownFaults(run).map((fault) => fault.healedMs ?? Infinity));
      return {
        label: strategy,
        servers: zones!.servers.map((names) =>
          names.map((name) => name + (name === firstLeader ? ' (leader)' : name === newLeader ? ' (took over)' : '')),
        ),
        course: !wasHit(run)
          ? null
          : {
              series,
              faultMs: [startOfFault(run), healedMs],
              outageMs: outage && [untilMs - outage.ms, untilMs],
              text:
                outage === null
                  ? 'no outage'
                  : outage.untilMs === null
                    ? 'no recovery'
                    : `no lock for ${formatMs(outage.ms)}`,
            },
      };
    }),
  };
}
