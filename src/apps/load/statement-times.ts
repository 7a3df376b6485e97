/** Times the SQL statements of an app's calls, and finds the source line of each. */
import { sep } from 'node:path';
import { nowMs } from '../../base/clock.js';
import { shownStatement, withoutValues } from '../../base/sql/without-values.js';
import { sum } from '../../base/sum.js';
import type { StatementFigures } from '../../contract/index.js';
import { placePicker, placesIn, placeText, stackHere, userPlacesIn, type Place } from '../../user-code/user-code.js';

interface StatementCounts {
  /** The lines of the user's code that sent the statement first, the innermost one first. */
  places: readonly Place[];
  /** The line of the package that sent it, such as `knex/lib/client.js:7`. Null if there is none. */
  readonly packageLine: string | null;
  count: number;
  ms: number;
}

export interface StatementTally {
  /** By the text without values. */
  readonly counts: ReadonlyMap<string, StatementCounts>;
  /** The time of all statements, also of those that were dropped from `counts`. */
  readonly totalMs: number;
}

/** Limits the memory of an app that generates ever new statements. Those with the least time are dropped. */
const mostStatements = 1000;
const mostShown = 5;
const drivers = /^(pg|pg-pool|postgres)[/\\]/;

function packageLineIn(stack: Error): string | null {
  for (const { file, line } of placesIn(stack)) {
    const path = file.split(`${sep}node_modules${sep}`).slice(1).at(-1);
    if (path !== undefined && !drivers.test(path) && !path.startsWith(`lockbench${sep}`)) return `${path}:${line}`;
  }
  return null;
}

export class StatementTimes {
  #counts = new Map<string, StatementCounts>();
  /** Caches the counts by the text with values. */
  readonly #bySql = new Map<string, StatementCounts>();
  /** The functions that end the statements without a reply. */
  readonly #running = new Set<() => void>();
  /** The new statements whose stack had no line of the user's code. */
  readonly #unlocated = new WeakSet<StatementCounts>();
  #totalMs = 0;

  constructor(private readonly stackOf: () => Error = stackHere) {}

  /** Records the source line of a new statement. Known ones take no stack trace, which would slow down the app. */
  #countsOf(sql: string): StatementCounts {
    const cached = this.#bySql.get(sql);
    if (cached !== undefined) return cached;
    if (this.#bySql.size >= mostStatements) this.#bySql.clear();
    const text = withoutValues(sql);
    const counts = this.#counts.get(text) ?? this.#add(text);
    this.#bySql.set(sql, counts);
    return counts;
  }

  #add(text: string): StatementCounts {
    if (this.#counts.size >= mostStatements) this.#dropFastest();
    const stack = this.stackOf();
    const counts = { places: userPlacesIn(stack), packageLine: packageLineIn(stack), count: 0, ms: 0 };
    this.#counts.set(text, counts);
    if (counts.places.length === 0) this.#unlocated.add(counts);
    return counts;
  }

  /**
   * Looks for the source line of a statement that the app is issuing. A query builder starts its query in `then`, on a
   * stack without the app's line. That line appears later, in the async stack of a handler that the app awaits.
   * @returns Such a handler for the statement's promise, once for each statement without a line. Otherwise null.
   */
  locate(sql: string): (<T>(result: T) => T) | null {
    const counts = this.#countsOf(sql);
    if (!this.#unlocated.delete(counts)) return null;
    return (result) => {
      counts.places = userPlacesIn(this.stackOf());
      return result;
    };
  }

  /** Starts to time a statement. Returns a function to call at its reply. */
  start(sql: string, isMeasured: boolean): () => void {
    const counts = this.#countsOf(sql);
    const fromMs = nowMs();
    const end = (): void => {
      if (!this.#running.delete(end)) return;
      const ms = nowMs() - fromMs;
      counts.count += 1;
      counts.ms += ms;
      this.#totalMs += ms;
    };
    if (isMeasured) this.#running.add(end);
    return end;
  }

  /** Ends the counting. Statements that still run count with their time so far. */
  finish(): StatementTally {
    for (const end of this.#running) end();
    return { counts: this.#counts, totalMs: this.#totalMs };
  }

  #dropFastest(): void {
    const slowestFirst = [...this.#counts].sort(([, a], [, b]) => b.ms - a.ms);
    this.#counts = new Map(slowestFirst.slice(0, mostStatements / 2));
    this.#bySql.clear();
  }
}

/** Returns the statements that took the most time in all workers together, the largest sum first. */
export function topStatements(tallies: readonly StatementTally[]): readonly StatementFigures[] {
  const all = new Map<string, StatementCounts>();
  for (const [text, one] of tallies.flatMap(({ counts }) => [...counts])) {
    const known = all.get(text);
    const located = known !== undefined && known.places.length > 0 ? known : one;
    all.set(text, { ...located, count: one.count + (known?.count ?? 0), ms: one.ms + (known?.ms ?? 0) });
  }
  const pick = placePicker([...all].map(([text, { places }]) => [text, places]));
  const totalMs = sum(tallies, (one) => one.totalMs);
  return [...all]
    .filter(([, { ms }]) => ms > 0)
    .sort(([, a], [, b]) => b.ms - a.ms)
    .slice(0, mostShown)
    .map(([text, { places, packageLine, count, ms }]) => {
      const place = pick(places);
      return {
        text: shownStatement(text),
        place: place === undefined ? packageLine : placeText(place),
        count,
        meanUs: (1000 * ms) / count,
        timeRatio: ms / totalMs,
      };
    });
}
