/**
 * Runs programs that follow the manual of an earlier commit, and compares new JSON with the JSON of that commit. Both
 * are in `test-data/released`, and are never changed.
 */
import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { eachCase, long } from '../base/cases.testing.js';
import { bench, makeTempFolder, removeTempFolders, runFolders } from '../cli/testing.js';
import type { Result } from '../contract/index.js';
import type { Scorecard } from '../scorecard/scorecard.js';
import { lostCurrentFields, releasedDocument } from './fields.testing.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const programsOf = (version: string): string => join(root, 'test-data/released', version, 'programs');

afterAll(removeTempFolders);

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
async function runProgram(version: string, program: string): Promise<string> {
  const child = spawn(process.execPath, [program], { cwd: installPrograms(version) });
  let out = '';
  let err = '';
  child.stdout.on('data', (data: Buffer) => (out += data.toString()));
  child.stderr.on('data', (data: Buffer) => (err += data.toString()));
  const code = await new Promise((resolve) => child.on('close', resolve));
  expect(code, err).toBe(0);
  return out;
}

describe('programs for the version 1661b1c', () => {
  it('are refused if their strategy has judge and engine, and the message names the replacements', async () => {
    const { code, err } = await bench(['--strategy', './bare-lock.mjs', '--dry-run'], {
      room: installPrograms('1661b1c'),
    }).ended;
    expect(code, err).toBe(2);
    expect(err.replace(/\s+/g, ' ')).toMatch(/judge .* guarantees.* engine .* backend: 'redis'/);
  });

  it('find all fields in the files of a run', async () => {
    const words =
      '--strategy single --keys 1 --workers 1 --duration 600ms --warmup 100ms --ttl 200ms --fault restart-empty@100ms';
    const { ended, room } = bench([...words.split(' '), '--format', 'json']);
    const { out, err } = await ended;
    expect(out, err).not.toBe('');
    const [folder] = runFolders(room);
    const round = join('history', readdirSync(join(folder, 'history')).sort()[0], 'round.json');
    const lost = (earlier: string, file: string): string[] =>
      lostCurrentFields(
        releasedDocument(`1661b1c/${earlier}`),
        JSON.parse(readFileSync(join(folder, file), 'utf8')),
      ).map((field) => `${file}: ${field}`);
    expect([
      ...['summary.json', 'plan.json', 'histograms.json'].flatMap((file) => lost(`results/faults/${file}`, file)),
      ...['faults.json', 'verdicts.json', 'series.json'].flatMap((file) => lost(`documents/${file}`, file)),
      ...lost('documents/round.json', round),
      ...lostCurrentFields(releasedDocument('1661b1c/results/faults/summary.json'), JSON.parse(out)),
    ]).toEqual([]);
    const again = await Promise.all(
      [
        ['--plan', folder, '--dry-run'],
        ['check', folder, '--format', 'json'],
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
      const { code, out, err } = await bench([...words.split(' '), '--dry-run']).ended;
      expect(code, err).toBe(0);
      expect(lostCurrentFields(earlier, JSON.parse(out))).toEqual([]);
      const ports = (plan: unknown): unknown =>
        JSON.stringify(plan)
          .match(/"port":\d+/g)
          ?.sort();
      expect(ports(JSON.parse(out))).toEqual(ports(earlier));
    },
  );
});

describe('programs for the version 72363dd', () => {
  eachCase(['acquire-lock', long('with-lock')], 'can measure their own locks: %s', async (name) => {
    const words = `--strategy ./${name}.mjs --keys 1 --workers 1 -d 400ms --warmup 100ms --threshold grants>0 --json`;
    const { code, out, err } = await bench(words.split(' '), { room: installPrograms('72363dd') }).ended;
    expect(code, err).toBe(0);
    expect((JSON.parse(out) as Result).runs).toMatchObject([{ strategy: name, thresholds: [{ ok: true }] }]);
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
      expect(lostCurrentFields(documentOf(command), JSON.parse(out))).toEqual([]);
    },
  );

  it('can continue a scorecard, and keep its finished tests unless their command has changed', async () => {
    const room = makeTempFolder();
    cpSync(join(root, 'test-data/released/d6527bca/results/scorecard'), join(room, 'results'), { recursive: true });
    const { code, out, err } = await bench('scorecard --full --strategy single --format json'.split(' '), { room })
      .ended;
    expect(code, err).toBe(0);
    const [earlier, current] = [documentOf('scorecard'), JSON.parse(out)] as readonly Scorecard[];
    expect(lostCurrentFields(earlier, current)).toEqual([]);
    const measured = ({ rows }: Scorecard): unknown[] =>
      rows[0].cells.map(({ fault, outcome, outageMs, folder }) => ({ fault, outcome, outageMs, folder }));
    // That version ran the drift for a shorter time, in which an unsafe lock could pass. So its result must not be reused.
    const repeated = measured(earlier).filter((cell) => !measured(current).some((one) => isDeepStrictEqual(one, cell)));
    expect(repeated).toMatchObject([{ fault: 'client-clock-drift', outcome: 'BROKEN' }]);
    expect(measured(current)).toContainEqual(
      expect.objectContaining({ fault: 'client-clock-drift', outcome: 'BROKEN' }),
    );
  });
});
