/** Checks each run for signs that PostgreSQL was not as the app expects it. */
import type { PostgresSnapshot } from './snapshot/postgres-snapshot.js';
import { documentPath } from '../../base/documents.js';
import { NeedsFallback } from './fallbacks.js';
import { anything, Untestable } from './gates/gate.js';
import type { Run, Step } from './record.js';

export class BypassedPolicies extends Untestable {
  constructor(call: string, table: string) {
    super(
      `${table} has row-level security, but ${call} runs as a superuser, to whom no policy applies. Name the role of your app at the end of setup: alter role current_user set role ROLE. See ${documentPath('calls-file.md')}#the-servers`,
    );
  }
}

const isChanging = ({ server, access }: Step): boolean => server === 'PostgreSQL' && access.changes.length > 0;

export class StartState {
  /** The first result of each query of a large table, and the saved rows that each sequential run has changed. */
  readonly #results = new Map<string, string>();

  constructor(private readonly snapshot: PostgresSnapshot) {}

  /** @param order Identifies a run of calls one after the other. Null if they ran at once. */
  check(run: Pick<Run, 'calls' | 'steps' | 'rows' | 'answers'>, order: string | null): void {
    const { snapshot } = this;
    const { calls, steps, rows, answers } = run;
    for (const { caller, result } of steps)
      if (result?.bypassed !== undefined) throw new BypassedPolicies(calls[caller]!.name, result.bypassed);
    // An app can remember that it has created a table. 23514 is also the error for a missing partition.
    const missesTable =
      snapshot.hasDroppedTables && steps.some(({ result }) => /^(42|23514)/.test(result?.error ?? ''));
    if (missesTable && order !== null && (snapshot.newTables.length === 0 || answers.some((one) => one?.error != null)))
      throw new NeedsFallback('keepsNewTables');
    // A restored row can have moved, so a query without ORDER BY can pick another row than before.
    const large = snapshot.largeTables;
    if (snapshot.options.keepsRowOrder) return;
    const firstChange = steps.findIndex(isChanging);
    for (const { access, commands, result, caller } of firstChange < 0 ? steps : steps.slice(0, firstChange)) {
      if (caller !== steps[0]!.caller) break;
      if (
        result?.error === null &&
        access.reads.some((name) => (name === anything && large.length > 0) || large.includes(name))
      )
        this.#expectSame(JSON.stringify(commands), [...result.row]);
    }
    const replaced = rows.flatMap(({ before }) => before);
    if (order !== null) this.#expectSame(order, replaced.map((row) => JSON.stringify(row)).sort());
  }

  #expectSame(key: string, result: unknown): void {
    const text = JSON.stringify(result);
    if ((this.#results.get(key) ?? text) !== text) throw new NeedsFallback('keepsRowOrder');
    this.#results.set(key, text);
  }
}
