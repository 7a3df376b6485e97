/** Validates the JSON output of `bench` against the published schemas. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import { afterAll, describe, expect, it } from 'vitest';
import { bench, makeTempFolder, processesLeftIn, removeTempFolders, runFolders } from './cli/testing.js';
import type { CompareDocument } from './measure/compare/document.js';
import { documentOf, generationsOf, still } from './measure/compare/testing.js';
import { result, run, resultWithFaults } from './reports/benchmark/testing.js';
import { sweepOf } from './reports/sweep/testing.js';
import { lostCurrentFields, releasedDocument } from './stored/fields.testing.js';
import { eachCase, long } from './base/cases.testing.js';
import { minSamplesAbove } from './measure/record/histogram.js';
import { whyDisturbed } from './measure/compare/noise.testing.js';
import { allClients } from './plan/resolve-client.js';

const folder = fileURLToPath(new URL('../../results/schema/', import.meta.url));
const short = ['--duration', '500ms', '--warmup', '50ms'];
const validators = new Map<string, ValidateFunction>();

afterAll(removeTempFolders);

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: unknown;
  readonly required?: readonly string[];
  readonly type?: unknown;
  readonly $id?: string;
}

function read(name: string): Schema {
  return JSON.parse(readFileSync(join(folder, `${name}.schema.json`), 'utf8')) as Schema;
}

function problems(name: string, document: unknown): unknown {
  // A sweep contains the results of its runs.
  const schemas = name === 'study' ? [read('summary')] : [];
  const known =
    validators.get(name) ??
    new Ajv2020({ strict: true, allErrors: true, allowUnionTypes: true, schemas }).compile(read(name));
  validators.set(name, known);
  return known(document) ? [] : known.errors;
}

function objectsIn(schema: unknown): Schema[] {
  if (typeof schema !== 'object' || schema === null) return [];
  return ['properties' in schema ? [schema as Schema] : [], ...Object.values(schema).map(objectsIn)].flat();
}

async function printed(args: readonly string[]): Promise<unknown> {
  const ended = await bench(args).ended;
  expect(ended.out, ended.err).not.toBe('');
  return JSON.parse(ended.out);
}

describe('the schemas', () => {
  it.each(readdirSync(folder))('%s allows no unknown fields', (file) => {
    const schema = read(file.replace('.schema.json', ''));
    expect(schema.$id).toMatch(/^urn:lockbench:schema:[a-z]+:\d$/);
    for (const one of objectsIn(schema)) {
      if (one.type !== 'object') continue;
      expect(one.additionalProperties).toBe(false);
      expect(Object.keys(one.properties!)).toEqual(expect.arrayContaining([...one.required!]));
    }
  });

  it('know every Redis client wherever they name one', () => {
    const listsIn = (value: unknown): readonly unknown[][] =>
      typeof value !== 'object' || value === null
        ? []
        : [
            ...(Array.isArray(value) && value.includes('ioredis') ? [value] : []),
            ...Object.values(value).flatMap(listsIn),
          ];
    const lists = readdirSync(folder).flatMap((file) => listsIn(read(file.replace('.schema.json', ''))));
    expect(lists.length).toBeGreaterThan(0);
    for (const list of lists) expect(list).toEqual(expect.arrayContaining([...allClients]));
  });

  it('accept a result with faults, and refuse unknown, missing and wrong fields', () => {
    const good = result([run('single')]);
    expect(problems('summary', JSON.parse(JSON.stringify(resultWithFaults())))).toEqual([]);
    expect(problems('summary', { ...good, more: 1 })).not.toEqual([]);
    expect(problems('summary', { ...good, seed: undefined })).not.toEqual([]);
    expect(problems('summary', { ...good, runs: [{ ...run('single'), grants: '3' }] })).not.toEqual([]);
  });
});

describe('the schema of sweeps', () => {
  it('accepts a sweep, and refuses wrong results', () => {
    const good = sweepOf({ contenders: ['1', '16'] }, ({ contenders }) =>
      contenders === '1' ? [run('single')] : null,
    );
    expect(problems('study', JSON.parse(JSON.stringify(good)))).toEqual([]);
    expect(problems('study', { ...good, more: 1 })).not.toEqual([]);
    expect(problems('study', { ...good, runs: [{ ...good.runs[0], result: {} }] })).not.toEqual([]);
  });
});

describe('the schema of comparisons', () => {
  const slower = generationsOf({ ...still, effect: 0.4 }, 1);
  const regression = documentOf(slower, { confirming: generationsOf({ ...still, effect: 0.4 }, 2) });
  const short = generationsOf({ ...still, generations: 8 }, 1);

  it.each<[string, CompareDocument]>([
    ['regression', regression],
    [
      'inconclusive',
      documentOf(short.toSpliced(7, 1, { ...short[7], acquireP99Us: { baseline: null, candidate: null } }), {
        interrupted: true,
      }),
    ],
    ['invalid', documentOf(short.slice(0, 2), { failure: 'the process of the candidate was lost' })],
    ['invalid', documentOf([], { interrupted: true })],
    ['equivalent', documentOf(generationsOf(still, 1), { kind: 'calibrate' })],
  ])('accepts a comparison that is %s', (verdict, document) => {
    expect(document.verdict).toBe(verdict);
    expect(problems('compare', JSON.parse(JSON.stringify(document)))).toEqual([]);
  });

  it('refuses unknown, missing and wrong fields', () => {
    expect(problems('compare', { ...regression, more: 1 })).not.toEqual([]);
    expect(problems('compare', { ...regression, design: undefined })).not.toEqual([]);
    expect(problems('compare', { ...regression, generations: [{ ...slower[0], pairs: [1] }] })).not.toEqual([]);
    expect(problems('compare', { ...regression, verdict: 'slower' })).not.toEqual([]);
  });
});

describe('the output', () => {
  it('of --dry-run matches its schema', async () => {
    const many =
      '--strategy single,redlock@quorum=all,failover --fault cut:1@100ms+100ms --latency 1ms --trials 2'.split(' ');
    const thresholds = [
      '--threshold',
      'redlock@quorum=all:acquire.p99<5ms',
      '--threshold',
      'violations==0',
      '--abort-on-fail',
    ];
    expect(problems('plan', await printed(['--dry-run']))).toEqual([]);
    expect(problems('plan', await printed([...many, ...thresholds, '--dry-run']))).toEqual([]);
    expect(
      problems('plan', await printed(['--rate', '10', '--operations', '5', '--extend-every', '1s', '--dry-run'])),
    ).toEqual([]);
  });

  eachCase(
    [
      long([
        'contestants and thresholds',
        '--strategy none,setnx --repeat 2 --threshold acquire.p50<1s --threshold throughput>1',
      ]),
      long(['a rate', '--strategy single --rate 100 --keys 20 --workload counter']),
      ['faults', '--strategy redlock --fault pause-holder@granted+100ms --workload inventory --ttl 300ms --trials 2'],
    ],
    'of a run with %s matches its schema, and so do the stored files',
    async (_, args) => {
      const duration = args.includes('--fault') ? ['--duration', '2s', '--warmup', '100ms'] : short;
      const { ended, room } = bench([...args.split(' '), ...duration, '--format', 'json']);
      const { out, err } = await ended;
      expect(out, err).not.toBe('');
      expect(problems('summary', JSON.parse(out))).toEqual([]);
      const [stored] = runFolders(room);
      for (const name of ['plan', 'summary'])
        expect(problems(name, JSON.parse(readFileSync(join(stored, `${name}.json`), 'utf8')))).toEqual([]);
    },
  );

  it('of bench conform matches its schema', async () => {
    const args = [
      'conform',
      '--strategy',
      'single,setnx',
      '--client',
      'ioredis',
      '--case',
      await someCases(),
      '--format',
      'json',
    ];
    expect(problems('conform', await printed(args))).toEqual([]);
  });
});

describe('the output of a comparison', () => {
  it(
    'finds no regression in a calibration, and the stored file matches its schema, too',
    { tags: ['long'] },
    async () => {
      const { ended, room } = bench('calibrate --strategy single --budget 10s --format json --quiet'.split(' '));
      const document = JSON.parse((await ended).out) as CompareDocument;
      expect(problems('compare', document)).toEqual([]);
      const [written] = runFolders(room)
        .map((run) => join(run, 'compare.json'))
        .filter(existsSync);
      expect(JSON.parse(readFileSync(written, 'utf8'))).toEqual({ ...document, assessment: undefined });
      const earlier = releasedDocument('1661b1c/results/calibration/compare.json');
      expect(lostCurrentFields(earlier, document)).toEqual([]);
      const [{ pairs, totals }] = document.generations.filter((one) => one.pairs.length > 0);
      // On a busy machine, the undisturbed windows can have too few locks for a median.
      expect(totals!.baseline.cycleP50Us === null).toBe(totals!.baseline.cycles < 2 * minSamplesAbove);
      expect(pairs[0].baseline.loopDelayMs).toEqual(expect.any(Number));
      const stored = join(room, 'results', 'calibration.json');
      expect(document.verdict).not.toBe('regression');
      expect(document.exact.candidate).toMatchObject({ commandsPerGrant: 2, roundTripsPerGrant: 2 });
      expect([existsSync(stored), document.exitCode]).toEqual(whyDisturbed(document) === null ? [true, 0] : [false, 6]);
      if (existsSync(stored)) expect(problems('calibration', JSON.parse(readFileSync(stored, 'utf8')))).toEqual([]);
    },
  );

  it('matches its schema if the comparison is not valid', { tags: ['long'] }, async () => {
    const room = makeTempFolder();
    writeFileSync(join(room, 'tired.mjs'), tired);
    const args = 'compare --baseline ./tired.mjs --candidate single --budget 10s --format json --quiet'.split(' ');
    const { code, out, err } = await bench(args, { room }).ended;
    expect(code, err).toBe(6);
    const document = JSON.parse(out) as CompareDocument;
    expect([document.verdict, document.partial]).toEqual(['invalid', false]);
    expect(document.invalid).toContain('no client got a lock from the baseline');
    expect(problems('compare', document)).toEqual([]);
  });

  it('keeps the measurements after Ctrl-C, has no verdict, and matches its schema', { tags: ['long'] }, async () => {
    const running = bench('compare --baseline single --candidate single --budget 60s --format json'.split(' '));
    // A part is left out if the machine stalled during all of it, so the test waits for several parts.
    await running.says(/round ([3-9]|\d\d+) of/);
    running.kill('SIGINT');
    const { code, out } = await running.ended;
    expect(code).toBe(130);
    const output = JSON.parse(out) as CompareDocument;
    // Which of the two depends on how many parts have ended.
    expect(output).toMatchObject({ partial: true, verdict: expect.stringMatching(/^(invalid|inconclusive)$/) });
    expect(output.generations.length).toBeGreaterThan(0);
    expect(await processesLeftIn(running.room)).toEqual([]);
    const [stored] = runFolders(running.room);
    const document = JSON.parse(readFileSync(join(stored, 'compare.json'), 'utf8')) as CompareDocument;
    expect([document.partial, document.exitCode]).toEqual([true, 130]);
    expect(problems('compare', document)).toEqual([]);
  });
});

const single = new URL('../strategies/single.js', import.meta.url).href;
/**
 * A strategy that grants locks only in its first process. The short first test of a comparison passes, but the
 * comparison gets no lock.
 */
const tired = `import { existsSync, writeFileSync } from 'node:fs';
  import single from '${single}';
  export default { ...single, name: 'tired', async open(...given) {
    const seen = new URL('seen', import.meta.url);
    const session = await single.open(...given);
    if (existsSync(seen))
      session.acquire = () => new Promise((resolve) => setTimeout(resolve, 5, { kind: 'refused', why: 'busy' }));
    writeFileSync(seen, '');
    return session;
  } };`;

/** Returns the names of a few test cases. */
async function someCases(): Promise<string> {
  const { listCases } = await import('./verify/conform/types.js');
  return (await listCases())
    .slice(0, 4)
    .map(({ name }) => name)
    .join(',');
}
