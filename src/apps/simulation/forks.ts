/** Finds the points at which a switch to the other call can change the outcome, and ranks them. */
import { areInConflict, anything } from './gates/gate.js';
import type { Fork, Run, Step } from './record.js';

export const conflicts = (step: Step, others: readonly Step[]): boolean =>
  others.some(({ access }) => areInConflict(step.access, access));

/**
 * Returns the rank of a switch at `fork`, from 0 to 4. The lowest rank is run first. Returns null if the switch
 * would give the same result as an earlier switch, or as no switch.
 * @param usual The steps of both sequential runs. They predict what the other call may do after the switch.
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
  // Without a conflict in this run, a switch still gets the last rank in two cases. First, calls in one process also
  // share memory. Second, after a switch the other call may take steps that it did not take in this run.
  if (!matters(others)) return (hasOtherBegun ? matters(possible) : isOneProcess) ? 4 : null;
  // A switch between a read and a write of the same table or key ranks first, because most races have this form.
  const read = new Set(done.flatMap(({ access }) => access.reads.filter((name) => !access.writes.includes(name))));
  const writesRead = ({ access }: Step): boolean => access.writes.some((name) => name !== anything && read.has(name));
  const next = rest.find((step) => conflicts(step, others))!;
  const isWrittenLater = rest.some(({ access }) =>
    access.writes.some((name) => done.at(-1)!.access.reads.includes(name)),
  );
  return (writesRead(next) ? 0 : isWrittenLater ? 1 : 2) + Number(fork.isSleeping);
}
