/** Turns a confirmed problem into a finding: its explanation, and a short table of steps with a column for each call. */
import { basename, relative } from 'node:path';
import { hideSecrets } from '../../base/passwords.js';
import { formatMs } from '../../base/units.js';
import { numbered } from '../../base/placeholders.js';
import { placeText, type Place } from '../../user-code/user-code.js';
import type { LockFinding, TraceEvent, Trouble } from '../../contract/index.js';
import { shortText } from './gates/gate.js';
import type { Confirmed } from './pair.js';
import { type Step } from './record.js';
import { writeAfterRefusal } from './retry.js';
import { placeFinder, stepLines, type Line } from './step-lines.js';
import { appCallsIn, isCallBurst, letterOf, narrowName, type CallFault } from './test-case.js';
import { explain, faultText } from './explain.js';

/** Limits the table of steps to 15 lines, including its header. */
const mostLines = 14;
const troubles: Readonly<Record<CallFault, Trouble>> = {
  'pause-holder': 'paused',
  'crash-holder': 'dead-process',
  'cut-replies': 'lost-answer',
  error: 'server-errors',
};

function answerLines({ run, suspicion }: Confirmed): Line[] {
  return run.answers.flatMap((answer, caller): Line | [] => {
    if (
      answer === null ||
      suspicion.until !== undefined ||
      (answer.error === null && suspicion.harm !== 'answers' && suspicion.outcome !== 'lost')
    )
      return [];
    const text = answer.error === null ? `returns ${JSON.stringify(answer.value)}` : `throws ${answer.error}`;
    const at = run.steps.findLastIndex((step) => step.caller === caller && step.job === undefined) + 0.6;
    return { at, caller, text: shortText(Buffer.from(text).toString('latin1'), 48), kind: 'client', weight: Infinity };
  });
}

/**
 * Returns the source line that the finding names. For an exhausted pool, this is the request that needs a second
 * connection. For a fault, it is the next step of the first call. For a retry, it is the write of the refused call.
 * For a job that ran twice, it is the release. Otherwise, it is the last step before the wait, or before the first switch.
 */
function placeOf({ run, suspicion: { holder, until, earlyRelease }, alone }: Confirmed): Place | undefined {
  const { steps, switchedAt, fault } = run;
  const find = placeFinder(run);
  if (earlyRelease !== undefined) return find(earlyRelease.release);
  if (holder !== undefined) {
    const done = steps.slice(0, until).filter(({ caller }) => caller === holder).length;
    return alone && placeFinder(alone)(alone.steps[done]);
  }
  if (run.retriedAt !== null) return find(writeAfterRefusal(steps));
  if (until !== undefined && fault === null) return find(steps[until - 1]);
  const at = fault?.at ?? switchedAt[0];
  if (at === undefined && run.expired.length > 0)
    return find(steps.find(({ access }) => access.changes.includes(run.expired[0]!.source)));
  if (at === undefined) return undefined;
  const own = (step: Step): boolean => step.caller === (fault === null ? steps[at - 1]?.caller : 0);
  return find(fault === null ? steps[at - 1] : (steps.slice(at).find(own) ?? steps.findLast(own)));
}

