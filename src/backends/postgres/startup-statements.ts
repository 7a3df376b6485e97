/**
 * Checks the SQL that the user's code sends to the user's own server while it loads. The rules are those of `--sql`,
 * and whatever concerns only the session passes too. The lock's first call and its `close()` may only not clear a table.
 */
import { loadSqlParser, nodesIn, parseSql, type SqlNode } from '../../base/sql/parse-sql.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import {
  ExistingObjects,
  generators,
  readExistingObjects,
  type CatalogRow,
  type ObjectName,
} from './existing-objects.js';
import { FileSoFar, unknownEffect } from './only-adding.js';
import { effectOf, named } from './statement-effect.js';

/** Returns why a text must not be sent, as the end of a sentence about it. Null if it is harmless. */
export type SqlCheck = (sql: string) => string | null;

/** Volatile functions of PostgreSQL that change no data. */
const sessionFunctions =
  /^(set_config|timeofday|pg_((try_)?advisory_\w+|sleep|is_in_recovery|blocking_pids|current_wal_lsn|\w+_size))$/;
const harmlessFunctions = new RegExp(`${generators.source}|${sessionFunctions.source}`);

function isOfSession(tree: SqlNode): boolean {
  if (tree.TransactionStmt !== undefined) return !/PREPARE/.test(tree.TransactionStmt.kind ?? '');
  return /^(VariableShow|Listen|Unlisten|Discard|Prepare|Deallocate)Stmt$/.test(Object.keys(tree)[0]);
}

/** Returns whether a statement creates an index that an earlier start of the code has already created. */
function repeatsIndex({ IndexStmt: index }: SqlNode, existing: ExistingObjects): boolean {
  if (index === undefined) return false;
  const { schemaname: schema, relname: name = '' } = index.relation ?? {};
  const tables = existing.find({ kind: 'relation', schema, name });
  return (
    tables.length > 0 && tables.every((table) => existing.find({ ...table, name: index.idxname ?? '' }).length > 0)
  );
}

export function startupCheck(existing: ExistingObjects): SqlCheck {
  // Each session of a pool can have its own search path, so a name stands for the objects of all schemas.
  existing.searchAllSchemas();
  const file = new FileSoFar(existing, harmlessFunctions);
  const whyHarmful = (tree: SqlNode): string | null => {
    const { query, options } = tree.ExplainStmt ?? {};
    const runsQuery = nodesIn(options).some(({ DefElem: option }) => option?.defname === 'analyze');
    if (query !== undefined) return runsQuery ? whyHarmful(query) : null;
    if (isOfSession(tree) || repeatsIndex(tree, existing)) return null;
    const effect = effectOf(tree);
    if (effect === null) return unknownEffect(tree).why;
    const risk = file.riskOf(tree, effect);
    const repeatsFunction = tree.CreateFunctionStmt !== undefined && risk?.isRedundant === true;
    if (risk !== null && !repeatsFunction) return risk.why;
    file.add(tree, effect);
    return null;
  };
  return (sql) => {
    const trees = parseSql(sql);
    return trees === null ? unknownEffect(undefined).why : (trees.map(whyHarmful).find((why) => why !== null) ?? null);
  };
}

/** Returns what a statement empties or drops. A condition that reads no column selects all rows or none. */
function clearedBy(tree: SqlNode): readonly ObjectName[] {
  const dropped = tree.DropStmt?.removeType ?? '';
  if (tree.TruncateStmt !== undefined || /^OBJECT_(TABLE|SCHEMA)$/.test(dropped)) return effectOf(tree)?.changes ?? [];
  return nodesIn(tree).flatMap(({ DeleteStmt: { relation, whereClause } = {} }) =>
    relation === undefined || nodesIn(whereClause).some((one) => one.ColumnRef ?? one.CurrentOfExpr)
      ? []
      : { ...named('relation', [relation.relname ?? '']), schema: relation.schemaname },
  );
}

function clearingCheck(existing: ExistingObjects): SqlCheck {
  existing.searchAllSchemas();
  return (sql) => {
    const trees = parseSql(sql) ?? [];
    if (trees.some((tree) => tree.DropdbStmt ?? tree.DropOwnedStmt))
      return 'would drop data that does not belong to this run';
    const old = trees.flatMap(clearedBy).find((one) => existing.find(one).some(({ isOfRun }) => isOfRun !== true));
    return old === undefined ? null : `would empty or drop ${old.name}, which is not known to belong to this run`;
  };
}

/** The functions of PostgreSQL that clients call to learn about the server. Any other function may write. */
const readingFunctions =
  /^(version|now|current_\w+|count|min|max|sum|avg|lower|upper|length|unnest|\w+_agg|array_\w+|format_type|to_reg\w+|obj_description|has_\w+_privilege|pg_(get_\w+|\w+_is_visible|backend_pid|typeof))$/;

/** Stands for a database whose catalog lockbench cannot read, so that any table may exist. */
class UnknownObjects extends ExistingObjects {
  constructor() {
    super([], '', []);
  }

  override find(object: ObjectName): readonly CatalogRow[] {
    if (object.kind === 'function') return [{ ...object, isVolatile: !readingFunctions.test(object.name) }];
    return object.kind === 'relation' || object.kind === 'schema' ? [{ ...object, schema: undefined }] : [];
  }
}

/** @param endpoint A server that lockbench can log in to. Default: only the statement decides */
export async function openSqlChecks(endpoint?: NodeEndpoint): Promise<Record<'whyHarmful' | 'whyClears', SqlCheck>> {
  await loadSqlParser();
  // A worker can start during an outage.
  const existing = (await (endpoint && readExistingObjects(endpoint).catch(() => {}))) ?? new UnknownObjects();
  return { whyHarmful: startupCheck(existing), whyClears: clearingCheck(existing) };
}
