import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { CompareDocument } from '../measure/compare/document.js';
import type { ConformDocument } from '../verify/conform/results.js';
import { parseXml } from '../reports/shared/testing.js';
import { smallDiskBytes, withSmallDisk } from '../base/small-disk.testing.js';
import { eachCase } from '../base/cases.testing.js';
import { result, run } from '../reports/benchmark/testing.js';
import { runPage } from '../reports/benchmark/page.js';
import { bench, makeTempFolder, removeTempFolders } from './testing.js';
import { publish, saveAndPublish } from './write-reports.js';
import { whyDisturbed } from '../measure/compare/noise.testing.js';

afterAll(removeTempFolders);

/** Simulates a GitHub job. Writing a report below `file` must fail, because `file` is not a folder. */
function job(): { room: string; env: NodeJS.ProcessEnv; read: (name: string) => string } {
  const room = makeTempFolder();
  mkdirSync(join(room, 'gh'));
  writeFileSync(join(room, 'gh', 'summary.md'), 'before\n');
  writeFileSync(join(room, 'file'), '');
  const env = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: join(room, 'gh', 'summary.md') };
  return { room, env, read: (name) => readFileSync(join(room, name), 'utf8') };
}

const reports = (...texts: readonly string[]): string[] => texts.flatMap((text) => ['--report', text]);
const compare = ['compare', '--baseline', 'single', '--candidate', 'single'];
const conform = ['conform', '--strategy', 'single', '--client', 'ioredis', '--case', 'grants-a-free-lock'];

describe('bench compare', () => {
  it(
    'writes all other reports if one of them cannot be written, and adds annotations for GitHub',
    { tags: ['long'] },
    async () => {
      const { room, env, read } = job();
      const files = reports(
        'junit=out/deep/junit.xml',
        'json=out/compare.json',
        'csv=file/no.csv',
        'csv=out/metrics.csv',
        'markdown=out/compare.md',
        'github-action-benchmark=out/points.json',
      );
      const ended = await bench([...compare, '--budget', '10s', ...files], { room, env }).ended;
      const document = JSON.parse(read('out/compare.json')) as CompareDocument;
      expect(ended.code).toBe(document.exitCode === 0 ? 3 : document.exitCode);
      expect(ended.err).toContain('the report csv could not be written to file/no.csv');
      expect(ended.err).toMatch(/^::notice title=lockbench%3A single \(candidate\) against single \(baseline\)::/m);
      expect(ended.out).toContain('acquire p50');
      const [suite] = parseXml(read('out/deep/junit.xml')).children;
      expect(suite.attributes).toMatchObject({ tests: '7' });
      const { failures, errors } = suite.attributes;
      expect(failures === '0' && errors === '0').toBe(document.exitCode === 0);
      expect(read('out/metrics.csv').split('\r\n')).toHaveLength(7);
      expect(JSON.parse(read('out/points.json'))).toHaveLength(whyDisturbed(document) === null ? 6 : 0);
      expect(read('gh/summary.md')).toBe(`before\n${read('out/compare.md')}\n`);
      expect(existsSync(join(document.folder!.startsWith('/') ? '' : room, document.folder!, 'compare.json'))).toBe(
        true,
      );
    },
  );
});

