/** Weighs the costs of waiting against each other, because a lock can lower one of them at the expense of another. */
import type { CostChange } from '../../../contract/baseline.js';
import type { Check, State } from './checks.js';

const times = /^cost\.(wait|handOver|longWaitHandoff|wakeUp)$/;
const commands = /^(cost\.waiter(Commands|Requests)|growth\.(localW|w)aiters\.commands)$/;
const totals = /^(cost\.wait$|growth\.(localW|w)aiters\.commands$|contended keys)/;
const handoffs = /^(cost\.(handOver|overtaking|longWaitHandoff|splitVote|wakeUp)|growth\.\w+\.(idle|wait))$/;
const rates = /^cost\.waiter(Commands|Requests)$/;
const replay = /^replay\.(wait|commands)/;

/** A lock's first own retries may be this many times as frequent as those of lockbench, which come every 20 ms. */
const ordinaryRateFactor = 3;

/** If a check that matches `cause` has the state `when`, those that match `effects` cannot have the state `not`. */
type Rule = Readonly<{ cause: RegExp; when: State; effects: readonly RegExp[]; not: State }>;

interface Waiting {
  /** True if the old version waits or retries by itself. */
  readonly waitsByItself?: boolean | undefined;
  readonly costs?: readonly CostChange[] | undefined;
}

/** Returns the costs that fewer give-ups explain. If the old version does not wait, its waiters were lockbench's. */
function costsOfFewerGiveUps({ waitsByItself = false, costs = [] }: Waiting): readonly RegExp[] {
  if (waitsByItself) return [totals];
  const rate = costs.find(({ name }) => name === 'cost.waiterCommands');
  const isOrdinary = !rate?.baseline || (rate.candidate ?? 0) <= ordinaryRateFactor * rate.baseline;
  return isOrdinary ? [totals, handoffs, rates] : [totals, handoffs];
}

export function withWaitingWeighed<C extends Check>(checks: readonly C[], waiting: Waiting): readonly C[] {
  const rules: readonly Rule[] = [
    // A request that gives up stops waiting and sending.
    { cause: /^cost\.gaveUp$/, when: 'worse', effects: [totals, handoffs, rates], not: 'better' },
    { cause: /^cost\.gaveUp$/, when: 'better', effects: costsOfFewerGiveUps(waiting), not: 'worse' },
    { cause: /^replay\.failed$/, when: 'worse', effects: [replay], not: 'better' },
    { cause: /^replay\.failed$/, when: 'better', effects: [replay], not: 'worse' },
    // A waiter that oversleeps also sends less.
    { cause: times, when: 'worse', effects: [commands], not: 'better' },
  ];
  const applying = rules.filter(({ cause, when }) => checks.some(({ id, state }) => state === when && cause.test(id)));
  const isExplained = ({ id, state }: Check): boolean =>
    applying.some(({ effects, not }) => state === not && effects.some((effect) => effect.test(id)));
  return checks.map((check) =>
    isExplained(check) ? { ...check, state: check.state === 'worse' ? 'excused' : 'same' } : check,
  );
}
