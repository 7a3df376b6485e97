/**
 * Finds statements that can write to any table through a function, trigger, rule or view. For example, an `INSERT`
 * into a new table can fire a trigger that empties an old one. The code of a function is not read: like PostgreSQL,
 * this file assumes that only a `VOLATILE` function writes.
 */
import { namesIn, nodesIn, valuesIn, type NodeOf, type SqlNode } from '../../base/sql/parse-sql.js';
import { generators, type ExistingObjects } from './existing-objects.js';
import { changesRows, named, sequenceOf, type Effect } from './statement-effect.js';

/** The bit for `INSERT` among the events of a trigger. Source: TRIGGER_TYPE_INSERT in PostgreSQL's pg_trigger.h. */
const insertEvent = 1 << 2;

/** Returns the text of an option of `CREATE FUNCTION`, such as `volatility`. */
export function functionOption({ options = [] }: NodeOf<'CreateFunctionStmt'>, name: string): string | undefined {
  return namesIn(options.find((one: SqlNode) => one.DefElem?.defname === name))[0];
}

/** Returns the arguments of the statement `SELECT set_config(...)`. Null for any other statement. */
export function configCall({ SelectStmt: select }: SqlNode): readonly string[] | null {
  const [call, ...others] = nodesIn(select).flatMap((one) => one.FuncCall ?? []);
  if (others.length > 0 || namesIn(call?.funcname).at(-1) !== 'set_config' || select?.whereClause) return null;
  const isConstant = call.args?.every((one: SqlNode) => one.A_Const !== undefined) === true;
  return isConstant ? valuesIn(call.args).map(String) : null;
}

/** Follows the statements of one file. Call `cause` for each, and then `add` if it runs. */
export class IndirectWrites {
  /** For each function of the file, whether it is volatile. */
  readonly #functions = new Map<string, boolean>();
  /** Views and foreign tables of the file. A write to one of them reaches another table. */
  readonly #views = new Set<string>();
  /** Views of the file whose query calls a function that can write, with that cause. */
  readonly #writingViews = new Map<string, string>();
  /** The definitions of each view of the file. They are checked again at each use, because their parts can be replaced. */
  readonly #definitions = new Map<string, SqlNode[]>();
  /** Tables that may share defaults, through `INHERITS`, `LIKE` or as partitions. */
  readonly #relatives = new Set<string>();
  /** Columns whose default calls a function that can write. */
  readonly #defaults: { readonly table: string; readonly column: string; readonly cause: string }[] = [];
  /**
   * What runs when any row is inserted, and when any row is changed. Neither is kept for each table, because
   * partitions and foreign keys pass a write on to other tables.
   */
  #onInsert: string | undefined;
  #onChange: string | undefined;

  /** @param harmlessFunctions Matches volatile functions that write nothing. */
  constructor(
    private readonly existing: ExistingObjects,
    private readonly harmlessFunctions = generators,
  ) {}

  /** Returns what can write when the statement runs, such as "the function wipe". Undefined if nothing can. */
  cause(statement: SqlNode, { changes = [] }: Effect): string | undefined {
    const { CreateTableAsStmt: filled, RefreshMatViewStmt: refresh, AlterTableStmt: alter } = statement;
    if (refresh !== undefined) return this.#callIn({ RangeVar: refresh.relation });
    // A new column or constraint is evaluated for each row. A new default is not.
    if (alter !== undefined) return this.#callIn(alter.cmds?.filter((one) => !isDefault(one)));
    if (statement.AlterDomainStmt !== undefined) return this.#callIn(statement);
    const kind = Object.keys(statement)[0];
    const isQuery = /^(Select|Insert|Update|Delete|Merge|Copy|Truncate|CreateTableAs)Stmt$/.test(kind);
    if (!isQuery || filled?.into?.skipData === true || configCall(statement) !== null) return undefined;
    const direct = this.#callIn(statement);
    if (direct !== undefined || changes.length === 0) return direct;
    const view = changes.find(({ name }) => this.#views.has(name));
    if (view !== undefined) return `the view ${view.name}`;
    const onChange = changesRows(statement) ? this.#onChange : undefined;
    return this.#onInsert ?? onChange ?? this.#defaultIn(statement, changes);
  }

  add(statement: SqlNode, { creates, changes = [] }: Effect): void {
    const { CreateFunctionStmt: routine, CreateTrigStmt: trigger, RuleStmt: rule } = statement;
    const name = (creates ?? changes.at(0))?.name ?? '';
    if (routine !== undefined) {
      const isVolatile = (functionOption(routine, 'volatility') ?? 'volatile') === 'volatile';
      this.#functions.set(name, isVolatile || this.#functions.get(name) === true);
    } else if (trigger !== undefined)
      this.#addHook(`the trigger ${trigger.trigname}`, ((trigger.events ?? 0) & insertEvent) !== 0);
    else if (rule !== undefined) this.#addHook(`the rule ${rule.rulename}`, rule.event === 'CMD_INSERT');
    else if (statement.RenameStmt !== undefined) this.#addRenamed(changes[0].name, name);
    else if (statement.ViewStmt ?? statement.CreateTableAsStmt ?? statement.CreateForeignTableStmt) {
      const cause = this.#callIn(statement);
      if (cause !== undefined) this.#writingViews.set(name, cause);
      this.#definitions.getOrInsert(name, []).push(statement);
      if (statement.CreateTableAsStmt === undefined) this.#views.add(name);
    } else this.#addExpressions(statement, name);
  }

  #addHook(cause: string | undefined, isOnInsert: boolean): void {
    if (isOnInsert) this.#onInsert ??= cause;
    this.#onChange ??= cause;
  }

