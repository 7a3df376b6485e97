/** Each thread that runs the instrumented core loads this file. It selects the mutant, and logs which test file reaches which. */
import { openSync, writeSync } from 'node:fs';

export const mutantVariable = 'LOCKBENCH_MUTANT';
export const logVariable = 'LOCKBENCH_COVERAGE_LOG';
const testVariable = 'LOCKBENCH_COVERAGE_TEST';
/** Stands for a test file while a module loads, because all tests can depend on its constants. */
export const anyTest = '*';

export const activeMutant = Number(process.env[mutantVariable] ?? -1);

const path = process.env[logVariable];
const log = path === undefined ? null : openSync(path, 'a');
const mostMutants = 100_000;
const isLogged = new Uint8Array(mostMutants);
let isLoading = false;

export function setLoading(value: boolean): void {
  isLoading = value;
}

/** The name goes into the environment, so that new threads and processes get it too. */
export function beginTestFile(name: string): void {
  process.env[testVariable] = name;
  isLogged.fill(0);
}

export function reachMutant(id: number): void {
  if (log === null || isLogged[id] === 1) return;
  isLogged[id] = 1;
  writeSync(log, `${id} ${isLoading ? anyTest : process.env[testVariable]}\n`);
}
