/** Weighs the costs of waiting against each other, because a lock can lower one of them at the expense of another. */
import type { Check, State } from './checks.js';

const times = /^cost\.(wait|handOver|longWaitHandoff|wakeUp)$/;
const commands = /^(cost\.waiter(Commands|Requests)|growth\.(localW|w)aiters\.commands)$/;
const contention =
  /^(cost\.(wait|handOver|overtaking|waiter|longWaitHandoff|splitVote|wakeUp)|growth\.(waiters|localWaiters|lateWaiter|quitters)|contended keys)/;
const replay = /^replay\.(wait|commands)/;

/** If a check that matches `cause` has the state `when`, those that match `effect` cannot have the state `not`. */
const rules: readonly { cause: RegExp; when: State; effect: RegExp; not: State }[] = [
  // A request that gives up stops waiting and sending.
  { cause: /^cost\.gaveUp$/, when: 'worse', effect: contention, not: 'better' },
  { cause: /^cost\.gaveUp$/, when: 'better', effect: contention, not: 'worse' },
  { cause: /^replay\.failed$/, when: 'worse', effect: replay, not: 'better' },
  { cause: /^replay\.failed$/, when: 'better', effect: replay, not: 'worse' },
  // A waiter that oversleeps also sends less.
  { cause: times, when: 'worse', effect: commands, not: 'better' },
];

export function withWaitingWeighed<C extends Check>(checks: readonly C[]): readonly C[] {
  const applying = rules.filter(({ cause, when }) => checks.some(({ id, state }) => state === when && cause.test(id)));
  const isExplained = ({ id, state }: Check): boolean =>
    applying.some(({ effect, not }) => state === not && effect.test(id));
  return checks.map((check) => (isExplained(check) ? { ...check, state: 'same' } : check));
}
