/** Runs with `--zones` assert only lower bounds, which a busy machine cannot break. */
import { expect } from 'vitest';
import type { Result, RunResult } from '../../contract/index.js';
import { bench } from '../testing.js';

/** The round trips differ so much that each wrong path gives a time below its bound. */
export const zonesMs = [2, 20, 45] as const;

export async function inZones(options: string): Promise<readonly RunResult[]> {
  const words = `${options} --zones ${zonesMs.join('ms,')}ms --warmup 300ms --json`.split(' ');
  const { code, out, err } = await bench(words).ended;
  expect(code, err + out.slice(0, 2000)).toBe(0);
  return (JSON.parse(out) as Result).runs;
}

/** Fails with the incidents of the run if a time is missing. A division would turn null into 0. */
export function inMs(us: number | null | undefined, { incidents }: RunResult): number {
  if (typeof us !== 'number') throw new Error(`the run lacks this time. Its incidents: ${JSON.stringify(incidents)}`);
  return us / 1000;
}

export const freeMs = (run: RunResult): number => inMs(run.freeLockUs, run);
export const afterMs = (run: RunResult): number => inMs(run.zones?.afterFault?.freeLockUs, run);
