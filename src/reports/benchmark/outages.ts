/** Says how long no client got a lock after a fault, and which timer or setting that time rests on. */
import { sentinelCount, type BackendName, type FaultRecord, type RunResult } from '../../contract/index.js';
import { backends } from '../../backends/registry.js';
import { formatMs, formatSettingMs } from '../../base/units.js';
import { tooFarServers } from '../../base/zones.js';
import { numberCell, type Cell, type Column } from '../shared/page.js';
import { plural } from '../shared/text.js';
import { runsWithoutLock } from './contestant.js';

export interface OutageOfRun {
  readonly ms: number;
  /** Null if no client got a lock until the end of the measurement. */
  readonly untilMs: number | null;
}

/** A shorter time without a grant is no outage. Long after the start of a fault, retry delays alone cause longer ones. */
const [leastOutageMs, leastLaterMs] = [250, 1500];
/** A time without a grant is an outage if it is this many times the longest one before the fault. */
const gapFactor = 2;

/** Returns the longest outage after a fault. Null if the locks went on as before. */
export function outageOf(faults: readonly FaultRecord[]): OutageOfRun | null {
  const gaps = faults.flatMap(({ effective, startedMs, longestGap: gap, gapBeforeMs = 0, keptInside }) => {
    if (!effective || gap === null) return [];
    const fromMs = (gap.untilMs ?? 0) - gap.ms;
    const isLater = fromMs > (keptInside?.untilMs ?? startedMs!) + gapBeforeMs + leastOutageMs;
    return gap.ms > Math.max(isLater ? leastLaterMs : leastOutageMs, gapFactor * gapBeforeMs) ? gap : [];
  });
  return gaps.sort((a, b) => b.ms - a.ms)[0] ?? null;
}

export const shownFaults = ({ faults, seriesRound }: RunResult): readonly FaultRecord[] =>
  faults.filter(({ round, startedMs }) => round === seriesRound && startedMs !== null);

export function outageCell(outage: OutageOfRun): Cell {
  return outage.untilMs === null ? { text: 'no recovery', level: 'warning' } : numberCell(outage.ms, formatMs);
}

/** The gaps of one key end when its clients give up. So an outage of all keys comes from the faults. */
function longestOutageCell(run: RunResult): Cell {
  const keyMs = run.unheld?.longestMs ?? null;
  const outage = run.course?.outages.length || keyMs !== null ? outageOf(run.faults) : null;
  const isLonger = outage !== null && (outage.untilMs === null || outage.ms > (keyMs ?? 0));
  return isLonger ? outageCell(outage) : numberCell(keyMs, formatMs);
}

/** Returns a column with each lock's longest outage, or no column if there was none. */
export function outageColumns(runs: readonly RunResult[]): readonly Column[] {
  const cells = runs.map(longestOutageCell);
  const hasOutage = cells.some(({ value, level }, at) => !runsWithoutLock(runs[at]) && (value ?? level) !== undefined);
  return hasOutage ? [{ title: 'longest outage', head: ['longest', 'outage'], cells }] : [];
}

export function timerText(backend: BackendName, timerMs: number): string {
  const { words, option, productMs } = backends[backend].failureTimer!;
  const usual = timerMs === productMs ? '' : `; its own default is ${formatSettingMs(productMs)}`;
  return `${words} ${formatSettingMs(timerMs)} here (the lock's option ${option}${usual})`;
}

function withoutFailover({ backend, file }: RunResult): string {
  const sentinel = backend === 'redis' && file === undefined ? 'failover-sentinel or ' : '';
  return `there was no failover, because nothing in this design promotes a replica. For one, use ${sentinel}--fault promote-lagging`;
}

/** Returns the reasons for an outage that the settings of the run prove, each without a full stop. */
export function outageReasons(run: RunResult): readonly string[] {
  const { topology, timerMs, backend, zones, latencyMs, options, claims } = run;
  const faults = shownFaults(run);
  const outage = outageOf(faults);
  if (outage === null || run.calls !== undefined) return [];
  const hit = faults.flatMap(({ servers }) => servers);
  const tooFar = tooFarServers({ latencyMs, zonesMs: zones?.roundTripsMs }, topology, options).map(
    ({ option, timeoutMs, servers }) =>
      `${plural(servers.length, 'server')} ${servers.map((at) => at + 1).join(', ')} never answered in time, because the ${option} of ${formatSettingMs(timeoutMs)} is too short for the distance. Raise this option of the lock`,
  );
  const hasOwnFailover = faults.some(({ steps }) => steps.some(({ isPromoted }) => isPromoted));
  if (topology.kind === 'replicated' && hit.includes('primary') && !hasOwnFailover) return [withoutFailover(run)];
  const lostSentinels = hit.filter((name) => name.startsWith('sentinel ')).length;
  if (lostSentinels > sentinelCount / 2)
    return [`there was no failover, because ${lostSentinels} of the ${sentinelCount} sentinels were lost too`];
  if (topology.kind === 'cluster' && new Set(hit).size > topology.nodes / 2 && outage.untilMs === null)
    return [`${new Set(hit).size} of the ${topology.nodes} servers were lost, and the others are no majority`];
  const isTimed = timerMs !== undefined && (hit.length > 0 || faults.some(({ steps }) => steps.length > 0));
  const { elections = 0 } = zones?.afterFault ?? {};
  const hasOrphan = run.orphans.count > 0 && claims.expires && claims.lease === undefined;
  return [
    ...tooFar,
    ...(isTimed ? [timerText(backend, timerMs)] : []),
    ...(elections > 1
      ? [
          `the sentinels needed ${elections} elections. After one without a winner, they wait for twice their failover-timeout, which is at least 2s here and 3min by default`,
        ]
      : []),
    ...(hasOrphan ? [`the lock of a crashed holder lasts until its --ttl of ${formatSettingMs(run.ttlMs)} ends`] : []),
  ];
}
