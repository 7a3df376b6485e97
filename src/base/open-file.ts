import { closeSync, openSync } from 'node:fs';

/** Opens a file for `using`, which closes it at the end of the block. */
export function openFile(path: string, flags: string, mode?: number): Disposable & { readonly fd: number } {
  const fd = openSync(path, flags, mode);
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}
