/** Saves and restores the sequences of a database. */
import type { Client } from 'pg';

interface Sequence {
  readonly path: string;
  /** The saved arguments of `setval`. */
  readonly last: bigint;
  readonly isCalled: boolean;
  readonly step: bigint;
  /** The last value that a shift may reach. Null if the sequence cycles, because its values are then no ids. */
  readonly limit: bigint | null;
  /** The most values that one run has taken. */
  taken: bigint;
  /** The first value of the current run. */
  first: bigint;
}

/** Leaves out the sequence of `test-case-clock.ts`. */
const listQuery = `select seqrelid::regclass::text as path, seqincrement as step, seqcache > 1 as "isCached",
    case when seqcycle then null when seqincrement > 0 then seqmax else seqmin end as limit,
    attrelid::regclass::text as table, quote_ident(attname) as column
  from pg_sequence join pg_class c on c.oid = seqrelid and relpersistence <> 't'
    left join pg_depend on classid = 'pg_class'::regclass and objid = seqrelid and deptype in ('a', 'i')
    left join pg_attribute on attrelid = refobjid and attnum = refobjsubid and atttypid in (20, 21, 23)
  where relnamespace <> 'information_schema'::regnamespace order by 1`;

interface Listed {
  readonly path: string;
  readonly step: string;
  readonly isCached: boolean;
  readonly limit: string | null;
  readonly table: string | null;
  readonly column: string | null;
}

/** Number of values that stay free between two shifted sequences. */
const margin = 3n;
const nextOf = ({ last, isCalled, step }: Sequence): bigint => (isCalled ? last + step : last);

export class Sequences {
  #all: Sequence[] = [];
  #shifts = 0n;

  constructor(private readonly client: Client) {}

  /**
   * Saves the sequences that are not known yet. If a row already has the next value of its sequence, because its id was
   * given by hand, first moves the sequence past the highest id.
   * @param isUnused True to save them as they were created.
   * @returns The columns whose sequences were moved.
   */
  async save(isUnused: boolean): Promise<readonly string[]> {
    const { client } = this;
    const { rows } = await client.query<Listed>(listQuery);
    const moved: string[] = [];
    this.#all = this.#all.filter(({ path }) => rows.some((row) => row.path === path));
    for (const { path, step, isCached, limit, table, column } of rows) {
      if (this.#all.some((one) => one.path === path)) continue;
      const name = client.escapeLiteral(path);
      // A session would keep its cached values after `setval`.
      if (isCached) await client.query(`alter sequence ${path} cache 1`);
      if (!isUnused && table !== null && limit !== null && Number(step) > 0) {
        const { rowCount } = await client.query(`select setval(${name}, (select max(${column}) from ${table}))
          from ${table} where ${column} = (select last_value + is_called::int * ${step} from ${path}) limit 1`);
        if (rowCount === 1) moved.push(`${table}.${column}`);
      }
      const text = isUnused
        ? `select seqstart, false from pg_sequence where seqrelid = ${name}::regclass`
        : `select last_value, is_called from ${path}`;
      const [last, isCalled] = (await client.query<[string, boolean]>({ text, rowMode: 'array' })).rows[0]!;
      const numbers = { last: BigInt(last), step: BigInt(step), limit: limit === null ? null : BigInt(limit) };
      this.#all.push({ path, isCalled, ...numbers, taken: 0n, first: numbers.last + (isCalled ? numbers.step : 0n) });
    }
    return moved;
  }

  get areUsed(): boolean {
    return this.#all.some(({ taken }) => taken > 0n);
  }

  /** An SQL expression for the last value of each sequence. */
  get lastValues(): string {
    const values = this.#all.map(
      ({ path }) => `pg_sequence_last_value(to_regclass(${this.client.escapeLiteral(path)}))`,
    );
    return `array[${values.join()}]::bigint[]`;
  }

  /** Receives the result of `lastValues`. Returns true if the current run has taken a value. */
  noteValues(values: readonly (string | null)[]): boolean {
    const counts = this.#all.map((one, at) => {
      const count = values[at] == null ? 0n : (BigInt(values[at]) - one.first) / one.step + 1n;
      if (count > one.taken) one.taken = count;
      return count;
    });
    return counts.some((count) => count > 0n);
  }

  /**
   * Returns the statement that restores all sequences.
   * @param isShifted True to move the used sequences a little ahead, each into a range of its own. Two shifted runs in
   *   a row get different values.
   */
  restore(isShifted: boolean): string {
    if (isShifted) this.#shifts += 1n;
    let free = 0n;
    const calls = this.#all
      .toSorted((a, b) => Number(nextOf(a) - nextOf(b)))
      .map((one) => {
        const { path, last, isCalled, step, limit, taken } = one;
        const behind = step > 0n && free > nextOf(one) ? (free - nextOf(one)) / step : 0n;
        const start = nextOf(one) + step * (behind + margin + (this.#shifts % 2n));
        const end = start + step * taken;
        const moves = isShifted && taken > 0n && limit !== null && (limit - end) / step > margin;
        one.first = moves ? start : nextOf(one);
        if (moves) free = end;
        return `setval(to_regclass(${this.client.escapeLiteral(path)}), ${moves ? `${start}, false` : `${last}, ${isCalled}`})`;
      });
    return `select array[${calls.join()}]::bigint[];`;
  }
}
