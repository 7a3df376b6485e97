/** The conclusion and the notes of a run with the fault `failover`. */
import { failureTimerOf } from '../../backends/registry.js';
import { documentPath } from '../../base/documents.js';
import { inWords } from '../../base/words.js';
import { runsWithoutLock } from '../../measure/metrics/warnings/troubles.js';
import {
  recoveryLimitMs,
  failoverTimerMs,
  hasPlannedSwitch,
  hasSpareServer,
  startsNewProcess,
} from '../../rules/failover-runs.js';
import { formatMs, formatSettingMs } from '../../base/units.js';
import type { FailoverKind, FailoverResult } from '../../contract/failover.js';
import type { Result } from '../../contract/index.js';
import { isExclusion } from '../../verify/checks/shared/run-checks.js';
import { noted, type Summary } from '../shared/first-screen.js';
import { failureAnswer, partialAnswer, tableNotes, thresholdAnswer } from './answer.js';
import { wasHit } from './run-facts.js';
import { failoverTitles, isOneLock, type RunInFailover } from './failover-table.js';
import { simulatedLocks, simulationCaveats, simulationCheck } from './simulated.js';
import { timerText } from './outages.js';
import { failoverSymptoms, lastActivityTexts } from '../../measure/metrics/symptoms.js';
import { assess, hasFailed } from '../../measure/metrics/assessment.js';

type Runs = readonly RunInFailover[];

const events: Readonly<Record<FailoverKind, string>> = {
  crash: 'a crash of the primary',
  silent: 'an unresponsive primary',
  planned: 'a planned switchover',
};

const byLock = (runs: Runs) => [...Map.groupBy(runs, ({ failover }) => failover.lock)];
const having = (recovery: FailoverResult['recovery'], runs: Runs): Runs =>
  runs.filter(({ failover }) => failover.recovery === recovery);
const hasTwoHolders = (run: RunInFailover): boolean => assess(run).failures.some(isExclusion);

function subjectOf(some: Runs): string {
  const locks = byLock(some).map(([lock]) => lock);
  return locks.length > 2 ? `${locks.length} locks` : inWords(locks);
}

function failoversText(some: Runs, all: Runs): string {
  const [{ failover }] = some;
  if (some.every((run) => run.failover.how === failover.how)) return events[failover.how];
  return some.length === all.length ? `${all.length} failovers` : `${some.length} of ${all.length} failovers`;
}

function recoveryText(runs: Runs): string {
  const stuck = having('no recovery', runs);
  if (stuck.length > 0)
    return `${subjectOf(stuck)} did not recover from ${failoversText(
      stuck,
      runs.filter((run) => stuck.some((one) => one.failover.lock === run.failover.lock)),
    )}${stuck.every(hasSpareServer) ? ', although the servers did' : ''}.`;
  const open = having('not decided', runs);
  return `Inconclusive: this run cannot tell whether ${subjectOf(open)} can recover from ${failoversText(open, runs)}.`;
}

function observationsOf(run: RunInFailover): readonly string[] {
  const { recovery, watchedMs, newProcessMs } = run.failover;
  if (!wasHit(run)) return [];
  if (run.failover.wasStarved === true) return ['clients or servers were starved of CPU'];
  if (recovery === 'not decided')
    return [
      ...lastActivityTexts(run),
      `the run ended ${formatMs(watchedMs)} after the failover, but a lock gets up to ${formatSettingMs(recoveryLimitMs(run.ttlMs, run.topology))} to recover once the servers work. Use a longer --duration, or omit it`,
    ];
  if (!hasSpareServer(run)) return [];
  const texts =
    newProcessMs === null && startsNewProcess(run.topology)
      ? ['a newly started process could not acquire the lock']
      : [];
  if (recovery === 'recovered') return texts;
  const onlySharedKeys = 'unused keys worked again, but no client acquired a key that was in use before the failover';
  return [...(run.failover.stuckProcesses === 0 ? [onlySharedKeys] : []), ...failoverSymptoms(run), ...texts];
}

