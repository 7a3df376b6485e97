/**
 * Decides which statements of an SQL file are skipped. A dump comes from another database, which can have other roles
 * and another version of PostgreSQL. Also, the app's tables may already exist on the server that loads the dump. These
 * tables must not change.
 */

export interface SqlError extends Error {
  readonly code?: string;
  readonly severity?: string;
  /** Position of the error in the statement, in Unicode characters. The first character has position 1. */
  readonly position?: string;
  readonly where?: string;
}

/** Returns whether a PostgreSQL error says that a table, type, schema or function already exists. */
export function alreadyExists(error: unknown): boolean {
  const { code, cause } = (error ?? {}) as { code?: unknown; cause?: unknown };
  return /^42(P07|P06|710|723)$/.test(String(code)) || (cause !== undefined && alreadyExists(cause));
}

const oneOf = (...patterns: string[]): RegExp => new RegExp(`^(?:${patterns.join('|').replaceAll(' ', '\\s+')})`, 'is');

/** `pg_dump` writes this statement before all objects. */
const startOfDump = oneOf(String.raw`SELECT pg_catalog\.set_config\('search_path', '', false\)`);
const setting = oneOf('(RE)?SET ', String.raw`SELECT pg_catalog\.set_config\(`);
/** Statements that `pg_dump --clean` writes before it creates the first object. */
const cleaning = oneOf('DROP ', 'ALTER .* DROP ', 'CREATE OR REPLACE VIEW ', String.raw`SELECT pg_catalog\.lo_unlink`);
const newDatabase = oneOf('(CREATE|DROP) DATABASE ', String.raw`\\(c|connect|encoding) `);
const aboutDatabase = oneOf(
  'ALTER DATABASE ',
  String.raw`(ALTER ROLE|COMMENT|GRANT|REVOKE|SECURITY) [^']*\b(IN|ON) DATABASE `,
);
/**
 * Statements that may fail, because the tables work without them. They often need a role, a privilege or a version that
 * the server lacks.
 */
const optional = oneOf(
  '(SET|GRANT|REVOKE|COMMENT|SECURITY LABEL|ALTER DEFAULT PRIVILEGES) ',
  String.raw`ALTER [^']* OWNER TO `,
  '(CREATE|ALTER) (EXTENSION|PUBLICATION|SUBSCRIPTION|USER MAPPING) ',
);
const statistics = oneOf(String.raw`SELECT \* FROM pg_catalog\.pg_restore_\w+_stats\(`);
const aboutSchema = oneOf('(ALTER|COMMENT ON|(GRANT|REVOKE) .*? ON) SCHEMA ');
const creation = oneOf('CREATE ');
const policy = oneOf('CREATE POLICY ');
const creationInTable = oneOf('CREATE (OR REPLACE )?(UNIQUE |CONSTRAINT )?(INDEX|TRIGGER|POLICY|RULE) ');
const words = `OR REPLACE|UNLOGGED|MATERIALIZED|FOREIGN|TABLE|VIEW|SEQUENCE|SCHEMA|TYPE|DOMAIN|FUNCTION|PROCEDURE|INDEX|COLUMN|ONLY|IF NOT EXISTS|IF EXISTS`;
const objectName = String.raw`(?<name>(?:"[^"]*"|[^\s"'(),])+)`;
/** Finds the object that a statement creates or changes. For an index or a trigger, this is the table. */
const target = oneOf(
  String.raw`(?:(?:CREATE RULE .*? TO|(?:${creationInTable.source.slice(1)}|GRANT |REVOKE ).*?\bON|CREATE|ALTER|COMMENT ON|COPY|INSERT INTO|REFRESH) (?:(?:${words}) )*|SELECT pg_catalog\.setval\(')${objectName}`,
);
/** Finds an object that a statement creates besides its `target`, such as a constraint. */
const parts = new RegExp(String.raw`\b(?:SEQUENCE NAME|INDEX|CONSTRAINT)\s+${objectName}`, 'i');

/** Rules for the statements of one file. Call the methods in the order of the statements. */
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

  /** Returns why a statement must not run. Null if it can run. */
  whySkipped(text: string): string | null {
    if (!this.#isDump && startOfDump.test(text)) this.#isDump = this.#isCleaning = true;
    if (newDatabase.test(text)) this.#hasDatabase = true;
    if (this.#hasDatabase && (newDatabase.test(text) || aboutDatabase.test(text)))
      return 'lockbench uses the database of the run';
    if (this.#isCleaning && cleaning.test(text)) return 'a dump may not delete anything';
    if (setting.test(text)) return null;
    this.#isCleaning = false;
    const name = nameIn(text, target) ?? '';
    if (aboutSchema.test(text)) return this.#existingSchemas.has(name) ? existing : null;
    // Once an object has turned out to exist already, the file may only add objects, and change those it has added.
    if (this.#existing.size === 0 || createsObject(text)) return null;
    return this.#created.has(name) && !this.#existing.has(name) ? null : existing;
  }

  succeeded(text: string): void {
    // A statement with `IF NOT EXISTS` also succeeds if the object existed before, so it does not count as creating it.
    const isNew = createsObject(text) && !/^[^(]*\bIF\s+NOT\s+EXISTS\b/i.test(text);
    for (const name of [isNew ? nameIn(text, target) : undefined, nameIn(text, parts)])
      if (name !== undefined) this.#created.add(name);
  }

  /** Returns why the failure of a statement can be ignored. Null if the rest of the file must not run. */
  whyHarmless(text: string, error: SqlError): string | null {
    if (error.severity !== 'ERROR' || (error.code === syntaxError && error.position !== undefined)) return null;
    if (statistics.test(text)) return 'the server does not accept the statistics of the dump';
    if (optional.test(text) || (policy.test(text) && error.code === unknownObject)) return error.message;
    if (!alreadyExists(error)) return null;
    (error.code === existingSchema ? this.#existingSchemas : this.#existing).add(nameIn(text, target) ?? '');
    return existing;
  }
}

const existing = 'lockbench does not change what exists already';
const [syntaxError, unknownObject, existingSchema] = ['42601', '42704', '42P06'];

function createsObject(text: string): boolean {
  return creation.test(text) && !creationInTable.test(text);
}

function nameIn(text: string, pattern: RegExp): string | undefined {
  return pattern.exec(text)?.groups!['name']!.replaceAll('"', '').toLowerCase();
}
