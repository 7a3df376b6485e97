/** Narrows the items of an outcome to some of their parts. A part is a column, a field of a key, or an effect. */
import { differenceOf, sizeOf } from './difference.js';
import { generalPath, rowLink, subjectsOf, type Item } from './items.js';

/** Names a part, such as `ledger.amount`. The name is, or starts with, the one that `subjectsOf` returns. */
function partOf(item: Item, path: string): string {
  const subject = subjectsOf(item, [path]).join();
  return item.change === 'changed' ? subject : `${subject}.${generalPath(path)}`;
}

/** Leaves out the words in a key's name, and generated ids, which stand for all columns of their row. */
export function partsOf(item: Item): readonly string[] {
  const content = [...item.fields].filter(([path, value]) => !path.startsWith('#') && !value.startsWith(rowLink));
  return content.length === 0 ? [partOf(item, '')] : content.map(([path]) => partOf(item, path));
}

export function withParts(items: readonly Item[], parts: readonly string[]): readonly Item[] {
  return items.flatMap((item) => {
    const fields = [...item.fields].filter(([path]) => path.startsWith('#') || parts.includes(partOf(item, path)));
    return partsOf(item).some((part) => parts.includes(part)) ? { ...item, fields: new Map(fields) } : [];
  });
}

export function differingParts(one: readonly Item[], other: readonly Item[]): readonly string[] {
  const parts = [...new Set([...one, ...other].flatMap(partsOf))];
  return parts.filter((part) => sizeOf(differenceOf(withParts(one, [part]), withParts(other, [part]))) > 0);
}
