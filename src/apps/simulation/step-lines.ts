/** Describes the steps of a run in words. Each line gets a weight, because the report shows only the important ones. */
import { withoutValues } from '../../base/sql/without-values.js';
import { renderer } from '../../base/outside-data.js';
import { shortened } from '../../base/words.js';
import { placePicker, type Place } from '../../user-code/user-code.js';
import type { TraceEvent } from '../../contract/index.js';
import { areInConflict } from './gates/gate.js';
import { advisoryLocks } from './gates/sql-access.js';
import type { Confirmed } from './pair.js';
import type { Run, Step } from './record.js';
import { writeAfterRefusal } from './retry.js';
import { effectItem, itemsOf } from './rule/items.js';

export interface Line {
  /** Number of steps before the line. */
  readonly at: number;
  readonly caller: number;
  readonly job?: string | undefined;
  readonly text: string;
  readonly kind: TraceEvent['kind'];
  readonly place?: Place | undefined;
  /** Lines with the lowest weight are left out first. */
  readonly weight: number;
}

const longestReply = 44;
const longestName = 31;

const isTime = (value: string): boolean => /^"?\d{4}-\d\d-\d\d/.test(value);
const tableOf = ({ access }: Step): string => access.target.split(' ')[0]!;
export const stepText = ({ access: { verb, target }, server }: Step): string =>
  server === null ? target : `${verb} ${target}`.trim();

/** Like `stepText`, but renders the key or the name of the advisory lock. The result can contain marks. */
export function shownStep(step: Step): string {
  const { verb, names } = step.access;
  if (names === undefined) return stepText(step);
  const render = renderer();
  return [verb, ...names.map((name) => shortened(render('name', name), longestName))].join(' ');
}

