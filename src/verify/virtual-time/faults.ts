/** Reads the values of `--fault` for the search. */
import { LockbenchError, severeTroubles, type Trouble } from '../../contract/index.js';
import { commandLine } from '../../base/command-line.js';
import { nearest } from '../../user-code/plugins.js';
import { faultKinds, severeFaults, usualFaults } from '../test-cases/faults.js';

const searched = Object.keys({ ...usualFaults, ...severeFaults });

/** Maps faults of benchmarks, and faults that base cases use, to the most similar faults of the search. */
const similar: Readonly<Record<string, readonly string[]>> = {
  'delayed-restart:all': ['all-restart-late'],
  'client-clock-step': ['fast-clock', 'slow-clock'],
  delay: ['late-command', 'late-answer'],
  'busy-script': ['error', 'errors-for-good'],
  'slow-answer': ['late-answer'],
  'lose-lock': ['flushall'],
  'bare-majority': ['partition'],
  'busy-processes': ['short-pause'],
};

/** Returns the faults of the search that a name stands for. JSON and CSV reports print the name of a category. */
function kindsNamed(name: string): readonly string[] {
  if (searched.includes(name)) return [name];
  return Object.hasOwn(similar, name) ? similar[name]! : searched.filter((kind) => faultKinds[kind]!.trouble === name);
}

/** Returns true for simulated faults that test a lock's safety. Returns false for faults that test its availability. */
export function decidesSafety(fault: string): boolean {
  const [trouble] = troublesOf(kindsNamed(fault));
  return trouble !== 'silent-server' && trouble !== 'cut-off' && severeTroubles.some((severe) => severe === trouble);
}

/** Returns the categories of the given faults of the search. */
export function troublesOf(kinds: readonly string[]): readonly Trouble[] {
  return [...new Set(kinds.map((kind) => faultKinds[kind]!.trouble))];
}

/** Converts values of `--fault` to faults of the search. Throws if the search does not have one of them. */
export function kindsOf(faults: readonly string[]): readonly string[] {
  // Reports join names with commas and "and", and the manual puts them in backticks.
  const names = faults.flatMap((text) => text.toLowerCase().split(/[\s,`]+/)).filter((one) => !/^(and)?$/.test(one));
  return names.flatMap((name) => {
    const kinds = kindsNamed(name);
    if (kinds.length > 0) return kinds;
    const near = nearest(name, searched);
    throw new LockbenchError(
      'BAD_ARGUMENT',
      `simulate has no fault ${JSON.stringify(name)}`,
      `${near.length > 0 ? `Did you mean ${near.join(' or ')}? ` : ''}Available faults: ${searched.join(', ')}. ` +
        `Base cases run without --fault. For faults on real servers, see ${commandLine('list faults')}`,
    );
  });
}
