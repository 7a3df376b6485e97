/** Says how a concurrent run differs from the sequential runs of its calls. No verdict depends on these words. */
import { isoTime } from '../../../base/clock.js';
import { shortText } from '../gates/gate.js';
import {
  differenceOf,
  differingPaths,
  isPresentTime,
  isSameItem,
  isSameThing,
  itemText,
  timeIn,
  type Difference,
} from './difference.js';
import { rowLink, entriesOf, generalPath, subjectsOf, type Item } from './items.js';
import { storedValue, unknownValue } from './noise.js';
import type { Suspicion } from './suspicion.js';

type Contrast = Required<Pick<Suspicion, 'atOnce' | 'inTurn'>> & Pick<Suspicion, 'columns' | 'isLack'>;

const units = [
  ['days', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1000],
] as const;

/** Returns the fields of the new row that a value points to, such as "price 100". */
function linkedFields(value: string): readonly string[] {
  const [, item] = new RegExp(`^${rowLink}.*? (\\["row",.*)`, 's').exec(value) ?? [];
  return item === undefined ? [] : (JSON.parse(item) as string[][]).at(-1)!;
}

/** @param rivals The values of the other outcomes. The text shows where it differs from them. */
function valueText(json = 'null', rivals: readonly (string | undefined)[] = []): string {
  const rival = rivals.find((one) => one !== undefined && one !== json && valueText(one) === valueText(json));
  if (rival === undefined || timeIn(json) !== null) return shortValue(json);
  const field = linkedFields(json).find((one) => !linkedFields(rival).includes(one));
  if (json.startsWith(rowLink)) return `${shortValue(json)}${field === undefined ? '' : ` (${shortValue(field)})`}`;
  const at = json.split('').findIndex((letter, index) => letter !== rival[index]);
  return `…${shortValue(json.slice(at - 12))}`;
}

function shortValue(json: string): string {
  const time = timeIn(json);
  if (time !== null) {
    const ms = (time[1] + time[2]) / 2;
    const [unit, size] = units.find(([, one]) => ms >= 2.5 * one) ?? units[3];
    return isPresentTime(json)
      ? 'now'
      : ms < 0
        ? isoTime(time[0])
        : `now + ${Number((ms / size).toFixed(size > 60_000 ? 2 : 1))} ${unit}`;
  }
  if (json === unknownValue || json === storedValue) return json === storedValue ? 'the stored value' : 'a new value';
  return new RegExp(`^${rowLink}\\S+`).exec(json)?.[0] ?? shortText(Buffer.from(json).toString('latin1'), 48);
}

/** Returns a field of a key, such as `price: 100`. For an answer, begins with "return" or "throw". */
export function fieldText({ kind, fields, isThrown }: Item, path: string, rivals: readonly Item[] = []): string {
  if (isThrown)
    return `throw ${
      fields.get('error')?.startsWith('"') === true
        ? fields
            .get('error')!
            .replaceAll('\\"', '"')
            .replace(/(?<=.{100}).+/, '…"')
        : 'an error'
    }`;
  const shown = fields.has(path) || fields.size > 1 ? path : [...fields.keys()][0];
  const text =
    shown === undefined
      ? 'nothing'
      : `${shown === '' ? '' : `${shown}: `}${
          fields.has(shown)
            ? valueText(
                fields.get(shown),
                rivals.map((one) => one.fields.get(shown)),
              )
            : 'nothing'
        }`;
  return kind === 'answer' ? `return ${text}` : text;
}

export const either = (texts: readonly string[]): string => [...new Set(texts)].join(' or ');
const timesText = (count: number): string => ['never', 'once', 'twice'][count] ?? `${count} times`;
const rowsText = (count: number): string => ['no row', '1 row'][count] ?? `${count} rows`;
const isAlike = (one: Item, other: Item): boolean => isSameThing(one, other) && one.change === other.change;

function effectContrast(item: Item, actual: readonly Item[], orders: readonly (readonly Item[])[]): Contrast {
  const countsOf = (isCounted: (one: Item) => boolean): number[] =>
    [actual, ...orders].map((items) => items.filter(isCounted).length);
  const alike = countsOf((one) => isAlike(one, item));
  const isOneName =
    new Set([actual, ...orders].flat().flatMap((one) => (isAlike(one, item) ? itemText(one) : []))).size === 1;
  const isByKind = !isOneName && !alike.slice(1).includes(alike[0]!);
  const [count, ...usual] = isByKind ? alike : countsOf((one) => isSameItem(one, item));
  const name = `"${isByKind ? item.source : item.name}"`;
  return {
    ...(count === 0 && { isLack: true }),
    atOnce: count === 0 ? `never cause ${name}` : `cause ${name} ${timesText(count!)}`,
    inTurn: usual.every((one) => one === 0) ? 'never cause it' : `cause it ${either(usual.map(timesText))}`,
  };
}

