import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it } from 'vitest';
import { threadOptionsOf } from '../measure/worker/start-workers.js';
import { ownLockOptions } from '../plan/options.js';
import { useDotenv, withDotenv } from '../user-code/dotenv.js';
import { lockWords } from '../verify/virtual-time/refusal.js';
import type { Args } from './args.js';
import { createPlan } from './make-plan.js';
import { bench, makeTempFolder, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);
afterEach(() => useDotenv(undefined));

const room = makeTempFolder();
function write(name: string, text: string): string {
  writeFileSync(join(room, name), text);
  return join(room, name);
}
const dotenv = write('.env', 'LOCK_TTL_MS=700');
const lock = write('lock.mjs', 'process.env.LOCK_TTL_MS;\nexport default { withLock: (name, ttlMs, job) => job() };');
const { plan } = await createPlan({ _: [], ...ownLockOptions({ dotenv }), strategy: lock } as Args);

it('is part of a printed command, and of a plan that is repeated', async () => {
  expect(lockWords(plan.strategies[0]).join(' ')).toMatch(/ --dotenv \S+\.env$/);
  await createPlan({ _: [], plan: write('plan.json', JSON.stringify(plan)) } as unknown as Args);
  expect(withDotenv({})).toEqual({ LOCK_TTL_MS: '700' });
});

it('reaches the thread of a worker', () => {
  useDotenv(dotenv);
  expect(threadOptionsOf({ ...plan, strategy: plan.strategies[0] }).env).toMatchObject({ LOCK_TTL_MS: '700' });
});

it('is named by a step of ci that runs without it', async () => {
  write('bench.config.json', JSON.stringify({ run: { strategy: './lock.mjs' } }));
  const running = bench(['ci'], { room });
  await running.says('seed ');
  running.kill('SIGINT');
  expect((await running.ended).err).toContain('runs without LOCK_TTL_MS');
});
