import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { makeTempFolder, removeTempFolders } from '../../cli/testing.js';
import type { StrategyPlan } from '../../contract/index.js';
import { canary, type Evidence } from './unread-variables.js';
import { findsUnset, unsetVariableNotes } from './unset-variables.js';

afterAll(removeTempFolders);

const look = { variables: [], setVariables: [], namedInScripts: [], unseen: null };

it.each<[boolean, Partial<Evidence>]>([
  [true, { look: { ...look, variables: ['TTL_MS'] } }],
  [true, { sources: ['const onBusy = () => process.env.TTL_MS'] }],
  [true, { sources: ['config.TTL_MS'], look: { ...look, variables: [canary] } }],
  [false, { sources: ['// TTL_MS\nprocess.env.TTL_MS_2'] }],
  [false, { sources: ['process.env.TTL_MS'], look: { variables: [], namedInScripts: null, unseen: null } }],
])('says %s for whether a variable is found unset with %j', (isUnset, evidence) => {
  expect(findsUnset('TTL_MS', { sources: [], look, ...evidence })).toBe(isUnset);
});

it('names only what the lock reads, and neither gets nor loads by itself', async () => {
  const folder = makeTempFolder();
  const [file, dotenv] = ['lock.mjs', '.env'].map((name) => join(folder, name));
  const read = ['TTL_MS', 'OWN', 'GIVEN', 'REDIS_URL', 'DEBUG', 'NODE_PATH'];
  writeFileSync(dotenv, [...read, 'UNREAD'].map((name) => `${name}=1\n`).join(''));
  writeFileSync(
    file,
    `process.env.OWN = '1'; for (const name of ${JSON.stringify(read)}) process.env[name];
    export default { withLock: async (name, ttlMs, job) => job() };`,
  );
  const topology = { kind: 'single', nodes: 1, replicas: 0 };
  const lock = { label: 'ours', file, env: ['REDIS_URL'], envValues: { GIVEN: '2' }, backend: 'redis', topology };
  expect(await unsetVariableNotes([lock as unknown as StrategyPlan], dotenv)).toEqual([
    expect.stringMatching(/^ours runs without TTL_MS, which .* add --dotenv /),
  ]);
});
