/** Names of files may contain any characters. Lock files with such names must work, and reports must show the names. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, renameSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { bench, makeTempFolder, removeTempFolders, runFolders } from './testing.js';

afterAll(removeTempFolders);

const example = fileURLToPath(new URL('../../../docs/our-lock.mjs', import.meta.url));
const short = ['--duration', '200ms', '--warmup', '50ms', '--contenders', '1'];
// eslint-disable-next-line no-control-regex
const controls = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202e]/;

it('a lock file can have any name', { timeout: 180_000, tags: ['slow'] }, async () => {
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
  const shell = `bench() { printf %s "$2"; }; ${command}`;
  const plan = execFileSync('bash', ['-c', shell], { cwd: room, encoding: 'utf8' });
  expect(readFileSync(join(room, plan), 'utf8')).toContain('Schlüssel');
  expect(basename(dirname(plan))).toMatch(/^[\w.+-]+$/);
});

it('a run whose folder is renamed says so', { timeout: 180_000 }, async () => {
  const running = bench(['--strategy', 'single', '--duration', '60s', '--keys', '1', '--verbose']);
  await running.says('0 violations');
  const [folder] = runFolders(running.room);
  renameSync(folder, `${folder}-renamed`);
  running.kill('SIGINT');
  const { out } = await running.ended;
  expect(out.replace(/\s+/g, ' ')).toContain('was renamed, moved or deleted during the run');
});
