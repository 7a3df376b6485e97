/** PostgreSQL's own parser. It is loaded only by code that reads SQL, because that takes about 50 ms. */
import type { Node } from 'libpg-query';

type Kind<T = Node> = T extends unknown ? keyof T : never;
export type NodeOf<K extends Kind> = Extract<Node, Record<K, unknown>>[K];
/** A node has one property, which is named like its kind. */
export type SqlNode = { readonly [K in Kind]?: NodeOf<K> };

let parser: typeof import('libpg-query') | undefined;

export async function loadSqlParser(): Promise<void> {
  const loaded = await import('libpg-query');
  await loaded.loadModule();
  parser = loaded;
}

/** Returns the statements of a text. Null if the parser does not understand it. */
export function parseSql(text: string): readonly SqlNode[] | null {
  if (parser === undefined) throw new Error('loadSqlParser() was not called');
  try {
    return (parser.parseSync(`${text} `).stmts ?? []).map(({ stmt }) => stmt!);
  } catch {
    return null;
  }
}

/** Returns all objects in a tree, each before its parts. */
export function nodesIn(tree: unknown, found: SqlNode[] = []): readonly SqlNode[] {
  if (typeof tree !== 'object' || tree === null) return found;
  found.push(tree);
  for (const part of Object.values(tree)) nodesIn(part, found);
  return found;
}

/** Returns the parts of a qualified name. */
export const namesIn = (tree: unknown): readonly string[] => nodesIn(tree).flatMap((node) => node.String?.sval ?? []);

/** Returns the constants in a tree as texts, and its parameters as indexes from 0. */
export function valuesIn(tree: unknown): readonly (string | number)[] {
  return nodesIn(tree).flatMap<string | number>(({ A_Const: value, ParamRef: parameter }) => {
    if (parameter !== undefined) return parameter.number! - 1;
    // The parser leaves out 0 and the empty text.
    if (value?.ival !== undefined) return String(value.ival.ival ?? 0);
    return value?.sval === undefined ? (value?.fval?.fval ?? []) : (value.sval.sval ?? '');
  });
}

export const hasSqlParser = (): boolean => parser !== undefined;

/** Returns the tokens of a text, with their positions in bytes. None if the scanner refuses it. */
export function tokensOf(text: string): readonly import('libpg-query').ScanToken[] {
  try {
    return parser!.scanSync(text).tokens;
  } catch {
    return [];
  }
}
