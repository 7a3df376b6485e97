/** The figures and the map of a run with `--zones`. */
import type { RunResult } from '../../contract/index.js';
import { formatMs, formatSettingMs, formatUs } from '../../base/units.js';
import { windowMs } from '../../measure/metrics/warnings/of-measurement.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { betweenZonesMs } from '../../rules/zones.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { numberCell, type Cell, type ZoneMap } from '../shared/page.js';
import { shownFaults } from './run-facts.js';
import { faultTitle, lostZone } from './fault-answer.js';
import { sum } from '../../base/sum.js';

const startOfFault = (run: RunResult): number => Math.min(...shownFaults(run).map(({ startedMs }) => startedMs!));

/** Returns whether all runs have the same zones. A report of several stored runs can mix them. */
export function shareZones(runs: readonly RunResult[]): boolean {
  return runs[0]?.zones !== undefined && new Set(runs.map(({ zones }) => zones?.roundTripsMs.join())).size === 1;
}

/** Null without zones, or without a fault. */
export function throughputBeforeFault(run: RunResult): number | null {
  if (run.zones === undefined || shownFaults(run).length === 0) return null;
  const before = run.series.filter(({ tMs }) => tMs <= startOfFault(run));
  return before.length === 0 ? null : (1000 * sum(before, ({ grants }) => grants)) / before.at(-1)!.tMs;
}

export function afterFaultCell({ zones }: RunResult): Cell {
  const { freeLockUs: us = null, leader = null } = zones?.afterFault ?? {};
  const zone = zones?.servers.findIndex((names) => names.includes(leader ?? '')) ?? -1;
  return { ...numberCell(us, formatUs), ...(us !== null && zone >= 0 && { remark: `leader in zone ${zone + 1}` }) };
}

export function zoneSettingTexts(runs: readonly RunResult[]): readonly string[] {
  const raised = runs.flatMap(({ strategy, zones }) => {
    const texts = Object.entries(zones!.raisedMs).map(([option, ms]) => `${option}=${formatSettingMs(ms)}`);
    return texts.length === 0 ? [] : `${strategy}: ${texts.join(', ')}`;
  });
  const ttl = `TTL of ${formatSettingMs(runs[0].ttlMs)}`;
  const hasOutage = runs.some((run) => longestOutage(run, shownFaults(run))?.untilMs);
  return [
    ...(hasOutage ? [`If a release is lost, the key stays for its ${ttl}, which can lengthen the outage.`] : []),
    ...(raised.length === 0
      ? []
      : [`lockbench increased these timeouts to fit the round trips between zones: ${raised.join('; ')}.`]),
  ];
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
                    : `outage of ${formatMs(outage.ms)}`,
            },
      };
    }),
  };
}
