import { mkdtempSync, realpathSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LockbenchError } from '../contract/index.js';

/**
 * Returns the absolute path of the system's temporary folder. Resolves symbolic links, because the path is compared
 * with real paths from the operating system. On macOS, TMPDIR contains such a link.
 */
export function systemTempFolder(): string {
  let problem = 'is not a folder';
  try {
    const folder = realpathSync.native(tmpdir());
    if (statSync(folder).isDirectory()) return folder;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    problem = code === 'ENOENT' ? 'does not exist' : `cannot be opened (${message})`;
  }
  throw new LockbenchError(
    'NOT_WRITABLE',
    `lockbench cannot write temporary files, because ${tmpdir()} ${problem}`,
    'Create this folder, or set the variable TMPDIR to another folder.',
  );
}

/** Creates a new folder for temporary files, and returns its path. Its name begins with `prefix`. */
export function newTempFolder(prefix: string): string {
  return mkdtempSync(join(systemTempFolder(), prefix));
}
