/** Draws small apps, and labels them by running all orders in memory. Shares no code with the evaluation. */
import type { Random } from '../../src/base/random.js';

/** `set` writes the value that was read plus the amount, and `add` lets the server add it. `take` ignores a refusal. */
export type Action = 'wait' | 'try' | 'take' | 'read' | 'guard' | 'set' | 'add' | 'effect' | 'release' | 'sleep';

export interface ModelCall {
  readonly amount: number;
  readonly lock: 0 | 1;
  readonly actions: readonly Action[];
  /** True if a success is answered with the new value. */
  readonly tellsValue: boolean;
  /** True if its lock expires during its sleep. */
  readonly hasShortLease?: boolean;
  /** True if a queued job does the actions, so that nobody sees its answer. */
  readonly isQueued?: boolean;
}

/** Calls that change one number, which their guards keep between 0 and `highest`. */
export interface ModelApp {
  readonly first: number;
  readonly calls: readonly ModelCall[];
}

export const highest = 12;
/** In units of time. Other actions take none. */
export const [sleepTime, leaseTime] = [3, 2];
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

function withTime(call: ModelCall, random: Random): ModelCall {
  const [sleeps, isQueued] = pick(random, [
    [true, false],
    [true, true],
    [false, true],
  ]);
  const at = 1 + Math.floor(random() * (call.actions.length - 1));
  return {
    ...call,
    isQueued,
    ...(sleeps && { actions: call.actions.toSpliced(at, 0, 'sleep'), hasShortLease: random() < 0.5 }),
  };
}

/** @param hasTime True to give the first call a sleep, a lease or a queue. */
export function drawApp(random: Random, hasTime: boolean): ModelApp {
  const calls = [
    drawCall(random, random() < (hasTime ? 0.35 : 0.6)),
    ...(random() < 0.4 ? [drawCall(random, false)] : []),
  ];
  if (hasTime) calls[0] = withTime(calls[0]!, random);
  return { first: pick(random, [5, 6, 7]), calls };
}

interface State {
  value: number;
  readonly holders: (number | null)[];
  readonly callers: { at: number; seen: number; effects: number; sleeps: number; answer: string | null }[];
}

const copyOf = (state: State): State => ({
  ...state,
  holders: [...state.holders],
  callers: state.callers.map((one) => ({ ...one })),
});

function later(before: State, calls: readonly ModelCall[]): State {
  const state = copyOf(before);
  for (const [caller, own] of state.callers.entries()) {
    const { lock, hasShortLease } = calls[caller]!;
    if (
      own.sleeps > 0 &&
      (own.sleeps -= 1) === sleepTime - leaseTime &&
      hasShortLease &&
      state.holders[lock] === caller
    )
      state.holders[lock] = null;
  }
  return state;
}

/** Returns the state after the next action of a caller. Null if it has ended, or must wait. */
function stepped(before: State, calls: readonly ModelCall[], caller: number): State | null {
  const state = copyOf(before);
  const [own, { actions, amount, lock, tellsValue }] = [state.callers[caller]!, calls[caller]!];
  const action = actions[own.at];
  const isFree = state.holders[lock] === null;
  if (own.answer !== null || own.sleeps > 0 || (action === 'wait' && !isFree)) return null;
  if (isFree && (action === 'wait' || action === 'try' || action === 'take')) state.holders[lock] = caller;
  if (action === 'try' && !isFree) own.answer = 'busy';
  if (action === 'sleep') own.sleeps = sleepTime;
  if (action === 'read') own.seen = state.value;
  if (action === 'guard' && (own.seen + amount < 0 || own.seen + amount > highest)) own.answer = 'no';
  if (action === 'set' || action === 'add') state.value = (action === 'set' ? own.seen : state.value) + amount;
  if (action === 'effect') own.effects += 1;
  if ((own.at += 1) === actions.length) own.answer ??= `done ${tellsValue ? own.seen + amount : ''}`;
  if ((action === 'release' || own.answer !== null) && state.holders[lock] === caller) state.holders[lock] = null;
  return state;
}

/** Returns all states in which the calls can end, if a call that could go on is interrupted at most `switches` times. With 0, no calls overlap. */
function endsOf(calls: readonly ModelCall[], value: number, switches: number): readonly State[] {
  const [seen, ends] = [new Set<string>(), [] as State[]];
  const visit = (state: State, last: number, left: number): void => {
    const key = JSON.stringify([state, left < Infinity && [last, left]]);
    if (left < 0 || seen.has(key)) return;
    seen.add(key);
    const isAtWork = state.callers.map(({ at, answer }) => at > 0 && answer === null);
    const next = calls.map((_, caller) =>
      switches === 0 && isAtWork.includes(true) && !isAtWork[caller] ? null : stepped(state, calls, caller),
    );
    if (state.callers.every(({ answer }) => answer !== null)) ends.push(state);
    // Time passes only while no call that has begun can go on.
    if (
      state.callers.some(({ sleeps }) => sleeps > 0) &&
      next.every((one, caller) => one === null || !isAtWork[caller])
    )
      visit(later(state, calls), -1, left);
    for (const [caller, one] of next.entries())
      if (one !== null) visit(one, caller, left - Number(caller !== last && next[last] != null));
  };
  visit(
    {
      value,
      holders: [null, null],
      callers: calls.map(() => ({ at: 0, seen: 0, effects: 0, sleeps: 0, answer: null })),
    },
    -1,
    switches,
  );
  return ends;
}

/** Returns whether the calls can end as they cannot one after the other. A call that was told "busy" is left out. */
function canBreak(calls: readonly ModelCall[], first: number, switches: number): boolean {
  // To be broken, an app must show it. To be correct, it must also be right where nobody looks.
  const textOf = ({ value, callers }: State, of: readonly ModelCall[]): string =>
    JSON.stringify([
      value,
      callers.flatMap(({ effects, answer }, at) =>
        answer === 'busy' ? [] : [effects, of[at]!.isQueued && switches < Infinity ? '' : answer],
      ),
    ]);
  return endsOf(calls, first, switches).some((end) => {
    const served = calls.filter((_, caller) => end.callers[caller]!.answer !== 'busy');
    return !endsOf(served, first, 0).some((one) => textOf(one, served) === textOf(end, calls));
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
