import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { systemTempFolder } from '../base/temp-folder.js';
import { loadCalls } from '../apps/load-calls.js';
import { isCallsFile } from './calls-file.js';

const folder = mkdtempSync(join(systemTempFolder(), 'lockbench-calls-file-'));
afterAll(() => rmSync(folder, { recursive: true }));
let count = 0;

function fileOf(code: string): string {
  const file = join(folder, `app-${(count += 1)}.mjs`);
  writeFileSync(file, code);
  return file;
}

it('recognises and loads a test of jobs alone', async () => {
  const file = fileOf("export default { setup: () => 'given', jobs: { mail() {} } };");
  const { calls, jobs, setup } = (await loadCalls(file, folder)) as {
    calls: object;
    jobs: object;
    setup: () => string;
  };
  expect([isCallsFile(file), calls, Object.keys(jobs), setup()]).toEqual([true, {}, ['mail'], 'given']);
});

it.each(['{ pay() {} }', '{ call: { pay() {} } }', '() => {}'])('does not take %s for jobs alone', async (code) => {
  await expect(loadCalls(fileOf(`export default ${code};`), folder)).rejects.toThrow('calls must be an object');
});
