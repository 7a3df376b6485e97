/** Selects the rows that `--where FIELD=VALUE` names: any of the values of one field, and each of the fields. */
import type { Replay } from '../../contract/index.js';
import { quotedName, TrafficRefusal } from './bad-cell.js';
import { namedColumn, UnclearColumns } from './columns.js';
import { ValueCounts } from './row-kinds.js';
import type { Column, Row, Table } from './table.js';

interface Condition {
  readonly column: Column;
  /** The text of the option, by its value. */
  readonly texts: Map<string, string>;
  readonly found: ValueCounts;
}

export class Selection {
  /** The number of rows that were left out. */
  leftOut = 0;
  readonly #conditions: Condition[] = [];
  readonly #unmatched: Set<string>;

  constructor(
    { columns }: Table,
    private readonly where: readonly string[],
  ) {
    this.#unmatched = new Set(where);
    for (const text of where) {
      const [, name, value] = /^(.+?)\s*=\s*(.*)$/s.exec(text) ?? [];
      if (name === undefined)
        throw new TrafficRefusal('--where needs FIELD=VALUE', "Example: --where 'msg=lock released'");
      const column = namedColumn(name, columns);
      if (column === undefined) throw new UnclearColumns(`the file has no column ${quotedName(name)} for --where`);
      const known = this.#conditions.find((one) => one.column === column);
      if (known !== undefined) known.texts.set(value, text);
      else this.#conditions.push({ column, texts: new Map([[value, text]]), found: new ValueCounts(column) });
    }
  }

  uses(column: Column): boolean {
    return this.#conditions.some((one) => one.column === column);
  }

  /** Must get each row once. */
  takes(cells: Row['cells']): boolean {
    let isTaken = true;
    for (const { column, texts, found } of this.#conditions) {
      const value = cells[column.index] ?? '';
      const text = texts.get(value);
      found.add(value);
      if (text === undefined) isTaken = false;
      else this.#unmatched.delete(text);
    }
    if (!isTaken) this.leftOut += 1;
    return isTaken;
  }

  summary(): Pick<Replay, 'where'> {
    const { where: conditions, leftOut } = this;
    return conditions.length === 0 ? {} : { where: { conditions, leftOut, unmatched: [...this.#unmatched] } };
  }

  /** Is for a selection without a request. */
  refusal(): TrafficRefusal {
    const lists = this.#conditions.map(({ found }) => found.list());
    return new TrafficRefusal('--where selects no request', lists.join('\n'));
  }
}