describe('bench conform', () => {
  it('writes all other reports if one of them cannot be written, and adds annotations for GitHub', async () => {
    const { room, env, read } = job();
    const files = reports('junit=out/junit.xml', 'json=out/c.json', 'table=file/no', 'markdown=out/c.md');
    const ended = await bench([...conform, ...files, '--format', 'github'], { room, env }).ended;
    expect([ended.code, ended.err]).toEqual([3, expect.stringContaining('the report table could not be written')]);
    expect(ended.out).toMatch(/^::notice title=lockbench%3A single on ioredis%2C one server::1 pass/);
    // With --format github, the annotations are on standard output, so they must not appear again on standard error.
    expect(ended.err).not.toContain('::notice');
    expect((JSON.parse(read('out/c.json')) as ConformDocument).exitCode).toBe(3);
    const [suite] = parseXml(read('out/junit.xml')).children;
    expect(suite.attributes).toMatchObject({ name: 'single on ioredis, one server', tests: '1', failures: '0' });
    expect(read('gh/summary.md')).toBe(`before\n${read('out/c.md')}\n`);
  });

  it('exits with 5 for a broken promise, even if a report cannot be written', async () => {
    const { room, env } = job();
    const claims = '{ exclusion: true, expires: true, ownerRelease: true, toleratesDown: 0, toleratesLoss: 0 }';
    const code = `export default { name: 'mine', help: 'grants nothing', backend: 'redis', topology: 'single', options: {},
      guarantees: () => ({ claims: ${claims}, ttl: { minMs: 1, maxMs: 1e8 } }),
      open: async () => ({ acquire: async () => ({ kind: 'refused', why: 'busy' }), release: async () => ({ kind: 'lost' }) }) };`;
    writeFileSync(join(room, 'mine.mjs'), code);
    const args = [...conform.with(2, './mine.mjs'), ...reports('json=file/no.json')];
    const ended = await bench(args, { room, env }).ended;
    expect([ended.code, ended.err]).toEqual([5, expect.stringMatching(/^::error title=.*grants-a-free-lock::/m)]);
  });
});

describe('--report with a wrong value', { timeout: 90_000 }, () => {
  eachCase(
    [
      [compare, 'hlog=out.hlog', 'the report format hlog needs recorded latencies'],
      [['calibrate'], 'csv', 'expected FORMAT=PATH'],
      [conform, 'hgrm=out.hgrm', 'the report format hgrm needs recorded latencies'],
      [conform, 'junit=a', 'already writes the report json to this file'],
    ],
    '%j refuses %s before anything starts',
    async (args, text, words) => {
      const { room, env } = job();
      const { code, err, out } = await bench([...args, ...reports('json=a', text, 'markdown=b')], { room, env }).ended;
      expect([code, err, out]).toEqual([2, expect.stringContaining(words), '']);
      expect(readdirSync(room).sort()).toEqual(['file', 'gh']);
    },
  );
});

it('leaves no half report on a full disk, and says that the report is missing', (test) =>
  withSmallDisk(test, async (folder) => {
    const usedBytes = smallDiskBytes - 8 * 1024;
    writeFileSync(join(folder, 'other'), Buffer.alloc(usedBytes));
    const notes: string[] = [];
    const printed = { name: 'none', help: '', render: () => '' };
    const page = { ...runPage(result([run('single')])), folder };
    const code = await saveAndPublish({ printed, files: [], brief: true }, page, 0, (text) => notes.push(text));
    expect(code).toBe(3);
    expect(notes).toEqual([expect.stringContaining('the report could not be saved')]);
    expect(readdirSync(folder)).not.toContain('report.html');
  }));

it('gives the reason for a failure on standard error, unless the printed report is for people', async () => {
  for (const name of ['GITHUB_ACTIONS', 'GITHUB_STEP_SUMMARY']) vi.stubEnv(name, '');
  onTestFinished(() => void vi.unstubAllEnvs());
  const page = runPage(result([run('single', { grants: 0, grantsInWindow: 0 })], { exitCode: 6 }));
  const notesOf = async (name: string, exitCode: number): Promise<string[]> => {
    const notes: string[] = [];
    const printed = { name, help: '', render: () => '' };
    await publish({ printed, files: [], brief: true }, page, exitCode, (text) => notes.push(text));
    return notes;
  };
  expect(await notesOf('json', 6)).toEqual([
    expect.stringContaining('inconclusive, because no client acquired the lock'),
  ]);
  expect([await notesOf('table', 6), await notesOf('json', 0)]).toEqual([[], []]);
});
