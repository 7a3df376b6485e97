import { exitCodes, type Resources, type Result, type RunResult } from '../../contract/index.js';
import { formatCount, formatPercent, formatUs } from '../../base/units.js';
import { hasLostTooManyServers, invalidity, rateReached } from '../../measure/metrics/run-validity.js';
import { sentence } from '../shared/evidence.js';
import type { Finding } from '../shared/page.js';
import { inWords, plural } from '../shared/text.js';
import { createFinding, timesText } from './contestant.js';

const runQueueWaitLimit = 0.1;
const machineBusyLimit = 0.9;
/**
 * The report warns if the event loop of a worker is delayed by 20 ms or more, because this makes all latencies wrong.
 */
const eventLoopDelayLimitUs = 20_000;
/** The report warns if late starts of operations cause more than this share of the response time. */
const sendDelayShare = 0.25;

export function doubtFindings(result: Result): Finding[] {
  const { runs } = result;
  // The reasons why runs are invalid. `invalidityFindings` reports them, so they are not repeated as warnings.
  const known = runs.flatMap((run) => invalidity(run).map(sentence));
  // In an overload or a ramp, requests are expected to start late.
  const open = runs.filter((run) => rateReached(run) && run.load.rampToHz === undefined);
  const warnings = result.warnings.filter((text) => !known.some((reason) => text.includes(reason)));
  const incomplete = createFinding('warning', null, `the results are incomplete: ${partialText(result)}`);
  return [
    ...(result.partial ? [{ ...incomplete, isInAnswer: runs.length > 0 }] : []),
    ...warnings.map((text) => createFinding('warning', null, text)),
    ...runs.flatMap((run) => run.incidents.map((incident) => createFinding('warning', run, incident))),
    ...runs.flatMap(lostServers),
    ...runs.filter(isOfLock).flatMap(errors),
    ...saturatedGenerators(runs.filter(isOfLock)),
    ...doubt(
      runs.filter(({ warmup, grants }) => grants > 0 && (warmup?.unsteady ?? 0) > 0),
      'the speed was not steady at the end of the warm-up, so the lock may be faster than shown. Use a longer --duration or --warmup',
    ),
    ...lateStarts(open),
    ...crowdedMachines(runs),
    ...saturatedServers(runs),
    ...lateEventLoops(runs),
  ];
}

const isOfLock = ({ calls }: RunResult): boolean => calls === undefined;

export function partialText({ endedEarly, exitCode, runs }: Result): string {
  const wasInterrupted = exitCode === exitCodes.interrupted || exitCode === exitCodes.terminated;
  const why = wasInterrupted
    ? 'the run was interrupted'
    : 'the run ended early, a worker failed, or too many servers failed';
  if (runs.length === 0) return `${why} before anything was measured`;
  return `${endedEarly ?? why}. The results cover only the time before that`;
}

/** Names the servers that are gone although no other finding says so, as after a failover before the load. */
function lostServers(run: RunResult): Finding[] {
  const { unreachable, incidents, faults } = run;
  const untold = unreachable.filter((server) => !incidents.some((incident) => incident.includes(server)));
  if (untold.length === 0 || faults.length > 0 || hasLostTooManyServers(run)) return [];
  return [createFinding('warning', run, `${inWords(untold)} did not answer at the end of the run`)];
}

function errors(run: RunResult): Finding[] {
  const codes = Object.entries(run.errors)
    .filter(([, count]) => count > 0)
    .sort(([, a], [, b]) => b - a)
    .map(([code, count]) => `${code} ${timesText(count)}`);
  const unanswered = run.unknown ?? 0;
  const unknown = `${formatCount(unanswered)} ${plural(unanswered, 'request')} for the lock got no answer, so it is unknown whether the lock was granted`;
  return [
    ...(codes.length > 0
      ? [
          createFinding(
            'warning',
            run,
            `some attempts to acquire, extend or release the lock failed: ${codes.join(', ')}`,
          ),
        ]
      : []),
    ...(unanswered > 0 ? [createFinding('warning', run, unknown)] : []),
  ];
}

function saturatedGenerators(runs: readonly RunResult[]): Finding[] {
  const limited = runs.filter(({ resources }) => resources.limitedBy === 'generator');
  return [
    ...doubt(
      limited.filter(({ load }) => load.targetHz === null),
      'lockbench itself was the bottleneck, so the latencies say little about the lock. To compare latencies, run all strategies with the same --rate',
    ),
    ...doubt(
      limited.filter(({ load }) => load.targetHz !== null),
      'lockbench itself was the bottleneck, so the latencies include waiting inside lockbench',
    ),
  ];
}

function lateStarts(runs: readonly RunResult[]): Finding[] {
  const late = runs.filter(({ load, latencyUs: { sendDelay, response } }) => {
    return load.targetHz !== null && (sendDelay.p50 ?? 0) > sendDelayShare * (response.p50 ?? Infinity);
  });
  return late.map((run) => {
    const [delay, whole] = [run.latencyUs.sendDelay, run.latencyUs.response].map(({ p50 }) => formatUs(p50));
    return createFinding(
      'warning',
      run,
      `many requests started later than planned, because all clients were busy or a timer was late. The median delay was ${delay}, and the median response time was ${whole}`,
    );
  });
}

function crowdedMachines(runs: readonly RunResult[]): Finding[] {
  const crowded = runs.filter(
    ({ resources: { limitedBy, runQueueWaitRatio, machineBusyRatio } }) =>
      limitedBy === 'machine' ||
      (runQueueWaitRatio ?? 0) >= runQueueWaitLimit ||
      (machineBusyRatio ?? 0) >= machineBusyLimit,
  );
  const highest = (of: (resources: Resources) => number | null): number =>
    Math.max(...crowded.map(({ resources }) => of(resources) ?? 0));
  const waiting = highest(({ runQueueWaitRatio }) => runQueueWaitRatio);
  const sign =
    waiting >= runQueueWaitLimit
      ? `processes waited for a CPU core up to ${formatPercent(waiting, 2)} of the time`
      : `it was up to ${formatPercent(
          highest(({ machineBusyRatio }) => machineBusyRatio),
          2,
        )} busy`;
  return doubt(
    crowded,
    `the CPU of this machine was overloaded (${sign}). That includes the load of this run. With more cores, or with the servers on other machines, the times would be shorter`,
  );
}

function saturatedServers(runs: readonly RunResult[]): Finding[] {
  const limited = runs.filter(({ resources }) => resources.limitedBy === 'server');
  return limited.length === 0 ? [] : [createFinding('note', limited, 'a server used a whole core')];
}

function lateEventLoops(runs: readonly RunResult[]): Finding[] {
  const late = runs.filter(({ resources }) => (resources.eventLoopDelayUsP99 ?? 0) >= eventLoopDelayLimitUs);
  const longestUs = Math.max(...late.map(({ resources }) => resources.eventLoopDelayUsP99!));
  return doubt(
    late,
    `the event loops of lockbench were delayed (p99 up to ${formatUs(longestUs)}), so the measured latencies may be too high`,
  );
}

function doubt(runs: readonly RunResult[], text: string): Finding[] {
  return runs.length === 0 ? [] : [createFinding('warning', runs, text)];
}
