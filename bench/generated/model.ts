/** Draws small apps, and labels them by playing all orders in memory. Shares no code with the judge. */
import type { Random } from '../../src/base/random.js';

/** `set` writes the value that was read plus the amount, and `add` lets the server add it. `take` ignores a refusal. */
export type Action = 'wait' | 'try' | 'take' | 'read' | 'guard' | 'set' | 'add' | 'effect' | 'release';

export interface ModelCall {
  readonly amount: number;
  readonly lock: 0 | 1;
  readonly actions: readonly Action[];
  /** True if a success is answered with the new value. */
  readonly tellsValue: boolean;
}

/** Calls that change one number, which their guards keep between 0 and `highest`. */
export interface ModelApp {
  readonly first: number;
  readonly calls: readonly ModelCall[];
}

export const highest = 12;
export const pick = <const T>(random: Random, all: readonly T[]): T => all[Math.floor(random() * all.length)]!;

function drawCall(random: Random, maySlip: boolean): ModelCall {
  const [lock, write] = [pick(random, ['wait', 'try']), pick(random, ['set', 'add'])];
  const read = pick<Action[]>(random, [['read'], ['read', 'guard'], ['read', 'guard']]);
  const work = pick<Action[]>(random, [[write], [write], [write, 'effect'], ['effect', write]]);
  const sound: Action[][] = [
    [lock, ...read, ...work, 'release'],
    [lock, ...read, write, 'release', 'effect'],
    [...read, lock, ...read, ...work, 'release'],
  ];
  const slips: Action[][] = [
    [...read, ...work],
    [...read, lock, ...work, 'release'],
    [...read, lock, 'read', ...work, 'release'],
    [lock, ...read, 'release', ...work],
    [lock, ...read, 'release', 'wait', ...work, 'release'],
    ['take', ...read, ...work, 'release'],
  ];
  return {
    amount: pick(random, [-5, -3, 1, 5]),
    lock: maySlip && random() < 0.2 ? 1 : 0,
    actions: pick(random, maySlip ? [...slips, sound[0]!] : sound),
    tellsValue: random() < 0.4,
  };
}

export function drawApp(random: Random): ModelApp {
  const calls = [drawCall(random, random() < 0.6), ...(random() < 0.4 ? [drawCall(random, false)] : [])];
  return { first: pick(random, [5, 6, 7]), calls };
}

interface State {
  value: number;
  readonly holders: (number | null)[];
  readonly callers: { at: number; seen: number; effects: number; answer: string | null }[];
}

/** Returns the state after the next action of a caller. Null if it has ended, or must wait. */
function stepped(before: State, calls: readonly ModelCall[], caller: number): State | null {
  const state = { ...before, holders: [...before.holders], callers: before.callers.map((one) => ({ ...one })) };
  const [own, { actions, amount, lock, tellsValue }] = [state.callers[caller]!, calls[caller]!];
  const action = actions[own.at];
  const isFree = state.holders[lock] === null;
  if (own.answer !== null || (action === 'wait' && !isFree)) return null;
  if (isFree && (action === 'wait' || action === 'try' || action === 'take')) state.holders[lock] = caller;
  if (action === 'try' && !isFree) own.answer = 'busy';
  if (action === 'read') own.seen = state.value;
  if (action === 'guard' && (own.seen + amount < 0 || own.seen + amount > highest)) own.answer = 'no';
  if (action === 'set' || action === 'add') state.value = (action === 'set' ? own.seen : state.value) + amount;
  if (action === 'effect') own.effects += 1;
  if ((own.at += 1) === actions.length) own.answer ??= `done ${tellsValue ? own.seen + amount : ''}`;
  if ((action === 'release' || own.answer !== null) && state.holders[lock] === caller) state.holders[lock] = null;
  return state;
}

/** Returns all states in which the calls can end, if a call that could go on is interrupted at most `switches` times. */
function endsOf(calls: readonly ModelCall[], value: number, switches: number): readonly State[] {
  const [seen, ends] = [new Set<string>(), [] as State[]];
  const visit = (state: State, last: number, left: number): void => {
    const key = JSON.stringify([state, left < Infinity && [last, left]]);
    if (left < 0 || seen.has(key)) return;
    seen.add(key);
    const next = calls.map((_, caller) => stepped(state, calls, caller));
    if (next.every((one) => one === null)) ends.push(state);
    for (const [caller, one] of next.entries())
      if (one !== null) visit(one, caller, left - Number(caller !== last && next[last] != null));
  };
  visit(
    { value, holders: [null, null], callers: calls.map(() => ({ at: 0, seen: 0, effects: 0, answer: null })) },
    -1,
    switches,
  );
  return ends;
}

/** Returns whether the calls can end as they cannot one after the other. A call that was told "busy" is left out. */
function canBreak(calls: readonly ModelCall[], first: number, switches: number): boolean {
  const textOf = ({ value, callers }: State): string =>
    JSON.stringify([value, callers.flatMap(({ effects, answer }) => (answer === 'busy' ? [] : [effects, answer]))]);
  return endsOf(calls, first, switches).some((end) => {
    const served = calls.filter((_, caller) => end.callers[caller]!.answer !== 'busy');
    return !endsOf(served, first, 0).map(textOf).includes(textOf(end));
  });
}

/** Broken: with two calls and two switches. Correct: also with three calls in any order, from any first value. */
export function labelOf({ first, calls }: ModelApp): 'broken' | 'correct' | 'neither' {
  const pairs = calls.flatMap((one, at) => calls.slice(at).map((other) => [one, other]));
  if (pairs.some((pair) => canBreak(pair, first, 2))) return 'broken';
  const groups = [...pairs, ...calls.flatMap((one) => calls.map((other) => [one, one, other]))];
  const values = Array.from({ length: highest + 1 }, (_, value) => value);
  return groups.some((group) => values.some((value) => canBreak(group, value, Infinity))) ? 'neither' : 'correct';
}
