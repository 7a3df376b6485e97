/** The answer of a run with `--zones`: what each design costs across the zones, and what a fault does to it. */
import type { RunResult } from '../../contract/index.js';
import { formatMs, formatNumber, formatSettingMs, formatUs } from '../../base/units.js';
import { betweenZonesMs } from '../../rules/zones.js';
import { heldTwice } from '../../judge/checks/shared/run-checks.js';
import { serversWaitForEachOther } from '../../measure/metrics/estimate.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { numberCell, type Cell, type Column, type Table, type ZoneMap } from '../shared/page.js';
import { inWords } from '../shared/text.js';
import { hasFaults, namesOf, rangeText, runsWithoutLock, shownFaults, throughputOf, windowMs } from './contestant.js';
import { outageColumns } from './outages.js';
import { damageColumns, heldTwiceCell } from './overview.js';
import { canGrantTwice } from './survival.js';
import { freeLockCell } from './costs.js';
import { capacityColumns } from './diagnosis.js';
import { faultTitle, lostZone } from './fault-answer.js';
import { failedColumns, waitColumn } from './waits.js';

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

export function zonesAnswer(runs: readonly RunResult[]): readonly string[] {
  const away = inWords(runs[0].zones?.roundTripsMs.map((ms) => formatSettingMs(ms)) ?? []);
  const range = rangeText(
    runs.filter((run) => !runsWithoutLock(run)),
    freeLockCell,
  );
  return range === null ? [] : [`With zones ${away} away, a free lock takes ${range} (median).`];
}

/** One run without a violation does not clear a design that can grant twice. */
export function doubleGrantAnswer(runs: readonly RunResult[]): readonly string[] {
  const risky = runs.filter((run) => canGrantTwice(run) && heldTwice(run) === 'never');
  if (risky.length === 0) return [];
  return [`not seen: ${namesOf(risky)} can still grant a lock twice, if a failover promotes a replica that lacks it.`];
}

/** Says so if `--latency` makes a design look faster than it is across zones. */
export function nearServersAnswer(runs: readonly RunResult[]): readonly string[] {
  const near = runs.filter((run) => run.latencyMs.some(Boolean) && serversWaitForEachOther(run));
  if (near.length === 0) return [];
  return [
    `--latency delays only the clients: the servers of ${namesOf(near)} are next to each other. To delay them too, use --zones.`,
  ];
}

function afterCell({ zones }: RunResult): Cell {
  const { freeLockUs: us = null, leader = null } = zones!.afterFault ?? {};
  const zone = zones!.servers.findIndex((names) => names.includes(leader!));
  return { ...numberCell(us, formatUs), ...(us !== null && zone >= 0 && { remark: `led from zone ${zone + 1}` }) };
}

export function zoneSettingTexts(runs: readonly RunResult[]): readonly string[] {
  const raised = runs.flatMap(({ strategy, zones }) => {
    const texts = Object.entries(zones!.raisedMs).map(([option, ms]) => `${option}=${formatSettingMs(ms)}`);
    return texts.length === 0 ? [] : `${strategy}: ${texts.join(', ')}`;
  });
  const ttl = `--ttl of ${formatSettingMs(runs[0].ttlMs)}`;
  const hasOutage = runs.some((run) => longestOutage(run, shownFaults(run))?.untilMs);
  return [
    ...(hasOutage ? [`A lock whose release was lost can add its ${ttl} to an outage.`] : []),
    ...(raised.length === 0 ? [] : [`Timeouts that are raised to fit the distances: ${raised.join('; ')}.`]),
  ];
}

const hasFigures = ({ cells }: Column): boolean => cells.some(({ value }) => value !== undefined);

function freeLockColumns(runs: readonly RunResult[]): readonly Column[] {
  const before: Column = { title: 'free lock', head: ['free', 'lock'], cells: runs.map(freeLockCell) };
  const after: Column = { title: 'free lock after', head: ['free lock', 'after'], cells: runs.map(afterCell) };
  const known = [before, after].filter(hasFigures);
  if (known.length < 2) return known;
  return [
    { title: 'before', group: 'free lock', cells: before.cells },
    { title: 'after', group: 'free lock', cells: after.cells },
  ];
}

function loadColumns(runs: readonly RunResult[]): readonly Column[] {
  const [{ keys, load, freeKey }] = runs;
  const keysText = keys === 1 ? 'one key' : `${keys} keys`;
  const jobs: Column = {
    title: hasFaults(runs) ? 'jobs/s before' : `jobs/s on ${keysText}`,
    head: ['jobs/s', hasFaults(runs) ? 'before' : keysText],
    rank: 1,
    cells: runs.map((run) => numberCell(jobsHz(run), formatNumber)),
  };
  return load.targetHz === null && freeKey !== null ? [jobs] : [waitColumn(runs, 'mean'), waitColumn(runs), jobs];
}

export function zonesTable(runs: readonly RunResult[]): Table {
  return {
    kind: 'table',
    label: 'strategy',
    rows: runs.map(({ strategy }) => ({ label: strategy })),
    columns: [
      ...freeLockColumns(runs),
      ...loadColumns(runs),
      ...capacityColumns(runs),
      ...outageColumns(runs),
      ...failedColumns(runs),
      { title: 'held twice', head: ['held', 'twice'], cells: runs.map((run) => heldTwiceCell(run, false)) },
      ...damageColumns(runs),
    ],
    remarks: [],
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
      const outage = longestOutage(run, shownFaults(run));
      const untilMs = outage?.untilMs ?? windowMs(run);
      const healedMs = Math.max(...shownFaults(run).map((fault) => fault.healedMs ?? Infinity));
      return {
        label: strategy,
        servers: zones!.servers.map((names) =>
          names.map((name) => name + (name === firstLeader ? ' (leader)' : name === newLeader ? ' (took over)' : '')),
        ),
        course: !shownFaults(run).some(({ effective }) => effective)
          ? null
          : {
              series,
              faultMs: [startOfFault(run), healedMs],
              outageMs: outage && [outage.fromMs, untilMs],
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
