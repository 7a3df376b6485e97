/** Reads a parameter sweep, `study.json`, with the results of its runs. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Result } from '../contract/index.js';
import { isInUse } from '../measure/sweeps/in-use.js';
import { sweepExitCode, sweepFile, type Sweep } from '../measure/sweeps/sweep.js';
import { readStored } from './file.js';
import { currentResult, withStoredFaultTexts } from './run.js';

export function readSweep(folder: string): Sweep {
  const stored = readStored(join(folder, sweepFile), JSON.parse) as Sweep;
  // Earlier versions stored the exit code 0 between two runs.
  const exitCode = sweepExitCode(stored.exitCode, stored.partial);
  return mapResults({ ...stored, folder, exitCode }, (result) => currentResult(result, folder));
}

/** Returns the newest interrupted sweep with this ID in the folder `out`, or null if there is none. */
export function findUnfinished(out: string, id: string): Sweep | null {
  if (!existsSync(out)) return null;
  for (const name of readdirSync(out).sort().reverse()) {
    if (!existsSync(join(out, name, sweepFile))) continue;
    try {
      const sweep = readSweep(join(out, name));
      if (sweep.id === id && sweep.partial && !isInUse(sweep.folder)) return sweep;
    } catch {
      // Skip a file that cannot be read, for example because the program was killed while writing it.
    }
  }
  return null;
}

/** Reads the texts of the faults from the plan of each run, whose folder is inside that of the sweep. */
export function withFaultTextsOfRuns(sweep: Sweep): Sweep {
  return mapResults(sweep, (result) => withStoredFaultTexts(result, join(sweep.folder, basename(result.folder ?? ''))));
}

function mapResults(sweep: Sweep, convert: (result: Result) => Result): Sweep {
  const runs = sweep.runs.map((run) => ({ ...run, result: run.result === null ? null : convert(run.result) }));
  return { ...sweep, runs };
}
