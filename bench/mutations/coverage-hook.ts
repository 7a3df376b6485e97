/** Each thread that runs the instrumented core loads this file. It logs which test file reaches which mutant. */
import { openSync, writeSync } from 'node:fs';

export const [logVariable, testVariable] = ['LOCKBENCH_COVERAGE_LOG', 'LOCKBENCH_COVERAGE_TEST'];
/** Stands for a test file while a module loads, because all tests can depend on its constants. */
export const anyTest = '*';
export const coverageState = { isLoading: false };

function logCoverage(path: string): void {
  const log = openSync(path, 'a');
  const logged = new Set<string>();
  function set(_: object, id: string): boolean {
    const line = `${id} ${coverageState.isLoading ? anyTest : process.env[testVariable]}\n`;
    if (!logged.has(line)) writeSync(log, line);
    logged.add(line);
    return true;
  }
  Object.assign(globalThis, { __stryker__: { mutantCoverage: { static: new Proxy({}, { set }) } } });
}

const path = process.env[logVariable];
if (path !== undefined) logCoverage(path);
