import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';

it('returns the same module when a TypeScript file is imported twice', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lockbench-import-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'lock.mts');
  writeFileSync(file, 'enum Kind { Lock }\nexport const lock: object = { kind: Kind.Lock };\n');
  const program = `const { importFile } = await import(${JSON.stringify(new URL('./import-file.js', import.meta.url))});
    const load = async (isNew) => (await importFile(${JSON.stringify(file)}, isNew)).lock;
    const first = await load(false);
    console.log(first === (await load(false)), first === (await load(true)));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  expect(stdout).toBe('true false\n');
});
