import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import type { StrategyPlan } from '../../contract/index.js';
import { canary, checkVariablesAreRead, useOf, type Evidence } from './unread-variables.js';

afterAll(removeTempFolders);

const look = { variables: [], namedInScripts: [], unseen: null };

describe('whether a variable is read', () => {
  it.each<[string, Partial<Evidence>]>([
    ['never read', {}],
    ['never read', { sources: ["process.env.RETRY_MS_2; process.env['A']; const { B, C = 1 } = process.env"] }],
    ['read', { sources: ['', 'const onBusy = () => process.env.RETRY_MS'] }],
    ['read', { look: { ...look, variables: ['RETRY_MS'] } }],
    ['read', { look: { ...look, namedInScripts: ['RETRY_MS'] } }],
    ['unknown', { look: { ...look, variables: ['RETRY_MS', canary] } }],
    ['unknown', { look: { ...look, unseen: 'starts threads' } }],
    ['unknown', { look: { ...look, namedInScripts: null } }],
    ['unknown', { look: null }],
    ['unknown', { sources: ['process.env[name]'] }],
    ['unknown', { sources: ['const { ...all } = process.env'] }],
    ['unknown', { sources: ['const { env } = process;'] }],
    ['unknown', { sources: ["import { env } from 'node:process'"] }],
  ])('is %s with %j', (use, evidence) => expect(useOf('RETRY_MS', { sources: [], look, ...evidence })).toBe(use));
});

describe('the variables of a sweep', { timeout: 30_000 }, () => {
  function adapter(code: string, names: readonly string[]): StrategyPlan {
    const folder = makeTempFolder();
    const installed = join(folder, 'node_modules', 'late');
    mkdirSync(installed, { recursive: true });
    writeFileSync(join(installed, 'index.js'), 'exports.onBusy = () => process.env.OF_PACKAGE;');
    const file = join(folder, 'lock.mjs');
    writeFileSync(file, `${code}\nexport default { withLock: async (name, ttlMs, job) => job() };`);
    const envValues = Object.fromEntries(names.map((name) => [name, '1']));
    const topology = { kind: 'single', nodes: 1, replicas: 0 };
    return { label: 'ours', file, env: [], envValues, backend: 'redis', topology } as unknown as StrategyPlan;
  }

  it('are refused if no code can read them', async () => {
    const names = ['OF_PACKAGE', 'RETRY_MS'];
    const lock = adapter("import 'late'; process.env.RETRY_MS_;", names);
    await expect(checkVariablesAreRead(names, [lock])).rejects.toMatchObject({
      code: 'BAD_ARGUMENT',
      message: expect.stringContaining('RETRY_MS is never read by ours') as string,
      hint: 'Did you mean RETRY_MS_?',
    });
  });

  it('get a warning if the code copies the environment, and none if one of the files reads them', async () => {
    const names = ['A_MS', 'B_MS'];
    const locks = [adapter('({ ...process.env });', names), adapter("process.env['B_' + 'MS'];", names)];
    expect(await checkVariablesAreRead(names, locks)).toEqual([expect.stringContaining('where your code reads A_MS')]);
  });
});
