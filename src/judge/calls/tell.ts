/** Turns a confirmed problem into a finding: one sentence, and a short table of steps with a column for each call. */
import { basename, relative } from 'node:path';
import { hideSecrets } from '../../base/passwords.js';
import { formatMs } from '../../base/units.js';
import { placeText, type Place } from '../../user-code/user-code.js';
import type { LockFinding, StoryEvent, Trouble } from '../../contract/index.js';
import { shortTokens } from '../findings/words.js';
import { shortText } from './gates/gate.js';
import type { Confirmed } from './pair.js';
import { hasTakenEffect, type Run, type Step } from './record.js';
import { writeAfterRefusal } from './retry.js';
import { placeFinder, stepLines, stepText, type Line } from './step-lines.js';
import { isCrowd, letterOf, narrowName, type CallFault } from './story.js';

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
    const text = answer.error === null ? `answers ${JSON.stringify(answer.value)}` : `throws ${answer.error}`;
    const at = run.steps.findLastIndex((step) => step.caller === caller && step.job === undefined) + 0.6;
    return { at, caller, text: shortText(Buffer.from(text).toString('latin1'), 48), kind: 'client', weight: Infinity };
  });
}

/** Returns the fault in words, such as "A stands still for 30s". */
function faultText(kind: CallFault, { fault }: Run): string {
  if (kind === 'pause-holder') return `A stands still for ${formatMs(fault!.forMs)}`;
  if (kind === 'error') return 'a request of A fails';
  return kind === 'crash-holder' ? 'the process of A dies' : 'the connection of A breaks before the answer';
}

/**
 * Returns the source line that the finding names. For an exhausted pool, this is the request that needs a second
 * connection. For a fault, it is the next step of the first call. For a retry, it is the write of the refused call.
 * Otherwise, it is the last step before the wait, or before the first switch.
 */
