/**
 * The rule for two calls: at once, they must end as they can one after the other. A refused call may be missing from that
 * order. Everything is compared, and a difference counts unless a named rule ignores it.
 */
import { isCallBug } from '../../../contract/finding-names.js';
import type { IgnoredDifference } from '../../../contract/index.js';
import { failureOf, type Run } from '../record.js';
import { letterOf } from '../test-case.js';
import { answerSuspicions } from './answers.js';
import { contrastOf } from './contrast.js';
import { differenceOf, isSameItem, isSameThing, sizeOf } from './difference.js';
import { ignoredDifferences, type Gap } from './ignored-differences.js';
import { laterSuspicion } from './experiments.js';
import type { Outcome } from './noise.js';
import { isRefused } from './refusals.js';
import type { Evidence, Suspicion } from './suspicion.js';
import { waitSuspicion } from './waits.js';
import { extraJobQuestion, leftLockQuestion } from './questions.js';

export const bothOrders = [
  [0, 1],
  [1, 0],
] as const;

type Context = Omit<Gap, 'item' | 'extra' | 'missing' | 'order'>;
type Ruled = Gap & { readonly rule?: IgnoredDifference['rule']; readonly isQuestion?: boolean };

/** Returns each difference from a sequential run, with the rule that ignores it. Skips keys if something else is wrong. */
async function gapsTo(order: Outcome, context: Context): Promise<readonly Ruled[]> {
  const { extra, missing } = differenceOf(context.actual.items, order.items);
  const gaps: Ruled[] = [];
  for (const item of [...extra, ...missing].sort((a, b) => Number(a.kind === 'key') - Number(b.kind === 'key'))) {
    if (gaps.some((one) => isSameThing(one.item, item) || (item.kind === 'key' && one.rule === undefined))) continue;
    const [here, there] = [extra, missing].map((all) => all.filter((one) => isSameThing(one, item)));
    let gap: Ruled = { ...context, order, item, extra: here!, missing: there! };
    for (const [rule, evaluate] of ignoredDifferences) {
      const ruling = gap.rule === undefined && (await evaluate(gap));
      if (ruling !== false) gap = { ...gap, rule, isQuestion: ruling === 'question' };
    }
    gaps.push(gap);
  }
  return gaps;
}

/** Describes the gravest difference from the two whole orders that no rule ignores. */
async function raceOf(context: Context, gaps: readonly Ruled[]): Promise<Suspicion> {
  const { actual, usual, allowed, evidence } = context;
  const open = gaps.filter(({ rule, order }) => rule === undefined && usual.slice(0, 2).includes(order));
  const [here, ...orders] = [actual, usual[0]!, usual[1]!].map(({ items }) =>
    items.filter((item) => open.some((one) => isSameThing(one.item, item))),
  );
  orders.sort((a, b) => sizeOf(differenceOf(here!, a)) - sizeOf(differenceOf(here!, b)));
  const contrast = contrastOf(differenceOf(here!, orders[0]!), here!, orders, (item) => evidence.isQueried(item));
  // The wrong answer of a later call explains a stale key better than its content does.
  const isStale = open.every(({ item }) => item.kind === 'key') && open.some(({ missing }) => missing.length === 0);
  const found: Suspicion = {
    name: 'race',
    ...contrast,
    ...(isStale && (await laterSuspicion(actual, allowed, evidence))),
  };
  const { fault, switchedAt } = actual.run;
  if (fault === null || fault.kind === 'pause-holder' || switchedAt.length > 0 || found.name !== 'race') return found;
  // The interrupted call may be rolled back, except for its effects.
  const [kept, ...more] = gaps.filter(({ rule, order }) => rule === undefined && order === allowed[2]);
  const isKept = kept?.item.kind === 'effect' && more.length === 0 && found.harm !== 'effects';
  const although = isKept ? `, although they ${contrastOf(kept, actual.items, [kept.order.items]).atOnce}` : '';
  const hasRightData = allowed.some((one) =>
    gaps.every(({ order, rule, item }) => order !== one || rule !== undefined || item.kind === 'effect'),
  );
  return {
    ...found,
    name: 'half-done',
    atOnce: found.atOnce + although,
    ...(hasRightData && { outcome: 'unavoidable' }),
  };
}

/** Returns a bug if the repeat of a failed call succeeds, although some work of a single call is missing altogether. */
function lostWork({ run, items }: Outcome, alone: Outcome, evidence: Evidence): Suspicion | null {
  const missing = alone.items.filter(
    (item) => item.ttlMs === undefined && !items.some((one) => one.kind === item.kind && one.source === item.source),
  );
  const { status = 0 } = Object(run.answers[1]?.value) as { status?: number };
  if (missing.length === 0 || run.answers[1] == null || failureOf(run.answers[1]) !== null || status >= 400)
    return null;
  const found = contrastOf({ extra: [], missing }, items, [alone.items], (item) => evidence.isQueried(item));
  return {
    ...found,
    name: 'half-done',
    outcome: 'lost',
    subject: 'the retry reports success for work that was never done: the two calls',
  };
}

