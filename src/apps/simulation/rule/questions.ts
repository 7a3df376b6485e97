/** Finds outcomes that a sequential run can give too, but that users rarely want. */
import { hasTakenEffect, type Run, type Step } from '../record.js';
import { contrastOf } from './contrast.js';
import { differenceOf, sizeOf } from './difference.js';
import { effectItem } from './items.js';
import type { Outcome } from './noise.js';
import type { Suspicion } from './suspicion.js';

/** Asks about a call that checks, and leaves the write to its job. A second call then passes the same check. */
export function extraJobQuestion({ run, items }: Outcome, whole: readonly Outcome[]): Suspicion | null {
  const queuedBy = ({ jobs }: Run): number => jobs.filter(({ unit }) => /^[AB]\.\d+$/.test(unit)).length;
  if (queuedBy(run) < 2) return null;
  const differences = whole.map((one) => differenceOf(items, one.items));
  if (whole.some((one, at) => queuedBy(one.run) >= queuedBy(run) || sizeOf(differences[at]!) === 0)) return null;
  const contrast = contrastOf(
    differences[0]!,
    items,
    whole.map((one) => one.items),
  );
  return { ...contrast, name: 'leftovers', rule: 'only-at-once', inTurn: `queue fewer jobs, and ${contrast.inTurn}` };
}

const isTake = (step: Step): boolean =>
  step.server === 'Redis' &&
  hasTakenEffect(step) &&
  (typeof step.result!.change === 'object' || step.commands.flat().some((word) => /^(set)?nx$/i.test(word)));

/** Asks about a lock that a call keeps, although the same call releases it when it runs first. */
export function leftLockQuestion({ run, items }: Outcome, whole: readonly Outcome[]): Suspicion | null {
  for (const { name, source, ttlMs } of items.filter(({ kind, change }) => kind === 'key' && change !== 'removed')) {
    const take = run.steps.findLast((step) => step.access.changes.includes(name) && hasTakenEffect(step));
    if (take === undefined || !isTake(take)) continue;
    const usual = whole[take.caller]!.run.steps.filter(
      ({ caller, access }) => caller === take.caller && access.changes.some((key) => effectItem(key).source === source),
    );
    const last = usual.at(-1);
    const isReleased =
      last?.result?.change === 'deleted' || last?.commands.some(([verb]) => /^(del|unlink)$/i.test(verb!));
    if (!isReleased || !usual.some(isTake)) continue;
    const time = ttlMs === undefined ? 'permanently' : `for ${Math.ceil(ttlMs / 1000)} s`;
    const atOnce = `leave the lock ${name} held ${time}, although ${run.calls[take.caller]!.name} releases it when it runs first`;
    return { name: 'leftovers', rule: 'leftover', subject: 'two calls', atOnce, focus: [source], ignore: [source] };
  }
  return null;
}
