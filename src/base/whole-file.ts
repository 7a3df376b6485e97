import { closeSync, fstatSync, openSync, rmSync, writeFileSync } from 'node:fs';

/** Writes a file. If writing fails, for example on a full disk, removes the incomplete file and rethrows the error. */
export function writeWholeFile(path: string, content: string | Uint8Array): void {
  const fd = openSync(path, 'w');
  // A pipe or a device, such as /dev/stdout, must not be removed.
  const isFile = fstatSync(fd).isFile();
  try {
    try {
      writeFileSync(fd, content);
    } finally {
      closeSync(fd);
    }
  } catch (error) {
    if (isFile) rmSync(path, { force: true });
    throw error;
  }
}
