import { LockbenchError, severeTroubles, type Trouble } from '../../contract/index.js';
import { nearest } from '../../base/plugins.js';
import { faultKinds, severeFaults } from '../stories/faults.js';

/** Faults that have the same name in the `--fault` option and in the simulator. */
const sameName = ['restart', 'pause-holder', 'crash-holder', 'cut-replies'];

/** Maps other values of `--fault` to the most similar simulated fault. */
const similar = {
  'delayed-restart:all': 'all-restart-late',
  'client-clock-step': 'slow-clock',
  delay: 'late-answer',
  'busy-script': 'error',
};

/** Maps each value of `--fault` to a category of simulated faults. */
const troubleOfFault: Readonly<Record<string, Trouble>> = Object.fromEntries(
  [...[...Object.keys(severeFaults), ...sameName].map((name) => [name, name] as const), ...Object.entries(similar)].map(
    ([name, kind]) => [name, faultKinds[kind]!.trouble],
  ),
);

/** Returns true for simulated faults that test a lock's safety. Returns false for faults that test its availability. */
export function decidesSafety(fault: string): boolean {
  const { [fault]: trouble } = troubleOfFault;
  return trouble !== 'silent-server' && trouble !== 'cut-off' && severeTroubles.some((severe) => severe === trouble);
}

/** Converts values of `--fault` to categories of simulated faults. Throws if a fault cannot be simulated. */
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
