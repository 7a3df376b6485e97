/** Describes and fills the fields that a stored file lacks, because lockbench added them later. */

/** Today's type `T` as a stored file has it, which may lack the fields `K`. */
export type Lacking<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>;

type NullableField<T> = { [K in keyof T]-?: null extends T[K] ? K : never }[keyof T];

/** Sets each of these fields to null, which means "not measured", if the stored object lacks it. */
export function withNulls<T extends object>(stored: T, ...fields: readonly NullableField<T>[]): T {
  const lacking = fields.filter((field) => stored[field] === undefined);
  return { ...stored, ...Object.fromEntries(lacking.map((field) => [field, null])) };
}
