/** Adds up numbers, or the number that `of` returns for each item. */
export function sum(values: readonly number[]): number;
export function sum<T>(all: readonly T[], of: (one: T) => number): number;
export function sum<T>(all: readonly T[], of: (one: T) => number = Number): number {
  return all.reduce((total, one) => total + of(one), 0);
}
