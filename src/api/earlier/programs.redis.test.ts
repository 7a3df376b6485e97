/**
 * Runs programs that were written for earlier versions of lockbench. They are stored beside this file, in a folder for
 * each version, and are never changed.
 */
import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startServer, type TestServer } from '../../backends/redis/client/testing.js';
import { eachCase, long } from '../../base/cases.testing.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../../cli/testing.js';
import type { Result } from '../../contract/index.js';
import type { Scorecard } from '../../scorecard/scorecard.js';
import { lostFields, releasedDocument } from './fields.testing.js';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const programsOf = (version: string): string => join(root, 'test-data/released', version, 'programs');

let server: TestServer;
beforeAll(async () => {
  server = await startServer();
});
afterAll(async () => {
  await server.stop();
  removeTempFolders();
});

/** Creates a folder with the programs of a version, in which lockbench is installed. */
function installPrograms(version: string): string {
  const room = makeTempFolder();
  cpSync(programsOf(version), room, { recursive: true });
  mkdirSync(join(room, 'node_modules'));
  symlinkSync(root, join(room, 'node_modules/lockbench'));
  writeFileSync(join(room, 'package.json'), '{}');
  return room;
}

/** Returns what a program prints. It must end with the exit code 0. */
async function runProgram(version: string, program: string, ...args: readonly string[]): Promise<string> {
  const child = spawn(process.execPath, [program, ...args], { cwd: installPrograms(version) });
  let out = '';
  let err = '';
  child.stdout.on('data', (data: Buffer) => (out += data.toString()));
  child.stderr.on('data', (data: Buffer) => (err += data.toString()));
  const code = await new Promise((resolve) => child.on('close', resolve));
  expect(code, err).toBe(0);
  return out;
}

async function outputOf(version: string, program: string, ...args: readonly string[]): Promise<unknown> {
  return JSON.parse(await runProgram(version, program, ...args));
}

const redis = (): { host: string; port: number; tls: boolean } => ({
  host: '127.0.0.1',
  port: server.endpoint.port,
  tls: false,
});
const measured = (strategy: string): object => ({
  strategy,
  hasGrants: true,
  latencies: 7,
  thresholds: ['violations==0: true', 'grants>0: true'],
});

describe('programs for the version 1661b1c', () => {
  it('get the same results from the tools for lock designs', async () => {
    const expected: unknown = JSON.parse(readFileSync(join(programsOf('1661b1c'), 'exports.json'), 'utf8'));
    expect(await outputOf('1661b1c', 'exports.mjs')).toEqual(expected);
  });

  eachCase(
    [
      ['my-lock', 'fair-lock'],
      ['bare-lock', 'fenced-lock'],
    ].map((locks) => [locks.join(', '), locks] as const),
    'can measure their own locks: %s',
    async (_, locks) => {
      const files = locks.map((name) => `./${name}.mjs`);
      expect(await outputOf('1661b1c', 'run.mjs', String(server.endpoint.port), ...files)).toEqual({
        engines: true,
        files,
        plan: {
          seed: 42,
          servers: 'external',
          external: [redis()],
          addresses: {},
          engines: locks.map(() => 'redis'),
        },
        observed: true,
        exitCode: 0,
        seed: 42,
        runs: locks.map((name) => ({
          ...measured(name),
          engine: 'redis',
          upperBounds: true,
          evidence: true,
          failed: [],
        })),
        refusal: [true, 'BAD_ARGUMENT', 2],
      });
    },
  );

  it('find all fields in the files of a run', async () => {
    const words =
      '--strategy single --keys 1 --workers 1 --duration 600ms --warmup 100ms --ttl 200ms --fault restart-empty@100ms';
    const { ended, room } = bench([...words.split(' '), '--format', 'json-v1']);
    const { out, err } = await ended;
    expect(out, err).not.toBe('');
    const [folder] = runFolders(room);
    const round = join('history', readdirSync(join(folder, 'history')).sort()[0], 'round.json');
    const lost = (earlier: string, file: string): string[] =>
      lostFields(releasedDocument(`1661b1c/${earlier}`), JSON.parse(readFileSync(join(folder, file), 'utf8')))
        // These two fields have another form today, so only json-v1 has their earlier form.
        .filter((field) => !/(evidence\[\]|^external): /.test(field))
        .map((field) => `${file}: ${field}`);
    expect([
      ...['summary.json', 'plan.json', 'histograms.json'].flatMap((file) => lost(`results/faults/${file}`, file)),
      ...['faults.json', 'verdicts.json', 'series.json'].flatMap((file) => lost(`documents/${file}`, file)),
      ...lost('documents/round.json', round),
      ...lostFields(releasedDocument('1661b1c/results/faults/summary.json'), JSON.parse(out)),
    ]).toEqual([]);
    const again = await Promise.all(
      [
        ['--plan', folder, '--dry-run'],
        ['check', folder, '--format', 'json-v1'],
      ].map((args) => bench(args).ended),
    );
    expect(JSON.parse(again[0].out), again[0].err).toEqual(JSON.parse(readFileSync(join(folder, 'plan.json'), 'utf8')));
    const faultsOf = (text: string): unknown => (JSON.parse(text) as Result).runs[0].faults;
    expect(faultsOf(again[1].out), again[1].err).toEqual(faultsOf(out));
  });

  eachCase(
    [
      ['external-plan', '--strategy single,etcd --redis 127.0.0.1:7399 --etcd 127.0.0.1:7398 --nodes 1 --keys 1'],
      ['compare-plan', 'compare --baseline single --candidate redis-semaphore'],
      ['conform-plan', 'conform --strategy single'],
    ],
    'find all fields in what --dry-run prints: %s',
    async (name, words) => {
      const earlier = releasedDocument(`1661b1c/documents/${name}.json`);
      const [current, first] = await Promise.all(
        ['json', 'json-v1'].map(async (format): Promise<unknown> => {
          const { code, out, err } = await bench([...words.split(' '), '--dry-run', '--format', format]).ended;
          expect(code, err).toBe(0);
          return JSON.parse(out);
        }),
      );
      expect(lostFields(earlier, first)).toEqual([]);
      expect(lostFields(earlier, current).filter((field) => !field.startsWith('external: '))).toEqual([]);
      const kept = (plan: unknown): unknown =>
        JSON.stringify(plan)
          .match(/"(engine|port|schemaVersion)":[^,}]*/g)
          ?.sort();
      expect(kept(first)).toEqual(kept(earlier));
    },
  );

  it('can test the locks with bench conform, and with the earlier names of the test cases', async () => {
    const words = 'conform --strategy ./fair-lock.mjs --client ioredis --format json --case';
    const names = ['waiters-are-let-in-in-order', 'odd-names'];
    const room = installPrograms('1661b1c');
    const { code, out, err } = await bench([...words.split(' '), names.join(',')], { room }).ended;
    expect(code, err).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ results: [{ cases: [{ verdict: 'pass' }, { verdict: 'pass' }] }] });
  });
});

