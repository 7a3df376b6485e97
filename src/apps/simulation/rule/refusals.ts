/** Decides whether a call was refused, as with the answer "busy". The outcome may then match a run without that call. */
import { noCallName } from '../app/protocol.js';
import { anything } from '../gates/gate.js';
import { failureOf, hasTakenEffect, type Run, type Step } from '../record.js';
import { agreeOn, differingPaths, isSameItem, sizeOf, unmatched } from './difference.js';
import { effectItem, itemsOf } from './items.js';
import type { Outcome } from './noise.js';

export const kindOf = ({ access }: Step): string =>
  `${access.verb} ${effectItem(access.changes[0] ?? access.target).source}`;
export const stepsOf = ({ steps }: Run, caller: number): readonly Step[] =>
  steps.filter((step) => step.caller === caller && step.job === undefined);

/** Returns the effects, and the writes that have changed something and were not rolled back. */
export function writesIn(steps: readonly Step[]): readonly Step[] {
  return steps.filter((step, at) => {
    const { server, access, connection } = step;
    if (server === null || access.changes.length === 0 || !hasTakenEffect(step)) return server === null;
    const end = steps
      .slice(at)
      .find((one) => one.connection === connection && ['commit', 'rollback'].includes(one.access.verb));
    return !end?.access.writes.includes(access.changes[0]!) || (end.access.verb === 'commit' && hasTakenEffect(end));
  });
}

/** Returns the writes of a call, without those that leave no trace in any of the `usual` runs, such as a lock. */
export function workOf(run: Run, caller: number, usual: readonly Outcome[]): readonly Step[] {
  const items = usual.flatMap((one) => itemsOf(one.run));
  const known = new Set(usual.flatMap((one) => one.run.steps.flatMap(({ access }) => access.changes)));
  const isData = (name: string): boolean =>
    items.some((one) => (known.has(name) ? one.name === name : one.source === effectItem(name).source));
  return writesIn(stepsOf(run, caller)).filter(
    ({ server, access, hasQueued }) =>
      server === null || hasQueued || access.writes.includes(anything) || access.changes.some(isData),
  );
}

/** Returns the kinds of writes and locks that were tried, and never with success. */
export function turnedDown(steps: readonly Step[]): readonly string[] {
  const tries = steps.filter(({ access }) => access.writes.length > 0);
  const nameOf = ({ access }: Step): string => `${access.verb} ${access.target}`;
  return tries.filter((step) => !tries.some((one) => nameOf(one) === nameOf(step) && hasTakenEffect(one))).map(kindOf);
}

/** @param usual The sequential runs: A before B, B before A, and any others. */
export function isRefused({ run, answers }: Outcome, caller: number, usual: readonly Outcome[]): boolean {
  const [answer, first, second] = [answers[caller], usual[caller]!, usual[1 - caller]!];
  // Otherwise, a lost update between two ticks would match a run without this lane and its tick.
  if (run.calls[caller]?.name === noCallName) return false;
  if (answer == null) return true;
  const [work, asFirst, asSecond] = [run, first.run, second.run].map((one) => workOf(one, caller, usual).map(kindOf));
  const hasDoneAll = work!.length > 0 && sizeOf(unmatched(work!, asFirst!)) === 0;
  const claimsSuccess = answer.fields.size > 0 && isSameItem(answer, first.answers[caller]!);
  if (failureOf(run.answers[caller]!) !== null) return !(hasDoneAll && failureOf(first.run.answers[caller]!) !== null);
  if (hasDoneAll || claimsSuccess) return false;
  if (differingPaths(answer, first.answers[caller]!).some((path) => !agreeOn(answer, second.answers[caller]!, path)))
    return true;
  // The answer tells nothing, as for a cron job that returns nothing. So the requests decide.
  const covers = (other: readonly string[]): boolean =>
    work!.length > 0 && unmatched(work!, other).missing.length === 0;
  const usuallyInVain = [first, second].flatMap((one) => turnedDown(stepsOf(one.run, caller)));
  if (answer.fields.size === 0 && first.answers[caller]!.fields.size === 0 && covers(asFirst!)) return false;
  return !covers(asSecond!) || turnedDown(stepsOf(run, caller)).some((kind) => !usuallyInVain.includes(kind));
}
