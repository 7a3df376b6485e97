import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { copyFolderTree, findSingleFolder, repairLinks } from './apt-packages.js';

let root = '';

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'tree-'));
  for (const folder of ['etc/java', 'usr/lib/jvm/java-17/conf', 'usr/lib/jvm/java-17/jmods', 'usr/share/doc'])
    mkdirSync(join(root, folder), { recursive: true });
  writeFileSync(join(root, 'etc/java/jvm.cfg'), '-server KNOWN');
});
afterEach(() => rmSync(root, { recursive: true }));

test('copies linked files into the tree, and leaves out broken links and unneeded folders', async () => {
  const home = join(root, 'usr/lib/jvm/java-17');
  symlinkSync('/etc/java/jvm.cfg', join(home, 'conf/jvm.cfg'));
  symlinkSync('conf/jvm.cfg', join(home, 'again.cfg'));
  symlinkSync('/etc/ssl/certs/of/nobody', join(home, 'conf/cacerts'));
  symlinkSync('../../../share/nothing', join(home, 'docs'));
  await repairLinks(root);
  await copyFolderTree(home, join(root, 'kept'), /\/jmods$/);
  expect(readdirSync(join(root, 'kept')).sort()).toEqual(['again.cfg', 'conf']);
  expect(readdirSync(join(root, 'kept/conf'))).toEqual(['jvm.cfg']);
  rmSync(home, { recursive: true });
  expect(readFileSync(join(root, 'kept/again.cfg'), 'utf8')).toBe('-server KNOWN');
});

test('findSingleFolder returns a folder only if it is the only match, and ignores links', async () => {
  const above = join(root, 'usr/lib/jvm');
  symlinkSync('java-17', join(above, 'java-1.17.0'));
  expect(await findSingleFolder(above, /^java-/)).toBe(join(above, 'java-17'));
  mkdirSync(join(above, 'java-21'));
  expect(await findSingleFolder(above, /^java-/)).toBeNull();
  expect(await findSingleFolder(join(root, 'nowhere'), /^java-/)).toBeNull();
});
