/** Tells an application test from a lock. `src/apps/load-calls.ts` loads the test. */
import { readTextFile } from '../base/small-file.js';

const exportsCalls = [
  /\bexport\s+(const|let|var)\s+calls\b|\bexports\.calls\b|\bexport\s*\{[^}]*\bcalls\s*[,}]/,
  /(\bexport\s+default|\bmodule\.exports\s*=)[^]*?[{,]\s*['"]?calls['"]?\s*([,}]|:\s*[{A-Za-z_$])/,
  /[{,]\s*calls\s*:\s*\{[^]*(\bexport\s+default|\bmodule\.exports\s*=)\s*[\w$]+\s*;?\s*$/m,
  /(\bexport\s+default|\bmodule\.exports\s*=)\s*\{([^{}]*,)?\s*jobs\s*[,}:]/,
];
const exportsLock = /(\bexport\s+default|\bmodule\.exports\s*=)\s*\{[^{}]*\b(withLock|acquire)\s*[,}:(]/;

/** Returns whether a file exports `calls` instead of a lock. Only reads it, because an import would start the app. */
export function isCallsFile(path: string): boolean {
  if (/\.calls\.[cm]?[jt]s$/i.test(path)) return true;
  if (!/\.[cm]?[jt]s$/i.test(path)) return false;
  try {
    const code = readTextFile(path).replace(/^\s*\/\*[^]*?\*\/|(^|\s)\/\/.*$/gm, '');
    return exportsCalls.some((pattern) => pattern.test(code)) && !exportsLock.test(code);
  } catch {
    // Treats an unreadable file as a lock file. The code that loads lock files then reports the error to the user.
    return false;
  }
}
