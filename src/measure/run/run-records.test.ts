import { describe, expect, it } from 'vitest';
import type { ErrorTable } from '../../contract/index.js';
import type { PhaseResult } from './phases.js';
import type { RunOptions } from './run-options.js';
import { RunRecords } from './run-records.js';

const emptyRecords = (): RunRecords => new RunRecords({} as RunOptions);

/** Returns a round of `redlock` with a history to check, in which one worker has logged one line. */
function roundThatLogs(phase: string, message: string, reachedLimit = false): PhaseResult {
  const logLines = { kinds: [{ count: 1, source: 'thrown', during: null, message }], otherCount: 0 };
  const spec = { phase, strategy: { label: 'redlock' }, historyFolder: 'history' };
  const round = { spec, measured: { reachedLimit, reports: [{ logLines }] } };
  return { kind: 'round', round, workerSet: 0 } as unknown as PhaseResult;
}

const countsOf = (table: ErrorTable | undefined) => table?.kinds.map(({ message, count }) => [message, count]);

describe('the records of a run', () => {
  it('hand out each round for checking only once', () => {
    const records = emptyRecords();
    records.addMeasured(roundThatLogs('hot', 'first'));
    records.addMeasured(roundThatLogs('late', 'second'));
    expect(records.takeUnchecked().map(({ spec }) => spec.phase)).toEqual(['hot', 'late']);
    expect(records.takeUnchecked()).toEqual([]);
  });

  it('add up the log lines of all rounds, except those of the late-release phase', () => {
    const records = emptyRecords();
    records.addMeasured(roundThatLogs('hot', 'retrying'));
    records.addMeasured(roundThatLogs('late', 'the lease has expired'));
    records.addMeasured(roundThatLogs('hot', 'retrying'));
    expect(countsOf(records.logLines.get('redlock'))).toEqual([['retrying', 2]]);
  });

  it('remember that an earlier round was ended by --abort-on-fail', () => {
    const records = emptyRecords();
    records.addMeasured(roundThatLogs('hot', 'retrying'));
    expect(records.reachedLimit).toBe(false);
    records.addMeasured(roundThatLogs('hot', 'retrying', true));
    records.addMeasured(roundThatLogs('hot', 'retrying'));
    expect(records.reachedLimit).toBe(true);
  });

  it('keep the longest warm-up of each lock, and count the unsteady ones', () => {
    const records = emptyRecords();
    records.addWarmups([
      { label: 'redlock', ms: 900, isUnsteady: true },
      { label: 'single', ms: 200, isUnsteady: false },
    ]);
    records.addWarmups([{ label: 'redlock', ms: 300, isUnsteady: false }]);
    expect(Object.fromEntries(records.warmups)).toEqual({
      redlock: { longestMs: 900, count: 2, unsteady: 1 },
      single: { longestMs: 200, count: 1, unsteady: 0 },
    });
  });
});
