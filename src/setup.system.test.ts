import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';

// The scripts are not compiled, so they are in `src/` and not in `dist/`.
const root = new URL('../../', import.meta.url);
const inRoot = (path: string): string => new URL(path, root).pathname;

function node(...args: readonly string[]): { readonly status: number | null; readonly said: string } {
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  return { status, said: stderr };
}

describe('setup.mjs', () => {
  test('refuses an unknown task', () => {
    expect(node(inRoot('src/setup.mjs'), 'sing')).toEqual({ status: 2, said: expect.stringMatching(/usage:/) });
  });
});

describe('the command', () => {
  test('is in package.json, so that npx in a clone does not download another package', () => {
    const { bin } = JSON.parse(readFileSync(inRoot('package.json'), 'utf8')) as { bin: Record<string, string> };
    expect(bin).toEqual({ bench: 'src/bin.mjs', lockbench: 'src/bin.mjs' });
    expect(statSync(inRoot('src/bin.mjs')).mode & 0o111).toBe(0o111);
  });

  test('sets up a clone that is not compiled yet', { tags: ['long'], timeout: 180_000 }, () => {
    const clone = mkdtempSync(join(tmpdir(), 'clone-'));
    // Without package-lock.json, no packages are installed into the linked folder.
    for (const name of ['src', 'strategies', 'bench', 'test-data/mutants', 'package.json', 'tsconfig.json'])
      cpSync(inRoot(name), join(clone, name), { recursive: true });
    symlinkSync(inRoot('node_modules'), join(clone, 'node_modules'));
    const { status, said } = node(join(clone, 'src', 'bin.mjs'), 'list', 'faults');
    rmSync(clone, { recursive: true });
    expect({ status, said }).toEqual({ status: 0, said: expect.stringMatching(/building/) });
  });

  test('says why a package without compiled files does not start', () => {
    const folder = mkdtempSync(join(tmpdir(), 'package-'));
    for (const name of ['src/bin.mjs', 'src/node-version.cjs', 'package.json'])
      cpSync(inRoot(name), join(folder, name));
    const { status, said } = node(join(folder, 'src', 'bin.mjs'), '--strategy', 'single');
    rmSync(folder, { recursive: true });
    expect({ status, said }).toEqual({ status: 3, said: expect.stringMatching(/was not built/) });
  });
});