export function findingOf(found: Confirmed, text: string): Omit<LockFinding, 'isMistake'> {
  const { testCase, run, suspicion } = found;
  const { holder, until = run.steps.length } = suspicion;
  const place = placeOf(found);
  const waiter = run.steps.find((step) => step.caller !== (holder ?? 0))?.caller ?? 1;
  const callers = isCallBurst(testCase) ? [holder ?? 0, waiter] : [0, 1];
  const fixed = { caller: callers[0]!, kind: 'trouble', place, weight: Infinity } as const;
  const hasCalls = appCallsIn(testCase).length > 0;
  const all: Line[] = [
    ...stepLines(found, callers),
    ...answerLines(found).filter(({ caller }) => callers.includes(caller)),
    ...(testCase.fault === null
      ? []
      : [{ ...fixed, at: run.fault!.at - 0.1, text: faultText(testCase.fault.kind, run) }]),
    ...(run.retriedAt === null
      ? []
      : [{ ...fixed, caller: 1, place: undefined, at: run.retriedAt - 0.1, text: 'ends, and is retried' }]),
    ...(testCase.arrivesMs === undefined || !hasCalls
      ? []
      : [
          {
            ...fixed,
            caller: 1,
            place: undefined,
            at: run.steps.findIndex(({ caller }) => caller === 1) - 0.1,
            text: `arrives after ${formatMs(testCase.arrivesMs)}`,
          },
        ]),
    ...(holder === undefined ? [] : [{ ...fixed, caller: holder, at: until, text: 'waits for a second connection' }]),
  ];
  const kept = all
    .toSorted((a, b) => b.weight - a.weight || a.at - b.at)
    .slice(0, mostLines)
    .filter(({ weight }) => weight > -1);
  const files = new Set(kept.flatMap((line) => line.place?.file ?? []));
  const nameOf = (file: string): string =>
    [...files].some((other) => other !== file && basename(other) === basename(file))
      ? relative('', file)
      : basename(file);
  const jobs = run.jobs.filter(({ unit }) => kept.some(({ job }) => job === unit));
  const shown = callers.filter((caller) => hasCalls && !run.skipped.includes(letterOf(caller)));
  const tick = run.jobs.find(({ unit }) => unit.endsWith('.tick'));
  const events = kept
    .sort((a, b) => a.at - b.at)
    .map((line): TraceEvent => ({
      kind: line.kind,
      atMs: run.steps[Math.min(Math.floor(line.at), run.steps.length - 1)]?.atMs ?? 0,
      text: hideSecrets(line.text),
      lane:
        line.job === undefined
          ? shown.indexOf(line.caller)
          : shown.length + jobs.findIndex(({ unit }) => unit === line.job),
      line: line.place?.line ?? null,
      ...(line.place !== undefined && { file: nameOf(line.place.file) }),
    }));
  const hasTwoIds = testCase.calls[0]!.id !== testCase.calls[1]!.id;
  // A call can succeed without any step of its own, because a full pool sends a queued request in the async context of
  // the call that frees a connection. The column header then says that the column has steps of several calls.
  const isMixed = run.answers.some(
    (answer, caller) => answer?.error === null && run.steps.every((step) => step.caller !== caller),
  );
  const others = [isMixed ? ', and calls that get its connection' : '', `, and ${testCase.calls.length - 2} more`];
  const lanes = shown.map((caller, lane) => {
    const { name, id } = testCase.calls[caller]!;
    return `${letterOf(isCallBurst(testCase) ? lane : caller)}: ${name}${hasTwoIds ? ` for id ${id}` : ''}${isCallBurst(testCase) ? others[lane] : ''}`;
  });
  return numbered({
    name: suspicion.name,
    calls: [...new Set(appCallsIn(testCase).map(({ name }) => name))],
    ...(tick !== undefined && { job: tick.name }),
    accept: narrowName(suspicion.name, testCase),
    ...(suspicion.harm !== undefined && { harms: suspicion.harms ?? ['answers'] }),
    ...(suspicion.outcome === 'lost' && { isWorkLost: true }),
    ...(suspicion.ignore !== undefined && { ignore: suspicion.ignore }),
    ...(suspicion.rule !== undefined && { isQuestion: true, excuse: suspicion.rule }),
    ...explain(found, place),
    ...(place !== undefined && { place: placeText(place), file: relative('', place.file) }),
    story: {
      number: 0,
      text,
      trouble: testCase.fault === null ? 'none' : troubles[testCase.fault.kind],
      mistake: null,
      events,
      lanes: [
        ...lanes,
        ...jobs.map(({ unit, name, lane }) =>
          unit.endsWith('.tick') ? `tick in process ${lane + 1}` : `${unit}: ${name}`,
        ),
      ],
      stepsLeftOut: all.length - kept.length,
    },
  });
}
