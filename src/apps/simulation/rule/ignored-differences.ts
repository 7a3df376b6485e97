/** The rules that ignore a difference in effects, rows or keys. docs/calls-rules.md lists them. None reads a name. */
import type { IgnoredDifference } from '../../../contract/index.js';
import { anything } from '../gates/gate.js';
import type { Step } from '../record.js';
import {
  agreeOn,
  differenceOf,
  differingPaths,
  isPresentTime,
  isSameItem,
  isSameThing,
  isSameValue,
  sizeOf,
  timeIn,
  type Difference,
} from './difference.js';
import { cacheTest, laterSuspicion } from './experiments.js';
import { entriesOf, type Item } from './items.js';
import type { Outcome } from './noise.js';
import { kindOf, stepsOf } from './refusals.js';
import type { Evidence } from './suspicion.js';

/** The difference in one thing between a test case and one sequential run. */
export interface Gap extends Difference {
  /** The first of the items that differ. */
  readonly item: Item;
  readonly actual: Outcome;
  readonly order: Outcome;
  /** The sequential runs: A before B, B before A, A alone, and B alone. */
  readonly usual: readonly Outcome[];
  /** The sequential runs that the test case may match. */
  readonly allowed: readonly Outcome[];
  readonly refused: readonly number[];
  readonly evidence: Evidence;
}

/** `question` if the difference may or may not be harmless. */
type Ruling = 'harmless' | 'question' | false;

const touches = ({ server, text, access }: Step, { name }: Item): boolean =>
  server === null ? text === name : access.writes.includes(name) || access.writes.includes(anything);
const versionsOf = ({ usual, item }: Gap): readonly Item[] =>
  usual.flatMap(({ items }) => items.filter((one) => isSameThing(one, item)));
const refusedWriter = ({ actual, refused, item }: Gap): number | undefined =>
  refused.find((caller) =>
    stepsOf(actual.run, caller).some((step) => touches(step, item) && step.result?.error === null),
  );

function expiry(gap: Gap): Ruling {
  const { extra, missing, actual, order, item } = gap;
  const mayHaveExpired = [...extra, ...missing].some(
    ({ ttlMs = Infinity }) => ttlMs <= Math.max(actual.run.ms, order.run.ms),
  );
  const isLeftByFault = actual.run.fault !== null && item.ttlMs !== undefined && versionsOf(gap).length === 0;
  return (mayHaveExpired || isLeftByFault) && 'harmless';
}

function timeStamp({ extra: [here], missing: [there], item: { before } }: Gap): Ruling {
  if ([here, there].some((one) => one !== undefined && one.change !== 'changed')) return false;
  const stamps = (one: Item | undefined, other: Item | undefined, path: string): boolean =>
    timeIn(before?.get(path)) !== null &&
    isPresentTime(one?.fields.get(path)) &&
    isSameValue(other?.fields.get(path) ?? before!.get(path), before!.get(path));
  const rest = differingPaths(here, there).filter((path) => !stamps(here, there, path));
  return rest.length === 0 ? 'harmless' : rest.every((path) => stamps(there, here, path)) && 'question';
}

function onlyAtOnce(gap: Gap): Ruling {
  const { item, usual } = gap;
  const isNewKind = usual.every(({ items }) =>
    items.every(({ kind, source }) => kind !== item.kind || source !== item.source),
  );
  return (
    isNewKind &&
    (item.kind === 'effect' ? refusedWriter(gap) !== undefined : item.kind === 'row' && item.change === 'added') &&
    'question'
  );
}

/** Returns whether a refused call has added the row of a success once too often, after a look at that table or blindly. */
function hasDoneItsWork({ item, extra, actual, usual }: Gap, caller: number): boolean {
  const first = usual[caller]!;
  const isTooMuch = (row: Item): boolean =>
    usual[2 + caller]!.items.some((one) => isSameItem(one, row)) &&
    differenceOf(actual.items, usual[1 - caller]!.items).extra.some((one) => isSameItem(one, row));
  const steps = stepsOf(actual.run, caller);
  const hasLooked = steps
    .slice(0, steps.findIndex((step) => step.access.changes.includes(item.name)) + 1)
    .some(({ access }) => access.queries.includes(item.name));
  const hasGoneOn =
    steps.map(kindOf).join() === stepsOf(first.run, caller).map(kindOf).join() &&
    isSameItem(actual.answers[caller]!, first.answers[caller]!);
  return extra.some(isTooMuch) && (hasLooked || hasGoneOn);
}

