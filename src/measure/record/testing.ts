import { rowFlags, type GrantHistory, type GrantRows } from '../../contract/index.js';
import type { ChunkSource } from './chunk-places.js';
import { grantColumns, firstAndLast } from './grant-columns.js';
import { openGrants } from './grant-files.js';

export function allRows(grants: GrantHistory): GrantRows {
  const all = grantColumns(grants.count);
  let at = 0;
  for (const block of grants.blocks()) {
    const columns = Object.entries(block) as [keyof GrantRows, GrantRows[keyof GrantRows]][];
    for (const [name, column] of columns) if (typeof column !== 'number') (all[name] as typeof column).set(column, at);
    at += block.count;
  }
  return all;
}

export function readAll(sources: readonly ChunkSource[]): {
  readonly rows: GrantRows;
  readonly cut: readonly string[];
} {
  const { grants, cut } = openGrants(sources);
  return { rows: allRows(grants), cut };
}

function pickRows(rows: GrantRows, at: ArrayLike<number>): GrantRows {
  return {
    count: at.length,
    enterNs: Float64Array.from(at, (row) => rows.enterNs[row]),
    leaveNs: Float64Array.from(at, (row) => rows.leaveNs[row]),
    validUntilNs: Float64Array.from(at, (row) => rows.validUntilNs[row]),
    sendDelayUs: Uint32Array.from(at, (row) => rows.sendDelayUs[row]),
    acquireUs: Uint32Array.from(at, (row) => rows.acquireUs[row]),
    releaseUs: Uint32Array.from(at, (row) => rows.releaseUs[row]),
    key: Uint32Array.from(at, (row) => rows.key[row]),
    contender: Uint16Array.from(at, (row) => rows.contender[row]),
    flags: Uint16Array.from(at, (row) => rows.flags[row]),
  };
}

export function grantsInMemory(rows: GrantRows): GrantHistory {
  const order = new Uint32Array(rows.count).map((_, row) => row).sort((a, b) => rows.enterNs[a] - rows.enterNs[b]);
  const ordered = pickRows(rows, order);
  return {
    count: rows.count,
    keys: rows.key.reduce((most, key) => Math.max(most, key + 1), 0),
    blocks: () => [ordered],
    during: (key, fromNs, toNs) => {
      const found: number[] = [];
      for (let row = 0; row < ordered.count; row += 1) {
        if (ordered.key[row] !== key || (ordered.flags[row] & rowFlags.unknown) !== 0) continue;
        if (ordered.enterNs[row] <= toNs && ordered.leaveNs[row] >= fromNs) found.push(row);
      }
      return pickRows(ordered, firstAndLast(found));
    },
  };
}
