import { dirname } from 'node:path';
import { writeWholeFile } from '../base/whole-file.js';
import { LockbenchError } from '../contract/index.js';
import { makeFolder } from '../measure/record/run-folder.js';

/** Writes a file whose name the user has chosen, and creates its folder if necessary. */
export function writeNewFile(path: string, text: string): void {
  try {
    makeFolder(dirname(path));
    writeWholeFile(path, text);
  } catch (cause) {
    throw new LockbenchError(
      'NOT_WRITABLE',
      `lockbench cannot write ${path}: ${(cause as Error).message}`,
      'Choose another name or another folder.',
      { cause },
    );
  }
}
