/**
 * Judges what calls leave in Redis. Many keys are caches, counters and locks, whose content may differ without harm. So
 * the content of a key is compared only if it holds primary data (see `holdsData`). A difference in any other key
 * counts only if it changes the answers or effects of calls that run afterwards, or if no sequential run leaves it.
 */
import type { Run } from '../record.js';
import { contrastOf, differenceOf, differingPaths, either, fieldText, sizeOf } from './difference.js';
import type { Item } from './items.js';
import { itemText, type Outcome } from './noise.js';
import { bookkeeping } from './refusals.js';
import type { Evidence, Suspicion } from './suspicion.js';

interface Order {
  readonly order: readonly number[];
  readonly run: Run;
  readonly outcome: Outcome;
}

const isWord = ([path]: readonly [string, string]): boolean => path.startsWith('#');
const isLasting = ({ keys }: Run, { name }: Item): boolean =>
  keys.some((key) => key.name === name && key.expiresInMs === null);
const nameOf = (item: Item): string => itemText({ ...item, fields: new Map([...item.fields].filter(isWord)) });

/**
 * Returns a suspicion about the keys that a story has left. Null if there is none.
 * @param possible The runs in `orders` that later calls are compared with.
 */
export async function judgeKeys(
  run: Run,
  story: Outcome,
  orders: readonly Order[],
  possible: readonly Order[],
  evidence: Evidence,
): Promise<Suspicion | null> {
  const timed = run.fault === null ? [] : timedKeys(run, story, orders);
  const steady = { ...story, keys: story.keys.filter((key) => !timed.includes(nameOf(key))) };
  return (
    keySuspicion(run, steady, orders) ??
    (timed.length > 0 ? null : await laterSuspicion(run, story, possible, evidence)) ??
    (await orphanSuspicion(run, steady, orders, evidence))
  );
}

/**
 * Returns the keys that may differ after a fault only because of their expiry. A fault lets time pass, so the window of
 * a rate limit can end. A fault can also leave a lock that expires later.
 */
function timedKeys(run: Run, story: Outcome, orders: readonly Order[]): readonly string[] {
  const expiring = orders.flatMap((order) =>
    order.outcome.keys.filter(({ name }) =>
      order.run.keys.some((key) => key.name === name && (key.expiresInMs ?? Infinity) <= run.ms),
    ),
  );
  const usual = new Set(orders.flatMap(({ outcome }) => outcome.keys.map(nameOf)));
  const unusual = story.keys.filter(
    (key) => !usual.has(nameOf(key)) && (key.change === 'removed' || !isLasting(run, key)),
  );
  return [...expiring, ...unusual].map(nameOf);
}

/**
 * Returns whether the key holds primary data: calls read it, or push to it as a queue, and it is not a cache. A key
 * counts as a cache if it expires and the run also uses PostgreSQL.
 */
function holdsData({ steps, keys }: Run, { name }: Item): boolean {
  const isCache =
    keys.find((key) => key.name === name)!.expiresInMs !== null && steps.some(({ server }) => server === 'PostgreSQL');
  const uses = steps.filter(({ server, access }) => server === 'Redis' && access.reads.includes(name));
  return !isCache && uses.some(({ access }) => !access.writes.includes(name) || /[lr]push|xadd/.test(access.verb));
}

/** Returns a race if a key with primary data has content that it has in none of the sequential runs. */
function keySuspicion(run: Run, story: Outcome, orders: readonly Order[]): Suspicion | null {
  for (const key of story.keys.filter((one) => one.change !== 'removed' && holdsData(run, one))) {
    const sameIn = ({ keys }: Outcome): readonly Item[] => keys.filter((one) => nameOf(one) === nameOf(key));
    const others = orders.filter(({ outcome }) => sameIn(outcome).length > 0);
    const differences = others.map(({ outcome }) => differenceOf(sameIn(story), sameIn(outcome)));
    if (others.length === 0 || differences.some((one) => sizeOf(one) === 0)) continue;
    const [path] = differingPaths(key, sameIn(others[0]!.outcome)[0]!);
    const usual = others
      .filter(({ order }, at) => at === 0 || order.length === 2)
      .map(({ outcome }) => sameIn(outcome));
    const isLonger = path?.startsWith('[') === true && usual[0]![0]!.fields.size !== key.fields.size;
    const textOf = (items: readonly Item[]): string =>
      path === undefined ? `${items.length} such keys` : isLonger ? entriesText(items[0]!) : fieldText(items[0]!, path);
    return {
      name: 'race',
      atOnce: `leave the key ${key.name} with ${textOf(sameIn(story))}`,
      inTurn: `leave ${either(usual.map(textOf))}`,
      focus: [key.source],
    };
  }
  return null;
}

/**
 * Returns a race if a call has written a key that the other call removes or prevents in every sequential run. An example
 * is the session of a user who is banned at the same time. Keys that expire, counters and caches do not count.
 */
