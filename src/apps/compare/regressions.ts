/** Finds the changes of costs that a reviewer would stop. */
import { callCosts, heldMs, roundTripMs, type CallCosts, type Hold, type Regression, type Sent } from './document.js';
import { isRise } from '../../contract/index.js';
import { callsOf } from '../simulation/test-case.js';

/** Returns the name of a regression for `--accept`, and the figure that its size limits. */
export function acceptTarget(
  { cost, call }: Regression,
  calls: readonly CallCosts[],
): { name: string; figure: number | null } {
  const costs = calls.find(({ name }) => name === call);
  return {
    name: `${cost}:${callsOf({ calls: [{ name: call }] })}`,
    figure: costs === undefined ? null : callCosts[cost].of(costs),
  };
}

/** Returns the hold of the baseline with the same name. Otherwise the longest one that is gone, because a lock can be renamed. */
export function counterpartOf({ name, kind }: Hold, old: CallCosts, now: CallCosts): Hold | null {
  const gone = old.holds.filter((one) => one.kind === kind && now.holds.every((other) => other.name !== one.name));
  return old.holds.find((one) => one.name === name) ?? gone.sort((a, b) => heldMs(b) - heldMs(a))[0] ?? null;
}

/** Returns the request whose new repetitions are at least half of the added time. */
function causeOf(hold: Hold, before: Hold): Sent | null {
  const countIn = ({ requests }: Hold, { text }: Sent): number =>
    requests.reduce((sum, one) => sum + (one.text === text ? one.count : 0), 0);
  const addedMs = (one: Sent): number =>
    roundTripMs * Math.min(one.count, countIn(hold, one) - countIn(before, one), hold.roundTrips - before.roundTrips);
  return (
    hold.requests
      .toSorted((a, b) => addedMs(b) - addedMs(a))
      .find((one) => 2 * addedMs(one) >= heldMs(hold) - heldMs(before)) ?? null
  );
}

/** Returns an effect that now happens within this kind of hold. One that has only got another name does not count. */
function movedEffect(kind: Hold['kind'], old: CallCosts, now: CallCosts): string | undefined {
  const [before, after] = [old, now].map(({ effects }) =>
    effects.flatMap(({ text, within }) => (within.includes(kind) ? text : [])),
  ) as [string[], string[]];
  const more = after.filter(
    (text) => after.filter((one) => one === text).length > before.filter((one) => one === text).length,
  );
  return (
    more.find((text) => old.effects.some((one) => one.text === text)) ??
    (after.length > before.length ? more[0] : undefined)
  );
}

export function regressionsOf(baseline: readonly CallCosts[], candidate: readonly CallCosts[]): readonly Regression[] {
  return candidate.flatMap((now) => {
    const old = baseline.find(({ name }) => name === now.name);
    // A call that fails has not done all of its work.
    if (old === undefined || (old.failure === null) !== (now.failure === null)) return [];
    const found: Regression[] = [];
    for (const hold of now.holds.toSorted((a, b) => a.kind.localeCompare(b.kind))) {
      const before = counterpartOf(hold, old, now);
      const add = (cost: Regression['cost'], cause: Sent | null): void => {
        if (found.every((one) => one.cost !== cost))
          found.push({ cost, call: now.name, hold, before, cause, excuse: null });
      };
      const moved = hold.effects.find(({ text }) => text === movedEffect(hold.kind, old, now));
      if (moved !== undefined) add('cost.heldEffects', moved);
      const isLonger = before !== null && isRise(callCosts['cost.hold'], 1000 * heldMs(before), 1000 * heldMs(hold));
      if (hold.kind === 'lock' && isLonger) add('cost.hold', causeOf(hold, before));
      const waitsAnew = (call: string): boolean =>
        baseline.some(({ name }) => name === call) && old.holds.every(({ blocks }) => !blocks.includes(call));
      if (hold.blocks.some(waitsAnew)) add('cost.sharedLocks', null);
    }
    return found;
  });
}
