import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { programsOnPath } from './programs.js';
import { newTempFolder } from './temp-folder.js';

it('finds only executable files, in the order of the PATH', () => {
  const top = newTempFolder('lockbench-test-');
  onTestFinished(() => rmSync(top, { recursive: true }));
  for (const folder of ['a', 'b', 'plain', 'folder/tool']) mkdirSync(join(top, folder), { recursive: true });
  for (const folder of ['.', 'a', 'b']) writeFileSync(join(top, folder, 'tool'), '', { mode: 0o755 });
  writeFileSync(join(top, 'plain/tool'), '');
  expect(programsOnPath('tool', `plain:folder::b:${top}/a`, top)).toEqual([`${top}/b/tool`, `${top}/a/tool`]);
  expect(programsOnPath('a/tool', 'b', top)).toEqual([`${top}/a/tool`]);
});
