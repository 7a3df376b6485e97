import { describe, expect, it, vi } from 'vitest';
import { ConflictDetector, readConflicts } from './cell.js';
import { allocateShared, controlOf, keyColumns, windowIndex } from './shared.js';

const ms = 1e6;

function cells(guarded = true) {
  const buffers = allocateShared({ workers: 1, contenders: 4, keys: 2 });
  controlOf(buffers).window[windowIndex.originNs] = 1000 * ms;
  let atNs = 0;
  const one = new ConflictDetector(buffers, guarded, () => atNs);
  const enter = (key: number, contender: number, nowNs: number, validUntilNs: number): void => {
    atNs = nowNs;
    one.enter(key, contender, validUntilNs);
  };
  return { buffers, cells: one, enter };
}

describe('exclusion cells', () => {
  it('report nothing if each holder leaves before the next one enters', () => {
    const { buffers, cells: one, enter } = cells();
    enter(0, 1, 1001 * ms, 1100 * ms);
    one.leave(0, 1);
    enter(0, 2, 1003 * ms, 1100 * ms);
    expect(readConflicts(buffers)).toEqual({ doubleGrants: 0, overstays: 0, conflicts: [] });
  });

  it('report both contenders if two with valid leases are inside', () => {
    const { buffers, enter } = cells();
    enter(1, 1, 1001 * ms, 1100 * ms);
    enter(1, 2, 1050 * ms, 1150 * ms);
    expect(readConflicts(buffers)).toEqual({
      doubleGrants: 1,
      overstays: 0,
      conflicts: [{ key: 1, atNs: 1050 * ms, insideContender: 1, enteringContender: 2, insideValid: true }],
    });
  });

  it('report a holder after its lease as an overstay, unless it is guarded and has stopped working', () => {
    for (const guarded of [false, true]) {
      const { buffers, enter } = cells(guarded);
      enter(0, 1, 1001 * ms, 1100 * ms);
      enter(0, 2, 1101 * ms, 1200 * ms);
      expect(readConflicts(buffers)).toMatchObject({ doubleGrants: 0, overstays: guarded ? 0 : 1 });
    }
  });

  it('report nothing if the lease of a contender ended before its thread could enter', () => {
    const { buffers, enter } = cells();
    enter(0, 1, 1101 * ms, 1200 * ms);
    enter(0, 2, 1102 * ms, 1100 * ms);
    expect(readConflicts(buffers)).toEqual({ doubleGrants: 0, overstays: 0, conflicts: [] });
  });

  it('keep the holder while a contender with an ended lease comes and goes', () => {
    const { buffers, cells: detector, enter } = cells();
    enter(0, 1, 1101 * ms, 1200 * ms);
    enter(0, 2, 1102 * ms, 1100 * ms);
    detector.leave(0, 2);
    enter(0, 3, 1103 * ms, 1200 * ms);
    expect(readConflicts(buffers).conflicts).toMatchObject([{ insideContender: 1, enteringContender: 3 }]);
  });

  it('use the end of an extended lease', () => {
    const { buffers, cells: one, enter } = cells();
    enter(0, 1, 1001 * ms, 1100 * ms);
    one.moveLeaseEnd(0, 1, 1300 * ms);
    enter(0, 2, 1200 * ms, 1400 * ms);
    expect(readConflicts(buffers).doubleGrants).toBe(1);
  });

  it('count all conflicts and keep the details of the first ones', () => {
    const { buffers, enter } = cells();
    for (let i = 0; i < 200; i += 1) enter(0, i % 2, 1001 * ms, 2000 * ms);
    const seen = readConflicts(buffers);
    expect(seen.doubleGrants).toBe(199);
    expect(seen.conflicts).toHaveLength(64);
  });

  it('keep each conflict with its own key, time and contenders', () => {
    const { buffers, enter } = cells(false);
    enter(0, 0, 1001 * ms, 1100 * ms);
    enter(1, 3, 1002 * ms, 1010 * ms);
    enter(0, 2, 1003 * ms, 1200 * ms);
    enter(1, 1, 1020 * ms, 1100 * ms);
    enter(0, 3, 1150 * ms, 1300 * ms);
    expect(readConflicts(buffers)).toEqual({
      doubleGrants: 2,
      overstays: 1,
      conflicts: [
        { key: 0, atNs: 1003 * ms, insideContender: 0, enteringContender: 2, insideValid: true },
        { key: 1, atNs: 1020 * ms, insideContender: 3, enteringContender: 1, insideValid: false },
        { key: 0, atNs: 1150 * ms, insideContender: 2, enteringContender: 3, insideValid: true },
      ],
    });
  });

  it.each([
    ['has 0.1 ms left', 1100.1, 1, 0],
    ['has less than 0.1 ms left', 1100.09, 0, 1],
    ['ends at this moment', 1100, 0, 1],
    ['ended at the start of the run', 1000, 0, 1],
    ['is too long for 32 bits', 3e8, 1, 0],
    ['never ends', Infinity, 1, 0],
  ])('tell a double grant from an overstay if the first lease %s', (_, untilMs, doubleGrants, overstays) => {
    const { buffers, enter } = cells(false);
    enter(0, 1, 1001 * ms, Math.round(untilMs * ms));
    enter(0, 2, 1100 * ms, 1200 * ms);
    expect(readConflicts(buffers)).toMatchObject({ doubleGrants, overstays });
  });

  it.each([0, 1])('report a second holder only if its own lease has time left: %i ns', (leftNs) => {
    const { buffers, enter } = cells();
    enter(0, 1, 1001 * ms, 1200 * ms);
    enter(0, 2, 1100 * ms, 1100 * ms + leftNs);
    expect(readConflicts(buffers).doubleGrants).toBe(leftNs);
  });

  it('work on a machine that has been running for a month', () => {
    const { buffers } = cells();
    const originNs = 30 * 86_400_000 * ms;
    controlOf(buffers).window[windowIndex.originNs] = originNs;
    const detector = new ConflictDetector(buffers, true, () => originNs + ms);
    for (const contender of [1, 2]) detector.enter(0, contender, originNs + 100 * ms);
    expect(readConflicts(buffers).doubleGrants).toBe(1);
  });

  it('ignore an earlier holder that extends or leaves', () => {
    const { buffers, cells: one, enter } = cells();
    enter(0, 1, 1001 * ms, 1100 * ms);
    enter(0, 2, 1101 * ms, 1200 * ms);
    one.moveLeaseEnd(0, 1, 1110 * ms);
    one.leave(0, 1);
    enter(0, 3, 1150 * ms, 1300 * ms);
    expect(readConflicts(buffers).conflicts).toMatchObject([{ insideContender: 2, enteringContender: 3 }]);
  });

  it('are empty again when the holder has left', () => {
    const { buffers, cells: one, enter } = cells();
    enter(1, 2, 1001 * ms, 1100 * ms);
    one.leave(1, 2);
    const { owner, deadline } = keyColumns(buffers);
    expect([owner[1], deadline[1]]).toEqual([0, 0]);
  });
});