function placeOf({ run, suspicion: { holder, until }, alone }: Confirmed): Place | undefined {
  const { steps, switchedAt, fault } = run;
  const find = placeFinder(run);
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

/** Says when B arrives, and names the lease that has ended by then, if B uses it. */
function arrivalText({ steps, expired, calls, jobs }: Run, arrivesMs: number): string {
  const lease = expired.find(
    ({ source, endMs }) =>
      endMs <= arrivesMs && steps.some(({ caller, access }) => caller === 1 && access.reads.includes(source)),
  );
  const { job } = steps.findLast(({ caller, atMs }) => caller === 0 && atMs < arrivesMs) ?? {};
  const own = steps.filter((step) => step.caller === 0 && step.job === job);
  const after = (ms: number): string => formatMs(ms - (job === undefined ? 0 : own[0]!.atMs));
  const works = `${jobs.find(({ unit }) => unit === job)?.name ?? calls[0]!.name} works for ${after(own.at(-1)?.atMs ?? arrivesMs)}`;
  return lease === undefined
    ? `${works}. If B arrives after ${after(arrivesMs)}, `
    : `${works}, but ${lease.name} expires after ${after(lease.endMs)}. If B arrives after that, `;
}

/** Names a lease that has run out while its holder was still at work, if the other lane has used it after that. */
function expiryTexts({ steps, expired }: Run): readonly string[] {
  return expired
    .flatMap(({ name, source, endMs }) => {
      const take = steps.findLast(
        (one) => one.atMs < endMs && one.access.changes.includes(source) && hasTakenEffect(one),
      );
      const later = steps.filter(({ atMs }) => atMs >= endMs);
      const isOverrun =
        later.some(({ caller, job }) => caller === take?.caller && job === take.job) &&
        later.some(({ caller, access }) => caller !== take!.caller && access.reads.includes(source));
      return isOverrun
        ? `${name} expires after ${formatMs(endMs - take!.atMs)}, while ${take!.job ?? letterOf(take!.caller)} still works`
        : [];
    })
    .slice(0, 1);
}

function sentenceOf(found: Confirmed, place: Place | undefined): string {
  const { story, run, suspicion, isInTurn } = found;
  const { calls, isOneProcess, fault } = story;
  const at = place === undefined ? '' : ` at ${placeText(place)}`;
  const how = [
    ...(calls[0]!.id === calls[1]!.id ? [] : ['for different ids']),
    ...(isOneProcess ? ['in one process'] : []),
  ];
  const who =
    suspicion.subject ??
    [
      isCrowd(story) ? calls.length : 'two',
      'calls',
      ...(run.jobs.length === 0
        ? []
        : [
            story.tick === undefined
              ? 'and their jobs'
              : `and a tick${story.early === undefined ? ' in each process' : ''}`,
          ]),
      ...(fault === null && story.arrivesMs === undefined ? [isInTurn ? 'in a row' : 'at once'] : []),
      ...how,
    ].join(' ');
  const condition =
    fault !== null
      ? `if ${faultText(fault.kind, run)}${at}${fault.kind === 'error' ? ' and the sender tries again' : fault.kind === 'pause-holder' ? ' and its lease runs out' : ''}, `
      : story.arrivesMs === undefined
        ? ''
        : arrivalText(run, story.arrivesMs);
  const write = run.retriedAt === null ? undefined : writeAfterRefusal(run.steps);
  return [
    `${condition}${who} ${suspicion.atOnce}`,
    ...(suspicion.inTurn === undefined
      ? []
      : [`${fault === null ? 'One after the other' : 'Without the fault'}, they ${suspicion.inTurn}`]),
    ...(suspicion.until === undefined && run.expired.every(({ endMs }) => endMs > (story.arrivesMs ?? 0))
      ? expiryTexts(run)
      : []),
    ...(suspicion.outcome === 'unavoidable'
      ? ['Any app can fail between an outside effect and its record, so this is told only once']
      : []),
    ...(suspicion.holder === undefined ? [] : [`A call that has a connection asks for a second one${at}`]),
    ...(write === undefined
      ? []
      : [`B is refused at first, but still sends ${stepText(write)}${at}, and is called again`]),
  ].join('. ');
}

export function findingOf(found: Confirmed, text: string): Omit<LockFinding, 'isMistake'> {
  const { story, run, suspicion } = found;
  const { holder, until = run.steps.length } = suspicion;
  const place = placeOf(found);
  const waiter = run.steps.find((step) => step.caller !== (holder ?? 0))?.caller ?? 1;
  const callers = isCrowd(story) ? [holder ?? 0, waiter] : [0, 1];
  const fixed = { caller: callers[0]!, kind: 'trouble', place, weight: Infinity } as const;
  const all: Line[] = [
    ...stepLines(found, callers),
    ...answerLines(found).filter(({ caller }) => callers.includes(caller)),
    ...(story.fault === null ? [] : [{ ...fixed, at: run.fault!.at - 0.1, text: faultText(story.fault.kind, run) }]),
    ...(run.retriedAt === null
      ? []
      : [{ ...fixed, caller: 1, place: undefined, at: run.retriedAt - 0.1, text: 'ends, and is called again' }]),
    ...(story.arrivesMs === undefined
      ? []
      : [
          {
            ...fixed,
            caller: 1,
            place: undefined,
            at: run.steps.findIndex(({ caller }) => caller === 1) - 0.1,
            text: `arrives after ${formatMs(story.arrivesMs)}`,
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
  const shown = callers.filter((caller) => !run.skipped.includes(letterOf(caller)));
  const tick = run.jobs.find(({ unit }) => unit.endsWith('.tick'));
  const events = kept
    .sort((a, b) => a.at - b.at)
    .map((line): StoryEvent => ({
      kind: line.kind,
      atMs: run.steps[Math.min(Math.floor(line.at), run.steps.length - 1)]?.atMs ?? 0,
      text: hideSecrets(shortTokens(line.text)),
      lane:
        line.job === undefined
          ? shown.indexOf(line.caller)
          : shown.length + jobs.findIndex(({ unit }) => unit === line.job),
      line: line.place?.line ?? null,
      ...(line.place !== undefined && { file: nameOf(line.place.file) }),
    }));
  const hasTwoIds = story.calls[0]!.id !== story.calls[1]!.id;
  // A call can succeed without any step of its own, because a full pool sends a queued request in the async context of
  // the call that frees a connection. The column header then says that the column has steps of several calls.
  const isMixed = run.answers.some(
    (answer, caller) => answer?.error === null && run.steps.every((step) => step.caller !== caller),
  );
  const others = [isMixed ? ', and calls that get its connection' : '', `, and ${story.calls.length - 2} more`];
  const lanes = shown.map((caller, lane) => {
    const { name, id } = story.calls[caller]!;
    return `${letterOf(isCrowd(story) ? lane : caller)}: ${name}${hasTwoIds ? ` for id ${id}` : ''}${isCrowd(story) ? others[lane] : ''}`;
  });
  return {
    name: suspicion.name,
    calls: [...new Set(story.calls.map(({ name }) => name))],
    ...(tick !== undefined && { job: tick.name }),
    accept: narrowName(suspicion.name, story),
    ...(suspicion.harm !== undefined && { harms: suspicion.harms ?? ['answers'] }),
    ...(suspicion.outcome === 'lost' && { isWorkLost: true }),
    ...(suspicion.ignore !== undefined && { ignore: suspicion.ignore }),
    ...(suspicion.rule !== undefined && { isQuestion: true, excuse: suspicion.rule }),
    text: hideSecrets(sentenceOf(found, place)),
    ...(place !== undefined && { place: placeText(place), file: relative('', place.file) }),
    story: {
      number: 0,
      text,
      trouble: story.fault === null ? 'none' : troubles[story.fault.kind],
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
  };
}
