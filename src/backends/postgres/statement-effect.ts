/**
 * The allow-list for SQL files on a user's own server. For each kind of statement on the list, it says which objects
 * the statement creates and changes. Any other statement, such as `DO` or `CALL`, can do anything.
 */
import { namesIn, nodesIn, valuesIn, type NodeOf, type SqlNode } from '../../base/sql/parse-sql.js';
import type { ObjectKind, ObjectName } from './existing-objects.js';

export interface Effect {
  /** The tables that the foreign keys of a new table refer to. Default: none */
  readonly references?: readonly ObjectName[];
  readonly creates?: ObjectName;
  /** True for `CREATE OR REPLACE`. Default: false */
  readonly replaces?: boolean;
  /** The objects that the statement changes. Default: none */
  readonly changes?: readonly ObjectName[];
  /** True if it only adds to those objects, as `CREATE INDEX` does. Default: false */
  readonly extends?: boolean;
}

const relation = (table: NodeOf<'RangeVar'> = {}): ObjectName => ({
  kind: 'relation',
  schema: table.schemaname,
  name: table.relname ?? '',
});

export const named = (kind: ObjectKind, parts: readonly string[]): ObjectName => ({
  kind,
  schema: parts.at(-2),
  name: parts.at(-1) ?? '',
});

