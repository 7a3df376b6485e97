/** Compares two lists of items, and describes how a concurrent run differs from the sequential runs of its calls. */
import { shortText } from '../gates/gate.js';
import type { Item } from './items.js';
import { itemText, unknownValue } from './noise.js';
import { bookkeeping } from './refusals.js';

export interface Difference {
  /** Items that only the concurrent run has. */
  readonly extra: readonly Item[];
  /** Items that only the sequential run has. */
  readonly missing: readonly Item[];
}

/** A difference in words. `atOnce` completes the sentence "two calls at once ...". */
export interface Contrast {
  readonly atOnce: string;
  /** Completes the sentence "One after the other, they ...". */
  readonly inTurn: string;
  /** The tables, keys and effects that differ. */
  readonly focus: readonly string[];
  readonly columns?: readonly string[];
}

export function differenceOf(story: readonly Item[], order: readonly Item[]): Difference {
  const missing = order.map((item) => ({ item, text: itemText(item) }));
  const extra = story.filter((item) => {
    const text = itemText(item);
    const at = missing.findIndex((one) => one.text === text);
    return at < 0 || !missing.splice(at, 1);
  });
  return { extra, missing: missing.map(({ item }) => item) };
}

export const sizeOf = ({ extra, missing }: Difference): number => extra.length + missing.length;

export function valueText(json: string | undefined): string {
  if (json === undefined || json === 'null') return 'null';
  if (json === unknownValue) return 'a value';
  const [, label] = /^(a new row of \S+)/.exec(json) ?? [];
  return label ?? shortText(Buffer.from(json).toString('latin1'), 48);
}

/** Returns a field of an answer or a key, such as `price: 100`. */
export function fieldText({ fields }: Item, path: string): string {
  return `${path === '' ? '' : `${path}: `}${valueText(fields.get(path))}`;
}

export function differingPaths(one: Item, other: Item): readonly string[] {
  const paths = new Set([...one.fields.keys(), ...other.fields.keys()]);
  return [...paths].filter((path) => one.fields.get(path) !== other.fields.get(path));
}

export const either = (texts: readonly string[]): string => [...new Set(texts)].join(' or ');
const timesText = (count: number): string => ['never', 'once', 'twice'][count] ?? `${count} times`;
const rowsText = (count: number): string => ['no row', '1 row'][count] ?? `${count} rows`;
const isAlike = (one: Item, other: Item): boolean =>
  one.kind === other.kind && one.source === other.source && one.row === other.row && one.change === other.change;

function effectContrast(item: Item, story: readonly Item[], orders: readonly (readonly Item[])[]): Contrast {
  const countsOf = (isCounted: (one: Item) => boolean): number[] =>
    [story, ...orders].map((items) => items.filter(isCounted).length);
  const alike = countsOf((one) => isAlike(one, item));
  const isOneName =
    new Set([story, ...orders].flat().flatMap((one) => (isAlike(one, item) ? itemText(one) : []))).size === 1;
  const isByKind = !isOneName && !alike.slice(1).includes(alike[0]!);
  const [count, ...usual] = isByKind ? alike : countsOf((one) => itemText(one) === itemText(item));
  const name = `"${isByKind ? item.source : item.name}"`;
  return {
    atOnce: count === 0 ? `never cause ${name}` : `cause ${name} ${timesText(count!)}`,
    inTurn: usual.every((one) => one === 0) ? 'never cause it' : `cause it ${either(usual.map(timesText))}`,
    focus: [item.source],
  };
}

/** Returns a whole column of a changed row, such as `["a", "b"]` for a list. */
function columnText(item: Item | undefined, before: Item['before'], column: string): string {
  const all = new Map([...(before ?? []), ...(item?.fields ?? [])]);
  const listed = [...all].filter(([path, value]) => path.startsWith(`${column}[`) && value !== 'null');
  return valueText(listed.length === 0 ? all.get(column) : `[${listed.map(([, value]) => value).join(', ')}]`);
}

