/**
 * Finds the line of the user's code that has sent a command. The proxy sees only bytes, so the client process reports
 * the line when the lock passes the command to its client.
 */
import { onClientCommands } from '../../user-code/client-commands.js';
import { stackHere, type Place } from '../../user-code/user-code.js';
import { commandPlaceIn } from '../../user-code/generic-wrapper.js';

/** Call this in the client process, before it loads the lock. Reports a statement without its parameters. */
export async function watchCommands(file: string, report: (command: string, place: Place) => void): Promise<void> {
  await onClientCommands(file, ({ backend, read, go }) => {
    const place = commandPlaceIn(stackHere());
    if (place !== null)
      for (const words of read().commands) report(backend === 'postgres' ? words[0] : words.join(), place);
    return go();
  });
}

/** The lines that one client process has reported. */
export class CommandPlaces {
  /** A command that several lines have sent has null. */
  readonly #places = new Map<string, Place | null>();

  add(command: string, place: Place): void {
    const known = this.#places.get(command);
    const isOnlyLine = known === undefined || (known?.file === place.file && known.line === place.line);
    this.#places.set(command, isOnlyLine ? place : null);
  }

  of(words: readonly string[]): Place | null {
    return this.#places.get(words.join()) ?? this.#places.get(words[0]) ?? null;
  }
}