function observationTexts(runs: Runs): readonly string[] {
  const nameOf = (run: RunInFailover): string => (isOneLock(runs) ? failoverTitles[run.failover.how] : run.strategy);
  return runs.flatMap((run) => observationsOf(run).map((text) => `${nameOf(run)}: ${text}.`));
}

function stuckTexts(runs: Runs): readonly string[] {
  if (having('no recovery', runs).length === 0) return [];
  const newOnesWork = runs.every(({ failover }) => failover.newProcessMs !== null);
  return [
    `${newOnesWork ? 'A newly started process did acquire the lock. ' : ''}Usual causes: ${documentPath('failover.md')}`,
  ];
}

function limitsOf(run: RunInFailover): readonly string[] {
  const { topology, timerMs = failoverTimerMs(topology), design, file, failover } = run;
  if (!hasSpareServer(run)) return [`${failover.lock}: no other server can take over.`];
  if (topology.kind === 'quorum') return [];
  const described = failureTimerOf(run);
  if (topology.kind === 'cluster' && described !== null) return [`${timerText(described, timerMs)}.`];
  const timer = formatSettingMs(timerMs);
  const productMs = described?.productMs ?? null;
  const connections =
    failover.closesConnections === true
      ? 'It closes old connections.'
      : 'Old connections stay open. If your provider closes them, use failover,connections=closed.';
  if (productMs === null)
    return [
      `The managed endpoint is simulated. It moves to the new primary after ${timer}${described ? ' (LOCK@downAfter), or immediately in a planned switchover' : ''}. ${connections}`,
    ];
  const texts: string[] = [];
  if (failover.how !== 'planned')
    texts.push(
      `The failure detection timeout is ${timer} (LOCK@downAfter; the Redis default is ${formatSettingMs(productMs)}).`,
    );
  else if (topology.kind === 'sentinel' && hasTwoHolders(run))
    texts.push('After a planned switchover, Sentinel leaves two primaries for about 10s.');
  if (design === 'failover-sentinel' && file === undefined)
    texts.push(`${failover.lock} is the best case: its client polls the sentinels ten times a second.`);
  return texts;
}

/** The simulation runs once for each lock, so its findings are reported once. */
function otherFailures(runs: Runs): readonly string[] {
  const searches = byLock(runs).map(([strategy, [run]]) => ({
    ...run,
    strategy,
    verdicts: run.verdicts.filter(({ check }) => check === simulationCheck),
  }));
  const measured = runs.filter((run) => !hasTwoHolders(run)).map(withoutSearch);
  const mayBeInvalid = measured.filter(
    (run) => !hasFailed(run) && (run.failover.recovery !== 'not decided' || !wasHit(run)),
  );
  return failureAnswer([...[...searches, ...measured].filter(hasFailed), ...mayBeInvalid]);
}

function withoutSearch(run: RunInFailover): RunInFailover {
  return { ...run, verdicts: run.verdicts.filter(({ check }) => check !== simulationCheck) };
}

export function failoverSummary(result: Result, runs: Runs): Summary {
  const answer = [
    ...failureAnswer(runs.filter(hasTwoHolders).map(withoutSearch)),
    ...otherFailures(runs),
    ...partialAnswer(result),
    ...(having('recovered', runs).length === runs.length ? thresholdAnswer(runs) : [recoveryText(runs)]),
    ...simulatedLocks(runs).flatMap(simulationCaveats),
    ...failureAnswer(result.runs.filter(runsWithoutLock)),
  ];
  const notes = [
    ...noted('always', [
      ...observationTexts(runs),
      ...(runs.some(hasPlannedSwitch) ? stuckTexts(runs) : []),
      ...new Set(runs.flatMap(limitsOf)),
    ]),
    ...tableNotes(runs),
    ...noted('in full report', ['Recovery times are those of the slowest client process.']),
  ];
  return { answer, notes };
}