/** Returns the columns to show for each table: those that the finding names, or else those that the calls change. */
function columnsOf({ run, suspicion: { focus, columns } }: Confirmed): ReadonlyMap<string, readonly string[]> {
  const all = new Map<string, readonly string[]>();
  for (const { name, fields } of itemsOf(run).filter(({ change }) => change === 'changed'))
    all.set(name, [...(all.get(name) ?? []), ...[...fields].flatMap(([path, value]) => (isTime(value) ? [] : path))]);
  if (columns !== undefined) all.set(focus[0]!, columns);
  return new Map([...all].map(([name, paths]) => [name, paths.map((path) => path.split(/[.[]/)[0]!)]));
}

function replyText({ access, result }: Step, columns: readonly string[] = []): string {
  const row = [...(result?.row ?? [])];
  if (access.writes.includes(advisoryLocks)) return result?.error == null ? (row[0]?.[1] ?? '') : result.text;
  const [first, second] = row
    .filter(([name, value]) => columns.includes(name) || (row.length === 1 && !isTime(value)))
    .map(([name, value]) => `${name}: ${value || '""'}`);
  if (first === undefined || result?.hasSeveralRows) return result?.text ?? '';
  return second === undefined || first.length + second.length > longestReply ? first : `${first}, ${second}`;
}

/**
 * Returns the main steps of a race. For each switch, these are two steps of the suspended call: its last step before
 * the switch (usually a read), and its first write or effect afterwards. Only steps that pass `isInFocus` count.
 */
function coreOf({ steps, switchedAt }: Run, isInFocus: (step: Step) => boolean): Set<Step | undefined> {
  return new Set(
    switchedAt.flatMap((at) => {
      const isOwn = (step: Step): boolean => step.caller === steps[at - 1]?.caller && isInFocus(step);
      return [
        steps.slice(0, at).findLast(isOwn),
        steps.slice(at).find((step) => isOwn(step) && (step.server === null || step.access.writes.length > 0)),
      ];
    }),
  );
}

/** Returns a function that picks the most specific source line of a step. */
export function placeFinder({ steps }: Run): (step: Step | undefined) => Place | undefined {
  const pick = placePicker(steps.map((step) => [effectItem(stepText(step)).source, step.places]));
  return (step) => step && pick(step.places);
}

/**
 * Corrects the source lines of SQL statements. A full pool sends a queued statement from the callback of an earlier one,
 * so the statement gets the lines of that one. A run of one call has no queue, and shows the true lines.
 */
export function withOwnPlaces(run: Run, alone: Run): Run {
  const sqlOf = ({ commands }: Step): string => commands.map(([sql]) => withoutValues(sql!)).join();
  const linesOf = ({ places }: Step): string => JSON.stringify(places);
  const steps = run.steps.map((step) => {
    const fromThere = alone.steps.filter((one) => linesOf(one) === linesOf(step));
    if (step.server !== 'PostgreSQL' || fromThere.length === 0) return step;
    const same = alone.steps.filter((one) => sqlOf(one) === sqlOf(step));
    if (fromThere.some((one) => same.includes(one))) return step;
    return { ...step, places: new Set(same.map(linesOf)).size === 1 ? same[0]!.places : [] };
  });
  return { ...run, steps };
}

function lockRoleOf(step: Step, { earlyRelease }: Confirmed['suspicion']): 'acquires' | 'releases' | null {
  if (step === earlyRelease?.release) return 'releases';
  return earlyRelease?.acquires.includes(step) ? 'acquires' : null;
}

export function stepLines(found: Confirmed, callers: readonly number[]): Line[] {
  const { run, suspicion } = found;
  const { focus, until } = suspicion;
  const columns = columnsOf(found);
  const placeOf = placeFinder(run);
  const isAmong = (names: readonly string[], name: string): boolean =>
    names.includes(name) || names.includes(effectItem(name).source);
  const nameOf = (step: Step): string => (step.server === null ? step.text : tableOf(step));
  const isFirstFocus = (step: Step): boolean => isAmong(focus.slice(0, 1), nameOf(step));
  const core = coreOf(run, isFirstFocus);
  if (run.retriedAt !== null) core.add(writeAfterRefusal(run.steps));
  const lastSwitch = run.switchedAt.at(-1) ?? run.fault?.at ?? 0;
  const textOf = (step: Step): string => {
    if (step.hasQueued) return 'queues a job';
    const isWaiting = step.answeredAt !== undefined || step.result === null;
    const reply = step.server === null ? '' : isWaiting ? 'waits' : replyText(step, columns.get(tableOf(step)));
    return `${shownStep(step)}${reply === '' ? '' : ` → ${reply}`}`;
  };
  const keyOf = (step: Step): string => `${step.job ?? step.caller} ${textOf(step)}`;
  const seen = new Map<string, number>(
    [...core].flatMap((step) => (step === undefined ? [] : [[keyOf(step), 1] as const])),
  );
  return run.steps.slice(0, until).flatMap((step, at): Line[] => {
    const { caller, job, access, server, result, answeredAt } = step;
    if (!callers.includes(caller)) return [];
    const isInFocus = [nameOf(step), ...access.writes].some((name) => isAmong(focus, name));
    const isContested = run.steps.some((other) => other.caller !== caller && areInConflict(access, other.access));
    const isWrite = access.writes.length > 0;
    const isLock = isWrite && (server === 'Redis' || access.changes.length === 0);
    const isAtSwitch = run.switchedAt.includes(at + 1) && core.has(undefined);
    const repeats = core.has(step) ? 0 : (seen.get(keyOf(step)) ?? 0);
    if (!core.has(step)) seen.set(keyOf(step), repeats + 1);
    const weight =
      3 * Number(isInFocus) +
      2 * Number(isFirstFocus(step)) +
      2 * Number(isContested) +
      Number(isLock) +
      3 * Number(core.has(step) || isAtSwitch || answeredAt !== undefined || result?.error !== null) +
      Number(isWrite) / 2 -
      3 * repeats -
      Math.abs(at - lastSwitch) / (10 * run.steps.length);
    const line = { at, caller, job, text: textOf(step), kind: 'command', place: placeOf(step), weight } as const;
    const role = lockRoleOf(step, suspicion);
    if (role !== null) return [{ ...line, text: `${line.text} (${role})`, weight: Infinity }];
    if (answeredAt === undefined || answeredAt > (until ?? Infinity)) return [line];
    const reply = replyText(step, columns.get(tableOf(step)));
    const end = result?.error == null ? `resumes${reply && ` → ${reply}`}` : result.text;
    return [line, { at: answeredAt - 0.5, caller, job, text: end, kind: 'client', weight }];
  });
}
