/**
 * Decides which statements of an SQL file are skipped. A dump comes from another database, which can have other roles
 * and another version of PostgreSQL. Also, the app's tables may already exist on the server that loads the dump. These
 * tables must not change.
 */
import { dumpStatementOf, type DumpStatement } from './dump-statement.js';

export interface SqlError extends Error {
  readonly code?: string;
  readonly severity?: string;
  /** Position of the error in the statement, in Unicode characters. The first character has position 1. */
  readonly position?: string;
  readonly where?: string;
}

/** Returns whether a PostgreSQL error says that a table, type, schema or function already exists. */
export function alreadyExists(error: unknown): boolean {
  const { code, schema, cause } = (error ?? {}) as { code?: unknown; schema?: unknown; cause?: unknown };
  // For text search objects, only a unique index of the catalog notices the duplicate.
  if (code === '23505' && schema === 'pg_catalog') return true;
  return /^42(P07|P06|710|723)$/.test(String(code)) || (cause !== undefined && alreadyExists(cause));
}

/** Rules for the statements of one file. Call `whySkipped` for each, and then one of the other methods. */
export class SqlRules {
  /** Names of the objects that the file has created. */
  readonly #created = new Set<string>();
  /**
   * Names of the objects that existed before the file ran. A name can be in `#created` too, because a function and a
   * table can have the same name.
   */
  readonly #existing = new Set<string>();
  /**
   * Schemas that existed before. They are not in `#existing`, because every database has the schema `public`. So an
   * existing schema does not show that the app's tables exist.
   */
  readonly #existingSchemas = new Set<string>();
  #isDump = false;
  #isCleaning = false;
  #hasDatabase = false;
  #current = row;

  get isDump(): boolean {
    return this.#isDump;
  }

  /** True once an object that the file creates has turned out to exist already. */
  get hasExisting(): boolean {
    return this.#existing.size > 0;
  }

  /** Returns why a statement must not run. Null if it can run. */
  whySkipped(text: string): string | null {
    // A file can have a million rows, and their table matters only if some table existed before.
    const isRow = this.#existing.size === 0 && text.startsWith('INSERT ');
    const { role, name, creates, isCleaning } = (this.#current = isRow ? row : dumpStatementOf(text));
    if (!this.#isDump && role === 'start') this.#isDump = this.#isCleaning = true;
    if (role === 'new database') this.#hasDatabase = true;
    if (this.#hasDatabase && (role === 'new database' || role === 'database'))
      return 'lockbench uses the database of the run';
    if (this.#isCleaning && isCleaning) return 'a dump may not delete anything';
    if (role === 'start' || role === 'setting') return null;
    this.#isCleaning = false;
    if (role === 'schema') return this.#existingSchemas.has(name) ? existingReason : null;
    // Once an object has turned out to exist already, the file may only add objects, and change those it has added.
    if (this.#existing.size === 0 || creates !== 'no') return null;
    return this.#created.has(name) && !this.#existing.has(name) ? null : existingReason;
  }

  succeeded(): void {
    // A statement with `IF NOT EXISTS` also succeeds if the object existed before, so it does not count as creating it.
    const { creates, name, parts } = this.#current;
    for (const one of [creates === 'yes' ? name : '', ...parts]) if (one !== '') this.#created.add(one);
  }

  /** Returns why the failure of a statement can be ignored. Null if the rest of the file must not run. */
  whyHarmless(error: SqlError): string | null {
    const { role, isOptional } = this.#current;
    if (error.severity !== 'ERROR' || (error.code === syntaxError && error.position !== undefined)) return null;
    if (role === 'statistics') return 'the server does not accept the statistics of the dump';
    if (isOptional || (role === 'policy' && error.code === unknownObject)) return error.message;
    if (!alreadyExists(error)) return null;
    this.existed(error.code === existingSchema);
    return existingReason;
  }

  /** Records that the object which the statement creates already exists. */
  existed(isSchema: boolean): void {
    (isSchema ? this.#existingSchemas : this.#existing).add(this.#current.name);
  }
}

export const existingReason = 'lockbench does not change existing objects';
const [syntaxError, unknownObject, existingSchema] = ['42601', '42704', '42P06'];
const row: DumpStatement = { name: '', parts: [], creates: 'no', role: null, isCleaning: false, isOptional: false };
