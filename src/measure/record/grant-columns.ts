import { duringLimit, type GrantRows } from '../../contract/index.js';

export function grantColumns(count: number): GrantRows {
  return {
    count,
    enterNs: new Float64Array(count),
    leaveNs: new Float64Array(count),
    validUntilNs: new Float64Array(count),
    sendDelayUs: new Uint32Array(count),
    acquireUs: new Uint32Array(count),
    releaseUs: new Uint32Array(count),
    key: new Uint32Array(count),
    contender: new Uint16Array(count),
    flags: new Uint16Array(count),
  };
}

export function firstRows(rows: GrantRows, count: number): GrantRows {
  return {
    count,
    enterNs: rows.enterNs.subarray(0, count),
    leaveNs: rows.leaveNs.subarray(0, count),
    validUntilNs: rows.validUntilNs.subarray(0, count),
    sendDelayUs: rows.sendDelayUs.subarray(0, count),
    acquireUs: rows.acquireUs.subarray(0, count),
    releaseUs: rows.releaseUs.subarray(0, count),
    key: rows.key.subarray(0, count),
    contender: rows.contender.subarray(0, count),
    flags: rows.flags.subarray(0, count),
  };
}

/** Limits a list to `duringLimit` elements. If the list is longer, the elements in the middle are left out. */
export function firstAndLast<T>(all: readonly T[]): readonly T[] {
  const half = duringLimit / 2;
  return all.length <= duringLimit ? all : [...all.slice(0, half), ...all.slice(-half)];
}
