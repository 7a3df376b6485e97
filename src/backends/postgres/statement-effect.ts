/**
 * The allow-list for SQL files on a user's own server. For each kind of statement on the list, it says which objects
 * the statement creates and changes. Any other statement, such as `DO` or `CALL`, can do anything.
 */
import { namesIn, nodesIn, valuesIn, type NodeOf, type SqlNode } from '../../base/sql/parse-sql.js';
import { identifiersIn, type ObjectKind, type ObjectName } from './existing-objects.js';

export interface Effect {
  /** The objects that a new object is tied to, each with words such as "adds a foreign key to". Default: none */
  readonly links?: readonly (readonly [how: string, target: ObjectName])[];
  /** What a new role may do on the server, such as `LOGIN`. Default: nothing */
  readonly privileges?: readonly string[];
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
  return text === undefined || /^\d+$/.test(text) ? null : named('relation', identifiersIn(text, '.'));
}

const relationTypes = /^OBJECT_(TABLE|FOREIGN_TABLE|VIEW|MATVIEW|SEQUENCE|INDEX|TYPE|DOMAIN)$/;
/** The names of these objects are the name of their table, and one more part. */
const partTypes = /^OBJECT_(COLUMN|TABCONSTRAINT|TRIGGER|POLICY|RULE)$/;

function objectOf(type: string, node: SqlNode = {}): ObjectName | null {
  const parts = namesIn(node.ObjectWithArgs?.objname ?? node);
  if (relationTypes.test(type)) return node.RangeVar === undefined ? named('relation', parts) : relation(node.RangeVar);
  if (partTypes.test(type)) return named('relation', parts.slice(0, -1));
  if (/^OBJECT_(FUNCTION|PROCEDURE|ROUTINE|AGGREGATE|OPERATOR)$/.test(type)) return named('function', parts);
  if (/^OBJECT_(TSCONFIGURATION|TSDICTIONARY|COLLATION)$/.test(type)) return named('text', parts);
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
  links: referencedIn(tableElts).map((one) => ['adds a foreign key to', relation(one)]),
});

/** The bit for `INCLUDING DEFAULTS`. Source: CREATE_TABLE_LIKE_DEFAULTS in PostgreSQL's parsenodes.h. */
const likeDefaults = 1 << 3;

/** Returns the objects from which the columns or the domain in a definition could get a sequence. */
export function sequenceLinks(statement: SqlNode): NonNullable<Effect['links']> {
  if (!/^(Create|Alter)(|Table|TableAs|ForeignTable|Domain)Stmt$/.test(Object.keys(statement)[0])) return [];
  return nodesIn(statement).flatMap((node) => {
    const { FuncCall: call, TableLikeClause: like, RangeVar: source = like?.relation } = node;
    if (namesIn(call?.funcname).at(-1) === 'nextval')
      return [['calls nextval for', named('relation', identifiersIn(String(valuesIn(call)[0]), '.'))]];
    const from = 'names' in node ? named('domain', namesIn(node.names)) : source && relation(source);
    const kinds: ObjectKind[] = ((like?.options ?? 0) & likeDefaults) === 0 ? ['domain'] : ['domain', 'default'];
    return from ? kinds.map((kind) => ['takes a default that can advance a sequence from', { ...from, kind }]) : [];
  });
}

/** Returns the signature in the definition of a function, an aggregate or an operator. */
function signatureIn(tree: unknown): NonNullable<ObjectName['signature']> {
  const nodes = nodesIn(tree);
  const inputs = nodes.flatMap(({ FunctionParameter: one }) => (one && !/_OUT|_TABLE/.test(one.mode ?? '') ? one : []));
  const operands = nodes.filter(({ DefElem: one }) => /^(leftarg|rightarg|basetype)$/.test(one?.defname ?? ''));
  const types = [...inputs.map((one) => one.argType), ...nodesIn(operands).flatMap((one) => one.TypeName ?? [])];
  return {
    types: types.map((type) => `${type?.arrayBounds ? '_' : ''}${namesIn(type?.names).at(-1)}`),
    fewest: types.length - inputs.filter(({ defexpr }) => defexpr !== undefined).length,
    most: inputs.at(-1)?.mode === 'FUNC_PARAM_VARIADIC' ? Infinity : types.length,
  };
}

/** Returns the effect of giving an object another name or schema. */
function moving(type = '', node: SqlNode | undefined, target: Partial<ObjectName>): Effect | null {
  const old = node && objectOf(type, node);
  // The statement need not list the arguments of a function, and never says which are optional.
  const signature = { ...signatureIn(node), fewest: 0, most: Infinity };
  return old ? { changes: [old], creates: { ...old, signature, ...target } } : null;
}

