/** Converts results with schema version 1 to the current format. */
import type { FaultRecord, Result, RunResult, StoredHistograms, TraceStep, Verdict } from '../../contract/index.js';
import { backendOf, currentCheck, currentClaims, type Engine } from '../../base/earlier-names.js';
import type { Round } from './round.js';

interface OldVerdict extends Omit<Verdict, 'samples' | 'evidence'> {
  /** Upper bound for the failure rate (statistical rule of three: 3 / samples). Null if the check did not pass. */
  readonly upperBound: number | null;
  readonly evidence: readonly string[];
}

interface OldFault extends Omit<FaultRecord, 'servers' | 'clients' | 'whyNoEffect' | 'whyNotHealed' | 'steps'> {
  /** Names of the servers that the fault affected, such as "master 2, master 4". */
  readonly target: string;
  readonly steps: readonly { readonly atMs: number; readonly what: string }[];
}

interface OldRun extends Omit<RunResult, 'verdicts' | 'faults' | 'backend' | 'design'> {
  readonly engine?: Engine;
  readonly verdicts: readonly OldVerdict[];
  readonly faults: readonly OldFault[];
}

export interface OldResult extends Omit<Result, 'schemaVersion' | 'runs'> {
  readonly schemaVersion: 1;
  readonly runs: readonly OldRun[];
}

export function convertResult(old: OldResult): Result {
  return {
    ...old,
    schemaVersion: 2,
    endedEarly: old.endedEarly ?? null,
    comparisons: [],
    runs: old.runs.map(({ engine, ...run }) => ({
      ...run,
      design: run.strategy.split('@', 1)[0],
      backend: backendOf(engine),
      claims: currentClaims(run.claims),
      operations: run.operations ?? null,
      unheld: run.unheld ?? null,
      thresholds: run.thresholds ?? [],
      // Old results do not contain the following fields.
      refusedOperations: 0,
      freeKey: null,
      lateHolders: null,
      verdicts: run.verdicts.map(convertVerdict),
      faults: run.faults.map(convertFault),
    })),
  };
}

export function convertRound(round: Round): Round {
  const faults = round.history.faults as readonly (FaultRecord | OldFault)[];
  const history = {
    ...round.history,
    disturbances: round.history.disturbances ?? [],
    doubts: round.history.doubts ?? [],
    faults: faults.map((fault) => ('servers' in fault ? fault : convertFault(fault))),
  };
  return { ...round, history };
}

/**
 * Removes the client name from the text of each trace step, because the diagrams add it themselves. For example, "w0.3
 * granted" becomes "granted".
 */
export function convertTrace(steps: readonly TraceStep[]): readonly TraceStep[] {
  return steps.map((step) => ({ ...step, what: step.what.replace(/^w\d+\.\d+ /, '') }));
}

export function convertHistograms(stored: readonly StoredHistograms[]): readonly StoredHistograms[] {
  return stored.map((one) => ({ ...one, startMs: one.startMs ?? 0, durationMs: one.durationMs ?? 0 }));
}

function convertVerdict({ upperBound, evidence, ...verdict }: OldVerdict): Verdict {
  return {
    ...verdict,
    check: currentCheck(verdict.check),
    samples: upperBound === null ? 0 : Math.round(3 / upperBound),
    evidence: evidence.map((text) => ({ kind: 'text', text })),
  };
}

function convertFault({ target, ...fault }: OldFault): FaultRecord {
  const [, what = '', whyNoEffect, whyNotHealed = null] =
    /^(.*?)(?:; no effect: (.*?))?(?:; not healed: (.*))?$/s.exec(fault.what) ?? [];
  const hasBegun = fault.startedMs !== null;
  return {
    ...fault,
    servers: target === '' ? [] : target.split(', '),
    clients: [],
    what: hasBegun ? what : '',
    whyNoEffect: fault.effective ? null : (whyNoEffect ?? what),
    whyNotHealed,
    emptied: fault.emptied ?? [],
    steps: fault.steps.map((step) => ({ ...step, server: null })),
  };
}