function rowContrast(item: Item, story: readonly Item[], orders: readonly (readonly Item[])[]): Contrast {
  const { name, row, change, before } = item;
  const [mine, ...others] = [story, ...orders].map((items) => items.filter((one) => isAlike(one, item)));
  const focus = [name];
  const isRemoved = (items: readonly Item[]): boolean =>
    items.some((one) => one.change === 'removed' && one.source === item.source && one.row === row);
  if (change === 'changed' && isRemoved(story)) return { atOnce: `delete ${name} (${row})`, inTurn: 'keep it', focus };
  if (change === 'changed' && orders.every(isRemoved))
    return { atOnce: `keep ${name} (${row})`, inTurn: 'delete it', focus };
  if (change === 'changed') {
    const paths = [mine!, ...others].flat().flatMap(({ fields }) => [...fields.keys()]);
    const columns = [...new Set(paths.map((path) => path.replace(/\[\d+\].*/, '')))];
    const isLike = (items: readonly Item[], column: string): boolean =>
      columnText(items[0], before, column) === columnText(mine![0], before, column);
    const wrong = columns.filter((column) => !others.some((items) => isLike(items, column)));
    const shown = (wrong.length > 0 ? wrong : columns.filter((column) => !isLike(others[0]!, column))).slice(0, 2);
    const textOf = (items: readonly Item[]): string =>
      shown.map((column) => `${column} ${columnText(items[0], before, column)}`).join(' and ');
    return {
      atOnce: `leave ${name} (${row}) with ${textOf(mine!)}`,
      inTurn: `leave ${either(others.map((items, at) => (isRemoved(orders[at]!) ? 'no such row' : textOf(items))))}`,
      focus,
      columns: shown,
    };
  }
  const [verb, where] = change === 'added' ? ['add', `to ${name}`] : ['delete', `from ${name}${row && ` (${row})`}`];
  if (others[0]!.length !== mine!.length) {
    const usual = others.map(({ length }) => length).filter((count) => count !== mine!.length);
    return {
      atOnce: `${verb} ${rowsText(mine!.length)} ${where}`,
      inTurn: `${verb} ${either(usual.map(rowsText))}`,
      focus,
    };
  }
  const { extra, missing } = differenceOf(mine!, others[0]!);
  const isLink = (path: string): boolean => extra[0]!.fields.get(path)?.startsWith('a new row of ') === true;
  const isOwnId = (path: string): boolean => extra[0]!.fields.get(path)?.startsWith(`a new row of ${name} `) === true;
  const orderOf = (path: string): number => Number(isLink(path)) + Number(isOwnId(path));
  const [paths = []] = missing
    .map((one) => differingPaths(extra[0]!, one).toSorted((a, b) => orderOf(a) - orderOf(b)))
    .sort((a, b) => a.length - b.length);
  const textOf = (items: readonly Item[]): string => {
    const values = items.slice(0, 3).map(({ fields }) => valueText(fields.get(paths[0]!)));
    return `${items.length === 1 ? 'a row' : 'rows'} with ${paths[0]} ${values.sort().join(' and ')}`;
  };
  const [, parent] = /^a new row of (\S+)/.exec(extra[0]?.fields.get(paths[0]!) ?? '') ?? [];
  if (parent !== undefined)
    return {
      atOnce: `add a row to ${name} whose ${paths[0]} points to a new row of ${parent}`,
      inTurn: 'let it point to another one',
      focus,
    };
  const [here, there] = [textOf(mine!), textOf(others[0]!)];
  return { atOnce: `${verb} ${here} ${where}`, inTurn: `${verb} ${here === there ? 'other rows' : there}`, focus };
}

/**
 * Describes the most serious difference. Effects come first, then changed rows, then all other rows.
 * @param orders The rows and effects of each sequential run. The run that is most similar to `story` comes first.
 */
export function contrastOf(
  { extra, missing }: Difference,
  story: readonly Item[],
  orders: readonly (readonly Item[])[],
): Contrast {
  const isUnique = (item: Item): boolean => orders.every((items) => differenceOf(story, items).extra.includes(item));
  const isTelling = ({ change, fields }: Item): boolean =>
    change === 'changed' && [...fields.keys()].some((path) => !bookkeeping.test(path));
  const rankOf = (item: Item): number =>
    (item.kind === 'effect' ? 0 : isTelling(item) ? 2 : item.change === 'changed' ? 6 : 4) + Number(!isUnique(item));
  // At equal rank, the item that is rarer in the sequential run comes first. For example, a second payment matters more
  // than a third row in a log.
  const usualCount = (item: Item): number => orders[0]!.filter((one) => isAlike(one, item)).length;
  const all = [...extra, ...missing].sort((a, b) => rankOf(a) - rankOf(b) || usualCount(a) - usualCount(b));
  const tell = (item: Item, against: typeof orders): Contrast =>
    (item.kind === 'effect' ? effectContrast : rowContrast)(item, story, against);
  const focus = [...new Set(all.map(({ source }) => source))];
  const [first, second] = orders.map(
    (items) => differenceOf(story, items).extra.toSorted((a, b) => rankOf(a) - rankOf(b))[0],
  );
  if (first === undefined || second === undefined || extra.some(isUnique)) return { ...tell(all[0]!, orders), focus };
  // The outcome mixes results of both sequential runs, and matches neither. So one difference from each is described.
  const [one, other] = [tell(first, orders.slice(0, 1)), tell(second, orders.slice(1))];
  if (one.atOnce === other.atOnce) return { ...tell(first, orders), focus: [first.source, ...focus] };
  return {
    ...one,
    atOnce: `${one.atOnce}, and also ${other.atOnce}`,
    inTurn: 'do only one of the two',
    focus: [first.source, ...focus],
  };
}
