import { LockbenchError, severeTroubles, type Trouble } from '../../contract/index.js';
import { nearest } from '../../base/plugins.js';
import { faultKinds, severeFaults } from '../stories/faults.js';

/** These faults of real servers have a story fault with the same name. */
const sameName = ['restart', 'pause-holder', 'crash-holder', 'cut-replies'];

/** These faults of real servers are played as a similar story fault. */
const similar = {
  'delayed-restart:all': 'all-restart-late',
  'client-clock-step': 'slow-clock',
  delay: 'late-answer',
  'busy-script': 'error',
};

/** The category of story faults that each value of `--fault` selects. */
const troubleOfFault: Readonly<Record<string, Trouble>> = Object.fromEntries(
  [...[...Object.keys(severeFaults), ...sameName].map((name) => [name, name] as const), ...Object.entries(similar)].map(
    ([name, kind]) => [name, faultKinds[kind]!.trouble],
  ),
);

/** Returns whether a fault only matters for the safety of a lock, and can be played in virtual time. */
export function decidesSafety(fault: string): boolean {
  const { [fault]: trouble } = troubleOfFault;
  return trouble !== 'silent-server' && trouble !== 'cut-off' && severeTroubles.some((severe) => severe === trouble);
}

/** Returns what goes wrong in the stories. `faults`: names of faults, for which the user asks. */
export function troublesOf(faults: readonly string[]): readonly Trouble[] {
  const names = faults.flatMap((text) => text.split(',')).map((name) => name.trim());
  return names.map((name) => {
    const { [name]: trouble } = troubleOfFault;
    if (trouble !== undefined) return trouble;
    const known = Object.keys(troubleOfFault);
    const near = nearest(name, known);
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `the fault ${JSON.stringify(name)} cannot be played in virtual time`,
      `${near.length > 0 ? `Did you mean ${near.join(' or ')}? ` : ''}Possible are ${known.join(', ')}. ` +
        'For all other faults, test the lock in real time, with --strategy and --fault.',
    );
  });
}
