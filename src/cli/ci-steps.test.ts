/** Runs `lockbench ci` in this process. No step starts a server, because its results folder cannot be created. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import type { LockbenchError } from '../contract/index.js';
import type { Args } from './args.js';
import { ciCommand } from './ci.js';
import { makeTempFolder, removeTempFolders } from './testing.js';

afterAll(removeTempFolders);

const folder = makeTempFolder();
const config = join(folder, 'ci.json');
const out = join(config, 'results');
const step = { strategy: 'none', out };
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

interface Ended {
  readonly exitCode: number;
  readonly printed: string;
  readonly errors: string;
}

/** @param isInterrupted If true, presses Ctrl-C when the command prints for the first time */
async function ci(steps: object, args: Partial<Args> = {}, isInterrupted = false): Promise<Ended> {
  writeFileSync(config, JSON.stringify(steps));
  const earlier = new Set(signals.flatMap((signal) => process.listeners(signal)));
  const listenersOf = (signal: NodeJS.Signals) => process.listeners(signal).filter((one) => !earlier.has(one));
  const variables = new Set(Object.keys(process.env));
  vi.stubEnv('FORCE_COLOR', '0');
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const stdout = vi.spyOn(process.stdout, 'write').mockImplementation((...given: unknown[]) => {
    if (isInterrupted && stdout.mock.calls.length === 1)
      for (const listener of listenersOf('SIGINT')) listener('SIGINT');
    (given.at(-1) as () => void)();
    return true;
  });
  try {
    const exitCode = await ciCommand({ config, quiet: true, ...args, _: ['ci'] });
    const [printed, errors] = [stdout, stderr].map(({ mock }) => mock.calls.map(([text]) => text).join(''));
    return { exitCode, printed, errors };
  } finally {
    for (const spy of [stdout, stderr]) spy.mockRestore();
    vi.unstubAllEnvs();
    for (const name of Object.keys(process.env)) if (!variables.has(name)) Reflect.deleteProperty(process.env, name);
    for (const signal of signals) for (const listener of listenersOf(signal)) process.off(signal, listener);
  }
}

it('goes on after a step that could not run, and lists all steps at the end', async () => {
  const { exitCode, printed, errors } = await ci({ run: [{ ...step, name: 'first' }, step] });
  expect(exitCode).toBe(3);
  expect(printed.split('\n')).toEqual([
    'run: first',
    '',
    'run 2 of 2',
    '',
    'INCONCLUSIVE  lockbench ci: 0 of 2 steps passed. Inconclusive: run: first, run 2 of 2.',
    '  INCONCLUSIVE  run: first (exit 3: could not run)',
    '  INCONCLUSIVE  run 2 of 2 (exit 3: could not run)',
    '',
  ]);
  expect(errors.match(/cannot write to the results folder/g)).toHaveLength(2);
});

it('starts no further step after Ctrl-C, and does not report the error of the interrupted one', async () => {
  const { exitCode, printed, errors } = await ci({ run: [step, step] }, {}, true);
  expect(exitCode).toBe(130);
  expect(printed).toMatch(
    /^run 1 of 2\n\nINCONCLUSIVE .*\nSkipped: .*\n.* run 1 of 2 \(exit 130: .*\n +SKIPPED +run 2 of 2\n$/,
  );
  expect(errors).toMatch(/^interrupted: stopping the run/);
  expect(errors).not.toContain('cannot write');
});

it('prints a command for each step with --dry-run', async () => {
  const run = { strategy: 'single', out, threshold: ['errors==0', 'attempts>1'], 'abort-on-fail': true };
  const compare = { baseline: 'single', candidate: 'setnx', out };
  const { exitCode, printed } = await ci({ run, compare }, { 'dry-run': true, seed: '7' });
  expect(exitCode).toBe(0);
  expect(printed.replaceAll(/--out (?:'[^']*'|\S+)/g, '--out DIR').split('\n')).toEqual([
    "npx lockbench --strategy single --out DIR --threshold errors==0 --threshold 'attempts>1' --abort-on-fail --seed 7",
    'npx lockbench compare --baseline single --candidate setnx --out DIR --seed 7',
    '',
  ]);
});

it('hides the password of PostgreSQL with --dry-run, and warns about an option without effect', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}/app`;
  const run = { strategy: 'postgres-lease', postgres: `postgres://me:made-up@${address}`, persistence: 'none', out };
  const { printed, errors } = await ci({ run }, { 'dry-run': true }).finally(() => server.close());
  expect(printed).toContain(` --postgres 'postgres://me:***@${address}' `);
  expect(errors).toMatch(/^--persistence has no effect/m);
});

it('names the file and the step in each line of a refusal, and keeps the hint', async () => {
  const refusal = (await ci({ run: { ...step, keys: 'many', ttl: 'long' } }).catch(
    (error: unknown) => error,
  )) as LockbenchError;
  const starts = refusal.message.split('\n').map((line) => line.split(': got')[0]);
  expect(starts.toSorted()).toEqual([`${config}: run: --keys`, `${config}: run: --ttl`]);
  expect(refusal.cause).toMatchObject({ code: refusal.code, hint: refusal.hint });
});

it('shows an example if the file is missing', async () => {
  const missing = join(folder, 'missing.json');
  await expect(ci({}, { config: missing })).rejects.toMatchObject({
    code: 'BAD_PLAN',
    message: `the configuration file ${missing} cannot be read: the file does not exist`,
    hint: 'Create the file bench.config.json, or choose another file with --config. Example: { "run": { "strategy": "redlock", "threshold": ["violations==0"] } }',
    cause: { code: 'ENOENT' },
  });
});
