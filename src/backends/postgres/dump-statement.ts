/** Reads what a statement of an SQL file is about. Needs `loadSqlParser`. */
import { namesIn, nodesIn, parseSql, valuesIn, type NodeOf, type SqlNode } from '../../base/sql/parse-sql.js';

export interface DumpStatement {
  /** The object that it creates or changes. For an index or a trigger, this is the table. Empty if unknown. */
  readonly name: string;
  /** Objects that it creates besides, such as a constraint. */
  readonly parts: readonly string[];
  /** `maybe` stands for IF NOT EXISTS. */
  readonly creates: 'yes' | 'maybe' | 'no';
  /** `pg_dump` writes `start` before all objects. */
  readonly role: 'start' | 'setting' | 'new database' | 'database' | 'schema' | 'statistics' | 'policy' | null;
  /** True if `pg_dump --clean` writes such statements before it creates the first object. */
  readonly isCleaning: boolean;
  /** True if the tables work without it. It often needs a role, a privilege or a version that the server lacks. */
  readonly isOptional: boolean;
}

/** The properties in which the kinds of statements name their object. */
const nameFields =
  'relation view sequence table typevar into base rel typeName domainname funcname defnames cfgname dictname schemaname extname object objects func objname ObjectWithArgs RangeVar'.split(
    ' ',
  );

function nameOf(tree: unknown): string {
  if (typeof tree !== 'object' || tree === null) return typeof tree === 'string' ? tree : '';
  const { schemaname, relname } = tree as NodeOf<'RangeVar'>;
  if (relname !== undefined) return [schemaname ?? [], relname].flat().join('.');
  if (Array.isArray(tree)) return (tree[0] as SqlNode).String === undefined ? nameOf(tree[0]) : namesIn(tree).join('.');
  const field = nameFields.find((one) => one in tree);
  if (field !== undefined) return nameOf(Reflect.get(tree, field));
  return 'List' in tree || 'String' in tree || 'TypeName' in tree ? namesIn(tree).join('.') : '';
}

export function dumpStatementOf(text: string): DumpStatement {
  const [top = {}] = parseSql(text) ?? [];
  const [kind, body] = (Object.entries(top)[0] ?? ['', {}]) as [string, Record<string, unknown>];
  const nodes = nodesIn(top);
  const call = top.SelectStmt && nodes.find((node) => node.FuncCall)?.FuncCall;
  const [called, [first, second]] = [namesIn(call?.funcname).join('.'), valuesIn(call)];
  const changes = nodes.flatMap((node) => node.AlterTableCmd ?? []);
  const about = body['objtype'] ?? body['objectType'] ?? body['renameType'];
  const isConfig = called === 'pg_catalog.set_config';
  const roles = {
    start: isConfig && first === 'search_path' && second === '',
    setting: isConfig || /^(Variable|Constraints)Set/.test(kind),
    // Only two psql commands get here: \connect and \encoding.
    'new database': /^(Create|Drop)db/.test(kind) || text.startsWith('\\'),
    database:
      kind.startsWith('AlterDatabase') || about === 'OBJECT_DATABASE' || top.AlterRoleSetStmt?.database !== undefined,
    schema: about === 'OBJECT_SCHEMA',
    statistics: called.startsWith('pg_catalog.pg_restore_'),
    policy: kind === 'CreatePolicyStmt',
  };
  const creates = /^(Create(?!Trig|Policy)|View|CompositeType|Define)/.test(kind);
  const name =
    called === 'pg_catalog.setval'
      ? String(first).replaceAll('"', '')
      : /^(Update|Delete|Merge|Drop)/.test(kind)
        ? ''
        : nameOf(body);
  return {
    name,
    parts: nodes.flatMap(({ IndexStmt: index, Constraint: constraint, DefElem: option }) =>
      option?.defname === 'sequence_name' ? nameOf(option.arg) : (index?.idxname ?? constraint?.conname ?? []),
    ),
    creates: !creates ? 'no' : body['if_not_exists'] === true ? 'maybe' : 'yes',
    role: (Object.keys(roles) as (keyof typeof roles)[]).find((role) => roles[role]) ?? null,
    isCleaning:
      kind.startsWith('Drop') ||
      top.ViewStmt?.replace === true ||
      top.AlterDomainStmt?.subtype === 'X' ||
      called === 'pg_catalog.lo_unlink' ||
      changes.some(
        ({ subtype, def }) => subtype!.startsWith('AT_Drop') || (subtype === 'AT_ColumnDefault' && def === undefined),
      ),
    isOptional:
      /^(VariableSet|Grant|Comment|SecLabel|AlterDefaultPrivileges|AlterOwner|(Create|Alter)(Extension|Publication|Subscription|UserMapping))/.test(
        kind,
      ) || changes.some(({ subtype }) => subtype === 'AT_ChangeOwner'),
  };
}