async function orphanSuspicion(
  run: Run,
  story: Outcome,
  orders: readonly Order[],
  evidence: Evidence,
): Promise<Suspicion | null> {
  for (const key of story.keys.filter((one) => isLasting(run, one) && !bookkeeping.test(one.name))) {
    const isIn = ({ keys }: Outcome): boolean =>
      keys.some((one) => one.change !== 'removed' && nameOf(one) === nameOf(key));
    if (!isIn(story) || orders.some(({ outcome }) => isIn(outcome))) continue;
    const uses = run.steps.filter(({ server, access }) => server === 'Redis' && access.reads.includes(key.name));
    const writer = uses.findLast(({ access }) => access.writes.includes(key.name))?.caller;
    // A call that also reads the key may fill a cache, and a script may do that or increase a counter.
    const isCounterOrCache = uses.some(
      ({ caller, access }) =>
        caller === writer && (/incr|decr|pfadd|script/.test(access.verb) || !access.writes.includes(key.name)),
    );
    if (writer === undefined || isCounterOrCache) continue;
    if (isIn(evidence.noise.outcomeOf(await evidence.inOrder([writer], false))))
      return {
        name: 'race',
        atOnce: `leave what ${run.calls[writer]!.name} writes to the key ${key.name}`,
        inTurn: 'leave none of it',
        focus: [key.source],
      };
  }
  return null;
}

function entriesText({ fields }: Item): string {
  const count = new Set([...fields.keys()].flatMap((path) => /^\[\d+\]/.exec(path) ?? [])).size;
  return count === 1 ? '1 entry' : `${count} entries`;
}

/**
 * Compares the extra calls that ran after the story with those that ran after each sequential run. Returns the first
 * effect or answer field that matches no sequential run. Each extra call runs twice. A field that is not a number
 * counts only if it differs both times, because the first answer may just report a cold cache.
 */
function laterDifference(story: Outcome, orders: readonly Outcome[]): Omit<Suspicion, 'name'> | null {
  for (const [at, { answers, effects }] of story.later.entries()) {
    const others = orders.flatMap(({ later }) => later[at] ?? []);
    const { name } = answers[0]!;
    const differences = others.map((one) => differenceOf(effects, one.effects));
    if (others.length === 0) return null;
    if (differences.every((one) => sizeOf(one) > 0)) {
      const { atOnce, inTurn } = contrastOf(
        differences[0]!,
        effects,
        others.map((one) => one.effects),
      );
      return { atOnce: `make two later calls of ${name} ${atOnce}`, inTurn: `make them ${inTurn}`, focus: [] };
    }
    const isWrong = (path: string, turn: number): boolean =>
      others.every((one) => one.answers[turn]!.fields.get(path) !== answers[turn]!.fields.get(path));
    const path = differingPaths(answers[0]!, others[0]!.answers[0]!).find(
      (one) =>
        !bookkeeping.test(one) &&
        isWrong(one, 0) &&
        (isWrong(one, 1) || /^-?\d/.test(answers[0]!.fields.get(one) ?? '')),
    );
    if (path === undefined) continue;
    const usual = either(others.map((one) => fieldText(one.answers[0]!, path)));
    return {
      atOnce: `make a later ${name} answer ${fieldText(answers[0]!, path)}`,
      inTurn: `make it answer ${usual}`,
      focus: [],
    };
  }
  return null;
}

/**
 * Runs extra calls after the story if its keys match no sequential run, or if a session still holds a lock. Returns a
 * suspicion if these calls hang, or behave differently than after the sequential runs.
 */
async function laterSuspicion(
  run: Run,
  story: Outcome,
  orders: readonly Order[],
  evidence: Evidence,
): Promise<Suspicion | null> {
  const differences = orders.map(({ outcome }) => differenceOf(story.keys, outcome.keys));
  if (!run.isHolding && differences.some((one) => sizeOf(one) === 0)) return null;
  const singles: Run[] = [];
  for (const { order } of orders) singles.push(await evidence.inOrder(order, true));
  const again = await evidence.withLater();
  if (singles.some(({ hanging }) => hanging !== null)) return null;
  if (again.hanging !== null)
    return { name: 'deadlock', atOnce: `let a later ${again.hanging} wait for ever`, focus: [] };
  const found = laterDifference(
    evidence.noise.outcomeOf(again),
    singles.map((one) => evidence.noise.outcomeOf(one)),
  );
  if (found === null)
    for (const key of story.keys.filter(
      (one) => isLasting(run, one) && differences.every(({ extra }) => extra.includes(one)),
    ))
      evidence.noise.unjudgedKeys.add(key.source);
  const focus = differences[0]!.extra.map(({ source }) => source);
  return found && { ...found, name: 'race', focus };
}
