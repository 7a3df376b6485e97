// @module-tag long
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import {
  bench,
  makeTempFolder,
  processesIn,
  processesLeftIn,
  removeTempFolders,
  runFolders,
  type Ended,
} from '../../cli/testing.js';
import type { CompareDocument } from './document.js';
import { repeatIfMissed } from '../../base/repeat.testing.js';
import { minClusters } from '../../base/statistics.js';
import { whyDisturbed } from './noise.testing.js';
import type { Side } from './plan.js';

afterAll(removeTempFolders);

const single = new URL('../../../strategies/single.js', import.meta.url).href;
function json({ out, err }: Ended): CompareDocument {
  expect(out, err).not.toBe('');
  return JSON.parse(out) as CompareDocument;
}
const compare = (baseline: string, candidate: string, ...more: string[]): string[] =>
  ['compare', '--baseline', baseline, '--candidate', candidate, '--format', 'json', '--quiet'].concat(more);

/** Writes a copy of the strategy `single` that runs the JavaScript code `before` before each acquire. */
function changedSingle(room: string, before: string): void {
  const source = `import single from '${single}';
    export default { ...single, name: 'changed', async open(...given) {
      const session = await single.open(...given);
      const acquire = session.acquire.bind(session);
      session.acquire = async (key, request) => { ${before}; return acquire(key, request); };
      return session;
    } };`;
  writeFileSync(join(room, 'changed.mjs'), source);
}

const hasTooFewParts = ({ generations }: CompareDocument): boolean => generations.length < minClusters;

/** Compares a slower lock. Noise can make the comparison not valid, but it must never hide which lock is slower. */
async function expectVerdict(room: string, faster: Side, expected: object): Promise<void> {
  const locks = faster === 'baseline' ? (['single', './changed.mjs'] as const) : (['./changed.mjs', 'single'] as const);
  const run = async () => json(await bench(compare(locks[0], locks[1], '--budget', '12s'), { room }).ended);
  const document = await repeatIfMissed(run, (one) => (hasTooFewParts(one) ? whyDisturbed(one) : null));
  const { verdict } = document.metrics.find(({ name }) => name === 'acquireP50')!;
  expect(verdict).toBe(faster === 'baseline' ? 'regression' : 'improvement');
  expect(document.exact.candidate.commandsPerGrant).toBe(document.exact.baseline.commandsPerGrant);
  expect(document).toMatchObject(document.noise.tooNoisy.length > 0 ? { verdict: 'invalid', exitCode: 6 } : expected);
}

/** A delay of 5 ms is about ten times as long as a lock operation, so every comparison must detect the delay. */
const wait5Ms = 'await new Promise((resolve) => setTimeout(resolve, 5))';

async function waitUntilAllEnded(room: string): Promise<void> {
  expect(await processesLeftIn(room)).toEqual([]);
}

describe('bench compare', () => {
  it('counts fewer round trips if all nodes are asked at the same time', async () => {
    const one = ['--contenders', '1', '--budget', '18s', '--seed', '1'];
    const { ended, room } = bench(compare('redlock@fanout=sequential', 'redlock', ...one));
    const document = json(await ended);
    if (whyDisturbed(document) === null) expect(document.verdict).not.toBe('regression');
    expect(document.exact.candidate.commandsPerGrant).toBe(10);
    expect(document.exact.candidate.roundTripsPerGrant).toBe(2);
    expect(document.exact.baseline.roundTripsPerGrant).toBeGreaterThan(4);
    expect(document.generations).toHaveLength(6);
    const [folder] = runFolders(room);
    expect(JSON.parse(readFileSync(join(folder, 'compare.json'), 'utf8'))).toEqual(document);
    await waitUntilAllEnded(room);
  });

  it('refuses a design that never gets a lock, and shows why', async () => {
    const room = makeTempFolder();
    changedSingle(room, "if (key !== '') return { kind: 'refused', why: 'unreachable', tries: 1 }");
    const { code, err } = await bench(compare('single', './changed.mjs', '--budget', '12s'), { room }).ended;
    expect(code, err).toBe(2);
    expect(err).toMatch(
      /the candidate does not work: in a short first test, no client acquired the lock\. Failed attempts: \d+ unreachable/,
    );
  });

  it('finds and confirms a regression if the candidate is slower', async () => {
    const room = makeTempFolder();
    changedSingle(room, wait5Ms);
    await expectVerdict(room, 'baseline', { verdict: 'regression', exitCode: 4, confirmation: { confirmed: true } });
  });

  it('finds an improvement if the baseline is slower', async () => {
    const room = makeTempFolder();
    changedSingle(room, wait5Ms);
    await expectVerdict(room, 'candidate', { verdict: 'improvement', exitCode: 0 });
  });

  it('leaves no processes behind after SIGKILL', async () => {
    const running = bench(['compare', '--baseline', 'single', '--candidate', 'single']);
    await running.says('round 1 of');
    expect(processesIn(running.room).length).toBeGreaterThanOrEqual(2);
    running.kill('SIGKILL');
    await running.ended;
    await waitUntilAllEnded(running.room);
  });

  it('reports that a strategy ended its worker', async () => {
    const room = makeTempFolder();
    changedSingle(room, 'process.exit(3)');
    const ended = await bench(compare('single', './changed.mjs'), { room }).ended;
    expect(ended.code).toBe(6);
    expect(ended.err).toContain('ended with exit code 3');
    await waitUntilAllEnded(room);
  });
});

describe('wrong arguments of bench compare', { timeout: 90_000 }, () => {
  const root = fileURLToPath(new URL('../../../../', import.meta.url));

  it.each([
    [['compare', '--baseline', 'single', '--candidate', '../../../strategies/none.js'], 'cannot be loaded'],
    [['compare', '--baseline', './a.js@git=main', '--candidate', 'single'], 'requires a git repository'],
  ])('%o', async (args, words) => {
    const { code, err } = await bench([...args]).ended;
    expect([code, err]).toEqual([2, expect.stringContaining(words)]);
  });

  it.runIf(existsSync(join(root, '.git')))('an unknown git revision', async () => {
    const { code, err } = await bench(['compare', '--baseline', 'single@git=nowhere', '--candidate', 'single']).ended;
    expect([code, err]).toEqual([2, expect.stringContaining('this git revision does not exist')]);
  });

  it.runIf(existsSync(join(root, '.git')))('loads a strategy from a git revision', async () => {
    const room = makeTempFolder();
    const args = ['compare', '--baseline', 'single@git=HEAD,timeout=400ms', '--candidate', 'single', '--dry-run'];
    const ended = await bench(args, { room }).ended;
    expect([ended.code, ended.err]).toEqual([0, expect.any(String)]);
    const { baseline } = JSON.parse(ended.out) as CompareDocument['plan'];
    expect(baseline).toMatchObject({ label: 'single@git=HEAD,timeout=400ms', options: { timeout: 400 } });
    expect(baseline.commit).toMatch(/^[0-9a-f]{40}$/);
    expect(existsSync(baseline.file!)).toBe(false);
  });
});
