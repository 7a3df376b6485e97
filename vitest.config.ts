import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type Reporter, type TestSpecification } from 'vitest/node';

const filter = process.argv.find((argument) => argument.startsWith('--tags-filter='))?.split('=')[1] ?? '';
const hasNamePattern = process.argv.some((argument) => /^(-t|--testNamePattern)\b/.test(argument));
const isQuick = process.argv.includes('--project=quick');
const mockEngine = 'dist/src/servers/container-networks.redis.test.js';

/** Shortens a long message to one line. Keeps the start and the end. */
function shortened(message = 'unknown reason'): string {
  return message.replace(/\s+/g, ' ').replace(/^(.{200}).+(.{600})$/, '$1 … $2');
}

/** Prints the skipped, repeated and failed tests with their reasons, followed by a machine-readable summary line. */
const closingLine: Reporter = {
  onTestModuleEnd() {
    if (isQuick) process.stdout.write('.');
  },
  onTestRunEnd(modules, errors) {
    const all = modules.flatMap((module) => [...module.children.allTests()]);
    const tests = all.filter(({ tags }) => filter === '' || tags.includes('long') === (filter === 'long'));
    const count = (state: string): number => tests.filter((test) => test.result().state === state).length;
    // If the setup of a suite fails, vitest only marks its tests as skipped. Counts such a suite as a failure.
    const suites = modules.flatMap((module) => [module, ...module.children.allSuites()]);
    const broken = suites.filter((suite) => suite.errors().length > 0).length;
    const skipped = tests.filter((test) => test.result().state === 'skipped');
    const kinds = skipped.map((test) => {
      const result = test.result();
      const note = 'note' in result ? result.note : undefined;
      const lack = `this machine lacks what "${test.fullName.split(' > ')[0]}" needs`;
      return `${test.module.relativeModuleId}: ${note ?? (hasNamePattern ? 'not selected by name, or not possible here' : lack)}`;
    });
    const reasons = [...new Set(kinds)].map((kind) => `  ${kinds.filter((one) => one === kind).length} in ${kind}`);
    const slowest = modules
      .map((module) => ({ name: module.relativeModuleId, seconds: Math.round(module.diagnostic().duration / 1000) }))
      .filter(({ seconds }) => seconds >= 60)
      .sort((one, other) => other.seconds - one.seconds)
      .map(({ name, seconds }) => `  ${seconds} s ${name}`);
    const failed = count('failed') + broken + errors.length;
    const failures = [...tests, ...suites]
      .filter((one) => ('result' in one ? one.result().state === 'failed' : one.errors().length > 0))
      .map((one) => {
        const error = ('result' in one ? one.result().errors : one.errors())?.at(-1);
        return `  ${'fullName' in one ? one.fullName : one.relativeModuleId}: ${shortened(error?.message)}`;
      });
    // Lists the tests that repeated a run, with the reasons. See src/base/repeat.testing.ts.
    const repeated = tests.flatMap((test) => {
      const { repeatedBecause = [] } = test.meta() as { readonly repeatedBecause?: readonly string[] };
      return repeatedBecause.map((why) => `  ${test.fullName}: ${shortened(why)}`);
    });
    process.once('exit', () => {
      if (slowest.length > 0) console.log(`slowest files:\n${slowest.join('\n')}`);
      if (reasons.length > 0) console.log(`skipped:\n${reasons.join('\n')}`);
      if (repeated.length > 0) console.log(`repeated, because a run tested nothing:\n${repeated.join('\n')}`);
      if (failures.length > 0) console.log(`failed:\n${failures.join('\n')}`);
      console.log(`${count('passed')} passed, ${failed} failed, ${skipped.length} skipped`);
    });
  },
};

/**
 * Starts the longest files first: those with all test locks and apps, and then those that run the whole program or
 * several simulations.
 */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      [
        /\/(test-|load-arithmetic)[^/]+$/,
        /\/(faults|api)\/|(conform|package)[^/]+$/,
        /\/(cli|compare|guard)\/|\.virtual\.|own-lease/,
        /./,
      ].findIndex((kind) => kind.test(moduleId));
    return (await super.sort(files)).sort((one, other) => rank(one) - rank(other));
  }
}

// Saves most tests on PostgreSQL the creation of a data folder. This file is loaded once for each project.
if (process.env['BENCH_POSTGRES_TEMPLATES'] === undefined) {
  const folder = (process.env['BENCH_POSTGRES_TEMPLATES'] = mkdtempSync(join(tmpdir(), 'postgres-templates-')));
  chmodSync(folder, 0o755);
  // Keeps the backups of the tests apart from those of the user.
  process.env['XDG_STATE_HOME'] = join(folder, 'state');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
}

/** The last word before `.test` says what a file needs. See CONTRIBUTING.md. */
const needs = 'redis|postgres|etcd|zookeeper|browser|system';

// Tests run on the compiled code in dist/, because their worker threads and child processes load that code too.
export default defineConfig({
  test: {
    exclude: ['**/node_modules/**'],
    expect: { requireAssertions: true },
    // Outside CI, vitest writes a missing snapshot and passes, which hides a wrong path. Only `-u` may write one.
    update: 'none',
    env: {
      // Node loads these certificates at every start, and the tests start thousands of processes. Only npm needs them.
      NODE_EXTRA_CA_CERTS: '',
      REGISTRY_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] ?? '',
      // Fixes the command name in lockbench's messages. Otherwise, they would contain a machine-specific path.
      LOCKBENCH_COMMAND: 'npx lockbench',
      // Limits the number of simulated test cases, to save time. Tests of the simulation unset this variable.
      BENCH_STORIES: '22',
      // A benchmark of a lock file counts how its costs grow only in the tests that are about that.
      BENCH_SKIPS_GROWTH: '1',
    },
    setupFiles: process.env['NODE_V8_COVERAGE'] === undefined ? [] : ['src/base/coverage.testing.ts'],
    // Node imports the compiled files itself, which is faster than Vite's transform. Modules cannot be replaced.
    server: { deps: { external: [/\/dist\//] } },
    reporters: [isQuick ? 'minimal' : 'default', closingLine],
    tags: [
      { name: 'long', description: 'A whole search, or a further case of something that CI covers.', timeout: 600_000 },
    ],
    // These timeouts only catch hanging tests. They must be generous enough for slow machines.
    testTimeout: 180_000,
    hookTimeout: 90_000,
    // Tests with servers or workers wait for about a third of their time.
    maxWorkers: Math.min(8, availableParallelism() + 1),
    sequence: { sequencer: LongestFirst },
    projects: [
      // These test files share one process. Starting a process for each file would add a minute to the test run.
      {
        extends: true,
        test: { name: 'quick', include: [`dist/**/!(*.@(${needs}|virtual|timed)).test.js`], isolate: false },
      },
      {
        extends: true,
        test: { name: 'servers', include: [`dist/**/*.@(${needs}).test.js`], exclude: [mockEngine], isolate: false },
      },
      // testcontainers keeps its first Docker engine for the life of a process, so a mock needs a process of its own.
      { extends: true, test: { name: 'mock engine', include: [mockEngine], isolate: true } },
      // Each of these files gets its own process, because fake timers would also affect leftovers of other tests.
      { extends: true, test: { name: 'virtual time', include: ['dist/**/*.virtual.test.js'], isolate: true } },
      // These measure real time, so they run last, and one at a time.
      {
        extends: true,
        test: {
          name: 'timed',
          include: ['dist/**/*.timed.test.js'],
          isolate: false,
          maxWorkers: 1,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
});