describe('a holder in another thread that has not stored the end of its lease yet', () => {
  /** Lets contender 2 find contender 1 inside. The other thread acts at the tenth read of the shared memory. */
  function conflictsWith(otherThread: (detector: ConflictDetector) => void) {
    const { buffers, cells: one, enter } = cells(false);
    enter(0, 1, 1001 * ms, 1100 * ms);
    keyColumns(buffers).deadline[0] = 0;
    let reads = 0;
    const load = vi.spyOn(Atomics, 'load').mockImplementation((words, index) => {
      reads += 1;
      if (reads === 10) otherThread(one);
      return words[index];
    });
    try {
      enter(0, 2, 1050 * ms, 1150 * ms);
    } finally {
      load.mockRestore();
    }
    return readConflicts(buffers).conflicts;
  }

  it('is reported if it stores the end soon', () => {
    const conflicts = conflictsWith((detector) => detector.moveLeaseEnd(0, 1, 1100 * ms));
    expect(conflicts).toMatchObject([{ insideContender: 1, enteringContender: 2, insideValid: true }]);
  });

  it('is not reported if it never stores the end', () => expect(conflictsWith(() => {})).toEqual([]));

  it('is not reported with the lease of the next holder', () => {
    const conflicts = conflictsWith((detector) => {
      detector.leave(0, 1);
      detector.enter(0, 3, 1100 * ms);
    });
    expect(conflicts).not.toContainEqual(expect.objectContaining({ insideContender: 1 }));
  });
});
