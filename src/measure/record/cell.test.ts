import { describe, expect, it } from 'vitest';
import { ConflictDetector, readConflicts } from './cell.js';
import { allocateShared, controlOf, windowIndex } from './shared.js';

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

  it('use the end of an extended lease', () => {
    const { buffers, cells: one, enter } = cells();
    enter(0, 1, 1001 * ms, 1100 * ms);
    one.extend(0, 1, 1300 * ms);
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
});
