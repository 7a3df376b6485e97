/**
 * Checks a whole SQL file before it runs on a user's own server, where it may only add objects. A statement may run
 * if it is on the allow-list, and if nothing that it changes existed before. Needs `loadSqlParser`.
 */
import { parseSql, valuesIn, type SqlNode } from '../../base/sql/parse-sql.js';
import { dumpStatementOf } from './dump-statement.js';
import { identifiersIn, type CatalogRow, type ExistingObjects } from './existing-objects.js';
import { configCall, functionOption, IndirectWrites } from './indirect-writes.js';
import type { Statement } from './sql-file.js';
import { existingReason, SqlRules } from './sql-rules.js';
import { effectOf, sequenceLinks, type Effect } from './statement-effect.js';

export interface Harmful {
  readonly statement: Statement;
  /** Continues a sentence that starts with the statement. */
  readonly why: string;
}

export interface FileCheck {
  /** Statements that must not be sent, and the reason for the user. */
  readonly skipped: ReadonlyMap<Statement, string>;
  /** Statements that could drop or change something. If there is one, nothing of the file may run. */
  readonly harmful: readonly Harmful[];
}

export interface Risk {
  readonly why: string;
  /** True if the statement is part of creating an object that already exists, so the file works without it. */
  readonly isRedundant?: boolean;
}

export function checkOnlyAdds(statements: readonly Statement[], existing: ExistingObjects): FileCheck {
  const rules = new SqlRules();
  const file = new FileSoFar(existing);
  const skipped = new Map<Statement, string>();
  const harmful: Harmful[] = [];
  for (const statement of statements) {
    const usualReason = rules.whySkipped(statement.text);
    const [tree, ...others] = parseSql(statement.text) ?? [];
    const effect = tree === undefined || others.length > 0 ? null : effectOf(tree);
    const risk: Risk | null = effect === null ? unknownEffect(tree) : file.riskOf(tree, effect);
    if (effect !== null && risk === null) {
      const exists = file.add(tree, effect);
      const leftover = rules.hasExisting ? file.leftoverOf(statement, tree, effect) : undefined;
      if (exists && leftover !== undefined) skipped.set(leftover, existingReason);
      if (usualReason !== null) continue;
      // Whether the statement is skipped is decided again when the file runs, by the errors of the server.
      if (exists && dumpStatementOf(statement.text).creates === 'yes') rules.existed('CreateSchemaStmt' in tree);
      else rules.succeeded();
    } else if (usualReason !== null || risk?.isRedundant === true || isSpareInDump(statement, rules))
      skipped.set(statement, usualReason ?? existingReason);
    else if (risk !== null) harmful.push({ statement, why: risk.why });
  }
  return { skipped, harmful };
}

export function unknownEffect(tree: SqlNode | undefined): Risk {
  return { why: tree === undefined ? 'is not valid SQL' : 'is not a statement that only adds' };
}

/**
 * Returns whether the tables of a dump work without a statement. `pg_dump` writes owners and privileges even for
 * objects that it does not create, such as the schema `public`.
 */
function isSpareInDump({ text }: Statement, { isDump, hasExisting }: SqlRules): boolean {
  const { isOptional, role } = dumpStatementOf(text);
  return isDump && (isOptional || role === 'statistics' || hasExisting);
}

const fullName = ({ schema, name }: CatalogRow): string => (schema == null ? name : `${schema}.${name}`);

/** What the statements before the current one have done. */
export class FileSoFar {
  readonly #indirect: IndirectWrites;
  /** Existing objects that the file tries to create. */
  readonly #declared = new Set<CatalogRow>();
  readonly #creators = new Map<string, Statement>();

  constructor(
    private readonly existing: ExistingObjects,
    harmlessFunctions?: RegExp,
  ) {
    this.#indirect = new IndirectWrites(existing, harmlessFunctions);
  }

  riskOf(tree: SqlNode, effect: Effect): Risk | null {
    const { creates, replaces = false, changes = [], links = [], privileges = [] } = effect;
    const replaced = creates === undefined || !replaces ? [] : this.existing.find(creates);
    const taken = replaced.length > 0 || creates === undefined ? replaced : this.existing.findHiddenBy(creates);
    if (taken.length > 0) {
      const code = tree.CreateFunctionStmt && functionOption(tree.CreateFunctionStmt, 'as');
      const isRedundant = taken.some((one) => code !== undefined && one.source === code);
      const verb = replaced.length > 0 ? 'replace' : 'hide or overload';
      return { why: `could ${verb} ${fullName(taken[0])}, which already exists`, isRedundant };
    }
    const changed = changes.flatMap((one) => this.existing.find(one));
    if (changed.length > 0) {
      const isRedundant = effect.extends === true && changed.every((one) => this.#declared.has(one));
      return { why: `could change or drop ${fullName(changed[0])}, which already exists`, isRedundant };
    }
    // The server rejects a statement that creates an existing object, so nothing in its definition takes effect.
    if (creates === undefined || this.existing.findInPlaceOf(creates).length === 0) {
      if (privileges.length > 0) return { why: `creates a role with ${privileges.join(' and ')}` };
      for (const [how, target] of [...links, ...sequenceLinks(tree)]) {
        const [linked] = this.existing.find(target);
        if (linked !== undefined) return { why: `${how} ${fullName(linked)}, which already exists` };
      }
    }
    const cause = this.#indirect.cause(tree, effect);
    return cause === undefined ? null : { why: `could change existing data through ${cause}` };
  }

  /** Records a statement that may run. Returns true if it tries to create an object that already exists. */
  add(tree: SqlNode, effect: Effect): boolean {
    const { creates } = effect;
    this.#indirect.add(tree, effect);
    this.#followSettings(tree);
    if (creates?.kind === 'schema') this.existing.addSchema(creates.name);
    const found = creates === undefined ? [] : this.existing.findInPlaceOf(creates);
    for (const one of found) this.#declared.add(one);
    return found.length > 0;
  }

  /**
   * Returns the statement that created the object which `statement` renames. A migration builds a replacement, and then
   * gives it the name of the original. If the original stays, the replacement must not be left behind.
   */
  leftoverOf(statement: Statement, tree: SqlNode, { creates, changes = [] }: Effect): Statement | undefined {
    if (creates !== undefined) this.#creators.set(creates.name, statement);
    return tree.RenameStmt && this.#creators.get(changes[0].name);
  }

  #followSettings(tree: SqlNode): void {
    const [called, value = ''] = configCall(tree) ?? [];
    const { kind, name = called, args, is_local: isLocal = false } = tree.VariableSetStmt ?? {};
    const setting = kind === 'VAR_RESET_ALL' ? 'search_path' : name?.toLowerCase();
    const values = called === undefined ? valuesIn(args).map(String) : identifiersIn(value);
    if (setting === 'role' || setting === 'session_authorization') for (const one of values) this.existing.addRole(one);
    if (setting !== 'search_path' || kind === 'VAR_SET_CURRENT') return;
    // The third argument of `set_config` can make the change local.
    if (called === undefined) this.existing.setPath(args === undefined ? 'default' : values, isLocal);
    else this.existing.setPath(values, true);
  }
}
