import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { planCalls } from '../cli/calls-options.js';
import { makeTempFolder, removeTempFolders } from '../cli/testing.js';
import { lockWords } from '../verify/virtual-time/refusal.js';
import { catalogueFor } from './catalogue.js';
import { describePlan } from './describe.js';
import { resolvePlan } from './resolve.js';
import { restorePlan } from './stored-plan.js';
import { envOptionsText, optionHeading } from '../rules/env-values.js';
import { addressTexts, assignedValues, envValuesOf, optionsOfRun } from './env-option.js';
import { Problems } from './problems.js';
import { readOptions } from './read-options.js';
import { variedOptions } from './sweep.js';

afterAll(removeTempFolders);

function refusalOf(env: string | string[]): string {
  try {
    assignedValues(env);
  } catch (error) {
    const { code, message, hint } = error as { code: string; message: string; hint: string };
    return `${code}: ${message}. ${hint}`;
  }
  return 'accepted';
}

describe('--env NAME=value', () => {
  it('keeps the values apart from the names that get an address', () => {
    const env = ['REDIS_HOST,REDIS_PORT', 'RETRY_MS = 20', 'FILTER=a=b', 'EMPTY='];
    expect(addressTexts(env)).toEqual(['REDIS_HOST,REDIS_PORT']);
    expect(readOptions({ env }, new Problems())).toEqual({
      env: ['REDIS_HOST', 'REDIS_PORT'],
      envValues: { RETRY_MS: '20', FILTER: 'a=b', EMPTY: '' },
    });
    expect(readOptions({ env: 'REDIS_URL' }, new Problems())).toStrictEqual({ env: ['REDIS_URL'] });
  });

  it.each([
    'REDIS_RETRY_DELAY=0.5,1.5',
    'MAX_CONNECTIONS=5,20',
    'TRANSPORT=fast',
    'MODE=FAST,VERY_SLOW',
    'BACKOFF=fixed:20,fixed:200',
    'LOCK_KEY_PREFIX=lock:',
    'SETTINGS=fast.json',
    'NODE_ENV=production',
  ])('accepts %s', (env) => expect(refusalOf(env)).toBe('accepted'));

  it.each([
    ...['REDIS_URL', 'PGHOST', 'PGSSLMODE', 'REDIS_PORT', 'REDIS_DB', 'DB_NAME', 'REDIS', 'REDIS_MASTER_NAME'].map(
      (name) => [`${name}=hidden`, 'the name suggests an address'],
    ),
    ...['REDIS_PASSWORD', 'STRIPE_KEY'].map((name) => [`${name}=hidden`, 'the name suggests a secret']),
    ...['redis://hidden', 'me:hidden@db:1', 'hidden:6379', 'hidden.example.com', '/hidden.sock', 'host=hidden'].map(
      (value) => [`X=1,${value}`, 'cannot set X to an address'],
    ),
    ...['localhost', '10.0.0.1', '[::1]:1'].map((value) => [`X=${value}`, 'cannot set X to an address']),
    ['X=hidden1A2b3C4d5E6f7G8h9', 'looks like a secret'],
    ...['NODE_OPTIONS', 'PATH', 'LD_PRELOAD', 'LOCKBENCH_X'].map((name) => [`${name}=hidden`, 'how programs start']),
    ['X=20,REDIS_URL', 'lists REDIS_URL as a value of X'],
    ['X=20,API_TOKEN', 'lists API_TOKEN as a value of X'],
    ['X=20,Y=hidden', 'lists Y as a value of X'],
    ['REDIS_URL,X=hidden', 'the name of one variable'],
    ['=hidden', 'the name of one variable'],
    ['X=20,', 'an empty value'],
  ])('refuses %s without printing the value', (env, reason) => {
    expect(refusalOf(env)).toMatch(new RegExp(`^BAD_ARGUMENT: .*${reason}`));
    expect(refusalOf(env)).not.toContain('hidden');
  });

  it('refuses a variable that is given twice', () => {
    expect(refusalOf(['X=1', 'X=2'])).toContain('sets X twice');
    expect(refusalOf(['REDIS_URL,X', 'X=2'])).toContain('both with and without a value');
  });

  it('takes several values only in a sweep', () => {
    expect(() => envValuesOf('X=1,2')).toThrow('--env X has 2 values, but only a benchmark can sweep');
    expect(envValuesOf('X=1,1')).toEqual({ envValues: { X: '1' } });
  });

  it('gives each run of a sweep one value', () => {
    const given = { ttl: '1s,2s', env: ['REDIS_URL', 'A=200,20, 50', 'B=slow,fast', 'C=1'] };
    expect(variedOptions(given)).toEqual([
      { name: 'ttl', values: ['1s', '2s'] },
      { name: 'env A', values: ['20', '50', '200'] },
      { name: 'env B', values: ['slow', 'fast'] },
    ]);
    expect(optionsOfRun(given, { ttl: '2s', 'env A': '50', 'env B': 'fast' })).toEqual({
      ttl: '2s',
      env: ['REDIS_URL', 'A=50', 'B=fast', 'C=1'],
    });
    expect(optionsOfRun({ ttl: '1s,2s' }, { ttl: '1s' })).toEqual({ ttl: '1s' });
  });

  it('is printed as a shell reads it, and as a heading', () => {
    expect(envOptionsText({ env: ['A', 'B'], envValues: { C: '1', D: 'a $b' } })).toBe(
      " --env A,B --env C=1 --env 'D=a $b'",
    );
    expect(envOptionsText({ env: [] })).toBe('');
    expect(['ttl', 'env RETRY_MS'].map(optionHeading)).toEqual(['--ttl', 'RETRY_MS']);
  });
});

