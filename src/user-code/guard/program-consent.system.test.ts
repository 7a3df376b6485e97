import { describe, expect, it } from 'vitest';
import { allowPrograms, Project } from './guard.testing.js';
import { isHarmless } from './program-consent.js';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
const refusing = `guardLockNetwork({ allowed: () => [], variables: [], onOther() {}, refuse: (error) => say(error.message) });`;
const opening = `await (await import(${urlOf('../lock-file.js')})).lockModuleOf(app.default, 'app.mjs')({ urls: [] });`;
const inThread = `await once(new Worker("try { require('child_process').execSync('rm old') } catch {}", { eval: true }), 'exit');`;

describe('a program of code that is loading', () => {
  const cases = [
    ['in a shell', "try { cp.execSync('rm old') } catch {}", ''],
    ['that nobody awaits', "sleep(20).then(() => cp.exec('rm old')).catch(() => {});", 'await app.sleep(300);'],
    [
      'of the exported function',
      "export default async () => { await sleep(1); try { cp.spawnSync('rm', ['old']) } catch {} };",
      opening,
    ],
    ['in the arguments for a shell', "try { cp.spawnSync('rm', ['old'], { shell: true }) } catch {}", ''],
    ['that would replace the process', "try { process.execve('/bin/sh', ['sh', '-c', 'rm old']) } catch {}", ''],
    ['of a thread', inThread, 'await app.sleep(100);'],
  ] as const;

  it.each(cases)('is refused, even if the code catches that: %s', async (_, code, after) => {
    const project = new Project('old');
    const { said } = await project.run(`export { sleep }; ${code}`, { before: refusing, after });
    expect([project.files(), said]).toEqual([{ old: 'old' }, [expect.stringContaining('the program `rm old`')]]);
  });

  it('runs with consent, also in a thread', async () => {
    const project = new Project('old', 'older');
    const { said } = await project.run(`cp.execSync('rm older'); ${inThread}`, {
      before: `${refusing} ${allowPrograms}`,
    });
    expect([project.files(), said]).toEqual([{}, []]);
  });

  it('ends the process with its exit code if it replaces it', async () => {
    const project = new Project('old');
    const run = project.run("process.execve('/bin/sh', ['sh', '-c', 'rm $NAME; exit 7'], { NAME: 'old' });", {
      before: allowPrograms,
    });
    await expect(run).rejects.toThrow('code 7');
    expect(project.files()).toEqual({});
  });

  it('is named without its password, with its line', async () => {
    const { said } = await new Project().run("try { cp.execSync('seed redis://me:made-up@db') } catch {}", {
      before: refusing,
    });
    expect(said).toEqual([expect.stringContaining('`seed redis://me:***@db` (app.mjs:3)')]);
  });
});

it("is needed in a thread of a load test's call", async () => {
  const project = new Project('old');
  const { said } = await project.run(`export async function call() { ${inThread} }`, {
    before: `${refusing} (await import(${urlOf('./program-consent.js')})).requireConsentInCalls();`,
    after: 'await callAsLock(app.call); await new Promise((done) => setTimeout(done, 100));',
  });
  expect([project.files(), said]).toEqual([{ old: 'old' }, [expect.stringContaining('in a call, your code starts')]]);
});

it('needs no consent for a query, or in setup, in a call and in its thread', async () => {
  const project = new Project('old', 'of-setup', 'of-call');
  const { said } = await project.run(
    `cp.execSync('uname -m'); cp.spawnSync('git', ['log', '--format=%an <%ae>']); await once(cp.exec('uname -m'), 'exit');
    export const setup = () => cp.execSync('rm of-setup');
    export async function call() { cp.execSync('rm of-call'); ${inThread} }`,
    { before: refusing, after: "await runAs('setup', app.setup); await callAsLock(app.call);" },
  );
  expect([project.files(), said]).toEqual([{}, []]);
});

it.each([
  ['git rev-parse --short HEAD', true],
  ['/usr/bin/git -C /app describe --tags 2>/dev/null', true],
  ['getconf GNU_LIBC_VERSION 2>&1 || true; ldd --version 2>&1 || true', true],
  ['npx tsc -p .', true],
  ['git --no-pager log -1 --format="%h|%an <%ae>"', true],
  ["git log '--output=notes.txt'", false],
  ['git log "$(rm old)"', false],
  ['git clean -fd', false],
  ['git rev-parse HEAD > version.txt', false],
  ['git log --output=notes.txt', false],
  ['git rev-parse HEAD && rm -r uploads', false],
  ['uname | xargs rm', false],
  ['uname\nrm old', false],
  ['uname -a\nrm old', false],
  ['uname -a\nuname -m', true],
  ['ldd $(rm old)', false],
  ['ldd `rm old`', false],
  ['tsc-clean', false],
  ['ESBUILD_BINARY_PATH=./node_modules/.bin/esbuild touch marker', false],
  ['./node_modules/.bin/esbuild app.ts', true],
  ['truncate -s 0 old', false],
])('%j is harmless: %s', (command, expected) => {
  expect(isHarmless(command)).toBe(expected);
});

it('does not take an interval for the setup that has started it', async () => {
  const project = new Project('old', 'of-setup');
  await project.run(
    `const remove = (name) => { try { cp.execSync('rm ' + name); } catch {} };
    export const setup = () => new Promise((go) => {
      setTimeout(remove, 1, 'of-setup');
      setInterval(function () { clearInterval(this); remove('old'); go(); }, 5);
    });`,
    { before: refusing, after: "await runAs('setup', app.setup);" },
  );
  expect(project.files()).toEqual({ old: 'old' });
});
