/** Records what clients do and what servers answer. Reports use this trace to show how a lock failed. */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TraceStep } from '../../contract/index.js';
import { readTextFile } from '../../base/small-file.js';

/** Maximum number of recorded steps for each worker. After that, new steps replace the oldest ones. */
const limitSteps = 200_000;

export class TraceRing {
  readonly #steps: TraceStep[] = [];
  #next = 0;

  constructor(private readonly limit = limitSteps) {}

  add(step: TraceStep): void {
    if (this.#steps.length < this.limit) {
      this.#steps.push(step);
      return;
    }
    this.#steps[this.#next] = step;
    this.#next = (this.#next + 1) % this.limit;
  }

  steps(): TraceStep[] {
    return [...this.#steps.slice(this.#next), ...this.#steps.slice(0, this.#next)];
  }

  /**
   * Saves the recorded steps to a file. Returns an error message if this fails, otherwise null. Synchronous, because
   * the process may be about to be killed.
   */
  write(file: string, shown = (step: TraceStep) => step): string | null {
    try {
      writeFileSync(file, JSON.stringify(this.steps().map(shown)), { mode: 0o600 });
      return null;
    } catch (cause) {
      // Remove the partly written file, because incomplete JSON cannot be parsed.
      rmSync(file, { force: true });
      return cause instanceof Error ? cause.message : String(cause);
    }
  }
}

export function traceFile(folder: string, worker: number): string {
  return join(folder, `worker-${String(worker).padStart(2, '0')}.trace.json`);
}

/** Returns the steps of all workers, sorted by time. Empty if the run has no trace. */
export function readTrace(folder: string): TraceStep[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder)
    .filter((name) => name.endsWith('.trace.json'))
    .flatMap((name) => JSON.parse(readTextFile(join(folder, name))) as TraceStep[])
    .sort((a, b) => a.atNs - b.atNs);
}
