/** Today's type `T` as a stored file has it, which may lack the fields `K`. */
export type Lacking<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>;
