/** Runs `npm test` once without a mutant, to learn which test files can notice which mutant. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { firstFailure } from './copy.js';
import { anyTest, logVariable } from './coverage-hook.js';
import { hookImport } from './instrument.js';

export interface TestFile {
  readonly path: string;
  readonly ms: number;
  /** The ids of the mutants that run in these tests, also in their threads and processes. */
  readonly reached: ReadonlySet<string>;
}

export interface Coverage {
  readonly tests: readonly TestFile[];
  /** The ids of the mutants that run while their module loads. */
  readonly atLoad: ReadonlySet<string>;
}

interface VitestReport {
  readonly testResults: readonly { name: string; startTime: number; endTime: number }[];
}

function addHooks(copy: string): void {
  const files = readdirSync(join(copy, 'dist'), { recursive: true, encoding: 'utf8' });
  for (const file of files.filter((name) => name.endsWith('.test.js'))) {
    const path = join(copy, 'dist', file);
    writeFileSync(path, `${hookImport(file)} beginTestFile('dist/${file}'); ${readFileSync(path, 'utf8')}`);
  }
}

export async function measureCoverage(copy: string): Promise<Coverage> {
  addHooks(copy);
  const log = join(copy, '..', 'coverage.log');
  const report = join(copy, '..', 'report.json');
  const words = ['--project=quick', '--reporter=minimal', '--reporter=json', `--outputFile=${report}`];
  const failure = await firstFailure(copy, { words, variables: { [logVariable]: log } });
  if (failure !== null) throw new Error(`the tests fail without a mutant: ${failure}`);
  const entries = readFileSync(log, 'utf8')
    .split('\n')
    .map((line) => line.split(' '));
  const reachedBy = (path: string): Set<string> =>
    new Set(entries.filter(([, test]) => test === path).map(([id]) => id));
  const { testResults } = JSON.parse(readFileSync(report, 'utf8')) as VitestReport;
  const tests = testResults.map(({ name, startTime, endTime }) => {
    const path = relative(copy, name);
    return { path, ms: endTime - startTime, reached: reachedBy(path) };
  });
  return { tests, atLoad: reachedBy(anyTest) };
}
