import { LockbenchError, severeTroubles, type Trouble } from '../../contract/index.js';
import { nearest } from '../../base/plugins.js';

/** The trouble in a story that is the same as a fault of the real servers. */
const troubleOfFault: Readonly<Record<string, Trouble>> = {
  'restart-empty': 'restart-empty',
  flushall: 'flushall',
  'clock-jump': 'clock-jump',
  'clock-drift': 'clock-drift',
  freeze: 'silent-server',
  'delayed-restart': 'delayed-restart',
  'delayed-restart:all': 'all-restart-late',
  'power-loss': 'power-loss',
  'pause-acquire': 'pause-acquire',
  'pause-before-write': 'pause-before-write',
  'promote-lagging': 'promote-lagging',
  'promote-current': 'promote-current',
  cut: 'cut-off',
  restart: 'restart',
  'pause-holder': 'paused',
  'crash-holder': 'dead-process',
  'client-clock-step': 'different-clocks',
  delay: 'slow-answers',
  'cut-replies': 'lost-answer',
  'busy-script': 'server-errors',
};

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