/** Returns a whole column of a changed row, such as `["a", "b"]` for a list. */
function columnValue(item: Item | undefined, before: Item['before'], column: string): string | undefined {
  const all = new Map([...(before ?? []), ...(item?.fields ?? [])]);
  const listed = [...all].filter(([path, value]) => path.startsWith(`${column}[`) && value !== 'null');
  return listed.length === 0 ? all.get(column) : `[${listed.map(([, value]) => value).join(', ')}]`;
}

function rowContrast(item: Item, actual: readonly Item[], orders: readonly (readonly Item[])[]): Contrast {
  const { name, row, change, before } = item;
  const [mine, ...others] = [actual, ...orders].map((items) => items.filter((one) => isAlike(one, item)));
  const isRemoved = (items: readonly Item[]): boolean =>
    items.some((one) => one.change === 'removed' && one.source === item.source && one.row === row);
  if (change === 'changed' && isRemoved(actual)) return { atOnce: `delete ${name} (${row})`, inTurn: 'keep it' };
  if (change === 'changed' && orders.every(isRemoved)) return { atOnce: `keep ${name} (${row})`, inTurn: 'delete it' };
  if (change === 'changed') {
    const paths = [mine!, ...others].flat().flatMap(({ fields }) => [...fields.keys()]);
    const columns = [...new Set(paths.map((path) => path.replace(/\[\d+\].*/, '')))];
    const isLike = (items: readonly Item[], column: string): boolean =>
      differingPaths(items[0], mine![0]).every((path) => path.replace(/\[\d+\].*/, '') !== column);
    const isStamp = (column: string): boolean =>
      [mine!, ...others].some(([one]) => isPresentTime(one?.fields.get(column)));
    const tracedRun = (some: readonly string[]): readonly string[] =>
      some.every(isStamp) ? some : some.filter((one) => !isStamp(one));
    const differing = others.map((items) => tracedRun(columns.filter((column) => !isLike(items, column))));
    const wrong = columns.filter((column) => differing.every((some) => some.includes(column)));
    // If each column fits some order, it takes one for each order to show the difference.
    const shown = wrong.length > 0 ? wrong.slice(0, 2) : [...new Set(differing.flatMap((some) => some.slice(0, 1)))];
    const valuesOf = (column: string): (string | undefined)[] =>
      [mine!, ...others].map(([one]) => columnValue(one, before, column));
    const textOf = (items: readonly Item[]): string =>
      shown
        .map((column) => `${column} = ${valueText(columnValue(items[0], before, column), valuesOf(column))}`)
        .join(' and ');
    return {
      atOnce: `leave ${name} (${row}) with ${textOf(mine!)}`,
      inTurn: `leave ${either(others.map((items, at) => (isRemoved(orders[at]!) ? 'no such row' : textOf(items))))}`,
      columns: shown,
    };
  }
  const [verb, where] = change === 'added' ? ['add', `to ${name}`] : ['delete', `from ${name}${row && ` (${row})`}`];
  if (others[0]!.length !== mine!.length) {
    const usual = others.map(({ length }) => length).filter((count) => count !== mine!.length);
    return {
      atOnce: `${verb} ${rowsText(mine!.length)} ${where}`,
      inTurn: `${verb} ${either(usual.map(rowsText))}`,
    };
  }
  const { extra, missing } = differenceOf(mine!, others[0]!);
  const isLink = (path: string): boolean => extra[0]!.fields.get(path)?.startsWith(rowLink) === true;
  const isOwnId = (path: string): boolean => extra[0]!.fields.get(path)?.startsWith(`${rowLink}${name} `) === true;
  const orderOf = (path: string): number => Number(isLink(path)) + Number(isOwnId(path));
  const [paths = []] = missing
    .map((one) => differingPaths(extra[0]!, one).toSorted((a, b) => orderOf(a) - orderOf(b)))
    .sort((a, b) => a.length - b.length);
  const textOf = (items: readonly Item[]): string => {
    const rivals = [...extra, ...missing].map(({ fields }) => fields.get(paths[0]!));
    const values = items.slice(0, 3).map(({ fields }) => valueText(fields.get(paths[0]!), rivals));
    return `${items.length === 1 ? 'a row' : 'rows'} with ${paths[0]} = ${values.sort().join(' and ')}`;
  };
  const [, parent] = new RegExp(`^${rowLink}(\\S+)`).exec(extra[0]?.fields.get(paths[0]!) ?? '') ?? [];
  if (parent !== undefined)
    return {
      atOnce: `add a row to ${name} whose ${paths[0]} points to a new row of ${parent}`,
      inTurn: 'make it point to another one',
    };
  const [here, there] = (mine!.length > 3 ? [extra, missing] : [mine!, others[0]!]).map(textOf);
  return { atOnce: `${verb} ${here} ${where}`, inTurn: `${verb} ${here === there ? 'other rows' : there}` };
}

