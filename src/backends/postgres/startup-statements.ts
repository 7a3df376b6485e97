/**
 * Checks the SQL that the user's code sends to the user's own server while it loads. The rules are those of `--sql`,
 * and whatever concerns only the session passes too.
 */
import { loadSqlParser, parseSql, type SqlNode } from '../../base/sql/parse-sql.js';
import type { NodeEndpoint } from '../../servers/endpoint.js';
import { generators, readExistingObjects, type ExistingObjects } from './existing-objects.js';
import { FileSoFar, unknownEffect } from './only-adding.js';
import { effectOf } from './statement-effect.js';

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
  const { schemaname: schema, relname: name = '' } = index?.relation ?? {};
  const tables = existing.find({ kind: 'relation', schema, name });
  return (
    tables.length > 0 && tables.every((table) => existing.find({ ...table, name: index?.idxname ?? '' }).length > 0)
  );
}

export function startupCheck(existing: ExistingObjects): SqlCheck {
  // Each session of a pool can have its own search path, so a name stands for the objects of all schemas.
  existing.searchAllSchemas();
  const file = new FileSoFar(existing, harmlessFunctions);
  const whyHarmful = (tree: SqlNode): string | null => {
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

export async function openStartupCheck(endpoint: NodeEndpoint): Promise<SqlCheck> {
  await loadSqlParser();
  // A worker can start during an outage. That is no error as long as its code sends nothing while it loads.
  return readExistingObjects(endpoint).then(
    startupCheck,
    (error: Error) => () => `cannot be checked (${error.message})`,
  );
}
