/** Chooses the moments at which a switch can change the outcome, and ranks them. The lowest rank is played first. */
import { areInConflict, anything } from './gates/gate.js';
import type { Fork, Run, Step } from './record.js';

const conflicts = (step: Step, others: readonly Step[]): boolean =>
  others.some(({ access }) => areInConflict(step.access, access));

/**
 * Returns null if the switch gives the same result as an earlier one, or as no switch.
 * @param usual The steps that the calls take in the single orders. The other call may take them after the switch.
 */
export function rankOf({ steps }: Run, fork: Fork, usual: readonly Step[], isOneProcess: boolean): number | null {
  const isMine = ({ caller }: Step): boolean => caller === fork.caller;
  const done = steps.slice(0, fork.at).filter(isMine);
  const rest = steps.slice(fork.at).filter(isMine);
  const hasOtherBegun = done.length < fork.at;
  const later = steps.slice(fork.at).filter((step) => !isMine(step));
  const possible = [...later, ...usual.filter((step) => !isMine(step))];
  const others = hasOtherBegun ? later : possible;
  if (done.length === 0 || rest.length === 0) return null;
  const matters = (all: readonly Step[]): boolean =>
    conflicts(done.at(-1)!, all) && rest.some((step) => conflicts(step, all));
  // In one process, calls also share memory. And after a switch, the other call may take steps that it has left out.
  if (!matters(others)) return (hasOtherBegun ? matters(possible) : isOneProcess) ? 4 : null;
  // Most races read something, and then write it.
  const read = new Set(done.flatMap(({ access }) => access.reads.filter((name) => !access.writes.includes(name))));
  const writesRead = ({ access }: Step): boolean => access.writes.some((name) => name !== anything && read.has(name));
  const next = rest.find((step) => conflicts(step, others))!;
  const isWrittenLater = rest.some(({ access }) =>
    access.writes.some((name) => done.at(-1)!.access.reads.includes(name)),
  );
  return (writesRead(next) ? 0 : isWrittenLater ? 1 : 2) + Number(fork.isSleeping);
}
