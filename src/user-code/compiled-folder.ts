import { rmSync } from 'node:fs';
import { newProcessFolder } from '../base/temp-folder.js';
import { compiledVariable } from './load-limit.js';

/** Returns the folder for the output of `tsc`. Threads and child processes that start later use it too. */
export function compiledFolder(): string {
  if (process.env[compiledVariable] === undefined) {
    const folder = (process.env[compiledVariable] = newProcessFolder('lockbench-compiled-'));
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  }
  return process.env[compiledVariable];
}

/** The `code` of the error for a failed `tsc` run. */
export const compileErrorCode = 'ERR_TSC_FAILED';
