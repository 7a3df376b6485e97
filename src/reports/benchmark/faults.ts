import { inWords, rangeText } from '../../base/words.js';
import type { Evidence, FaultEvent, FaultRecord, Result, RunResult } from '../../contract/index.js';
import { formatMs } from '../../base/units.js';
import { longestOutage } from '../../measure/metrics/outage.js';
import { windowMs } from '../../measure/metrics/warnings/of-measurement.js';
import type { Fact, Finding } from '../shared/page.js';
import { faultName, createFinding, roundsWord } from './run-facts.js';

const events: Readonly<Record<FaultEvent, string>> = {
  'acquire-sent': 'when a client has requested the lock',
  granted: 'when a client has acquired the lock',
  checked: 'when a client has checked that its lease is valid',
  'extend-sent': 'when a client has requested a renewal',
};

type Repeated = readonly [FaultRecord, ...FaultRecord[]];

/** Groups the records of injected faults: one list per `--fault`, with one record per repetition of the run. */
function repeatedFaults({ faults }: RunResult): readonly Repeated[] {
  const [first = [], ...others] = Map.groupBy(faults, ({ round }) => round).values();
  return first.map((fault, at) => [fault, ...others.flatMap((round) => round.at(at) ?? [])]);
}

export function faultFacts({ runs }: Pick<Result, 'runs'>): readonly Fact[] {
  return runs.flatMap((run) =>
    repeatedFaults(run).map((faults) => ({
      labels: [run.strategy],
      text: faults.length === 1 ? onceText(faults[0], run) : overRoundsText(faults, run),
    })),
  );
}

function onceText(fault: FaultRecord, run: RunResult): string {
  const { what, startedMs, whyNoEffect, whyNotHealed, unhealthy } = fault;
  const isIdle = startedMs === null || whyNoEffect !== null;
  return asSentences([
    `${whenText(fault, run)}${what === '' ? '' : `: ${what}`}`,
    ...(whyNoEffect === null ? [] : [`${startedMs === null ? 'Reason' : 'The fault had no effect'}: ${whyNoEffect}`]),
    ...(whyNotHealed === null ? [] : [`lockbench could not undo the fault: ${whyNotHealed}`]),
    ...(isIdle ? [] : afterTexts(fault, run)),
    ...(unhealthy.length > 0 ? [`After the fault, ${inWords(unhealthy)} did not reply`] : []),
  ]);
}

function asSentences(texts: readonly string[]): string {
  return `${texts.join('. ')}.`;
}

function whenText(fault: FaultRecord, run: RunResult): string {
  const { intendedMs, event, startedMs, healedMs } = fault;
  if (startedMs === null) return `${faultName(fault)} was scheduled ${plannedText(fault)}, but did not begin`;
  const isAsPlanned = event === null && formatMs(startedMs) === formatMs(intendedMs);
  const isAfterRun = healedMs !== null && healedMs >= windowMs(run);
  const began = `${faultName(fault)} began at ${formatMs(startedMs)}${isAsPlanned ? ' as scheduled' : ` (scheduled ${plannedText(fault)})`}`;
  if (healedMs === null || healedMs - startedMs < 1) return began;
  return isAfterRun
    ? `${began} and continued until the end of the measurement`
    : `${began} and ended at ${formatMs(healedMs)}`;
}

/** Describes when a fault was scheduled, such as "for 2.00s". */
function plannedText({ intendedMs, event }: FaultRecord): string {
  if (event === null) return `for ${formatMs(intendedMs)}`;
  return intendedMs === 0
    ? `for the moment ${events[event]}`
    : `for the first moment after ${formatMs(intendedMs)} ${events[event]}`;
}

function afterTexts(fault: FaultRecord, run: RunResult): readonly string[] {
  const { startedMs, healedMs, firstGrantMs, dipped, recoveredMs, keptInside } = fault;
  const wasHealed = healedMs !== null && healedMs < windowMs(run);
  const since = healedMs !== null && healedMs - startedMs! < 1 ? 'the fault' : 'the end of the fault';
  return [
    ...(keptInside === null
      ? []
      : [
          `lockbench let client ${keptInside.name} continue its job until ${formatMs(keptInside.untilMs)}, to test whether another client acquires the lock meanwhile`,
        ]),
    ...outageTexts(fault, run),
    ...(firstGrantMs === null ? [] : [firstGrantText(formatMs(firstGrantMs), since)]),
    ...(dipped && wasHealed
      ? [
          recoveredMs === null
            ? 'The throughput did not recover before the end of the measurement'
            : recoveredText(formatMs(recoveredMs), since),
        ]
      : []),
  ];
}