  /** Follows a renamed object. A write to a renamed view or to a table with a renamed default counts as the worst case. */
  #addRenamed(name: string, newName: string): void {
    if (this.#functions.get(name) === true) this.#functions.set(newName, true);
    // Older views still use the old name, so each name leads to the definitions of the other.
    this.#definitions.getOrInsert(name, []).push({ RangeVar: { relname: newName } });
    this.#definitions.getOrInsert(newName, []).push({ RangeVar: { relname: name } });
    if (this.#relatives.has(name)) this.#relatives.add(newName);
    const ofDefault = this.#defaultsOf(name)[0]?.cause;
    this.#addHook(this.#views.has(name) ? `the view ${name}` : ofDefault, true);
  }

  /** Records the defaults, checks and policies that later rows will evaluate. */
  #addExpressions(statement: SqlNode, table: string): void {
    this.#addHook(
      this.#callIn([statement.CreateDomainStmt, statement.CreatePolicyStmt, statement.AlterPolicyStmt]),
      true,
    );
    for (const node of nodesIn([statement.CreateStmt, statement.AlterTableStmt])) {
      if (node.Constraint?.contype === 'CONSTR_CHECK') this.#addHook(this.#callIn(node), true);
      const source = node.RangeVar ?? node.TableLikeClause?.relation ?? node.PartitionCmd?.name;
      if (source?.relname !== undefined) this.#relatives.add(table).add(source.relname);
      const column = node.ColumnDef?.colname ?? (isDefault(node) ? node.AlterTableCmd?.name : undefined);
      const cause = column === undefined ? undefined : this.#callIn(node);
      if (column !== undefined && cause !== undefined) this.#defaults.push({ table, column, cause });
    }
  }

  /** Returns the cause if a write can use a default that writes. A dump names every column, and uses none. */
  #defaultIn(statement: SqlNode, tables: NonNullable<Effect['changes']>): string | undefined {
    const isPlain = tables.length === 1 && !nodesIn(statement).some((one) => one.SetToDefault);
    const inserted = isPlain ? statement.InsertStmt?.cols?.map((one: SqlNode) => one.ResTarget?.name) : undefined;
    const given = inserted ?? namesIn(statement.CopyStmt?.attlist);
    const defaults = tables.flatMap(({ name }) => this.#defaultsOf(name));
    return defaults.find(({ column }) => !given.includes(column))?.cause;
  }

  #defaultsOf(name: string) {
    return this.#defaults.filter(
      ({ table }) => table === name || [table, name].every((one) => this.#relatives.has(one)),
    );
  }

  /** @param seen The views that are already being checked. */
  #callIn(tree: unknown, seen = new Set<string>()): string | undefined {
    for (const { FuncCall: call, RangeVar: table } of nodesIn(tree)) {
      if (call !== undefined && this.#canWrite(call)) return `the function ${namesIn(call.funcname).join('.')}`;
      if (table?.relname === undefined) continue;
      const { schemaname: schema, relname: name } = table;
      if (this.existing.find({ kind: 'view', schema, name }).length > 0) return `the view ${name}`;
      if (seen.has(name)) continue;
      const ofView = this.#writingViews.get(name) ?? this.#callIn(this.#definitions.get(name), seen.add(name));
      if (ofView !== undefined) return ofView;
    }
    return undefined;
  }

  #canWrite(call: NodeOf<'FuncCall'>): boolean {
    const called = named('function', namesIn(call.funcname));
    const ofFile = this.#functions.get(called.name);
    if (ofFile === true) return true;
    if (this.harmlessFunctions.test(called.name)) return false;
    if (/^(next|set)val$/.test(called.name)) {
      const sequence = sequenceOf(call);
      return sequence === null || this.existing.find(sequence).length > 0;
    }
    const found = this.existing.find(called);
    // A function that neither the server nor the file defines comes from a new extension, such as dblink.
    return found.some(({ isVolatile }) => isVolatile) || (found.length === 0 && ofFile === undefined);
  }
}

const isDefault = ({ AlterTableCmd: command }: SqlNode): boolean => command?.subtype === 'AT_ColumnDefault';
