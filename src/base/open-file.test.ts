import { fstatSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openFile } from './open-file.js';

it('opens a file with the given permissions, and closes it at the end of the block', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'lockbench-open-'));
  let fd: number;
  {
    using file = openFile(join(folder.path, 'log'), 'a', 0o600);
    fd = file.fd;
    expect(fstatSync(fd).mode & 0o777).toBe(0o600);
  }
  expect(() => fstatSync(fd)).toThrow('EBADF');
});
