/**
 * If a lock is compared with itself, the measured speeds still differ a little. This file stores how much they differ
 * on this machine, so that `bench compare` can ignore such small differences.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../contract/index.js';
import { readTextFile } from '../../base/small-file.js';
import { formatPercent } from '../../base/units.js';
import { writeWholeFile } from '../../base/whole-file.js';
import { logOf, ratioOf, reach, type Floor, type SmallestRelevantChanges, type Metric } from './evaluate.js';
import type { CompareDocument } from './document.js';

const calibrationFile = 'calibration.json';

export interface Calibration {
  readonly schemaVersion: 1;
  readonly createdAt: string;
  readonly machine: Pick<Environment, 'cpu' | 'cores' | 'os'>;
  readonly strategy: string;
  readonly generations: number;
  readonly slices: number;
  readonly sliceMs: number;
  /** Largest difference that was measured when a lock was compared with itself. 0.05 means 5 %. */
  readonly reach: SmallestRelevantChanges & { readonly p99: number | null };
}

const leastFloor = 0.03;
const uncalibratedFloor = 0.05;
const safetyFactor = 1.5;
const dayMs = 86_400_000;

function reachOf(metrics: readonly Metric[]): Calibration['reach'] | null {
  const of = (name: Metric['name']): number | null => {
    const change = metrics.find((one) => one.name === name)?.change;
    if (change == null) return null;
    const { estimate, low, high } = change;
    return ratioOf(reach({ estimate: logOf(estimate), low: logOf(low), high: logOf(high) }));
  };
  const [throughput, p50] = [of('throughput'), of('acquireP50')];
  return throughput === null || p50 === null ? null : { throughput, p50, p99: of('acquireP99') };
}

/**
 * Returns the calibration that results from comparing a lock with itself. Returns null if the comparison was not valid.
 */
export function calibrationOf(document: CompareDocument): Calibration | null {
  const reached = reachOf(document.metrics);
  if (document.partial || document.verdict === 'invalid' || reached === null) return null;
  const { cpu, cores, os } = document.environment;
  const { generations, slices, sliceMs } = document.design;
  return {
    schemaVersion: 1,
    createdAt: document.startedAt,
    machine: { cpu, cores, os },
    strategy: document.plan.baseline.label,
    generations,
    slices,
    sliceMs,
    reach: reached,
  };
}

/** Returns the first valid calibration file in these folders, or null if there is none. */
export function readCalibration(
  folders: readonly string[],
): { readonly file: string; readonly calibration: Calibration } | null {
  for (const folder of folders) {
    const file = join(folder, calibrationFile);
    if (!existsSync(file)) continue;
    try {
      const calibration = JSON.parse(readTextFile(file)) as Calibration;
      if (calibration.schemaVersion === 1 && calibration.reach.throughput >= 0 && calibration.reach.p50 >= 0)
        return { file, calibration };
    } catch {
      // Ignore a damaged file, and continue with the next folder.
    }
  }
  return null;
}

export function writeCalibration(folder: string, calibration: Calibration): string {
  const file = join(folder, calibrationFile);
  writeWholeFile(file, `${JSON.stringify(calibration, null, 2)}\n`);
  return file;
}

export function floorOf(found: ReturnType<typeof readCalibration>, machine: Calibration['machine'], now: Date): Floor {
  const none = (why: string): Floor => ({
    throughput: uncalibratedFloor,
    p50: uncalibratedFloor,
    source: `${formatPercent(uncalibratedFloor)}. This is the default, because ${why}. The command calibrate finds the right limit`,
  });
  if (found === null) return none('this machine was not calibrated');
  const { file, calibration } = found;
  const { cpu, cores } = calibration.machine;
  if (cpu !== machine.cpu || cores !== machine.cores)
    return none(`the calibration in ${file} is from another machine (${cores} cores, ${cpu})`);
  const floors = floorsOf(calibration);
  return {
    ...floors,
    source:
      `${formatPercent(floors.throughput)} for throughput and ${formatPercent(floors.p50)} for p50. ` +
      `lockbench calibrate measured these limits ${ageInWords(now, calibration.createdAt)} ago (${file})`,
  };
}

export function floorsOf({ reach: reached }: Calibration): SmallestRelevantChanges {
  const floor = (of: number): number => Math.max(leastFloor, safetyFactor * of);
  return { throughput: floor(reached.throughput), p50: floor(reached.p50) };
}

function ageInWords(now: Date, createdAt: string): string {
  const ageMs = Math.max(0, now.getTime() - Date.parse(createdAt));
  if (ageMs < 2 * 3_600_000) return `${Math.round(ageMs / 60_000)} minutes`;
  return ageMs < 2 * dayMs ? `${Math.round(ageMs / 3_600_000)} hours` : `${Math.round(ageMs / dayMs)} days`;
}
