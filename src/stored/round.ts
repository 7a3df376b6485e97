/** Reads the rounds in the `history/` of a benchmark, so that their records can be checked again. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { History, TraceStep } from '../contract/index.js';
import { readHistory } from '../measure/record/read-history.js';
import type { Round } from '../measure/record/round.js';
import { readStored } from './file.js';
import { currentFault, currentStepText, type StoredFault } from './version-1-names.js';

/** The part of a round that the checks need. Its measured values are read from `summary.json`. */
export type RecordedRound = Pick<
  Round,
  'strategy' | 'measurement' | 'round' | 'history' | 'memory' | 'nodeNames' | 'nodeFailures' | 'sharing' | 'watching'
>;

/** The content of `round.json`. */
export interface RoundFile extends Omit<RecordedRound, 'measurement' | 'history'> {
  readonly measurement?: Round['measurement'];
  readonly history: Omit<Round['history'], 'faults' | 'disturbances' | 'doubts'> &
    Partial<Pick<History, 'disturbances' | 'doubts'>> & { readonly faults: readonly StoredFault[] };
}

export interface StoredRound {
  readonly round: RecordedRound;
  /**
   * Reads the recorded lock operations from disk.
   * @param onRows Progress callback. It receives the number of rows read so far.
   */
  history(onRows: (rows: number) => void): History;
}

/** Reads the rounds of a run. Skips a round if its `round.json` is missing. */
export function readRounds(folder: string): StoredRound[] {
  const history = join(folder, 'history');
  const names = existsSync(history) ? readdirSync(history).sort() : [];
  return names
    .map((name) => join(history, name))
    .filter((path) => basename(path) !== 'control' && existsSync(join(path, 'round.json')))
    .map(storedRound);
}

function storedRound(folder: string): StoredRound {
  const round = currentRound(readStored(join(folder, 'round.json'), JSON.parse) as RoundFile);
  return {
    round,
    history(onRows) {
      const history = readHistory(folder, round, [], onRows);
      return { ...history, trace: history.trace.map(currentStep) };
    },
  };
}

export function currentRound(stored: RoundFile): RecordedRound {
  // Version 1 had a single phase.
  const { strategy, measurement = 'chosen', round, memory, nodeNames, nodeFailures, sharing, watching } = stored;
  const { disturbances = [], doubts = [], faults } = stored.history;
  const history = { ...stored.history, disturbances, doubts, faults: faults.map(currentFault) };
  const purpose = { ...(sharing && { sharing }), ...(watching && { watching }) };
  return { strategy, measurement, round, history, memory, nodeNames, nodeFailures, ...purpose };
}

/** Removes the client's name from a step of version 1, such as "w0.3 granted", because the diagrams add it. */
function currentStep(step: TraceStep): TraceStep {
  return { ...step, what: currentStepText(step.what.replace(/^w\d+\.\d+ /, '')) };
}