const roleAttributes = ['canlogin', 'superuser', 'createdb', 'createrole', 'isreplication', 'bypassrls'];

function createRole({ role = '', stmt_type: type, options }: NodeOf<'CreateRoleStmt'>): Effect {
  const nodes = nodesIn(options);
  const given = new Map(
    nodes.map(({ DefElem: one }) => [one?.defname, nodesIn(one?.arg)[0]?.Boolean?.boolval === true]),
  );
  if (!given.has('canlogin')) given.set('canlogin', type === 'ROLESTMT_USER');
  const others = nodes.flatMap(({ RoleSpec: one }) => (one ? named('role', [one.rolename ?? '$user']) : []));
  return {
    creates: named('role', [role]),
    privileges: roleAttributes.filter((one) => given.get(one)).map((one) => one.replace(/^(can|is)/, '').toUpperCase()),
    links: others.map((one) => ['adds a membership with the role', one]),
  };
}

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
    schemaElts === undefined ? { creates: named('schema', [schemaname ?? authrole?.rolename ?? '$user']) } : null,
  CreateStmt: createTable,
  CreateForeignTableStmt: ({ base }) => createTable(base),
  CreateTableAsStmt: ({ query: select, into }) => query(select, into?.rel),
  ViewStmt: ({ view, replace = false }) => ({ creates: relation(view), replaces: replace }),
  CreateSeqStmt: ({ sequence, options }) => ({ creates: relation(sequence), changes: ownerIn(options), extends: true }),
  CreateEnumStmt: ({ typeName }) => ({ creates: named('relation', namesIn(typeName)) }),
  CreateRangeStmt: ({ typeName }) => ({ creates: named('relation', namesIn(typeName)) }),
  CreateDomainStmt: ({ domainname }) => ({ creates: named('relation', namesIn(domainname)) }),
  CompositeTypeStmt: ({ typevar }) => ({ creates: relation(typevar) }),
  CreateFunctionStmt: ({ funcname, parameters, replace = false }) => ({
    creates: { ...named('function', namesIn(funcname)), signature: signatureIn(parameters) },
    replaces: replace,
  }),
  DefineStmt: ({ kind = '', defnames: items = [], args, definition, replace = false }) => {
    const object = objectOf(kind, { List: { items } });
    return object ? { creates: { ...object, signature: signatureIn([args, definition]) }, replaces: replace } : {};
  },
  CreateExtensionStmt: harmless,
  CreateForeignServerStmt: harmless,
  CreateRoleStmt: createRole,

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
  // A function that becomes volatile could write from the defaults and views that already call it.
  AlterFunctionStmt: ({ func, actions }) =>
    namesIn(actions).includes('volatile') ? null : { changes: [named('function', namesIn(func?.objname))] },
  AlterTSConfigurationStmt: ({ cfgname }) => ({ changes: [named('text', namesIn(cfgname))] }),
  AlterTSDictionaryStmt: ({ dictname }) => ({ changes: [named('text', namesIn(dictname))] }),
  AlterPolicyStmt: ({ table }) => ({ changes: [relation(table)] }),
  AlterOwnerStmt: ({ objectType, object }) => changing(objectType, [object], true),
  RenameStmt: ({ renameType, relation: table, object = table && { RangeVar: table }, subname, newname = '' }) =>
    table && subname !== undefined ? { changes: [relation(table)] } : moving(renameType, object, { name: newname }),
  AlterObjectSchemaStmt: ({ objectType, relation: table, object = table && { RangeVar: table }, newschema }) =>
    moving(objectType, object, { schema: newschema }),
  DropStmt: ({ removeType, objects }) => changing(removeType, objects),

  SelectStmt: (select) => query(select, select.intoClause?.rel),
  InsertStmt: (InsertStmt) => query({ InsertStmt }),
  UpdateStmt: (UpdateStmt) => query({ UpdateStmt }),
  DeleteStmt: (DeleteStmt) => query({ DeleteStmt }),
  MergeStmt: (MergeStmt) => query({ MergeStmt }),
  CopyStmt: ({ relation: table, is_from: isFrom, filename }) =>
    isFrom === true && filename === undefined ? extending(table) : null,
  TruncateStmt: ({ relations }) => changing('OBJECT_TABLE', relations),
  LockStmt: ({ relations }) => extending(...tablesIn(relations)),
  ReindexStmt: ({ relation: table }) => (table === undefined ? null : extending(table)),
  ClusterStmt: ({ relation: table }) => (table === undefined ? null : extending(table)),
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
