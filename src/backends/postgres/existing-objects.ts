/** Knows the objects that a database had before an SQL file runs, and which of them a name in the file can mean. */
import type { Client } from 'pg';

/** Each kind has its own names. Tables, views, indexes, sequences and types share the kind `relation`. */
export type ObjectKind = 'relation' | 'function' | 'schema';

export interface ObjectName {
  readonly kind: ObjectKind;
  /** Default: found with `search_path` */
  readonly schema?: string | undefined;
  readonly name: string;
}

export interface CatalogRow extends ObjectName {
  /** True for a function that PostgreSQL allows to write. Default: false */
  readonly isVolatile?: boolean;
  /** The code of a function. */
  readonly source?: string | null;
}

const catalogQuery = `
  SELECT kind, nspname AS schema, name, "isVolatile", source
  FROM (
    SELECT 'relation', relnamespace, relname, false, NULL FROM pg_catalog.pg_class
    UNION ALL SELECT 'relation', typnamespace, typname, false, NULL FROM pg_catalog.pg_type
      WHERE typcategory <> 'A' AND typnamespace <> 'pg_catalog'::regnamespace
    UNION ALL SELECT 'function', pronamespace, proname, provolatile = 'v', prosrc FROM pg_catalog.pg_proc
    UNION ALL SELECT 'schema', NULL, nspname, false, NULL FROM pg_catalog.pg_namespace
  ) AS objects (kind, schema_id, name, "isVolatile", source)
  LEFT JOIN pg_catalog.pg_namespace ON pg_namespace.oid = schema_id`;

export async function readExistingObjects(client: Client): Promise<ExistingObjects> {
  const { rows } = await client.query<CatalogRow>(catalogQuery);
  const session = await client.query<{ user: string; path: string }>(
    `SELECT current_user AS user, current_setting('search_path') AS path`,
  );
  const [{ user, path }] = session.rows;
  return new ExistingObjects(rows, user, schemasIn(path));
}

/** Splits a value of `search_path`, such as `"$user", public`. */
export function schemasIn(path: string): readonly string[] {
  return [...path.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)].map(
    ([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain.toLowerCase(),
  );
}

export class ExistingObjects {
  readonly #byName: ReadonlyMap<string, readonly CatalogRow[]>;
  /** The roles that `$user` in the search path can stand for. */
  readonly #roles: string[];
  readonly #newSchemas = new Set<string>();
  #path: readonly string[];

  constructor(
    rows: readonly CatalogRow[],
    user: string,
    private readonly defaultPath: readonly string[],
  ) {
    const byName = new Map<string, CatalogRow[]>();
    for (const row of rows) {
      const key = `${row.kind} ${row.name}`;
      if (!byName.has(key)) byName.set(key, []);
      byName.get(key)?.push(row);
    }
    this.#byName = byName;
    this.#roles = [user];
    this.#path = defaultPath;
  }

  /** Follows a change of `search_path`. A local change ends with its transaction, so the old schemas still count. */
  setPath(schemas: readonly string[] | 'default', isLocal: boolean): void {
    this.#path = [...(schemas === 'default' ? this.defaultPath : schemas), ...(isLocal ? this.#path : [])];
  }

  addRole(role: string): void {
    this.#roles.unshift(role);
  }

  addSchema(schema: string): void {
    this.#newSchemas.add(schema);
  }

  /** Returns the existing objects that a statement can reach with this name. */
  find({ kind, schema, name }: ObjectName): readonly CatalogRow[] {
    const schemas = schema === undefined ? ['pg_catalog', ...this.#schemas()] : [schema];
    const named = this.#byName.get(`${kind} ${name}`) ?? [];
    return kind === 'schema' ? named : named.filter((row) => schemas.includes(row.schema ?? ''));
  }

  /** Returns the existing objects that have this name in the schema in which `CREATE` would put it. */
  findInPlaceOf(object: ObjectName): readonly CatalogRow[] {
    const isSchema = (name: string): boolean => this.#newSchemas.has(name) || this.#byName.has(`schema ${name}`);
    return this.find({ ...object, schema: object.schema ?? this.#schemas().find(isSchema) ?? '' });
  }

  #schemas(): readonly string[] {
    return this.#path.flatMap((schema) => (schema === '$user' ? this.#roles : schema));
  }
}
