import { defineConfig } from 'vitest/config';
import { BaseSequencer, type Reporter, type TestSpecification } from 'vitest/node';

const filter = process.argv.find((argument) => argument.startsWith('--tags-filter='))?.split('=')[1] ?? '';
/** The tag of the tests that run, or `quick` for those without a tag. Null for all tests. See CONTRIBUTING.md. */
const group = filter === '' ? null : (/^(slow|long)/.exec(filter)?.[0] ?? 'quick');
const isSlow = group === 'slow' || group === 'long';
const groupOf = (tags: readonly string[]): string => ['long', 'slow'].find((tag) => tags.includes(tag)) ?? 'quick';

/** Returns the start and the end of a message in one line, because it can contain a whole report. */
function shortened(message = 'unknown reason'): string {
  return message.replace(/\s+/g, ' ').replace(/^(.{200}).+(.{600})$/, '$1 … $2');
}

/** After everything else: what was skipped or has failed and why, and one line that other programs can read. */
const closingLine: Reporter = {
  onTestRunEnd(modules, errors) {
    const all = modules.flatMap((module) => [...module.children.allTests()]);
    const tests = all.filter(({ tags }) => group === null || groupOf(tags) === group);
    const count = (state: string): number => tests.filter((test) => test.result().state === state).length;
    // What fails before a test begins leaves its tests skipped, and is a failure.
    const suites = modules.flatMap((module) => [module, ...module.children.allSuites()]);
    const broken = suites.filter((suite) => suite.errors().length > 0).length;
    const skipped = tests.filter((test) => test.result().state === 'skipped');
    const reasons = skipped.map((test) => {
      const result = test.result();
      return `  ${test.fullName}${'note' in result && result.note ? `: ${result.note}` : ''}`;
    });
    const failed = count('failed') + broken + errors.length;
    const failures = [...tests, ...suites]
      .filter((one) => ('result' in one ? one.result().state === 'failed' : one.errors().length > 0))
      .map((one) => {
        const error = ('result' in one ? one.result().errors : one.errors())?.at(-1);
        return `  ${'fullName' in one ? one.fullName : one.relativeModuleId}: ${shortened(error?.message)}`;
      });
    // See src/base/repeat.testing.ts.
    const repeated = tests.flatMap((test) => {
      const { repeatedBecause = [] } = test.meta() as { readonly repeatedBecause?: readonly string[] };
      return repeatedBecause.map((why) => `  ${test.fullName}: ${shortened(why)}`);
    });
    process.once('exit', () => {
      if (reasons.length > 0) console.log(`skipped:\n${reasons.join('\n')}`);
      if (repeated.length > 0) console.log(`repeated, because a run tested nothing:\n${repeated.join('\n')}`);
      if (failures.length > 0) console.log(`failed:\n${failures.join('\n')}`);
      console.log(`${count('passed')} passed, ${failed} failed, ${skipped.length} skipped`);
    });
  },
};

/** Files of few lines that take minutes: by size they would begin last, and one worker would be left with them. */
const longest = [
  'faults/ways.redis',
  'strategies/conform.redis',
  'faults/faults.redis',
  'cli/code-to-keep.postgres',
  'virtual-time/simulate.virtual',
  'cli/test-locks.virtual',
  'virtual-time/soundness.virtual',
  'src/package',
  'cli/track-record.virtual',
  'cli/compare-against.redis',
  'workloads/resource/resource.redis',
  'cli/cli.redis',
  'cli/track-record.redis',
  'cli/conform-lock-file.redis',
  'cli/postgres.postgres',
  'cli/own-postgres-lock.postgres',
  'cli/swarm',
  'libraries/python.zookeeper',
];

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const at = longest.findIndex((name) => moduleId.endsWith(`/${name}.test.js`));
      return at === -1 ? longest.length : at;
    };
    return (await super.sort(files)).sort((one, other) => rank(one) - rank(other));
  }
}

// Tests run as compiled: worker threads and processes start from dist/, and so does everything that they share.
export default defineConfig({
  test: {
    exclude: ['**/node_modules/**'],
    env: {
      // The tests start thousands of processes, and each would read these certificates. Only npm needs them.
      NODE_EXTRA_CA_CERTS: '',
      REGISTRY_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] ?? '',
      // Tests start lockbench by its path, which differs between machines.
      LOCKBENCH_COMMAND: 'npx lockbench',
      // Most tests with a lock file are not about its stories. The others remove this variable.
      BENCH_STORIES: '22',
    },
    server: { deps: { external: [/\/dist\/(?!.*\.test\.js$)/] } },
    reporters: ['default', closingLine],
    tags: [
      { name: 'slow', description: 'Takes seconds, or is one of many cases of the same.' },
      { name: 'long', description: 'A further case of something that a slow test covers.' },
    ],
    // These limits end tests that hang. A slow machine must stay far below them.
    testTimeout: isSlow ? 180_000 : 90_000,
    hookTimeout: 90_000,
    // Slow tests mostly wait.
    maxWorkers: isSlow ? 4 : 2,
    sequence: { sequencer: LongestFirst },
    projects: [
      // These test files share one process, because starting a new one for each file takes a minute in total.
      {
        extends: true,
        test: { name: 'real time', include: ['dist/**/!(*.virtual).test.js'], isolate: false },
      },
      // Virtual time would also stop what other tests have left running in the process.
      { extends: true, test: { name: 'virtual time', include: ['dist/**/*.virtual.test.js'], isolate: true } },
    ],
  },
});