describe('a plan with --env NAME=value', { timeout: 30_000 }, () => {
  const env = ['REDIS_URL', 'RETRY_MS=20'];
  const envValues = { RETRY_MS: '20' };
  function fileOf(name: string, source: string): string {
    const path = join(makeTempFolder(), name);
    writeFileSync(path, source);
    return path;
  }

  it("gives the value to the user's lock while it is loaded, and never to this process", async () => {
    const source = `if (process.env.RETRY_MS !== '20') throw new Error('no value');
      export default { withLock: (name, ttlMs, job) => job() };`;
    const raw = { strategy: [fileOf('lock.mjs', source), 'single'], env };
    const catalogue = await catalogueFor(raw);
    const plan = resolvePlan(raw, catalogue, 1);
    expect(plan.strategies.map((one) => one.envValues)).toEqual([envValues, undefined]);
    expect(process.env['RETRY_MS']).toBeUndefined();
    expect(restorePlan(plan, catalogue)).toEqual(plan);
    expect(lockWords(plan.strategies[0]).slice(1)).toEqual(['--env', 'REDIS_URL', '--env', 'RETRY_MS=20']);
    expect(describePlan(plan)).toContain('variables: RETRY_MS=20');
  });

  it('names a retry policy once if an adapter and a built-in lock share it', async () => {
    const adapter = fileOf('shared-retry.mjs', 'export const withLock = (key, ttlMs, job) => job();');
    const optionsLine = async (strategy: string[]): Promise<string | undefined> => {
      const raw = { strategy, ...(strategy.includes(adapter) && { env: 'REDIS_URL' }) };
      return describePlan(resolvePlan(raw, await catalogueFor(raw, true), 1)).find((line) => line.includes('--retry'));
    };
    const retry = '--retry uniform:10ms-30ms';
    expect(await optionsLine([adapter, 'single'])).toContain(`${retry} (unless your lock waits by itself), --workload`);
    expect(await optionsLine([adapter])).toContain(`${retry}, --workload`);
    expect(await optionsLine(['single', 'redlock'])).toContain(`${retry}, --workload`);
  });

  it('gives the value to an application test, which keeps its default addresses', async () => {
    const raw = { strategy: fileOf('a.calls.mjs', ''), env: 'RETRY_MS=20' };
    const variables = { postgres: ['DATABASE_URL'], redis: ['REDIS_URL'] };
    const catalogue = await catalogueFor(raw, true);
    const plan = resolvePlan(raw, catalogue, 1);
    expect(restorePlan(plan, catalogue).strategies).toMatchObject([{ calls: variables, envValues }]);
    expect(planCalls(raw.strategy, raw)).toMatchObject({ variables, env: envValues });
  });
});