function outageTexts(fault: FaultRecord, run: RunResult): readonly string[] {
  const outage = longestOutage(run, [fault]);
  if (outage === null) return [];
  const length = formatMs(outage.ms);
  return [
    outage.untilMs === null
      ? `No client acquired the lock in the last ${length} of the measurement`
      : outageText(length),
  ];
}

const outageText = (length: string): string => `The longest outage lasted ${length}`;

function firstGrantText(lasting: string, since: string): string {
  return `${lasting} after ${since}, the next client acquired the lock`;
}

function recoveredText(lasting: string, since: string): string {
  return `${lasting} after ${since}, the throughput was back at 95 % of its value before the fault`;
}

function overRoundsText(faults: Repeated, run: RunResult): string {
  const effective = faults.filter((fault) => fault.effective);
  const unhealthy = faults.filter((fault) => fault.unhealthy.length > 0).length;
  const range = (values: readonly number[], text: (range: string) => string): string[] =>
    values.length === 0 ? [] : [text(rangeText(values, formatMs))];
  const recovered = effective.flatMap(({ recoveredMs }) => recoveredMs ?? []);
  return asSentences([
    `${faults[0].name} (scheduled ${plannedText(faults[0])}) had an effect in ${effective.length} of ${faults.length} ${roundsWord(run)}`,
    ...range(
      effective.flatMap((fault) => longestOutage(run, [fault])?.ms ?? []),
      outageText,
    ),
    ...range(
      effective.flatMap(({ firstGrantMs }) => firstGrantMs ?? []),
      (lasting) => firstGrantText(lasting, 'the end of the fault'),
    ),
    ...range(
      recovered,
      (lasting) =>
        `${recoveredText(lasting, 'the end of the fault')} (in ${recovered.length} ${roundsWord(run, recovered.length)})`,
    ),
    ...(unhealthy > 0 ? [`In ${unhealthy} ${roundsWord(run, unhealthy)}, a server did not reply after the fault`] : []),
  ]);
}

export function faultFindings({ runs }: Result): Finding[] {
  return runs.flatMap((run) =>
    repeatedFaults(run)
      .flatMap((faults) => unhealthyServers(faults, run))
      .map((text) => createFinding('warning', run, text)),
  );
}

function unhealthyServers(faults: Repeated, run: RunResult): string[] {
  const found = faults.filter((fault) => fault.unhealthy.length > 0);
  if (found.length === 0) return [];
  const servers = inWords([...new Set(found.flatMap((fault) => fault.unhealthy))]);
  return [`${servers} did not reply after the fault ${faultName(found[0])} had ended${inRounds(found, faults, run)}`];
}

function inRounds(found: readonly FaultRecord[], all: Repeated, run: RunResult): string {
  return all.length < 2 ? '' : ` in ${found.length} of ${all.length} ${roundsWord(run)}`;
}

function evidenceOf({ verdicts }: RunResult, check: string): readonly Evidence[] {
  return verdicts.find((one) => one.check === check)?.evidence ?? [];
}

function timeOf(evidence: Evidence): number | undefined {
  if (evidence.kind === 'stall') return evidence.untilMs;
  if (evidence.kind === 'resource') return evidence.operation.atMs;
  return 'atMs' in evidence ? evidence.atMs : undefined;
}

/**
 * Returns when a check first failed, in ms since the start of the measurement. For a stuck lock, that is the end of the
 * wait. Infinity if the time is unknown.
 */
export function timeOfFailure(run: RunResult, check: string): number {
  // With several rounds, the evidence can be from another round than the faults and the series.
  const evidence = run.repeats.length > 1 ? [] : evidenceOf(run, check);
  const timesMs = evidence.flatMap((one) => timeOf(one) ?? []);
  return Math.min(...(timesMs.length > 0 ? timesMs : run.series.flatMap(({ violationMs }) => violationMs ?? [])));
}

/** Returns the faults that had begun when a check first failed, in the round that the report shows. */
export function faultsBefore(run: RunResult, check: string): readonly FaultRecord[] {
  const failedMs = timeOfFailure(run, check);
  const lateClients = evidenceOf(run, check).flatMap((one) =>
    one.kind === 'lease' && one.what === 'granted-late' ? one.contender : [],
  );
  return run.faults.filter(({ effective, round, startedMs, intendedMs, clients }) => {
    if (!effective || round !== run.seriesRound || startedMs === null) return false;
    // A fault that stalls several clients in turn records only the start of its last stall.
    const isAboutClient = clients.length > 1 && lateClients.some((client) => clients.includes(client));
    return (isAboutClient ? intendedMs : startedMs) <= failedMs;
  });
}
