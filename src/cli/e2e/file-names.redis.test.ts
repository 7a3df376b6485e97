// @module-tag long
/** Names of files may contain any characters. Lock files with such names must work, and reports must show the names. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { bench, makeTempFolder, oddFolderName, removeTempFolders, runFolders } from '../testing.js';

afterAll(removeTempFolders);

const example = fileURLToPath(new URL('../../../../docs/our-lock.mjs', import.meta.url));
const short = ['--duration', '200ms', '--warmup', '50ms', '--contenders', '1'];
// eslint-disable-next-line no-control-regex
const controls = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202e]/;

it('a lock file can have any name', { timeout: 180_000 }, async () => {
  const room = makeTempFolder();
  const name = '=1+1 it\'s "$HOME" Schlüssel \u202e🔒 \u001b[31m<b>|a\nb';
  copyFileSync(example, join(room, `${name}.mjs`));
  const formats = ['csv', 'github', 'junit', 'markdown', 'html', 'json'];
  const reports = formats.flatMap((format) => ['--report', `${format}=report.${format}`]);
  const { code, out, err } = await bench(['--strategy', `./${name}.mjs`, '--out', "it's $HOME", ...short, ...reports], {
    room,
  }).ended;
  expect([code, err]).toEqual([0, expect.stringContaining('Schlüssel')]);
  const texts = Object.fromEntries(
    formats.map((format) => [format, readFileSync(join(room, `report.${format}`), 'utf8')]),
  );
  for (const text of [out, err, ...Object.values(texts)]) expect(text.replaceAll('\r\n', '\n')).not.toMatch(controls);
  expect(out).toContain('\\u202e🔒 \\u001b[31m<b>|a b');
  expect(texts['csv']).toContain('"\'=1+1 it');
  expect(texts['html']).not.toContain('<b>|a');
  const [, command] = /`(npx lockbench --plan .*)`/.exec(texts['markdown'])!;
  const shell = `npx() { printf %s "$3"; }; ${command}`;
  const plan = execFileSync('bash', ['-c', shell], { cwd: room, encoding: 'utf8' });
  expect(readFileSync(join(room, plan), 'utf8')).toContain('Schlüssel');
  expect(basename(dirname(plan))).toMatch(/^[\w.+-]+$/);
});

it('a run whose folder is renamed says so', { tags: ['long'], timeout: 180_000 }, async () => {
  const running = bench(['--strategy', 'single', '--duration', '60s', '--keys', '1', '--verbose']);
  await running.says('0 violations');
  const [folder] = runFolders(running.room);
  renameSync(folder, `${folder}-renamed`);
  running.kill('SIGINT');
  const { out } = await running.ended;
  expect(out.replace(/\s+/g, ' ')).toContain('was renamed, moved or deleted during the run');
});

it('TMPDIR can be a relative link to a folder with any name', async () => {
  const room = makeTempFolder();
  mkdirSync(join(room, oddFolderName));
  symlinkSync(oddFolderName, join(room, 'link'));
  const { code, out, err } = await bench(['simulate', 'single', '--stories', '1'], { room, env: { TMPDIR: 'link' } })
    .ended;
  expect(code, out + err).toBe(0);
});

it.each([
  ['missing', 'does not exist'],
  ['file', 'is not a folder'],
])('TMPDIR=%s gets a message that names the cause', async (name, cause) => {
  const room = makeTempFolder();
  writeFileSync(join(room, 'file'), '');
  const { code, err } = await bench(['--strategy', 'single', ...short], { room, env: { TMPDIR: name } }).ended;
  expect([code, err]).toEqual([3, expect.stringMatching(`because ${name} ${cause}\\n.*TMPDIR`)]);
});

it('debate and init write into folders, and create missing ones', async () => {
  const room = makeTempFolder();
  mkdirSync(join(room, 'docs'));
  writeFileSync(join(room, 'mine.html'), 'mine');
  const cases = [
    ['debate', 'docs', 0, 'docs/redlock-debate.html', '<html'],
    ['debate', 'new/', 0, 'new/redlock-debate.html', '<html'],
    ['debate', 'a/b/play.html', 0, 'a/b/play.html', '<html'],
    ['init', 'locks/ours.mjs', 0, 'locks/ours.mjs', 'export default'],
    ['debate', 'mine.html', 2, 'mine.html', 'mine'],
    ['debate', 'x'.repeat(300), 3, 'mine.html', 'mine'],
  ] as const;
  await Promise.all(
    cases.map(async ([command, path, exitCode, file, text]) => {
      const { code, err } = await bench([command, path], { room }).ended;
      expect(code, err).toBe(exitCode);
      expect(readFileSync(join(room, file), 'utf8')).toContain(text);
    }),
  );
});