function questionsOf({ rule, isQuestion, ...gap }: Ruled): readonly Suspicion[] {
  const { actual, order, item, evidence } = gap;
  const { inTurn, ...contrast } = contrastOf(gap, actual.items, [order.items]);
  const missing = order.answers.flatMap((one, caller) => (one === null ? letterOf(caller) : []));
  if (isQuestion && actual.run.fault === null) {
    const although = `${contrast.atOnce}, although ${missing.length === 2 ? 'both are' : `${missing[0]} is`} rejected`;
    return [
      { ...contrast, name: 'leftovers', rule: rule!, ...(missing.length === 0 ? { inTurn } : { atOnce: although }) },
    ];
  }
  evidence.excuse({
    rule: rule!,
    what: `${item.kind === 'row' ? '' : `the ${item.kind} `}${contrast.ignore.join(', ')}`,
    ignore: contrast.ignore,
  });
  return [];
}

export function checkSuspicion({ failedCheck }: Run): Suspicion | null {
  return failedCheck === null ? null : { name: 'check-fails', atOnce: `fail the check: ${failedCheck}`, focus: [] };
}

/** Returns the problems of a run of two calls, the gravest one first. */
export async function evaluatePair(run: Run, evidence: Evidence): Promise<readonly Suspicion[]> {
  const actual = evidence.noise.outcomeOf(run);
  if (run.fault?.kind === 'error' && run.switchedAt.length === 0 && run.hanging === null) {
    // A sender repeats only a call that has failed.
    if (run.answers[0] != null && failureOf(run.answers[0]) === null) return [];
    const lost = lostWork(actual, await evidence.inOrder([1]), evidence);
    if (lost !== null) return [lost];
  }
  const whole = [await evidence.inOrder(bothOrders[0]), await evidence.inOrder(bothOrders[1])];
  const isExact = ({ items }: Outcome): boolean => sizeOf(differenceOf(actual.items, items)) === 0;
  const answersLike = ({ answers }: Outcome, caller: number): boolean =>
    actual.answers[caller] != null && answers[caller] != null && isSameItem(answers[caller], actual.answers[caller]);
  let isPlain = whole.some((one) => isExact(one) && answersLike(one, 0) && answersLike(one, 1));
  const usual = isPlain ? whole : [...whole, await evidence.inOrder([0]), await evidence.inOrder([1])];
  const refused = isPlain ? [] : [0, 1].filter((caller) => isRefused(actual, caller, usual));
  const waited = waitSuspicion(run, {
    aloneMs: Math.max(...whole.map((one) => one.run.ms)) + (run.fault?.forMs ?? 0),
    postgres: evidence.postgres,
    // A call that finds its work already done writes nothing, but has not failed.
    isRefused: (caller) => refused.includes(caller) && !whole.some((one) => answersLike(one, caller)),
  });
  if (waited !== null && (run.hanging !== null || (isCallBug(waited.name) && run.fault !== null))) return [waited];
  const allowed = [
    ...whole,
    ...refused.map((caller) => usual[3 - caller]!),
    ...(refused.length === 2 ? [await evidence.inOrder([])] : []),
  ];
  const context = { actual, usual, allowed, refused, evidence };
  let fitting = allowed.filter(isExact);
  const isAnswered = (one: Outcome): boolean =>
    [0, 1].every((caller) => refused.includes(caller) || answersLike(one, caller));
  if (run.jobs.length > 0 && !fitting.some(isAnswered))
    for await (const other of evidence.otherOrders(refused)) {
      const order = evidence.noise.outcomeOf(other);
      if (isExact(order) && isAnswered(order)) {
        [fitting, isPlain] = [[order], refused.length === 0];
        for (const { name, unit } of run.jobs)
          if (other.skipped.includes(unit)) evidence.excuse({ rule: 'refusal', what: `${name} may do nothing` });
        break;
      }
      if (isExact(order)) fitting.push(order);
      if (
        allowed.every(
          (one) => one.run.skipped.join() !== other.skipped.join() || sizeOf(differenceOf(one.items, order.items)) > 0,
        )
      )
        allowed.push(order);
    }
  const gaps: Ruled[] = [];
  if (fitting.length === 0) {
    for (const order of allowed) gaps.push(...(await gapsTo(order, context)));
    const doubtsOf = (order: Outcome): number => gaps.filter((one) => one.order === order && one.isQuestion).length;
    fitting = allowed
      .filter((order) => gaps.every((one) => one.order !== order || one.rule))
      .sort((a, b) => doubtsOf(a) - doubtsOf(b));
  }
  const isNewCrash = run.crash !== null && whole.every((one) => one.run.crash === null);
  const failed = run.jobs.find(
    ({ name, error }) =>
      error !== null &&
      run.fault === null &&
      whole.every((one) => one.run.jobs.every((job) => job.name !== name || job.error === null)),
  );
  const found: readonly (Suspicion | null)[] = [
    waited,
    fitting.length === 0 ? await raceOf(context, gaps) : checkSuspicion(run),
    fitting.length > 0 && run.isHolding ? await laterSuspicion(actual, [...allowed, fitting[0]!], evidence) : null,
    ...gaps.filter(({ order }) => order === fitting[0]).flatMap(questionsOf),
    ...(run.fault === null ? [extraJobQuestion(actual, whole), leftLockQuestion(actual, whole)] : []),
    ...(fitting.length === 0 || isPlain ? [] : await answerSuspicions(context, fitting)),
    failed
      ? {
          name: 'throws',
          call: failed.name,
          atOnce: `make ${failed.name} throw "${failed.error!.slice(0, 100)}"`,
          focus: [],
        }
      : null,
    isNewCrash
      ? { name: 'crashes', atOnce: `crash the process with an unhandled error: ${run.crash}`, focus: [] }
      : null,
  ];
  const all = found.filter((one) => one !== null);
  return all.some(({ name }) => isCallBug(name)) ? all.filter(({ name }) => isCallBug(name)) : all;
}