function leftover(gap: Gap): Ruling {
  const { item, extra, missing, actual, order } = gap;
  const [caller, versions] = [refusedWriter(gap), versionsOf(gap)];
  if (actual.run.steps.some((step) => order.run.skipped.includes(step.job!) && touches(step, item)))
    return item.kind === 'row' && item.change === 'added' && missing.length === 0 && 'question';
  if (caller === undefined || order.answers[caller] !== null || item.kind === 'effect') return false;
  // After a fault, the user wants to know what the interrupted call has written.
  if (actual.run.fault !== null && item.ttlMs === undefined) return false;
  if (item.kind === 'key') return extra.length > 0 && differenceOf(extra, versions).extra.length === 0 && 'question';
  if (item.change === 'added') return missing.length === 0 && !hasDoneItsWork(gap, caller) && 'question';
  // Each column that the other call has changed must still have a value from some sequential run.
  const isKept = (path: string): boolean =>
    extra[0]?.fields.has(path) === true && versions.some((one) => agreeOn(one, extra[0], path));
  return missing.every(({ change, fields }) => change === 'changed' && [...fields.keys()].every(isKept)) && 'question';
}

function listOrder({ item, extra, missing }: Gap): Ruling {
  return (
    item.kind === 'key' &&
    extra.length === missing.length &&
    sizeOf(differenceOf(extra.flatMap(entriesOf), missing.flatMap(entriesOf))) === 0 &&
    'question'
  );
}

async function cache({ item, extra, missing, actual, order, evidence }: Gap): Promise<Ruling> {
  if (item.kind !== 'key' || !evidence.isQueried(item)) return false;
  // One side is not enough, because a counter at 0 also acts like a missing key.
  for (const [holder, [key]] of [
    [actual, extra],
    [order, missing],
  ] as const) {
    if (key === undefined ? !item.isOld : key.change === 'removed') continue;
    const found = await cacheTest(holder, key ?? item, evidence);
    // An app can drop an entry by using another name from now on.
    if (found === 'unused' ? item.ttlMs === undefined || extra.length === missing.length : found === 'data')
      return false;
  }
  return 'harmless';
}

async function unreadKey(gap: Gap): Promise<Ruling> {
  const { item, actual, order, allowed, usual, evidence } = gap;
  if (
    item.kind !== 'key' ||
    (evidence.isQueried(item) && (versionsOf(gap).length > 0 || refusedWriter(gap) === undefined))
  )
    return false;
  const verbs = [actual, order]
    .flatMap(({ run }) => run.steps.filter((step) => touches(step, item)).map(({ access }) => access.verb))
    .join();
  const [inAB, inBA, ...alone] = usual.map(({ items }) =>
    items.some((one) => isSameThing(one, item) && one.change !== 'removed'),
  );
  // An example is the session of a user who is banned at the same time.
  const outlivesBoth =
    item.ttlMs === undefined && !inAB && !inBA && alone.includes(true) && !/incr|decr|pfadd|script/.test(verbs);
  const isQueue = /[lr]push|xadd/.test(verbs) && (inAB || inBA) && refusedWriter(gap) === undefined;
  return !outlivesBoth && !isQueue && (await laterSuspicion(actual, allowed, evidence)) === null && 'question';
}

/** In the order in which they are tried. The last two run further test cases. */
export const ignoredDifferences: readonly (readonly [
  IgnoredDifference['rule'],
  (gap: Gap) => Ruling | Promise<Ruling>,
])[] = [
  ['expiry', expiry],
  ['time-stamp', timeStamp],
  ['only-at-once', onlyAtOnce],
  ['leftover', leftover],
  ['list-order', listOrder],
  ['cache', cache],
  ['unread-key', unreadKey],
];
