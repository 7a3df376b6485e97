/** Says how long no client acquired the lock after a fault, and which timeout or setting that time depends on. */
import { plural } from '../../base/words.js';
import { layoutOf, sentinelCount, type RunResult } from '../../contract/index.js';
import { failureTimerOf, type FailureTimer } from '../../backends/registry.js';
import { formatCount, formatMs, formatSettingMs, noFigure } from '../../base/units.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import { takesDown } from '../../verify/checks/shared/servers-down.js';
import { ownLeaseText } from '../../rules/lease-text.js';
import { tooFarServers } from '../../rules/zones.js';
import { durationToOutlastLease, longestOutage, withOutagesOf } from '../../measure/metrics/outage.js';
import { numberCell, type Cell, type Column, type Note } from '../shared/page.js';
import { noted } from '../shared/first-screen.js';
import { blockerOf, hasFaults, sentencesOf, shownFaults, wasHit } from './run-facts.js';

function outageCell(run: RunResult): Cell {
  if (runsWithoutLock(run)) return { text: noFigure };
  const outage = longestOutage(run);
  if (durationToOutlastLease(run) !== null) return { text: 'inconclusive', level: 'warning' };
  if (outage?.untilMs === null) return { text: 'no recovery', level: 'warning' };
  if (outage !== null) return numberCell(outage.ms, formatMs);
  return run.faults.length > 0 && !wasHit(run)
    ? { text: 'inconclusive', level: 'warning' }
    : { text: 'none', value: 0 };
}

/** Returns a column with each lock's longest outage. Empty if there was neither a fault nor an outage. */
export function outageColumns(runs: readonly RunResult[]): readonly Column[] {
  const hasOutage = runs.some((run) => !runsWithoutLock(run) && longestOutage(run) !== null);
  const hasBlockedKey = runs.some((run) => longestOutage(run)?.blockedKeys !== undefined);
  const meaning = `outage: longest time in which clients requested the lock and none acquired it${hasBlockedKey ? `, or in which ${blockerOf(runs)} blocked a key` : ''}.`;
  const columns: Column[] =
    hasOutage || hasFaults(runs) ? [{ title: 'outage', meaning, cells: runs.map(outageCell) }] : [];
  const cells = runs.map(({ cutOff, contenders }): Cell =>
    cutOff ? { text: `${cutOff.clients} of ${contenders}`, level: 'warning' } : { text: 'none' },
  );
  if (runs.some(({ cutOff }) => cutOff))
    columns.push({ title: 'clients cut off', head: ['clients', 'cut off'], cells });
  return columns;
}

export function timerText({ words, option, productMs }: FailureTimer, timerMs: number): string {
  const usual =
    productMs === null || timerMs === productMs ? '' : `; the server's default is ${formatSettingMs(productMs)}`;
  return `${words} ${formatSettingMs(timerMs)} here (lock option ${option}${usual})`;
}

function withoutFailover({ backend, file }: RunResult): string {
  const sentinel = backend === 'redis' && file === undefined ? 'failover-sentinel or ' : '';
  return `there was no failover, because nothing in this design promotes a replica. To test a failover, use ${sentinel}--fault promote-lagging`;
}

/** Returns why no other server could take over. Null if the run does not prove a reason. */
function whyNoFailover(run: RunResult): string | null {
  const { topology } = run;
  const faults = shownFaults(run);
  const hit = [...new Set(faults.flatMap(({ servers }) => servers))];
  const hasOwnFailover = faults.some(({ steps }) => steps.some(({ isPromoted }) => isPromoted));
  if (topology.kind === 'replicated' && hit.includes('primary') && !hasOwnFailover) return withoutFailover(run);
  const lostSentinels = hit.filter((name) => name.startsWith('sentinel ')).length;
  if (lostSentinels > sentinelCount / 2)
    return `there was no failover, because ${lostSentinels} of the ${sentinelCount} sentinels were lost too`;
  const needsMajority = topology.kind === 'cluster' || layoutOf(run) === 'quorum';
  if (needsMajority && hit.length >= topology.nodes / 2 && longestOutage(run, faults)?.untilMs === null)
    return `${hit.length} of the ${topology.nodes} servers were lost, so the rest had no quorum`;
  return null;
}

