/**
 * Finds the line of the user's code that has sent a command. The proxy sees only bytes, so the client process reports
 * the line when the lock passes the command to `pg`, ioredis or node-redis.
 */
import { around } from '../../user-code/guard/around.js';
import { onLoad } from '../../user-code/on-load.js';
import { stackHere, type Place } from '../../user-code/user-code.js';
import { commandPlaceIn } from '../../user-code/generic-wrapper.js';

/** Returns a statement without its parameters, or all words of a Redis command. */
function wordsOf(command: unknown): readonly unknown[] {
  if (Array.isArray(command)) return command;
  if (typeof command !== 'object' || command === null) return [command];
  const { text, name, args = [] } = command as { text?: string; name?: string; args?: unknown[] };
  return text === undefined ? [name, ...args] : [text];
}

/** Call this in the client process, before it loads the lock. */
export function watchCommands(report: (command: string, place: Place) => void): void {
  const watch = (prototype: object | undefined, method: string): void => {
    if (prototype === undefined || !(method in prototype)) return;
    around(prototype, method, (args, go) => {
      const place = commandPlaceIn(stackHere());
      if (place !== null) report(Buffer.from(wordsOf(args[0]).join()).toString('latin1'), place);
      return go(args);
    });
  };
  onLoad(/\/node_modules\/(pg-pool\/index|pg\/lib\/client)\.js$/, (type) => watch(type['prototype'], 'query'));
  onLoad(/\/node_modules\/(ioredis\/built\/Redis|@redis\/client\/dist\/lib\/client\/index)\.js$/, (exports) =>
    watch(exports['default']?.prototype, 'sendCommand'),
  );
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
