import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { floorOf, readCalibration, writeCalibration, type Calibration } from './calibration.js';
import { confirmingDesign, designFor, designMs, longestEventMs } from './plan.js';
import { commonTopology } from '../run/servers-in-use.js';
import { plan } from './testing.js';

const single = { kind: 'single', nodes: 1, replicas: 0 } as const;
const quorum = { kind: 'quorum', nodes: 5, replicas: 0 } as const;
const replicated = { kind: 'replicated', nodes: 1, replicas: 2 } as const;

describe('the design', () => {
  it('takes about a minute by default', () => {
    const design = designFor(75_000, 0);
    expect(design).toMatchObject({ generations: 10, slices: 18, sliceMs: 150 });
    expect('neededMs' in design ? 0 : designMs(design)).toBeLessThanOrEqual(75_000);
  });

  it.each([
    [300_000, 37, 20],
    [60_000, 10, 14],
    [40_000, 8, 10],
    [20_000, 6, 6],
  ])('spends %i ms on %i generations of %i windows', (budgetMs, generations, slices) =>
    expect(designFor(budgetMs, 0)).toMatchObject({ generations, slices }),
  );

  it('makes a window twenty times as long as a lock cycle, and refuses a budget that is too short for that', () => {
    expect(designFor(600_000, 100)).toMatchObject({ sliceMs: 2000 });
    expect(designFor(150_000, 500)).toMatchObject({ generations: 6, slices: 1, sliceMs: 10_000 });
    expect(designFor(75_000, 500)).toEqual({ neededMs: 127_000 });
  });

  it('considers retry delays only if contenders share keys', () => {
    expect(longestEventMs(plan)).toBe(0);
    expect(longestEventMs({ ...plan, keys: 1 })).toBe(500);
    expect(longestEventMs({ ...plan, holdMs: 20, thinkMs: 10 })).toBe(30);
  });

  it('confirms with half as many generations, never fewer than six', () => {
    const design = designFor(300_000, 0);
    expect('neededMs' in design ? 0 : confirmingDesign(design).generations).toBe(19);
    const small = designFor(20_000, 0);
    expect('neededMs' in small ? 0 : confirmingDesign(small).generations).toBe(6);
  });
});

describe('servers', () => {
  it.each([
    [single, single, single],
    [single, quorum, quorum],
    [{ ...quorum, nodes: 3 }, quorum, quorum],
    [replicated, replicated, replicated],
    [replicated, { ...replicated, replicas: 1 }, null],
    [single, replicated, null],
  ])('are shared if possible: %o and %o', (a, b, common) => expect(commonTopology(a, b)).toEqual(common));
});

describe('the floor', () => {
  const now = new Date('2026-03-02T12:00:00Z');
  const machine = { cpu: 'a processor', cores: 2, os: 'an os' };
  const calibration: Calibration = {
    schemaVersion: 1,
    createdAt: '2026-03-01T12:00:00Z',
    machine,
    strategy: 'single',
    generations: 10,
    slices: 20,
    sliceMs: 150,
    reach: { throughput: 0.04, p50: 0.01, p99: 0.3 },
  };
  const found = { file: 'results/calibration.json', calibration };

  it('is 5 % without a calibration of this machine', () => {
    expect(floorOf(null, machine, now)).toMatchObject({ throughput: 0.05, p50: 0.05 });
    const other = floorOf(found, { ...machine, cores: 8 }, now);
    expect(other).toMatchObject({ throughput: 0.05 });
    expect(other.source).toContain('another machine');
  });

  it('is 1.5 times the noise that the calibration found, and at least 3 %', () => {
    const floor = floorOf(found, machine, now);
    expect(floor.throughput).toBeCloseTo(0.06);
    expect(floor.p50).toBe(0.03);
    expect(floor.source).toContain('24 hours ago');
  });

  it('is read from the first folder with a valid file', () => {
    const folders = [mkdtempSync(join(tmpdir(), 'bench-test-')), mkdtempSync(join(tmpdir(), 'bench-test-'))];
    expect(readCalibration(folders)).toBeNull();
    writeCalibration(folders[1], calibration);
    writeFileSync(join(folders[0], 'calibration.json'), '{');
    expect(readCalibration(folders)?.calibration).toEqual(calibration);
    for (const folder of folders) rmSync(folder, { recursive: true });
  });
});
