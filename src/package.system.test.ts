/** Installs lockbench in empty folders, as users do, and uses it there. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { offlinePattern, pack, root, run } from './package.testing.js';

const home = mkdtempSync(join(tmpdir(), 'lockbench-package-'));
const sizeLimitMb = 45;
/** Installing from git also installs the compiler and all other development packages. */
const timeout = 300_000;

type Skip = (condition: boolean, note: string) => void;

afterAll(() => rmSync(home, { recursive: true, force: true, maxRetries: 3 }));

/** Installs `address` in an empty folder, and returns the folder. Skips the test if npm cannot reach its registry. */
function install(address: string, skip: Skip): string {
  const folder = mkdtempSync(join(home, 'project-'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const options = ['--no-audit', '--no-fund', '--prefer-offline', '--ignore-scripts=false', '--allow-git=all'];
  try {
    run('npm', ['install', ...options, address], folder);
  } catch (error) {
    const { stderr = '' } = error as { readonly stderr?: string };
    skip(offlinePattern.test(stderr), 'npm cannot reach its registry');
    throw error;
  }
  return folder;
}

/** Returns everything that a command prints. Ignores its exit code, which tells whether the locks held on a busy machine. */
function lockbench(folder: string, ...words: readonly string[]): string {
  const { stdout, stderr } = spawnSync('npx', ['--no-install', 'lockbench', ...words], {
    cwd: folder,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

function measuresRedlock(folder: string): void {
  const output = lockbench(folder, '--strategy', 'redlock', '--nodes', '5', '--duration', '1s');
  expect(output).toMatch(/^redlock +\d/m);
}

/** Checks that the package has no tests or test data, and that it has every file to which its documents link. */
function hasOnlyTheProduct(installed: string): void {
  const files = readdirSync(installed, { recursive: true, encoding: 'utf8' }).filter(
    (file) => !file.startsWith('node_modules'),
  );
  expect(files.filter((file) => /test-data|^dist.*(\.test|testing)\.|^dist\/bench\/(?!scenarios)/.test(file))).toEqual(
    [],
  );
  expect(files.filter((file) => /\.(map|tsbuildinfo)$|^dist\/src\/cli\/.*\.d\.ts$/.test(file))).toEqual([]);
  const targets = files
    .filter((file) => file.endsWith('.md'))
    .flatMap((file) =>
      [...readFileSync(join(installed, file), 'utf8').matchAll(/\]\((?!https?:)([^)#]+)/g)].map(([, path]) =>
        join(dirname(file), path),
      ),
    );
  expect(targets).toContain('results/published/speed.md');
  expect(targets.filter((path) => !existsSync(join(installed, path)))).toEqual([]);
}

/**
 * Compiles and runs a program that imports lockbench and measures a published library. The compiler also checks all
 * types that lockbench exports.
 */
function runsTypedProgram(folder: string): void {
  const compilerOptions = {
    strict: true,
    module: 'nodenext',
    target: 'es2023',
    skipLibCheck: false,
    types: ['node'],
    typeRoots: [join(root, 'node_modules', '@types')],
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['program.ts'] }));
  writeFileSync(
    join(folder, 'program.ts'),
    `import { openCatalogue, resolvePlan, runBenchmark, type RawOptions, type Result } from 'lockbench';
const options: RawOptions = { strategy: 'redlock-v5', contenders: '1', keys: '1', operations: '20' };
const plan = resolvePlan(options, await openCatalogue(options), 1);
const result: Result = await runBenchmark(plan, { out: 'results' });
for (const { strategy, grants } of result.runs) console.log(strategy, grants);
`,
  );
  run(process.execPath, [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-p', folder], folder);
  expect(run(process.execPath, ['program.js'], folder)).toMatch(/^redlock-v5 [1-9]/);
}

function loadsInJest(folder: string): void {
  run('npm', ['install', '--no-audit', '--no-fund', '--prefer-offline', 'jest@30.5.2'], folder);
  writeFileSync(
    join(folder, 'mail.calls.cjs'),
    "module.exports = { calls: { [process.env.CALL]: () => require('lockbench').effect('mail') } };",
  );
  writeFileSync(
    join(folder, 'mail.test.cjs'),
    `test('calls', async () => {
  process.env.CALL = 'send';
  const { calls } = await require('lockbench').simulate('./mail.calls.cjs', { env: 'REDIS_URL' });
  expect(calls.names).toStrictEqual(['send']);
}, ${timeout});`,
  );
  expect(JSON.parse(run('npx', ['jest', '--json'], folder))).toMatchObject({ numPassedTests: 1 });
}

describe('after installation from a packed file', { timeout }, () => {
  let installed: string | undefined;

  /** Returns the project that these tests share. The first call installs the package. */
  function project(skip: Skip): string {
    installed ??= install(pack(home), skip);
    return installed;
  }

  it('is small, and has only the product', ({ skip }) => {
    const folder = project(skip);
    expect(Number.parseInt(run('du', ['-sm', 'node_modules'], folder), 10)).toBeLessThan(sizeLimitMb);
    hasOnlyTheProduct(join(folder, 'node_modules', 'lockbench'));
  });

  it("measures Redlock, and does not change the user's repository", ({ skip }) => {
    const folder = project(skip);
    // Some git commands rewrite the index of the user's repository if a time stamp in it is outdated.
    for (const words of [
      'init',
      'add package.json',
      '-c user.name=a -c user.email=a@example.com commit --no-gpg-sign -m a',
    ])
      run('git', words.split(' '), folder);
    run('touch', ['-t', '200001010000', 'package.json'], folder);
    const index = readFileSync(join(folder, '.git', 'index'));
    measuresRedlock(folder);
    expect(readFileSync(join(folder, '.git', 'index'))).toEqual(index);
  });

  it('runs in a typed program', ({ skip }) => {
    runsTypedProgram(project(skip));
  });

  it('loads in Jest', { tags: ['long'] }, ({ skip }) => {
    loadsInJest(project(skip));
  });

  it('measures the lock that init writes', { tags: ['long'] }, ({ skip }) => {
    const folder = project(skip);
    lockbench(folder, 'init', 'our-lock.mjs');
    expect(lockbench(folder, '--strategy', './our-lock.mjs', '--keys', '1', '--duration', '500ms')).toContain(
      'report.html',
    );
  });

  it('has the document that an error message names', ({ skip }) => {
    const folder = project(skip);
    writeFileSync(join(folder, 'empty.mjs'), '');
    const [, document = 'no document'] = /See (\S+\.md)/.exec(lockbench(folder, '--strategy', './empty.mjs')) ?? [];
    expect(readFileSync(join(folder, document), 'utf8')).toContain('export default');
  });
});

it('works after installation from a git address', { tags: ['long'], timeout }, ({ skip }) => {
  // A new repository, because the tests may run in a copy without history, or in one that belongs to another user.
  const repository = mkdtempSync(join(home, 'git-'));
  const git = (...words: readonly string[]): string =>
    run('git', ['--git-dir', repository, '--work-tree', root, ...words], root);
  git('init', '--quiet');
  git('add', '--all');
  const settings = ['user.name=test', 'user.email=test@localhost', 'commit.gpgsign=false'];
  git(...settings.flatMap((setting) => ['-c', setting]), 'commit', '--quiet', '--no-verify', '--message', 'test');
  const folder = install(`git+${pathToFileURL(repository).href}`, skip);
  measuresRedlock(folder);
});