function keyContrast(item: Item, actual: readonly Item[], orders: readonly (readonly Item[])[]): Contrast {
  const [mine, ...all] = [actual, ...orders].map((items) => items.filter((one) => isSameThing(one, item)));
  const others = all.filter((keys) => keys.length !== mine!.length || differenceOf(mine!, keys).extra.length > 0);
  const [path = ''] = differingPaths(mine![0], others[0]?.[0]).filter((one) => !one.startsWith('#'));
  const countOf = (keys: readonly Item[] = []): number => keys.flatMap(entriesOf).length;
  const textOf = (keys: readonly Item[]): string => {
    if (keys.length !== 1) return keys.length === 0 ? 'as it was at the start' : `${keys.length} times`;
    if (keys[0]!.change === 'removed') return 'deleted';
    const isLonger = path.startsWith('[') && countOf(mine) !== countOf(others[0]);
    return `with ${isLonger ? `${countOf(keys)} ${countOf(keys) === 1 ? 'entry' : 'entries'}` : fieldText(keys[0]!, path, [mine!, ...others].flat())}`;
  };
  return { atOnce: `leave the key ${item.name} ${textOf(mine!)}`, inTurn: `leave it ${either(others.map(textOf))}` };
}

/**
 * Describes the gravest difference: effects first, then data that calls read, and then other data, such as a log.
 * @param orders The items of each sequential run. The run that is most similar to the test case comes first.
 */
export function contrastOf(
  { extra, missing }: Difference,
  actual: readonly Item[],
  orders: readonly (readonly Item[])[],
  isQueried: (item: Item) => boolean = () => true,
): Contrast & Required<Pick<Suspicion, 'focus' | 'harm' | 'harms' | 'ignore'>> {
  const extras = orders.map((items) => differenceOf(actual, items).extra);
  const isUnique = (item: Item): boolean => extras.every((one) => one.includes(item));
  const rankOf = (item: Item): number =>
    (item.kind === 'effect' ? 0 : (isQueried(item) ? 2 : 6) + 2 * Number(item.change !== 'changed')) +
    Number(!isUnique(item));
  // At equal rank, a second payment matters more than a third row in a log.
  const usualCount = (item: Item): number => orders[0]!.filter((one) => isAlike(one, item)).length;
  const all = [...extra, ...missing].sort((a, b) => rankOf(a) - rankOf(b) || usualCount(a) - usualCount(b));
  const pathsOf = (item: Item): readonly string[] =>
    differingPaths(
      item,
      (extra.includes(item) ? missing : extra).find((one) => isAlike(one, item)),
    );
  const harms = [...new Set(all.flatMap((item) => subjectsOf(item, pathsOf(item))))].sort();
  const trace = (item: Item, against: typeof orders): ReturnType<typeof contrastOf> => {
    const traced = (item.kind === 'effect' ? effectContrast : item.kind === 'key' ? keyContrast : rowContrast)(
      item,
      actual,
      against,
    );
    // A pattern without a word would ignore everything.
    const name = /\p{L}/u.test(item.source) ? item.source : item.name.replace(/(?<=\W).+/, '*');
    return {
      ...traced,
      focus: [...new Set([item, ...all].map(({ source }) => source))],
      harm: item.kind === 'effect' ? 'effects' : 'data',
      harms,
      ignore: traced.columns?.map((column) => `${name}.${generalPath(column)}`) ?? [name],
    };
  };
  const [first, second] = extras.map((one) => one.toSorted((a, b) => rankOf(a) - rankOf(b))[0]);
  const mixesEffects = first?.kind === 'effect' && second?.kind === 'effect' && !isUnique(all[0]!);
  if (first === undefined || second === undefined || (extra.some(isUnique) && !mixesEffects))
    return trace(all[0]!, orders);
  // The outcome mixes results of both sequential runs, and matches neither. So one difference from each is described.
  const [one, other] = [trace(first, orders.slice(0, 1)), trace(second, orders.slice(1))];
  if (one.atOnce === other.atOnce) return trace(first, orders);
  return { ...one, atOnce: `${one.atOnce}, and also ${other.atOnce}`, inTurn: 'do only one of the two' };
}