/** Returns the sequence in the first argument of `nextval` or `setval`. Null if that is no plain name. */
export function sequenceOf({ args = [] }: NodeOf<'FuncCall'>): ObjectName | null {
  const first: SqlNode = args[0] ?? {};
  const constant: SqlNode = first.TypeCast?.arg ?? first;
  const text = constant.A_Const?.sval?.sval;
  if (text === undefined || /^\d+$/.test(text)) return null;
  const parts = [...text.matchAll(/"((?:[^"]|"")*)"|[^\s.]+/g)];
  return named(
    'relation',
    parts.map(([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain.toLowerCase()),
  );
}

const relationTypes = /^OBJECT_(TABLE|FOREIGN_TABLE|VIEW|MATVIEW|SEQUENCE|INDEX|TYPE|DOMAIN)$/;
/** The names of these objects are the name of their table, and one more part. */
const partTypes = /^OBJECT_(COLUMN|TABCONSTRAINT|TRIGGER|POLICY|RULE)$/;

function objectOf(type: string, node: SqlNode = {}): ObjectName | null {
  const parts = namesIn(node.ObjectWithArgs?.objname ?? node);
  if (relationTypes.test(type)) return node.RangeVar === undefined ? named('relation', parts) : relation(node.RangeVar);
  if (partTypes.test(type)) return named('relation', parts.slice(0, -1));
  if (/^OBJECT_(FUNCTION|PROCEDURE|ROUTINE|AGGREGATE)$/.test(type)) return named('function', parts);
  return type === 'OBJECT_SCHEMA' ? named('schema', parts) : null;
}

function changing(type = '', nodes: readonly (SqlNode | undefined)[] = [], isExtension = false): Effect | null {
  const changes = nodes.map((node) => objectOf(type, node));
  return changes.every((one) => one !== null) ? { changes, extends: isExtension } : null;
}

const extending = (...tables: readonly (NodeOf<'RangeVar'> | undefined)[]): Effect => ({
  changes: tables.map((table) => relation(table)),
  extends: true,
});

const tablesIn = (tree: unknown): readonly NodeOf<'RangeVar'>[] => nodesIn(tree).flatMap((one) => one.RangeVar ?? []);

/** A foreign key adds triggers to the table that it refers to, which then refuses a `TRUNCATE` and some `DELETE`s. */
const referencedIn = (tree: unknown): readonly NodeOf<'RangeVar'>[] =>
  nodesIn(tree).flatMap((one) => one.Constraint?.pktable ?? []);

/** Returns the table of `OWNED BY table.column`. */
function ownerIn(options: readonly SqlNode[] = []): readonly ObjectName[] {
  const owners = options.filter(({ DefElem: option }) => option?.defname === 'owned_by');
  return owners.map((owner) => named('relation', namesIn(owner).slice(0, -1)));
}

function alterTable({ relation: table, cmds }: NodeOf<'AlterTableStmt'>): Effect {
  const nodes = nodesIn(cmds);
  const others = [...tablesIn(cmds), ...referencedIn(cmds), ...nodes.flatMap((one) => one.PartitionCmd?.name ?? [])];
  const commands = nodes.flatMap((one) => one.AlterTableCmd?.subtype ?? []);
  return {
    ...extending(table, ...others),
    extends: commands.every((command) => /^AT_(Add|ChangeOwner|EnableRowSecurity)/.test(command)),
  };
}

/** Returns the effect of a query, including that of the `INSERT`, `UPDATE` and `DELETE` in its `WITH`. */
function query(tree: unknown, creates?: NodeOf<'RangeVar'>): Effect {
  const writes = nodesIn(tree).flatMap(
    (one) => one.InsertStmt ?? one.UpdateStmt ?? one.DeleteStmt ?? one.MergeStmt ?? [],
  );
  return {
    ...extending(...writes.map((one) => one.relation)),
    extends: !changesRows(tree),
    ...(creates && { creates: relation(creates) }),
  };
}

/** Returns whether a statement updates or deletes rows. */
export function changesRows(tree: unknown): boolean {
  return nodesIn(tree).some(
    (one) =>
      (one.UpdateStmt ?? one.DeleteStmt ?? one.MergeStmt ?? one.TruncateStmt) !== undefined ||
      one.InsertStmt?.onConflictClause?.action === 'ONCONFLICT_UPDATE',
  );
}

/** A partition or a child table changes what its parent contains. */
const createTable = ({ relation: table, inhRelations, tableElts }: NodeOf<'CreateStmt'> = {}): Effect => ({
  ...extending(...tablesIn(inhRelations)),
  creates: relation(table),
  references: referencedIn(tableElts).map((one) => relation(one)),
});

/** The effect of a statement that changes no object. It fails if the object that it creates exists. */
const harmless = (): Effect => ({});

const allowList: { readonly [Kind in keyof SqlNode]: (body: NodeOf<Kind>) => Effect | null } = {
  // Without this setting, the server could split a text into other statements than the parser did.
  VariableSetStmt: ({ name, args }) =>
    name?.toLowerCase() === 'standard_conforming_strings' && valuesIn(args)[0] !== 'on' ? null : {},
  ConstraintsSetStmt: harmless,
  // A rollback would restore an earlier `search_path`, and `COMMIT PREPARED` ends the transaction of someone else.
  TransactionStmt: ({ kind = '' }) => (/_(BEGIN|START|COMMIT|SAVEPOINT|RELEASE)$/.test(kind) ? {} : null),

  CreateSchemaStmt: ({ schemaname, authrole, schemaElts }) =>
    schemaElts === undefined ? { creates: named('schema', [schemaname ?? authrole?.rolename ?? '']) } : null,
  CreateStmt: createTable,
  CreateForeignTableStmt: ({ base }) => createTable(base),
  CreateTableAsStmt: ({ query: select, into }) => query(select, into?.rel),
  ViewStmt: ({ view, replace = false }) => ({ creates: relation(view), replaces: replace }),
  CreateSeqStmt: ({ sequence, options }) => ({ creates: relation(sequence), changes: ownerIn(options), extends: true }),
  CreateEnumStmt: ({ typeName }) => ({ creates: named('relation', namesIn(typeName)) }),
  CreateRangeStmt: ({ typeName }) => ({ creates: named('relation', namesIn(typeName)) }),
  CreateDomainStmt: ({ domainname }) => ({ creates: named('relation', namesIn(domainname)) }),
  CompositeTypeStmt: ({ typevar }) => ({ creates: relation(typevar) }),
  CreateFunctionStmt: ({ funcname, replace = false }) => ({
    creates: named('function', namesIn(funcname)),
    replaces: replace,
  }),
  DefineStmt: ({ kind, defnames, replace = false }) =>
    kind === 'OBJECT_AGGREGATE' ? { creates: named('function', namesIn(defnames)), replaces: replace } : {},
  CreateExtensionStmt: harmless,
  CreateForeignServerStmt: harmless,
  CreateRoleStmt: harmless,

  IndexStmt: ({ relation: table }) => extending(table),
  CreateTrigStmt: ({ relation: table }) => extending(table),
  RuleStmt: ({ relation: table }) => extending(table),
  CreatePolicyStmt: ({ table }) => extending(table),
  CreateStatsStmt: ({ relations }) => extending(...tablesIn(relations)),
  CommentStmt: ({ objtype, object }) => changing(objtype, [object], true),
  GrantStmt: ({ targtype, objtype, objects, is_grant: isGrant }) =>
    changing(targtype === 'ACL_TARGET_OBJECT' ? objtype : 'OBJECT_SCHEMA', objects, isGrant),

  AlterTableStmt: alterTable,
  AlterSeqStmt: ({ sequence, options }) => ({ changes: [relation(sequence), ...ownerIn(options)] }),
  AlterEnumStmt: ({ typeName }) => ({ changes: [named('relation', namesIn(typeName))] }),
  AlterDomainStmt: ({ typeName }) => ({ changes: [named('relation', namesIn(typeName))] }),
  AlterOwnerStmt: ({ objectType, object }) => changing(objectType, [object], true),
  RenameStmt: ({ relation: table }) => (table === undefined ? null : { changes: [relation(table)] }),
  DropStmt: ({ removeType, objects }) => changing(removeType, objects),

  SelectStmt: (select) => query(select, select.intoClause?.rel),
  InsertStmt: (InsertStmt) => query({ InsertStmt }),
  UpdateStmt: (UpdateStmt) => query({ UpdateStmt }),
  DeleteStmt: (DeleteStmt) => query({ DeleteStmt }),
  MergeStmt: (MergeStmt) => query({ MergeStmt }),
  CopyStmt: ({ relation: table, is_from: isFrom, filename }) =>
    isFrom === true && filename === undefined ? extending(table) : null,
  TruncateStmt: ({ relations }) => changing('OBJECT_TABLE', relations),
  RefreshMatViewStmt: ({ relation: view }) => extending(view),
  VacuumStmt: ({ rels }) =>
    rels === undefined ? null : extending(...rels.map((one: SqlNode) => one.VacuumRelation?.relation)),
};

/** Returns what a statement does, apart from the functions that it calls. Null if it is not on the allow-list. */
export function effectOf(statement: SqlNode): Effect | null {
  const [[kind, body]] = Object.entries(statement);
  const read = allowList[kind as keyof SqlNode] as ((body: unknown) => Effect | null) | undefined;
  return read?.(body) ?? null;
}
