import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { smallDiskBytes, withSmallDisk } from './small-disk.testing.js';
import { writeWholeFile } from './whole-file.js';

it('leaves the old file and no half one on a full disk', (test) =>
  withSmallDisk(test, (folder) => {
    writeWholeFile(join(folder, 'fits'), 'all of it');
    symlinkSync('fits', join(folder, 'link'));
    for (const name of ['half', 'fits', 'link'])
      expect(() => writeWholeFile(join(folder, name), Buffer.alloc(2 * smallDiskBytes))).toThrow('ENOSPC');
    expect(readdirSync(folder).toSorted()).toEqual(['fits', 'link']);
    expect(readFileSync(join(folder, 'fits'), 'utf8')).toBe('all of it');
  }));

it('does not remove a device that refuses the content', () => {
  expect(() => writeWholeFile('/dev/full', 'text')).toThrow('ENOSPC');
  expect(existsSync('/dev/full')).toBe(true);
});

it('keeps links and permissions, and writes through to standard output', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'lockbench-test-'));
  const [file, link, dangling] = ['file', 'link', 'dangling'].map((name) => join(folder.path, name));
  writeFileSync(file, 'old');
  chmodSync(file, 0o662);
  symlinkSync('file', link);
  symlinkSync('new', dangling);
  for (const path of [link, dangling]) writeWholeFile(path, 'text');
  expect([link, dangling].map((path) => [lstatSync(path).isSymbolicLink(), readFileSync(path, 'utf8')])).toEqual([
    [true, 'text'],
    [true, 'text'],
  ]);
  expect(lstatSync(file).mode & 0o777).toBe(0o662);
  const code = `(await import('${new URL('./whole-file.js', import.meta.url).href}')).writeWholeFile('/dev/stdout', 'one '); console.log('two')`;
  execFileSync('sh', ['-c', '"$0" --input-type=module -e "$1" >>"$2"', process.execPath, code, file]);
  expect(readFileSync(file, 'utf8')).toBe('one two\n');
});