describe('programs for the version 72363dd', () => {
  eachCase(['acquire-lock', long('with-lock')], 'can measure their own locks: %s', async (name) => {
    const file = `./${name}.mjs`;
    expect(await outputOf('72363dd', 'run.mjs', String(server.endpoint.port), file)).toEqual({
      files: [file],
      plan: { seed: 42, servers: 'external', external: { redis: [redis()] }, backends: ['redis'] },
      observed: true,
      exitCode: 0,
      runs: [{ ...measured(name), backend: 'redis' }],
    });
  });
});

describe('programs for the version d6527bca', () => {
  const documentOf = (name: string): unknown => releasedDocument(`d6527bca/documents/${name}.json`);

  it('can call simulate(), also with the number of a test case', async () => {
    // The program has its own assertions.
    expect(await runProgram('d6527bca', 'simulate.mjs')).toBe('');
  });

  eachCase(
    [
      ['conform', '--strategy single --case refuses-a-held-lock', 0],
      ['simulate', './setnx-then-expire.mjs --story 41', 5],
    ] as const,
    'find all fields in the JSON of bench %s',
    async (command, words, exitCode) => {
      const room = installPrograms('d6527bca');
      const { code, out, err } = await bench([command, ...words.split(' '), '--format', 'json'], { room }).ended;
      expect(code, err).toBe(exitCode);
      expect(lostFields(documentOf(command), JSON.parse(out))).toEqual([]);
    },
  );

  it('can continue a scorecard, and keep its finished tests', async () => {
    const room = makeTempFolder();
    cpSync(join(root, 'test-data/released/d6527bca/results/scorecard'), join(room, 'results'), { recursive: true });
    const { code, out, err } = await bench('scorecard --full --strategy single --format json'.split(' '), { room })
      .ended;
    expect(code, err).toBe(0);
    const [earlier, current] = [documentOf('scorecard'), JSON.parse(out)] as readonly Scorecard[];
    expect(lostFields(earlier, current)).toEqual([]);
    const measured = ({ rows }: Scorecard): unknown[] =>
      rows[0].cells.map(({ fault, outcome, outageMs, folder }) => ({ fault, outcome, outageMs, folder }));
    expect(measured(current)).toEqual(expect.arrayContaining(measured(earlier)));
  });
});
