/** Brings a `--story` string from a stored report or a user's script up to date. */

const renamedFaults: ReadonlyMap<string, string> = new Map([
  ['die', 'crash-holder'],
  ['pause', 'pause-holder'],
  ['lost-answer', 'cut-replies'],
  ['lost-scripts', 'script-flush'],
]);

/** Returns the test case with the current names of its faults, such as `crash-holder@p1.2` for `die@p1.2`. */
export function currentTestCase(text: string): string {
  return text.replace(/[^,\s@]+(?=@p)/g, (name) => renamedFaults.get(name) ?? name);
}