const wasDown = (run: RunResult): boolean =>
  wasHit(run) && !runsWithoutLock(run) && longestOutage(run, shownFaults(run)) !== null;

export function noFailoverTexts(run: RunResult): readonly string[] {
  const why = wasDown(run) ? whyNoFailover(run) : null;
  return why === null ? [] : [why];
}

/** Returns the reasons for an outage that the settings of the run prove, each without a full stop. */
function outageReasons(run: RunResult): readonly string[] {
  const { topology, zones, latencyMs, options, claims } = run;
  // The summary has this reason.
  if (whyNoFailover(run) !== null) return [];
  const reasons = tooFarServers({ latencyMs, zonesMs: zones?.roundTripsMs }, topology, options).map(
    ({ option, timeoutMs, servers }) =>
      `${plural(servers.length, 'server')} ${servers.map((at) => at + 1).join(', ')} never replied in time, because the lock's ${option} of ${formatSettingMs(timeoutMs)} is too short for the round trip. Increase that option`,
  );
  const elections = zones?.afterFault?.elections ?? 0;
  if (elections > 1)
    reasons.push(
      `the sentinels needed ${elections} elections. After an election without a winner, they wait for twice their failover-timeout, which is at least 2s here and 3min by default`,
    );
  const ownLease = ownLeaseText(run.lockTest ?? {}, run.ttlMs, run.longestLeaseMs);
  const lease = run.givenTtlMs === undefined ? `TTL of ${formatSettingMs(run.ttlMs)}` : ownLease;
  if (run.orphans.count > 0 && claims.expires && claims.lease === undefined)
    reasons.push(`a crashed holder keeps the lock until its ${lease} expires`);
  if (run.orphans.count > 0 && !claims.expires && claims.lease === undefined && run.keys > 1)
    reasons.push('the key of a crashed holder stays locked, because this lock never expires');
  return reasons;
}

/** Returns whether a promotion was seen, or the lock came back after its timer while its servers were still lost. */
function hadElection(run: RunResult, timerMs: number): boolean {
  return shownFaults(run).some((fault) => {
    const { ms = 0, untilMs = null } = longestOutage(run, [fault]) ?? {};
    const losesServers = takesDown.has(fault.name) && (fault.clients.length === 0 || fault.zone !== undefined);
    return (
      fault.steps.length > 0 ||
      (losesServers && ms >= timerMs && untilMs !== null && untilMs < (fault.healedMs ?? Infinity))
    );
  });
}

function timerNotes(runs: readonly RunResult[]): readonly Note[] {
  const timers = runs.flatMap((run) => {
    const { strategy, timerMs } = run;
    const timer = failureTimerOf(run);
    if (timerMs === undefined || timer === null || !hadElection(run, timerMs) || whyNoFailover(run) !== null) return [];
    const usual =
      timer.productMs === null ? 'simulated managed endpoint' : `default ${formatSettingMs(timer.productMs)}`;
    return {
      short: `${strategy} ${formatSettingMs(timerMs)} (${usual})`,
      full: `${strategy}: ${timerText(timer, timerMs)}.`,
    };
  });
  if (timers.length === 0) return [];
  return [
    ...noted('always', [
      `The outage includes the failure detection timeout: ${timers.map(({ short }) => short).join(', ')}.`,
    ]),
    ...noted(
      'in full report',
      timers.map(({ full }) => full),
    ),
  ];
}

/** Says how many keys a holder blocked, if the headline is about a longer outage of all keys. */
function blockedKeyTexts(run: RunResult): readonly string[] {
  const blocked = longestOutage(withOutagesOf('blocked keys', run));
  if (blocked === null || run.keys === 1 || longestOutage(run)?.blockedKeys !== undefined) return [];
  return [
    `${blockerOf([run])} blocked ${formatCount(blocked.blockedKeys ?? 0)} of ${formatCount(run.keys)} keys for ${formatMs(blocked.ms)}`,
  ];
}

export function outageNotes(runs: readonly RunResult[]): readonly Note[] {
  const down = runs.filter(wasDown);
  const texts = [...sentencesOf(down, outageReasons), ...sentencesOf(down, blockedKeyTexts)];
  return [...noted('always', texts), ...timerNotes(down)];
}
