/** Tells requests from the other rows with a key, such as cache hits and queries, by their messages. */
import { shownError } from '../../base/outside-data.js';
import { maskIfSecret } from '../../base/passwords.js';
import { shellQuoted } from '../../base/shell-text.js';
import { printable } from '../../base/terminal-text.js';
import { formatCount } from '../../base/units.js';
import { shortened } from '../../base/words.js';
import type { Replay } from '../../contract/index.js';
import { quotedCells, quotedName, TrafficRefusal } from './bad-cell.js';
import { wordsIn } from './column-names.js';
import type { Column, Row } from './table.js';

/** A column with more values has texts, not kinds. */
const mostKinds = 20;
const mostShownMessages = 5;
const mostShownCharacters = 100;

const pathOf = ({ header }: Column): string => header.slice(0, header.lastIndexOf('.') + 1);
const namesKinds = (column: Column): boolean =>
  /^(msg|message|metric name)$/.test(wordsIn(column.header.slice(pathOf(column).length)));

/** A nested message belongs to its line only if it lies next to the key or above it, unlike `err.message`. */
export const isMessage = (column: Column, key: Column): boolean =>
  namesKinds(column) && key.header.startsWith(pathOf(column));

/** A programmer has written the words of a message, as those of an error. */
const shownMessage = (message: string): string => shortened(printable(shownError(message)), mostShownCharacters);

/** Counts the rows with each of the first values of a column. */
export class ValueCounts {
  readonly #counts = new Map<string, { rows: number }>();
  #hasMore = false;

  constructor(readonly column: Column) {}

  add(value: string): void {
    const known = this.#counts.get(value);
    if (known !== undefined) known.rows += 1;
    else if (this.#counts.size < mostKinds) this.#counts.set(value, { rows: 1 });
    else this.#hasMore = true;
  }

  list(): string {
    const { column } = this;
    const counts = [...this.#counts].sort(([, a], [, b]) => b.rows - a.rows);
    const values = counts.map(([value]) => value);
    const shown = namesKinds(column) ? values.map((value) => JSON.stringify(shownMessage(value))) : quotedCells(values);
    const width = formatCount(counts[0]?.[1].rows ?? 0).length;
    return [
      `The ${this.#hasMore ? 'first ' : ''}values of ${quotedName(column.name)}, with the number of their rows:`,
      ...counts.map(
        ([, { rows }], at) => `  ${formatCount(rows).padStart(width)}  ${maskIfSecret(column.header, shown[at])}`,
      ),
    ].join('\n');
  }

  /** Asks which rows are requests, if the column has a few values. */
  refuseSeveral(): void {
    if (this.#counts.size < 2 || this.#hasMore) return;
    const { name } = this.column;
    const optionOf = (value: string): string => `--where ${shellQuoted(`${name}=${value}`)}`;
    const all = [...this.#counts.keys()].map((value) => optionOf(shownMessage(value) === value ? value : 'VALUE'));
    throw new TrafficRefusal(
      `the column ${quotedName(name)} has ${this.#counts.size} values, so some rows may not be lock requests`,
      [
        this.list(),
        `Choose the lock requests with ${optionOf('VALUE')}, and spell the value as the file does.`,
        `If every row is one: ${all.join(' ')}`,
      ].join('\n'),
    );
  }
}

interface Kind {
  /** The first of its messages. */
  readonly message: string;
  hasWait: boolean;
  skipped: number;
  /** The position in the text of its first line that has a duration, but no wait. */
  withoutWaitAt?: number;
}

/** Groups the lines of a JSON log that have a key. Messages that differ only in the key and in numbers are one kind. */
export class MessageKinds {
  readonly #kinds = new Map<string, Kind>();
  readonly #columns: readonly Column[];

  constructor(
    columns: readonly Column[],
    private readonly key: Column,
  ) {
    this.#columns = columns.filter((column) => isMessage(column, key));
  }

  of(cells: Row['cells']): Kind {
    let message = '';
    for (const { index } of this.#columns) message ||= cells[index] ?? '';
    const known = this.#kinds.get(message);
    if (known !== undefined) return known;
    const words = message.replaceAll(cells[this.key.index], '0').replace(/(?<!\S)[^\s\d]*\d\S*/g, '0');
    return this.#kinds.getOrInsertComputed(words, () => ({ message, hasWait: false, skipped: 0 }));
  }

  /** Returns the position of a line that lacks the wait that others of its kind have. Some loggers omit a zero. */
  incompleteAt(): number | undefined {
    return this.#kinds.values().find((kind) => kind.hasWait && kind.withoutWaitAt !== undefined)?.withoutWaitAt;
  }

  /** Returns the most frequent messages of the skipped lines. */
  skipped(): NonNullable<Replay['skippedMessages']> {
    return [...this.#kinds.values()]
      .filter(({ message, skipped }) => message !== '' && skipped > 0)
      .sort((a, b) => b.skipped - a.skipped)
      .slice(0, mostShownMessages)
      .map(({ message, skipped }) => ({ message: shownMessage(message), lines: skipped }));
  }
}
